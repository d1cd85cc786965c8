//! `quorated member add`, `promote`, `remove` and `replace`.

use super::{DEADLINE, PATH};
use crate::admin::reply::{ApiError, Reply, json};
use crate::cluster::peers;
use crate::engine::Handle;
use crate::http::Remote;
use anyhow::{Result, bail};
use axum::extract::State;
use axum::http::{Method, StatusCode};
use axum::response::IntoResponse;
use bytes::Bytes;
use quorate_core::catalog::Query;
use quorate_core::node::{Edit, Membership, MembershipReply, MembershipRequest, Refusal, Server};
use quorate_machine::Replicated;
use quorate_net::address::Address;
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
        /// The instances that were registered at the removed servers.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        deregistered: Vec<String>,
    },
    /// A new voter has not caught up yet, for this reason. The request should be repeated.
    Waiting(String),
}

impl Change {
    /// Validates the addresses, and translates the change for the node.
    fn edits(&self, peers: &peers::Settings) -> Result<Vec<Edit>> {
        match self {
            Change::Add { id, peer_addr, zk_addr, observer } => {
                let mut server = Server::new(*id, !observer, peer_address(peer_addr, peers)?);
                server.client_addr = zk_addr.as_deref().map(client_address).transpose()?;
                Ok(vec![Edit::Add(server)])
            }
            Change::Promote { id } => Ok(vec![Edit::Promote(*id)]),
            Change::Remove { ids } => Ok(ids.iter().copied().map(Edit::Remove).collect()),
            Change::Replace { id, peer_addr, zk_addr } => {
                let peer_addr = peer_addr.as_deref().map(|text| peer_address(text, peers)).transpose()?;
                let client_addr = zk_addr.as_deref().map(client_address).transpose()?;
                Ok(vec![Edit::Replace { id: *id, peer_addr, client_addr }])
            }
        }
    }

    /// The server that gains a vote, and must catch up first.
    fn new_voter(&self) -> Option<u64> {
        match *self {
            Change::Add { id, observer: false, .. } | Change::Promote { id } | Change::Replace { id, .. } => {
                Some(id)
            }
            Change::Add { observer: true, .. } | Change::Remove { .. } => None,
        }
    }

    /// Repeats the request until the change is made or `timeout` has passed.
    pub(super) async fn run(&self, remote: &Remote, timeout: Duration) -> Result<String> {
        let deadline = Instant::now() + timeout;
        if let Some(id) = self.new_voter() {
            // A command that finishes within a second exits before this notice.
            tokio::spawn(async move {
                tokio::time::sleep(Duration::from_secs(1)).await;
                let _ = writeln!(io::stderr(), "waiting for server {id} to connect and to catch up");
            });
        }

        let advice = match self {
            Change::Remove { .. } => "the removed servers may be stopped now\n",
            _ => "",
        };

        loop {
            match remote.call(Method::POST, PATH, Some(serde_json::to_value(self)?)).await? {
                Outcome::Changed { configuration, voters, observers, deregistered } => {
                    let lost: String =
                        deregistered.iter().flat_map(|text| ["deregistered ", text, "\n"]).collect();
                    return Ok(format!(
                        "configuration {configuration}: voters {voters:?}, observers {observers:?}\n{lost}{advice}"
                    ));
                }
                Outcome::Waiting(reason) if Instant::now() >= deadline => {
                    bail!(
                        "{reason}\nIt stays a member without a vote. Repeat this command, or remove the server"
                    );
                }
                Outcome::Waiting(reason) => {
                    let _ = writeln!(io::stderr(), "waiting: {reason}");
                }
            }
        }
    }
}

/// The normal form of a peer's address, if this server's settings allow that address.
fn peer_address(text: &str, peers: &peers::Settings) -> Result<String> {
    let address: Address = text.parse()?;
    Ok(peers.admit(&address)?)
}

/// The normal form of an address for clients.
fn client_address(text: &str) -> Result<String> {
    let address: Address = text.parse()?;
    Ok(address.to_string())
}

