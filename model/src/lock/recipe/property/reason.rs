//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use quorate_spec::words::{named, plural};
use quorate_spec::{Step, Violation, property};

/// Explains a violation of LK-S1 (of the clients that hold the lock, at most one has an open session).
pub(super) fn mutual_exclusion(run: &Violation<Recipe>) -> Option<String> {
    let state = run.last;
    let holders = state.believers().filter(|(client, _)| !state.has_ended(*client, state.end()));
    let holders = holders.map(|(client, token)| {
        let when = run.when(|past| past.believers().any(|believer| believer == (client, token)));
        format!("{} (granted {when})", client.0)
    });
    property::mutual_exclusion("client", "the lock, and both sessions are open", holders).err()
}

/// Explains a violation of LK-S2 (the tokens of the writes that the guarded resource accepts never decrease).
pub(super) fn fenced_writes(run: &Violation<Recipe>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let when = run.when(|past| past.accepted == before.accepted);
    Some(format!(
        "the resource accepts a write with token {}, although it accepted the greater token {} {when}",
        after.accepted?.0, before.accepted?.0
    ))
}

/// Explains a violation of LK-S3 (a later grant to an open session has a greater fencing token).
pub(super) fn tokens_grow(run: &Violation<Recipe>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let model = run.model;
    let (client, node) = granted(before, event, after)?;
    let when = run.when(|past| past.granted == before.granted);

    Some(format!(
        "client {} is granted the lock with token {}, but token {} was already granted {when}",
        client.0,
        model.token(node).0,
        before.granted?.0
    ))
}

/// Explains a violation of LK-S4 (the node exists when the lock is granted).
pub(super) fn holder_has_node(run: &Violation<Recipe>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let (client, node) = granted(before, event, after)?;
    Some(format!(
        "client {} takes the lock, but its node {} was deleted {}",
        client.0,
        node.0,
        run.when(|past| !past.exists(node, past.end()))
    ))
}

/// Explains a violation of LK-S7 (a client has at most one node, and none once it is done).
pub(super) fn no_orphan(run: &Violation<Recipe>) -> Option<String> {
    let state = run.last;
    state.members().find_map(|(client, member)| {
        let nodes: Vec<_> = state
            .queue(state.end())
            .filter(|(_, owner)| *owner == client)
            .map(|(node, _)| format!("{} (created {})", node.0, run.when(|past| past.end() > node.0)))
            .collect();

        match (nodes.len(), member.phase) {
            (1.., Phase::Done) => Some(format!(
                "client {} has released the lock, but the queue still has its {}",
                client.0,
                named("node", nodes)
            )),
            (2.., _) => Some(format!(
                "client {} is in the queue more than once, with {}",
                client.0,
                named("node", nodes)
            )),
            _ => None,
        }
    })
}

/// Explains a violation of LK-S14 (no two live clients watch the same node).
pub(super) fn no_herd(run: &Violation<Recipe>) -> Option<String> {
    let state = run.last;
    let live = || waiting(state).filter(|(client, _)| !state.has_ended(*client, state.end()));
    live().find_map(|(_, node)| {
        let watchers = live().filter(|(_, watched)| *watched == node).map(|(client, _)| client.0);
        property::mutual_exclusion("client", &format!("a watch on node {}", node.0), watchers).err()
    })
}

/// Explains a violation of LK-S12 (a release succeeds only if the client still owned its node).
pub(super) fn expiry_is_reported(run: &Violation<Recipe>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let is_done = |state: &State, client: Client| state.clients[usize::from(client.0)].phase == Phase::Done;
    let (client, _) =
        after.members().find(|(client, _)| is_done(after, *client) && !is_done(before, *client))?;

    let fact = if after.has_ended(client, after.end()) {
        let when = run.when(|past| past.has_ended(client, past.end()));
        format!("it lost the lock when its session ended {when}")
    } else {
        "its node was not deleted".to_owned()
    };
    Some(format!("client {} is told that its release succeeded, but {fact}", client.0))
}

/// Explains a violation of LK-S17 (a client never sees a state older than one that it has seen).
pub(super) fn monotone_reads(run: &Violation<Recipe>) -> Option<String> {
    let Step { event, after, .. } = run.step()?;
    let Action::Move(client, server) = event else { return None };
    let seen = plural(after.clients[usize::from(client.0)].seen, "entry");
    Some(format!(
        "client {} has seen {seen} of the log, but is accepted by server {}, which has applied only {}",
        client.0,
        server.0,
        after.view(*client)
    ))
}
