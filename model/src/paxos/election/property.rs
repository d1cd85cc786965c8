//! The claims.

use super::Election;
use super::state::{REPLICAS, Role, State};
use quorate_spec::words::named;
use quorate_spec::{Claims, Violation};

/// Adds the claims, each with its id and its statement.
pub(super) fn claims(claims: &mut Claims<Election>) {
    claims
        .leads_to(
            "PX-L5-down",
            "a leader without a quorum steps down",
            a_leader_is_cut_off,
            |model, state| !a_leader_is_cut_off(model, state),
        )
        .because(why_cut_off)
        .always_eventually("PX-L5-fair", "a connected quorum elects a leader", is_led)
        .because(why_not_led)
        .eventually_always("LK-L3", "a stable quorum settles on one leader", is_settled)
        .because(why_not_led);
}

/// Whether a connected peer follows the ballot of `leader`, so that they are a quorum.
fn has_quorum(state: &State, leader: u8) -> bool {
    state.connected(leader).any(|peer| state.replica(peer).promised == state.replica(leader).promised)
}

fn no_quorum_is_connected(state: &State) -> bool {
    REPLICAS.into_iter().all(|id| state.connected(id).next().is_none())
}

/// The premise of PX-L5-down. Ongaro, section 6.2.
fn a_leader_is_cut_off(_: &Election, state: &State) -> bool {
    state.with_role(Role::Leader).any(|leader| !has_quorum(state, leader))
}

/// The goal of PX-L5-fair: a leader has a quorum, unless no quorum is connected.
fn is_led(_: &Election, state: &State) -> bool {
    no_quorum_is_connected(state) || state.with_role(Role::Leader).any(|leader| has_quorum(state, leader))
}

/// The goal of LK-L3: one leader, which has a quorum, and no candidate. Every new leader is a candidate first, so the
/// leader stays the same while this holds.
fn is_settled(model: &Election, state: &State) -> bool {
    let contenders = state.with_role(Role::Leader).chain(state.with_role(Role::Candidate));
    no_quorum_is_connected(state) || (is_led(model, state) && contenders.count() == 1)
}

/// Explains a violation of PX-L5-down (a leader without a quorum steps down).
fn why_cut_off(run: &Violation<Election>) -> Option<String> {
    let state = run.last;
    let leader = state.with_role(Role::Leader).find(|leader| !has_quorum(state, *leader))?;
    let when = run.when(|past| past.replica(leader).role == Role::Leader && !has_quorum(past, leader));
    Some(format!("replica {leader} lost its last connected follower {when}, but never steps down"))
}

/// Explains a violation of PX-L5-fair (a connected quorum elects a leader) or LK-L3 (a stable quorum settles
/// on one leader).
fn why_not_led(run: &Violation<Election>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let connected = named("replica", REPLICAS.into_iter().filter(|id| state.connected(*id).next().is_some()));
    let contenders = state.with_role(Role::Leader).chain(state.with_role(Role::Candidate));

    if is_led(model, state) {
        return Some(format!("{} keep competing for the leadership", named("replica", contenders)));
    }

    Some(match state.with_role(Role::Leader).next() {
        Some(leader) => format!(
            "{connected} are connected as a quorum, but replica {leader} leads without a connected follower"
        ),
        None => format!("{connected} are connected as a quorum, but are left without a leader"),
    })
}
