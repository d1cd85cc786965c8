//! PX-L8: a bare quorum executes a new command, whatever has happened before.
//!
//! A member counts towards that quorum only with a disk that has its vote. So one that has lost its disk counts again
//! once it has entered a configuration that names the new disk, and no earlier.

use super::machine::Replica;
use super::mapping::World;
use super::property::{Model, Step};
use quorate::spec::Claims;
use quorate::world::Event;
use quorate_core::paxos::TimerKind;
use quorate_core::paxos::member::Timer;
use quorate_core::paxos::service::{Entry, Request, Response};
use quorate_machine::NodeId;
use quorate_model_checks::ending::{Ending, Healing};

/// Enough for a catch-up to give up on a source that is down.
const ROUNDS: usize = 120;

/// Above the commands of a world.
const COMMAND: u32 = 1 << 20;

pub(super) fn claims(claims: &mut Claims<Model>) {
    let text = "a bare quorum elects a leader and commits a new command: each of its members must have a disk that votes, \
                and no second process may share an id";
    claims.every_step("PX-L8", text, executes).on(|step| healing(step).is_some());
}

/// A random run has no end, so every eighth request begins one, if the voting disks are a quorum.
fn healing(step: &Step) -> Option<Healing> {
    let Event::Request { id, .. } = step.event else { return None };
    let config = &step.model.config;
    let world = step.after;
    if id.0 % 8 != 3 || config.twin.is_some() || world.ghost().reader.has_lost_majority {
        return None;
    }

    let voters = config.settings.server.log.members().voters();
    let voters = Vec::from_iter(voters.filter(|node| world.node(*node).durable().inner.log.admitted));
    Healing::draw(voters.clone(), quorum_size(step.model, world, &voters), true, id.0)
}

/// The default quorums of configuration 0 also count the observers.
fn quorum_size(model: &Model, world: &World, voters: &[NodeId]) -> usize {
    let settings = &model.config.settings;
    let have_entered = voters.iter().all(|node| world.node(*node).durable().inner.history.entered > 0);
    let quorums = if have_entered { settings.new_quorums } else { settings.server.log.quorums };
    quorums.prepare.max(quorums.accept).into()
}

/// The client asks again only after an eviction, since a further command could end a stall.
fn executes(step: &Step) -> Result<(), String> {
    let Some(healing) = healing(step) else { return Ok(()) };
    let is_draining = |replica: &Replica| replica.member().server().replica().is_stopped();
    let election = Timer::Log(TimerKind::Election);
    let mut ending = Ending::new(step.model, step.after, &healing, election, is_draining);

    let node = healing.quorum[0];
    let command = Request::Execute(Entry::Command { bytes: 4, command: COMMAND });
    let mut request = ending.ask(node, command.clone());
    for _ in 0..ROUNDS {
        match ending.reply(request) {
            Some(Response::Output(_)) => return Ok(()),
            Some(Response::Evicted) => request = ending.ask(node, command.clone()),
            _ => {}
        }
        ending.round();
    }
    Err(format!("{healing}, replica {node} does not execute a command in {ROUNDS} rounds of timers"))
}
