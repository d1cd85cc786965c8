//! A server without a data directory asks the members for its place in their cluster.

use super::dial;
use super::hello::{Flag, Hello, Place, Terms};
use super::settings::{Member, Settings};
use crate::storage::origin::Origin;
use anyhow::{Result, bail};
use quorate_core::node::Membership;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::task::JoinSet;
use tracing::{info, warn};

const RETRY: Duration = Duration::from_millis(250);

/// Waits until the cluster lists this server, and returns the identity of its new data directory. `explain` gets the reasons for
/// the wait.
pub(crate) async fn join(settings: &Settings, explain: impl Fn(String)) -> Result<Origin> {
    require_others(settings)?;

    loop {
        match find_place(settings).await {
            Ok(origin) => return Ok(origin),
            Err(error) => explain(format!("waiting to join: {error:#}")),
        }
        tokio::time::sleep(RETRY).await;
    }
}

/// Whether a majority of the cluster's voters serves without this server.
pub(crate) async fn is_served_by_others(settings: &Settings, cluster: [u8; 16]) -> bool {
    let mut answers: Vec<Answer> = ask_all(settings).await.into_iter().flatten().collect();
    answers.retain(|answer| answer.terms.cluster() == cluster && answer.terms.has_flag(Flag::Serves));

    let newest = answers.iter().max_by_key(|answer| answer.membership.number());
    newest.is_some_and(|newest| answers.len() * 2 > newest.membership.voters().count())
}

pub(crate) fn require_others(settings: &Settings) -> Result<()> {
    if settings.members.len() == 1 {
        bail!("--join needs a configuration file that lists this server and at least one running member");
    }
    Ok(())
}

/// What a member knows about its cluster.
struct Answer {
    id: u64,
    terms: Terms,
    membership: Arc<Membership>,
}

async fn ask_all(settings: &Settings) -> Vec<Result<Answer>> {
    let others = settings.members.iter().filter(|member| member.id != settings.own_id());
    let queries: JoinSet<_> = others.map(|member| ask(member.clone(), settings.clone())).collect();
    queries.join_all().await
}

/// Asks every other member once, and looks for this server in the newest membership.
async fn find_place(settings: &Settings) -> Result<Origin> {
    let id = settings.own_id();
    let answers = ask_all(settings).await;

    let clusters: BTreeMap<u64, _> =
        answers.iter().flatten().map(|answer| (answer.id, answer.terms.cluster())).collect();
    if let Some((one, cluster)) = clusters.first_key_value()
        && let Some((other, _)) = clusters.iter().find(|(_, other)| *other != cluster)
    {
        bail!(
            "servers {one} and {other} belong to different clusters; correct their addresses in this server's configuration"
        );
    }

    let newest = answers.iter().flatten().max_by_key(|answer| answer.membership.number());
    let Some(Answer { terms, membership, .. }) = newest else {
        let errors = answers.into_iter().filter_map(Result::err);
        let mut problems: Vec<String> = errors.map(|error| format!("{error:#}")).collect();
        // The answers arrive in any order, and the log's throttle needs a stable text.
        problems.sort();
        bail!("no member answers: {}", problems.join(", "));
    };

    let flags = member_flags(settings);
    let Some(this_server) = membership.by_id(id) else {
        bail!("server {id} is not a member yet; run `quorated member add {flags}`");
    };

    let known = &this_server.server.peer_addr;
    if *known != settings.advertised.to_string() && !settings.advertised.is_wildcard() {
        warn!(
            "the cluster knows this server at {known}. If it has moved, run `quorated member replace {flags}`"
        );
    }

    info!(configuration = membership.number(), "joining the cluster");
    Ok(Origin { identity: terms.identity_of(this_server), generation: terms.generation() })
}

/// The arguments that describe this server to `quorated member add` and `replace`.
pub(super) fn member_flags(settings: &Settings) -> String {
    let id = settings.own_id();
    let mut flags = format!("{id} --peer-addr {}", settings.advertised);
    if let Some(member) = settings.member(id)
        && let Some(address) = &member.client_address
    {
        flags += &format!(" --zk-addr {address}");
    }
    flags
}

/// Makes a handshake as a joining server, only to read the member's hello.
async fn ask(member: Member, settings: Settings) -> Result<Answer> {
    let Member { id, address, .. } = member;
    let ours = Hello::outsider(settings.own_id(), id);

    match dial::open(&address, &settings, &ours).await.map(|outbound| outbound.theirs) {
        Ok(Hello { terms, place: Place::Member { membership, .. }, .. }) => {
            Ok(Answer { id, terms, membership })
        }
        Ok(_) => bail!("server {id} ({address}: it is no member)"),
        Err(error) => bail!("server {id} ({address}: {error})"),
    }
}
