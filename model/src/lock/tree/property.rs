//! The properties of the model.

mod reason;

use super::Tree;
use super::action::Action;
use super::state::{Kind, Node, Point, Refusal, Reply, State, parent};
use quorate_spec::Claims;

/// Adds the claims about the tree.
pub(super) fn claims(claims: &mut Claims<Tree>) {
    claims
        .always_step(
            "LK-S3",
            "monotonic tokens: a new node's creation index is greater than the index of every earlier entry",
            tokens_grow,
        )
        .because(reason::tokens_grow)
        .when_step(something_was_created)
        .always("LK-S6", "the session of every ephemeral node is open", owners_live)
        .because(reason::owners_live)
        .when(something_is_ephemeral)
        .always("LK-S9", "sequential nodes are numbered in the order of their creation", numbers_grow)
        .because(reason::numbers_grow)
        .when(two_are_numbered)
        .always_step(
            "LK-S10",
            "no premature expiry: an expiry is void after a leader change or a later write of the session",
            expiry_is_due,
        )
        .because(reason::expiry_is_due)
        .when_step(something_expires)
        .always_step(
            "LK-S11",
            "no success after expiry: every write of a session that has ended is refused",
            no_late_write,
        )
        .because(reason::no_late_write)
        .when_step(a_session_is_late)
        .always_step(
            "LK-S19",
            "atomic writes: a refused write changes no node, and reaping leaves no node without its parent",
            whole,
        )
        .because(reason::whole)
        .when_step(a_write_is_refused_or_reaps);
}

/// LK-S3: a new node's creation index, which serves as the fencing token, is greater than the index of every
/// earlier log entry. So it is greater than every earlier token, including those of deleted nodes.
/// Source: sequencers in Burrows, *The Chubby lock service* (OSDI'06) §2.4.
pub fn tokens_grow(_: &Tree, before: &State, _: &Action, after: &State) -> bool {
    created_nodes(before, after).all(|node| node.created > before.now)
}

/// LK-S6. Hunt et al., *ZooKeeper* (ATC'10) §2.1: the system removes ephemeral nodes when the session ends.
pub fn owners_live(_: &Tree, state: &State) -> bool {
    state.nodes.values().all(|node| match node.kind {
        Kind::Ephemeral(session) => state.sessions.contains_key(&session),
        Kind::Persistent | Kind::Container => true,
    })
}

/// LK-S9: a new sequential node never has a smaller number than an earlier one under the same parent. Source:
/// Hunt et al. §2.1.
pub fn numbers_grow(_: &Tree, state: &State) -> bool {
    let mut numbered: Vec<Sequential> = numbered(state).collect();
    numbered.sort();
    numbered.array_windows().all(|[low, high]| low.prefix != high.prefix || low.created < high.created)
}

/// LK-S10: an expiry has no effect after a leader change or a later write of the session. The cluster may
/// only expire a client that it has not heard from (ZooKeeper's programmer's guide, *ZooKeeper Sessions*).
pub fn expiry_is_due(_: &Tree, before: &State, action: &Action, after: &State) -> bool {
    let Action::Expire { session, term, known } = action else { return true };
    let has_ended = before.sessions.contains_key(session) && !after.sessions.contains_key(session);
    !has_ended || (*term == before.term && before.sessions.get(session) == Some(known))
}

/// LK-S11: every write of an ended session is refused. The session is checked when the write takes effect,
/// not when it is sent (ZOOKEEPER-1208).
pub fn no_late_write(_: &Tree, _: &State, _: &Action, after: &State) -> bool {
    after.reply == Some(Reply::Refused(0, Refusal::SessionExpired))
}

/// LK-S19: a refused write changes nothing, and every node's parent exists. Sources: Hunt et al. §2.3
/// (requests are linearizable); ZooKeeper's programmer's guide, *multi*.
pub fn whole(_: &Tree, before: &State, _: &Action, after: &State) -> bool {
    let is_refused = matches!(after.reply, Some(Reply::Refused(..)));
    (!is_refused || before.nodes == after.nodes)
        && after.nodes.keys().all(|path| after.nodes.contains_key(parent(path)))
}

fn created_nodes<'s>(before: &'s State, after: &'s State) -> impl Iterator<Item = &'s Node> {
    let is_new = |(path, node): &(&String, &Node)| {
        before.nodes.get(*path).is_none_or(|old| old.created != node.created)
    };
    after.nodes.iter().filter(is_new).map(|(_, node)| node)
}

/// A sequential node. Sorting groups these by prefix, in the order of their numbers.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Sequential<'s> {
    /// The path without the number.
    prefix: &'s str,
    number: u64,
    created: Point,
}

/// The sequential nodes: those whose path ends in a ten-digit number.
fn numbered(state: &State) -> impl Iterator<Item = Sequential<'_>> {
    const SEQUENCE_DIGITS: usize = 10;

    state.nodes.iter().filter_map(|(path, node)| {
        let (prefix, number) = path.split_at_checked(path.len().checked_sub(SEQUENCE_DIGITS)?)?;
        Some(Sequential { prefix, number: number.parse().ok()?, created: node.created })
    })
}

fn something_was_created(_: &Tree, before: &State, _: &Action, after: &State) -> bool {
    created_nodes(before, after).next().is_some()
}

fn something_is_ephemeral(_: &Tree, state: &State) -> bool {
    state.nodes.values().any(|node| matches!(node.kind, Kind::Ephemeral(_)))
}

fn two_are_numbered(_: &Tree, state: &State) -> bool {
    numbered(state).nth(1).is_some()
}

fn something_expires(_: &Tree, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Expire { .. })
}

fn a_session_is_late(_: &Tree, before: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Write { session, .. } if !before.sessions.contains_key(session))
}

fn a_write_is_refused_or_reaps(_: &Tree, _: &State, action: &Action, after: &State) -> bool {
    matches!(action, Action::Reap { .. }) || matches!(after.reply, Some(Reply::Refused(..)))
}
