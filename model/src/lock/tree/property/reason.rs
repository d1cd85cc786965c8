//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use quorate_spec::words::named;
use quorate_spec::{Step, Violation};

/// Explains a violation of LK-S3 (a new node's creation index is greater than the index of every earlier
/// entry).
pub(super) fn tokens_grow(run: &Violation<Tree>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let node = created_nodes(before, after).find(|node| node.created <= before.now)?;
    Some(format!(
        "the new node gets the creation index {}, but the log had already reached index {}, so it \
         must be greater",
        node.created.0, before.now.0
    ))
}

/// Explains a violation of LK-S6 (the session of every ephemeral node is open).
pub(super) fn owners_live(run: &Violation<Tree>) -> Option<String> {
    let state = run.last;
    state.nodes.iter().find_map(|(path, node)| match node.kind {
        Kind::Ephemeral(session) if !state.sessions.contains_key(&session) => Some(format!(
            "the ephemeral node {path} still exists, although the session of its owner, client {}, has \
         ended",
            session.client()
        )),
        _ => None,
    })
}

/// Explains a violation of LK-S9 (sequential nodes are numbered in the order of their creation).
pub(super) fn numbers_grow(run: &Violation<Tree>) -> Option<String> {
    let state = run.last;
    numbered(state).find_map(|low| {
        let high = numbered(state).find(|high| {
            high.prefix == low.prefix && high.number > low.number && high.created <= low.created
        })?;

        let first = run.when(|past| past.now >= high.created);
        let second = run.when(|past| past.now >= low.created);
        Some(format!(
            "the node {}… that was created {second} has the number {}, but the one created {first} has \
         the greater number {}",
            low.prefix, low.number, high.number
        ))
    })
}

/// Explains a violation of LK-S10 (an expiry is void after a leader change or a later write of the session).
pub(super) fn expiry_is_due(run: &Violation<Tree>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let Action::Expire { session, term, known } = event else { return None };
    let objection = if *term == before.term {
        format!(
            "when the leader had seen {known} of its writes, but the session has made {} by now",
            before.sessions.get(session)?
        )
    } else {
        format!("in term {term}, but the current term is {}", before.term)
    };
    Some(format!(
        "the session of client {} ends by an expiry that was proposed {objection}",
        session.client()
    ))
}

/// Explains a violation of LK-S11 (every write of a session that has ended is refused).
pub(super) fn no_late_write(run: &Violation<Tree>) -> Option<String> {
    let event = run.step()?.event;
    let Action::Write { session, .. } = event else { return None };
    Some(format!(
        "the session of client {} ended {}, but its write is not refused as expired",
        session.client(),
        run.when(|past| !past.sessions.contains_key(session))
    ))
}

/// Explains a violation of LK-S19 (a refused write changes no node, and reaping leaves no node without its
/// parent).
pub(super) fn whole(run: &Violation<Tree>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    if let Some(path) = after.nodes.keys().find(|path| !after.nodes.contains_key(parent(path))) {
        return Some(format!("{} is removed, but its child {path} still exists", parent(path)));
    }

    let paths: quorate_flat::Set<_> = before.nodes.keys().chain(after.nodes.keys()).collect();
    let changed = paths.into_iter().filter(|path| before.nodes.get(*path) != after.nodes.get(*path));
    Some(format!("the write is refused, but it has changed {}", named("node", changed)))
}
