//! The properties of sessions that no model states.

use super::calm::{
    isolated_servers_release, leader_stays, silent_clients_stay, silent_sessions_end, used_sessions_live,
};
use super::refine::clock::Clock;
use crate::history::Party;
use crate::start::{Model, State};
use quorate::world::Event;
use quorate_spec::Claims;

const LIVES: &str = "on one continuation: a session that is in use and can reach a quorum is never ended, and is served on its connection unless its server installs a snapshot or the members change; an observer may need one heartbeat to answer a handshake";
const ENDS: &str = "on one continuation: a silent session ends soon after its timeout, with its ephemeral nodes and its connection";

/// Together with LK-S10, a session in use ends only if no heartbeat of its server reaches the leader for a whole timeout.
pub(super) fn reported(claims: &mut Claims<Model>) {
    let text = "every request keeps its session alive: each heartbeat of its server reports it, until a leader has counted one";
    claims
        .always("ND-S30", text, |_, world| match world.ghost().observer::<Clock>().reports.omitted {
            Some((server, session)) => Err(format!(
                "session {} has sent a request to server {server}, whose heartbeat does not report it",
                session.0
            )),
            None => Ok(()),
        })
        .when(|_, world| {
            let reports = &world.ghost().observer::<Clock>().reports;
            !reports.unheard.is_empty() || reports.omitted.is_some()
        });
}

pub(super) fn resumed(claims: &mut Claims<Model>) {
    let text = "a client that resumes its session is told that it has expired only if it has, and never gets an ended one back";
    claims
        .always("ND-S31", text, |_, world| {
            world.ghost().observer::<Clock>().handshakes.verdict.clone().unwrap_or(Ok(()))
        })
        .when(|_, world| world.ghost().observer::<Clock>().handshakes.verdict.is_some());
}

/// Continues each run of a search from its end.
pub(super) fn lives(claims: &mut Claims<Model>) {
    claims.at_end("ND-L5", LIVES, used_sessions_live);
}

/// Continues each run of a search from its end.
pub(super) fn ends(claims: &mut Claims<Model>) {
    claims.at_end("ND-L6", ENDS, silent_sessions_end);
}

/// Continues each run of a search from its end.
pub(super) fn keeps_silent_clients(claims: &mut Claims<Model>) {
    let text = "on one continuation: a server with a quorum keeps a silent client until two ticks before its timeout";
    claims.at_end("ND-L8", text, silent_clients_stay);
}

/// Continues each run of a search from its end.
pub(super) fn releases(claims: &mut Claims<Model>) {
    let text = "on one continuation: a server that is cut off releases its clients within the sync limit, whatever their timeouts";
    claims.at_end("ND-L9", text, isolated_servers_release);
}

/// A random run has no end, so it is continued after a fault. Each continuation costs as much as 100 steps, so one in four is made.
pub(super) fn lives_and_ends_after_faults(claims: &mut Claims<Model>) {
    claims
        .always_step("ND-L5", LIVES, |model, before, event, after| {
            if is_critical(model, before, event, after) { used_sessions_live(model, after) } else { Ok(()) }
        })
        .when_step(is_critical)
        .always_step("ND-L6", ENDS, |model, before, event, after| {
            if is_critical(model, before, event, after) { silent_sessions_end(model, after) } else { Ok(()) }
        })
        .when_step(is_critical);
}

pub fn keeps_leader(claims: &mut Claims<Model>) {
    let text = "on one continuation: once faults end, no single election timeout replaces a healthy leader";
    claims
        .always_step("ND-L91", text, |model, _, _, after| leader_stays(model, after))
        .when_step(follows_fault);
}

fn is_critical(model: &Model, before: &State, event: &Event<Party>, after: &State) -> bool {
    follows_fault(model, before, event, after) && after.left().next_request.is_multiple_of(4)
}

fn follows_fault(_: &Model, before: &State, event: &Event<Party>, after: &State) -> bool {
    let leader = |world: &State| world.ghost().log.state.leader();
    leader(before) != leader(after) || matches!(event, Event::Crash { .. } | Event::Heal)
}
