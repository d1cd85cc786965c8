//! A follower that hears from its leader restarts its election timer.
//!
//! Otherwise it would campaign against a healthy leader, and delay clients needlessly. The leader's messages
//! take the place of the pings in *Paxos Made Moderately Complex*, section 3.
//!
//! A world has no clock. It shows which timers are armed but not when they were set, so a restarted timer
//! looks unchanged. The claim therefore delivers the message to a copy of the machine from before the event,
//! and looks for the effect that sets the timer.

use super::{Claims, Event, Model, Step, World, replica};
use crate::log::core::Part;
use crate::log::machine::Wrapped;
use quorate::world::Envelope;
use quorate_core::paxos::{Message, ReplicaRole, TimerKind};
use quorate_machine::Output;
use quorate_spec::Violation;

pub(super) fn rearms(claims: &mut Claims<Model>) {
    claims
        .every_step("re-arms", "a follower that hears from its leader restarts its election timer, unless it is an observer or its disk is not admitted yet", restarts)
        .because(why_not_restarted)
        .on(hears_of_leader);
}

/// If `event` delivers a current leader's heartbeat or probe to a follower that votes, returns that
/// message.
fn heard<'e>(before: &World, event: &'e Event) -> Option<&'e Envelope<Message<u8, Part>>> {
    let (Event::Deliver(envelope) | Event::Duplicate(envelope)) = event else { return None };
    let (Message::Commit { ballot, .. } | Message::Probe { ballot, .. }) = &envelope.message else {
        return None;
    };
    let core = replica(before, envelope.to)?;
    let votes = core.is_admitted() && !core.is_observer();
    let follows = core.standing() == ReplicaRole::Follower || *ballot > core.promised();
    (votes && follows && *ballot >= core.promised()).then_some(envelope)
}

pub(super) fn hears_of_leader(step: &Step) -> bool {
    heard(step.before, step.event).is_some()
}

fn restarts(step: &Step) -> bool {
    let Some(Envelope { from, to, message }) = heard(step.before, step.event) else { return true };
    let Some(driver) = step.before.node(*to).driver() else { return true };
    let (mut driver, mut out) = (driver.clone(), Vec::new());
    driver.message(*from, message.clone(), &mut out);
    out.iter().any(|output: &Output<Wrapped>| matches!(output, Output::SetTimer(TimerKind::Election)))
}

fn why_not_restarted(run: &Violation<Model>) -> Option<String> {
    let (before, event) = (run.step()?.before, run.step()?.event);
    let Envelope { from, to, .. } = heard(before, event)?;
    Some(format!(
        "replica {to} hears from its leader, replica {from}, but does not restart its election timer"
    ))
}
