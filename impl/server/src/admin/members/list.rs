//! `quorated member list`.

use super::{DEADLINE, PATH};
use crate::admin::client::Remote;
use crate::admin::reply::{Answer, json};
use crate::engine::Handle;
use axum::extract::State;
use axum::http::{Method, StatusCode};
use quorate_core::node::{Member, MembershipReply, MembershipRequest};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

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
    /// Whether it answers and votes; `None` if its release cannot say.
    votes: Option<bool>,
    problem: Option<String>,
}

pub(super) async fn serve(State(engine): State<Handle>) -> Answer {
    let reply = engine.call_cluster(MembershipRequest::List, Instant::now() + DEADLINE).await;
    let Some(MembershipReply::Listed(membership, replies)) = reply else {
        return Err((StatusCode::SERVICE_UNAVAILABLE, "the server is stopping".to_owned()));
    };

    let peers = engine.peers();
    let configuration = membership.number();
    let row = |Member { server, node, .. }: &Member| {
        let progress = replies.iter().find(|(other, _)| other == node).map(|(_, progress)| progress);
        let peer = peers.iter().find(|peer| peer.node == *node);
        let id = server.id;
        let is_outdated = peer.is_some_and(|peer| peer.version == Some(1));
        let problem = match progress {
            None if is_outdated => Some("connected, with an older release".to_owned()),
            None => Some(format!(
                "unreachable: {}",
                peer.and_then(|it| it.problem.as_deref()).unwrap_or("no answer")
            )),
            Some(it) if it.configuration < configuration => Some("catching up".to_owned()),
            Some(it) if !it.is_established => Some("waiting for a leader, or catching up".to_owned()),
            Some(it) if server.is_voter && !it.votes => {
                Some(format!("does not vote with its new data directory; run `quorated member replace {id}`"))
            }
            Some(_) => None,
        };

        let votes =
            (!is_outdated).then(|| progress.is_some_and(|it| it.votes && it.configuration >= configuration));
        let peer_addr = server.peer_addr.clone();
        let zk_addr = server.client_addr.clone();

        Row {
            id,
            voter: server.is_voter,
            peer_addr,
            zk_addr,
            zxid: progress.map(|it| it.zxid.0),
            votes,
            problem,
        }
    };
    let members = membership.members().iter().map(row).collect();
    json(&Listing {
        configuration,
        leader: engine.status().leader,
        problem: engine.not_ready_reason(),
        members,
    })
}

pub(super) async fn run(remote: &Remote) -> Result<String, String> {
    let Listing { configuration, leader, problem, members } = remote.call(Method::GET, PATH, None).await?;
    let mut table = vec![["ID", "ROLE", "PEER ADDRESS", "ZK ADDRESS", "ZXID", "STATE"].map(str::to_owned)];
    for Row { id, voter, peer_addr, zk_addr, zxid, problem, .. } in &members {
        let role = if leader == Some(*id) {
            "leader"
        } else if *voter {
            "voter"
        } else {
            "observer"
        };

        // A single server may have no port for peers.
        let address = if peer_addr.ends_with(":0") { "-" } else { peer_addr };
        let zxid = zxid.map_or("-".to_owned(), |zxid| format!("{zxid:#x}"));
        table.push(
            [
                &id.to_string(),
                role,
                address,
                zk_addr.as_deref().unwrap_or("-"),
                &zxid,
                problem.as_deref().unwrap_or("ok"),
            ]
            .map(str::to_owned),
        );
    }

    let width = |column: usize| table.iter().map(|row| row[column].len()).max().unwrap_or(0);
    let line = |row: &[String; 6]| {
        (0..5).map(|at| format!("{:1$}  ", row[at], width(at))).collect::<String>() + &row[5] + "\n"
    };
    let lines: String = table.iter().map(line).collect();
    let caveat = problem.map(|it| format!("this list may be outdated: {it}\n")).unwrap_or_default();
    Ok(format!("{lines}configuration {configuration}: {}\n{caveat}", tolerance(&members)))
}

fn tolerance(members: &[Row]) -> String {
    let voters = members.iter().filter(|member| member.voter);
    let Some(voting) = voters.clone().map(|member| member.votes.map(usize::from)).sum::<Option<usize>>()
    else {
        return "the membership cannot change until every server is upgraded".to_owned();
    };

    let all = voters.count();
    match voting.checked_sub(all / 2 + 1) {
        None => format!("{voting} of {all} voters vote, which is no quorum"),
        Some(0) => format!("{voting} of {all} voters vote, so none may fail"),
        Some(spare) => format!("{voting} of {all} voters vote, so {spare} may fail"),
    }
}
