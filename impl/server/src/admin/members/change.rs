//! `quorated member add`, `promote`, `remove` and `replace`.

use super::{DEADLINE, PATH};
use crate::address::Address;
use crate::admin::client::Remote;
use crate::admin::reply::{Answer, json};
use crate::engine::Handle;
use crate::peers;
use axum::extract::State;
use axum::http::{Method, StatusCode};
use axum::response::IntoResponse;
use bytes::Bytes;
use quorate_core::node::{Edit, Membership, MembershipReply, MembershipRequest, Refusal, Server};
use serde::{Deserialize, Serialize};
use std::io::{self, Write};
use std::time::Duration;
use tokio::time::Instant;
use tracing::info;

/// A subcommand, and the body of its request.
#[derive(clap::Subcommand, Serialize, Deserialize, Debug)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
pub(super) enum Change {
    /// Add a server that is started with --join; it votes once it has caught up
    Add {
        /// The new server's id
        id: u64,
        /// Its address for other servers
        #[arg(long, value_name = "HOST:PORT")]
        peer_addr: String,
        /// Its address for ZooKeeper clients, which /zookeeper/config shows
        #[arg(long, value_name = "HOST:PORT")]
        zk_addr: Option<String>,
        /// Add it as an observer, which does not vote, and do not wait for it
        #[arg(long)]
        #[serde(default)]
        observer: bool,
    },
    /// Make an observer a voter, once it has caught up
    Promote {
        /// The observer's id
        id: u64,
    },
    /// Remove servers, running or dead, in one step
    Remove {
        /// Their ids
        #[arg(required = true, value_name = "ID")]
        ids: Vec<u64>,
    },
    /// Let a server that has lost its data vote again; start it with an empty data directory and --join
    Replace {
        /// The server's id
        id: u64,
        /// Its address for other servers, if that has changed
        #[arg(long, value_name = "HOST:PORT")]
        peer_addr: Option<String>,
        /// Its address for ZooKeeper clients, if that has changed
        #[arg(long, value_name = "HOST:PORT")]
        zk_addr: Option<String>,
    },
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Outcome {
    Changed {
        configuration: u64,
        voters: Vec<u64>,
        observers: Vec<u64>,
    },
    /// A new voter has not caught up yet, for this reason. The request should be repeated.
    Waiting(String),
}

impl Change {
    fn edits(&self, peers: &peers::Settings) -> Result<Vec<Edit>, String> {
        let peer = |text: &String| {
            peers
                .admit(&text.parse::<Address>().map_err(|error| format!("{error:#}"))?)
                .map_err(|error| format!("{error:#}"))
        };
        let client = |text: &Option<String>| {
            text.as_ref()
                .map(|it| it.parse().map(|it: Address| it.to_string()))
                .transpose()
                .map_err(|error| format!("{error:#}"))
        };

        Ok(match self {
            Change::Add { id, peer_addr, zk_addr, observer } => {
                let mut server = Server::new(*id, !observer, peer(peer_addr)?);
                server.client_addr = client(zk_addr)?;
                vec![Edit::Add(server)]
            }
            Change::Promote { id } => vec![Edit::Promote(*id)],
            Change::Remove { ids } => ids.iter().copied().map(Edit::Remove).collect(),
            Change::Replace { id, peer_addr, zk_addr } => {
                let peer_addr = peer_addr.as_ref().map(peer).transpose()?;
                let client_addr = client(zk_addr)?;
                vec![Edit::Replace { id: *id, peer_addr, client_addr }]
            }
        })
    }

    /// Whether this moves a server, which has the new addresses. One that took its data along needs nothing more.
    fn has_moved(&self, membership: &Membership) -> bool {
        let Change::Replace { id, peer_addr: Some(peer_addr), zk_addr } = self else { return false };
        let server = membership.by_id(*id).map(|member| &member.server);
        server
            .is_some_and(|it| it.peer_addr == *peer_addr && (zk_addr.is_none() || it.client_addr == *zk_addr))
    }

    pub(super) async fn run(&self, remote: &Remote, patience: Duration) -> Result<String, String> {
        let deadline = Instant::now() + patience;
        if let Change::Add { id, observer: false, .. } | Change::Promote { id } | Change::Replace { id, .. } =
            *self
        {
            tokio::spawn(async move {
                tokio::time::sleep(Duration::from_secs(1)).await;
                let _ = writeln!(io::stderr(), "waiting for server {id} to connect and to catch up");
            });
        }

        loop {
            match remote.call(Method::POST, PATH, serde_json::to_value(self).ok()).await? {
                Outcome::Changed { configuration, voters, observers } => {
                    let advice = if let Change::Remove { .. } = self {
                        "the removed servers may be stopped now\n"
                    } else {
                        ""
                    };
                    return Ok(format!(
                        "configuration {configuration}: voters {voters:?}, observers {observers:?}\n{advice}"
                    ));
                }
                Outcome::Waiting(reason) if Instant::now() >= deadline => {
                    return Err(format!(
                        "{reason}\nIt stays a member without a vote. Repeat this command, or remove the server"
                    ));
                }
                Outcome::Waiting(reason) => drop(writeln!(io::stderr(), "waiting: {reason}")),
            }
        }
    }
}

pub(super) async fn serve(State(engine): State<Handle>, body: Bytes) -> Answer {
    let invalid = |error| (StatusCode::BAD_REQUEST, error);
    let change: Change = serde_json::from_slice(&body).map_err(|error| invalid(error.to_string()))?;
    let edits = change.edits(engine.links().settings()).map_err(invalid)?;
    info!(?change, "asked to change the membership");
    match engine.call_cluster(MembershipRequest::Change(edits), Instant::now() + DEADLINE).await {
Some(MembershipReply::Changed(membership)) => changed(&membership),
Some(MembershipReply::Refused(Refusal::StillVotes(_))) if change.has_moved(&engine.links().membership()) => changed(&engine.links().membership()),
        Some(MembershipReply::Refused(refusal)) => refuse(&refusal, &engine),
        _ => Err((
            StatusCode::SERVICE_UNAVAILABLE,
            "the cluster did not answer in time. The change may still take effect: see `quorated member list`".to_owned(),
        )),
    }
}

fn refuse(refusal: &Refusal, engine: &Handle) -> Answer {
    let explained = |cause: Option<String>| {
        cause.map_or_else(|| refusal.to_string(), |cause| format!("{refusal} ({cause})"))
    };
    let waiting =
        |reason| json(&Outcome::Waiting(reason)).map(|it| (StatusCode::ACCEPTED, it).into_response());

    match refusal {
        Refusal::Silent(id) => {
            let problem =
                engine.peers().into_iter().find(|peer| peer.id == *id).and_then(|peer| peer.problem);
            waiting(explained(problem) + ". Was it started with --join, at that address?")
        }
        Refusal::Behind(..) => waiting(explained(None)),
        Refusal::Exists(id) => Err((
            StatusCode::CONFLICT,
            format!("{refusal}. `quorated member replace {id} --peer-addr HOST:PORT` changes its address"),
        )),
        Refusal::NoQuorum => Err((StatusCode::SERVICE_UNAVAILABLE, explained(engine.not_ready_reason()))),
        _ => Err((StatusCode::CONFLICT, explained(None))),
    }
}

fn changed(membership: &Membership) -> Answer {
    let servers = membership.members().iter().map(|member| &member.server);
    let ids = |votes| servers.clone().filter(|it| it.is_voter == votes).map(|it| it.id).collect();
    json(&Outcome::Changed { configuration: membership.number(), voters: ids(true), observers: ids(false) })
}
