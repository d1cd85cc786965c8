//! A server without a data directory asks the members for its place in their cluster.

use super::dial;
use super::hello::{Hello, Lane, Place, Terms};
use super::settings::{Member, Settings};
use super::throttle::Throttle;
use crate::storage::Identity;
use quorate_core::node::Membership;
use std::{sync::Arc, time::Duration};
use tokio::task::JoinSet;
use tracing::{info, warn};

const RETRY: Duration = Duration::from_millis(250);

/// Waits until the cluster lists this server, and returns the identity of its new data directory.
pub(crate) async fn join(settings: &Settings) -> Result<Identity, String> {
    if settings.members.len() == 1 {
        return Err(
            "--join needs a configuration file that lists this server and at least one running member"
                .to_owned(),
        );
    }

    let mut throttle = Throttle::default();
    loop {
        match ask_all(settings).await {
            Ok(identity) => return Ok(identity),
            Err(reason) if throttle.admits(&reason) => warn!("waiting to join: {reason}"),
            Err(_) => {}
        }
        tokio::time::sleep(RETRY).await;
    }
}

async fn ask_all(settings: &Settings) -> Result<Identity, String> {
    let id = settings.own_id();
    let others = settings.members.iter().filter(|member| member.id != id);
    let answers =
        others.map(|member| ask(member.clone(), settings.clone())).collect::<JoinSet<_>>().join_all().await;
    let Some((terms, membership)) =
        answers.iter().flatten().max_by_key(|(_, membership)| membership.number())
    else {
        let mut problems: Vec<String> = answers.into_iter().filter_map(Result::err).collect();
        problems.sort();
        return Err(format!("no member answers: {}", problems.join(", ")));
    };

    let client =
        settings.member(id).and_then(|own| own.client_address.as_ref()).map(|it| format!(" --zk-addr {it}"));
    let flags = format!("{id} --peer-addr {}{}", settings.advertised, client.unwrap_or_default());
    let own = membership
        .by_id(id)
        .ok_or_else(|| format!("server {id} is not a member yet; run `quorated member add {flags}`"))?;
    let known = &own.server.peer_addr;

    if *known != settings.advertised.to_string() && !settings.advertised.is_wildcard() {
        warn!(
            "the cluster knows this server at {known}. If it has moved, run `quorated member replace {flags}`"
        );
    }

    info!(configuration = membership.number(), "joining the cluster");
    Ok(terms.identity_of(own))
}

async fn ask(
    Member { id, address, .. }: Member,
    settings: Settings,
) -> Result<(Terms, Arc<Membership>), String> {
    let from = settings.own_id();
    let place = Some(Place::Joining);
    let ours = Hello { from, to: id, lane: Lane::Control, terms: Terms::default(), place };
    match dial::open(&address, &settings, &ours).await.map(|outbound| outbound.theirs) {
        Ok(Hello { terms, place: Some(Place::Member { membership, .. }), .. }) => Ok((terms, membership)),
        Ok(_) => Err(format!("server {id} ({address}: it is no member)")),
        Err(error) => Err(format!("server {id} ({address}: {error})")),
    }
}
