//! PX-L8 for servers: a bare quorum opens a new session, whatever has happened before.

use super::history::{Model, Step};
use super::machine::{Event, Wrapped};
use crate::log::property::bare_quorum::{ROUNDS, TEXT, healing};
use quorate_core::paxos::server::{Request, Response};
use quorate_core::paxos::{ReplicaRole, TimerKind};
use quorate_machine::{NodeId, RequestId};
use quorate_model_checks::ending::Ending;
use quorate_spec::Claims;

/// A random run has no end, so every sixteenth request begins one.
pub(super) fn claims(claims: &mut Claims<Model>) {
    claims.every_step("PX-L8", TEXT, opens_a_session).on(|step| seed(step).is_some());
}

fn seed(step: &Step) -> Option<u64> {
    let Event::Request { id, .. } = step.event else { return None };
    (id.0 % 16 == 15).then_some(id.0)
}

/// The client asks again only after a refusal, since a further command could end a stall.
fn opens_a_session(step: &Step) -> Result<(), String> {
    let Some(seed) = seed(step) else { return Ok(()) };
    let healing = healing(&step.model.config.server.log, seed);
    let has_stopped = |server: &Wrapped| server.inner().replica().is_stopped();
    let mut ending = Ending::new(step.model, step.after, &healing, TimerKind::Election, has_stopped);
    let mut pending: Option<RequestId> = None;

    for _ in 0..ROUNDS {
        ending.round();
        match pending.map(|id| ending.reply(id)) {
            Some(Some(Response::Opened { .. })) => return Ok(()),
            Some(None) => {}
            _ => pending = leader(&ending).map(|leader| ending.ask(leader, Request::Open)),
        }
    }
    Err(format!("{healing}, a client gets no session in {ROUNDS} rounds of timers"))
}

fn leader(ending: &Ending<Wrapped>) -> Option<NodeId> {
    let replicas = ending.quorum().map(|server| server.inner().replica());
    let leaders = replicas.filter(|replica| replica.standing() == ReplicaRole::Leader);
    leaders.max_by_key(|replica| replica.promised()).map(|replica| replica.id())
}
