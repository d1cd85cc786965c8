//! PX-L8: a bare quorum elects a leader and commits a new command, whatever has happened before.

use super::{Claims, Core, Event, Model, Step, World};
use crate::log::machine::Wrapped;
use quorate_core::paxos::{Ballot, Config, ReplicaRole, Request, Response, Slot, TimerKind};
use quorate_machine::NodeId;
use quorate_model_checks::ending::{Ending, Healing};

pub(crate) const TEXT: &str = "a bare quorum elects a leader and commits a new command";

/// The number of timer rounds in which it must do so.
pub(crate) const ROUNDS: usize = 80;

/// No scope submits this command.
const COMMAND: u8 = u8::MAX;

/// For random runs, which have no end: every fourth request begins one.
pub(in crate::log) fn after_some_requests(claims: &mut Claims<Model>) {
    claims.every_step("PX-L8", TEXT, ends_well).on(|step| seed(step).is_some());
}

fn seed(step: &Step) -> Option<u64> {
    let Event::Request { id, .. } = step.event else { return None };
    (id.0 % 4 == 3).then_some(id.0)
}

fn ends_well(step: &Step) -> Result<(), String> {
    let Some(seed) = seed(step) else { return Ok(()) };
    commits(step.model, step.after, &healing(&step.model.config.core, seed))
}

/// Draws a bare quorum among all voters.
pub(crate) fn healing(config: &Config, seed: u64) -> Healing {
    let size = config.quorums.prepare.max(config.quorums.accept);
    let tolerates_deafness = config.pre_vote && config.quorum_check;
    Healing::draw(config.members().voters().collect(), size.into(), tolerates_deafness, seed)
        .expect("expected a quorum to fit into the voters")
}

/// Each leader gets one command, since a further one could end a stall.
pub(in crate::log) fn commits(model: &Model, world: &World, healing: &Healing) -> Result<(), String> {
    let has_stopped = |machine: &Wrapped| machine.inner().is_stopped();
    let mut ending = Ending::new(model, world, healing, TimerKind::Election, has_stopped);
    let mut submitted: Option<(Ballot, Slot)> = None;

    for _ in 0..ROUNDS {
        ending.round();
        let Some((id, ballot, chosen)) = leader(&ending) else { continue };

        match submitted {
            Some((own, slot)) if own == ballot && slot < chosen => return Ok(()),
            Some((own, _)) if own == ballot => {}
            _ => {
                let request = ending.ask(id, Request::Submit(COMMAND));
                if let Some(Response::Queued { slot }) = ending.reply(request) {
                    submitted = Some((ballot, *slot));
                }
            }
        }
    }

    Err(match leader(&ending) {
        Some((id, _, chosen)) => {
            format!("{healing}, replica {id} leads, but stays at slot {chosen} for {ROUNDS} rounds of timers")
        }
        None => format!("{healing}, there is no leader after {ROUNDS} rounds of timers"),
    })
}

/// The newest leader of the quorum, with its ballot and the end of its chosen prefix.
fn leader(ending: &Ending<Wrapped>) -> Option<(NodeId, Ballot, Slot)> {
    let leads = |core: &&Core| core.standing() == ReplicaRole::Leader;
    let core = ending.quorum().map(Wrapped::inner).filter(leads).max_by_key(|core| core.promised())?;
    Some((core.id(), core.promised(), core.chosen()))
}