/// `POST /members`: asks the cluster for the [`Change`] in the body, and reports the outcome.
pub(super) async fn serve(State(engine): State<Handle>, body: Bytes) -> Reply {
    let change: Change =
        serde_json::from_slice(&body).map_err(|error| ApiError::new(StatusCode::BAD_REQUEST, error))?;
    let edits = change
        .edits(engine.links().settings())
        .map_err(|error| ApiError::new(StatusCode::BAD_REQUEST, error))?;
    info!(?change, "asked to change the membership");

    let deregistered = instances_lost_by(&change, &engine).await;
    let deadline = Instant::now() + DEADLINE;
    let request = |edits| engine.call_cluster(MembershipRequest::Change(edits), deadline);
    let mut reply = request(edits.clone()).await;

    // The leader may be replacing the same server by itself, or have done so.
    if matches!(change, Change::Replace { .. }) && reply == Some(MembershipReply::Refused(Refusal::Conflict))
    {
        reply = request(edits.clone()).await;
    }
    if let Some(MembershipReply::Refused(Refusal::StillVotes(_))) = reply
        && let Some(rest) = rest_of_replacement(&edits, &engine.links().membership())
    {
        reply = request(vec![rest]).await;
    }

    match reply {
        Some(MembershipReply::Changed(membership)) => reply_changed(&membership, deregistered),
        Some(MembershipReply::Refused(refusal)) => reply_refused(&refusal, &engine),
        _ => Err(ApiError::unavailable(
            "the cluster did not answer in time. The change may still take effect: see `quorated member list`",
        )),
    }
}

/// Describes the instances that go with the servers which this change removes.
async fn instances_lost_by(change: &Change, engine: &Handle) -> Vec<String> {
    let Change::Remove { ids } = change else { return Vec::new() };
    let Some(state) = engine.state().await else { return Vec::new() };
    let membership = engine.links().membership();
    let catalog = state.catalog();

    let mut lost = Vec::new();
    for node in ids.iter().filter_map(|id| catalog.node_of_server(membership.by_id(*id)?.node)) {
        for instance in catalog.query(&Query::Node(node.name.clone())).instances {
            let service = instance.service;
            // Each server lists itself under this id.
            if service.id != "consul" {
                lost.push(format!("the instance {:?} of {:?} on {}", service.id, service.name, node.name));
            }
        }
    }
    lost
}

/// What is left of a replacement whose server votes already, because it has moved with its data or was replaced automatically: at most a
/// new client address. `None` if neither can have happened.
fn rest_of_replacement(edits: &[Edit], current: &Membership) -> Option<Edit> {
    let [Edit::Replace { id, peer_addr, client_addr }] = edits else { return None };
    let member = current.by_id(*id)?;
    let is_in_place = match peer_addr {
        Some(address) => member.server.peer_addr == *address,
        None => member.disk.is_some(),
    };

    let mut server = member.server.clone();
    server.client_addr = client_addr.clone().or(server.client_addr);
    is_in_place.then_some(Edit::Put(server))
}

/// Asks the command to wait if a new voter is not ready yet. Any other refusal is an error.
fn reply_refused(refusal: &Refusal, engine: &Handle) -> Reply {
    let with_cause = |cause: Option<String>| match cause {
        Some(cause) => format!("{refusal} ({cause})"),
        None => refusal.to_string(),
    };

    match refusal {
        Refusal::Silent(id) => {
            let peer = engine.peers().into_iter().find(|peer| peer.id == *id);
            let reason = with_cause(peer.and_then(|peer| peer.problem));
            reply_waiting(format!("{reason}. Was it started with --join, at that address?"))
        }
        Refusal::Behind(..) => reply_waiting(refusal.to_string()),
        Refusal::Exists(id) => Err(ApiError::new(
            StatusCode::CONFLICT,
            format!("{refusal}. `quorated member replace {id} --peer-addr HOST:PORT` changes its address"),
        )),
        Refusal::NoQuorum => Err(ApiError::unavailable(with_cause(engine.not_ready_reason()))),
        _ => Err(ApiError::new(StatusCode::CONFLICT, refusal)),
    }
}

fn reply_waiting(reason: String) -> Reply {
    let response = json(&Outcome::Waiting(reason))?;
    Ok((StatusCode::ACCEPTED, response).into_response())
}

/// Reports success, with the ids of the resulting voters and observers.
fn reply_changed(membership: &Membership, deregistered: Vec<String>) -> Reply {
    let mut voters = Vec::new();
    let mut observers = Vec::new();
    for member in membership.members() {
        if member.server.is_voter {
            voters.push(member.server.id);
        } else {
            observers.push(member.server.id);
        }
    }

    json(&Outcome::Changed { configuration: membership.number(), voters, observers, deregistered })
}
