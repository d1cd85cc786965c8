//! `quorated member list`.

use super::{DEADLINE, PATH};
use crate::admin::reply::{ApiError, Reply, json};
use crate::engine::{Handle, MemberHealth, Tolerance, WITHOUT_MAJORITY};
use crate::http::Remote;
use axum::extract::State;
use axum::http::Method;
use quorate_core::node::{MembershipReply, MembershipRequest, Server};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

const HEADINGS: [&str; 6] = ["ID", "ROLE", "PEER ADDRESS", "ZK ADDRESS", "ZXID", "STATE"];

/// One line of the printed table.
type Cells = [String; HEADINGS.len()];

#[derive(Serialize, Deserialize)]
struct Listing {
    configuration: u64,
    leader: Option<u64>,
    /// The reason why the server that was asked is not ready.
    problem: Option<String>,
    members: Vec<Row>,
}

#[derive(Serialize, Deserialize)]
struct Row {
    id: u64,
    voter: bool,
    peer_addr: String,
    zk_addr: Option<String>,
    zxid: Option<u64>,
    /// Whether it answers and votes.
    votes: bool,
    problem: Option<String>,
    /// The name of the problem's cause.
    cause: Option<String>,
}

impl Row {
    fn new(server: &Server, health: &MemberHealth) -> Row {
        Row {
            id: server.id,
            voter: server.is_voter,
            peer_addr: server.peer_addr.clone(),
            zk_addr: server.client_addr.clone(),
            zxid: health.zxid,
            votes: health.votes,
            problem: health.problem.as_ref().map(|problem| problem.text.clone()),
            cause: health.cause().map(|cause| cause.name().to_owned()),
        }
    }

    /// The member's line of the table, in the order of [`HEADINGS`].
    fn cells(&self, leader: Option<u64>) -> Cells {
        let role = if leader == Some(self.id) {
            "leader"
        } else if self.voter {
            "voter"
        } else {
            "observer"
        };

        // A single server may have no port for peers.
        let peer_addr = if self.peer_addr.ends_with(":0") { "-" } else { &self.peer_addr };
        let zk_addr = self.zk_addr.as_deref().unwrap_or("-");
        let zxid = self.zxid.map_or("-".to_owned(), |zxid| format!("{zxid:#x}"));
        let state = self.problem.as_deref().unwrap_or("ok");

        [&self.id.to_string(), role, peer_addr, zk_addr, &zxid, state].map(str::to_owned)
    }
}

/// `GET /members`: polls the members, and lists each with its health.
pub(super) async fn serve(State(engine): State<Handle>) -> Reply {
    let reply = engine.call_cluster(MembershipRequest::List, Instant::now() + DEADLINE).await;
    let Some(MembershipReply::Listed(_, replies)) = reply else {
        return Err(ApiError::unavailable("the server is stopping"));
    };

    let health = engine.health_after_poll(&replies);
    let membership = engine.links().membership();
    let servers = membership.members().iter().map(|member| &member.server);
    let members = servers.filter_map(|server| Some(Row::new(server, health.member(server.id)?))).collect();

    json(&Listing {
        configuration: membership.number(),
        leader: engine.status().leader,
        problem: health.not_ready_reason().map(str::to_owned),
        members,
    })
}

/// Fetches the list from a server, and formats it as a table with a summary.
pub(super) async fn run(remote: &Remote) -> anyhow::Result<String> {
    let Listing { configuration, leader, problem, members } = remote.call(Method::GET, PATH, None).await?;

    let mut table = vec![HEADINGS.map(str::to_owned)];
    table.extend(members.iter().map(|member| member.cells(leader)));

    let mut output = format_table(&table);
    output += &format!("configuration {configuration}: {}\n", describe_fault_tolerance(&members));
    if let Some(problem) = problem {
        let problem = problem.trim_end_matches(WITHOUT_MAJORITY).trim_end();
        output += &format!("this list may be outdated: {problem}\n");
    }

    let voters = members.iter().filter(|member| member.voter);
    if voters.clone().filter(|voter| !voter.votes).count() * 2 >= voters.count() {
        output += &format!("next step: {WITHOUT_MAJORITY}\n");
    }
    Ok(output)
}

/// Pads each column but the last to its widest cell.
fn format_table(table: &[Cells]) -> String {
    let mut text = String::new();
    for [padded @ .., last] in table {
        for (column, cell) in padded.iter().enumerate() {
            let width = table.iter().map(|row| row[column].len()).max().unwrap_or(0);
            text += &format!("{cell:width$}  ");
        }
        text += last;
        text += "\n";
    }
    text
}

/// Says how many more voters may fail before the quorum is lost.
fn describe_fault_tolerance(members: &[Row]) -> String {
    let voters: Vec<&Row> = members.iter().filter(|member| member.voter).collect();
    let voting = voters.iter().filter(|voter| voter.votes).count();
    Tolerance { voters: voters.len(), voting }.describe()
}
