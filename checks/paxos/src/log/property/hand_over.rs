//! The claims about leadership transfer, and about the graceful stop of a replica.
//!
//! A leader that hands over first finishes its own commands, then makes sure that its successor has every
//! slot of its ballot, and only then asks it to campaign (Ongaro, *Consensus: Bridging Theory and Practice*,
//! section 3.10). If it asked too early, clients would wait while the new leader repairs the log. If the
//! successor never takes over, the transfer is aborted and its client gets a reply.
//!
//! The claims use the votes on disks to decide whether a leader has finished. They cannot use the leader's
//! memory, because a crash within the same event may already have erased it.

use super::{Claims, Core, Event, Model, Observation, Step, World, execution, quiescence, replica};
use crate::log::{core::Part, history::History};
use quorate_core::paxos::{Ballot, Config, Durable, Message, Notice, ReplicaRole, Slot, TimerKind};
use quorate_machine::NodeId;
use quorate_spec::Violation;
use quorate_spec::words::named;

pub(super) fn when_done(claims: &mut Claims<Model>) {
    claims
        .every_step("hands-over", "a leader hands over only when all its commands are chosen", is_done)
        .because(why_not_done)
        .on(hands_over)
        .every_step(
            "PX-S21",
            "a successor that is asked to campaign has every slot that the leader proposed",
            is_ready,
        )
        .on(hands_over);
}

/// The requests to take over (`TimeoutNow`) that are sent in this step: the leader's ballot, and the successor.
fn requests(step: &Step) -> Vec<(Ballot, NodeId)> {
    let request = |seen: &Observation| match seen {
        Observation::Sent { to, message: Message::TimeoutNow { ballot } } => Some((*ballot, *to)),
        _ => None,
    };
    step.seen().iter().filter_map(request).collect()
}

fn hands_over(step: &Step) -> bool {
    !requests(step).is_empty()
}

fn is_done(step: &Step) -> bool {
    requests(step).iter().all(|(ballot, _)| is_finished(step.after, *ballot))
}

/// Whether the leader of `ballot` has no unfinished commands: all its proposals are chosen, and it has
/// assigned no later slot to a command.
fn is_finished(world: &World, ballot: Ballot) -> bool {
    let past: &History = world.ghost();
    let end = past.slots_of(ballot).last().map_or(Slot(0), |last| last.after(1));
    let named = execution(world).and_then(|execution| execution.queued.get(&ballot).copied());
    named.is_none_or(|named| named <= end) && past.slots_of(ballot).all(|slot| past.is_chosen(slot))
}

/// PX-S21: the successor has every slot that the leader proposed. A slot counts if the successor's disk holds
/// an entry for it, or a snapshot that covers it.
fn is_ready(step: &Step) -> Result<(), String> {
    let holds =
        |disk: &Durable<u8, Part>, slot: Slot| slot.0 < disk.log.offset() || disk.entry(slot).is_some();
    requests(step).iter().try_for_each(|(ballot, to)| {
        let missing =
            step.after.ghost().slots_of(*ballot).find(|slot| !holds(step.after.node(*to).durable(), *slot));
        missing
            .map_or(Ok(()), |slot| Err(format!("replica {to} is asked to take over, but lacks slot {slot}")))
    })
}

pub(super) fn gives_up(claims: &mut Claims<Model>) {
    claims
        .every_step(
            "gives-up",
            "a transfer ends at the latest when the election timer of its leader fires",
            is_given_up,
        )
        .because(why_not_given_up)
        .on(fires_during_transfer)
        .always("transfer-timed", "a leader's election timer is armed while a transfer is pending", is_timed)
        .because(why_not_timed)
        .when(some_transfer_waits);
}

/// The pending transfers, each as its request id and the leader that received it.
fn transfers(model: &Model, world: &World) -> Vec<(u64, NodeId)> {
    let leads =
        |node: NodeId| replica(world, node).is_some_and(|core| core.standing() == ReplicaRole::Leader);
    let waiting = execution(world).into_iter().flat_map(|execution| &execution.waiting);
    let transfers = waiting.filter(|(id, asked)| quiescence::is_transfer(model, **id) && leads(asked.at));
    transfers.map(|(id, asked)| (*id, asked.at)).collect()
}

/// Whether `node` is holding back effects until its disk has synced. The reply to a transfer may be among
/// them.
fn is_held(world: &World, node: NodeId) -> bool {
    world.node(node).driver().is_some_and(|driver| driver.writes_to_next_release().is_some())
}

fn fires_during_transfer(step: &Step) -> bool {
    let Event::Timer { node, kind: TimerKind::Election } = step.event else { return false };
    transfers(step.model, step.before).iter().any(|(_, at)| at == node) && !is_held(step.before, *node)
}

fn is_given_up(step: &Step) -> bool {
    if !fires_during_transfer(step) {
        return true;
    }
    let Some(node) = step.event.node() else { return true };
    let waiting = transfers(step.model, step.after);
    transfers(step.model, step.before)
        .iter()
        .all(|transfer| transfer.1 != node || !waiting.contains(transfer))
        || is_held(step.after, node)
}

fn some_transfer_waits(model: &Model, world: &World) -> bool {
    !transfers(model, world).is_empty()
}

fn is_timed(model: &Model, world: &World) -> bool {
    let armed = |node: NodeId| {
        world.node(node).driver().is_some_and(|driver| driver.armed().contains(&TimerKind::Election))
    };
    transfers(model, world).iter().all(|(_, node)| armed(*node) || is_held(world, *node))
}

pub(super) fn stops_for_good(claims: &mut Claims<Model>) {
    claims
        .every_step(
            "stops",
            "a leader stops only when its commands are chosen or it has lost its quorum, and never \
             campaigns again",
            is_stopped_well,
        )
        .because(why_not_stopped_well)
        .on(|step| was_stopped(step) || acts_after_a_stop(step));
}

fn was_stopped(step: &Step) -> bool {
    let stopped = |seen: &Observation| matches!(seen, Observation::Published(Notice::Stopped));
    step.seen().iter().any(stopped)
}

fn is_stopped_well(step: &Step) -> bool {
    let Some(node) = step.event.node() else { return true };
    let (Some(was), Some(is)) = (replica(step.before, node), replica(step.after, node)) else { return true };
    // Detect a campaign by a new promise, not by a `Prepare`. A `Prepare` that is sent now may have been
    // waiting for a disk sync since before the stop.
    let campaigns = was.is_stopped() && is.promised() > was.promised() && is.promised().node == node;
    let led = was.standing() == ReplicaRole::Leader && was_stopped(step);
    let may_stop = is_outbid(step.event, was.promised()) || is_unanswered(step.event, was);
    !campaigns && (!led || may_stop || is_finished(step.after, was.promised()))
}

/// Whether `event` is an election timeout at which the leader fails its quorum check. Such a leader cannot
/// get its pending commands chosen.
fn is_unanswered(event: &Event, leader: &Core) -> bool {
    let event = if let Event::CrashDuring { event, .. } = event { event } else { event };
    let is_end = matches!(event, Event::Timer { kind: TimerKind::Election, .. });
    let Config { quorum_check, quorums, .. } = leader.config();
    is_end && *quorum_check && leader.answered().count() < usize::from(quorums.accept)
}

/// Whether `event` delivers a higher ballot to the leader of `ballot`. Such a leader cannot get its pending
/// commands chosen. It notifies its clients, which retry at the next leader.
fn is_outbid(event: &Event, ballot: Ballot) -> bool {
    let event = if let Event::CrashDuring { event, .. } = event { event } else { event };
    let (Event::Deliver(envelope) | Event::Duplicate(envelope)) = event else { return false };
    match &envelope.message {
        Message::Reject { promised: other }
        | Message::Prepare { ballot: other, .. }
        | Message::Accept { ballot: other, .. }
        | Message::Commit { ballot: other, .. }
        | Message::Probe { ballot: other, .. }
        | Message::TimeoutNow { ballot: other } => *other > ballot,
        _ => false,
    }
}

/// Whether the step is one of a replica that has been asked to stop.
fn acts_after_a_stop(step: &Step) -> bool {
    step.event.node().and_then(|node| replica(step.before, node)).is_some_and(Core::is_stopped)
}

/// The first slot that keeps the leader of `ballot` from being finished.
fn unfinished(world: &World, ballot: Ballot) -> Slot {
    let past: &History = world.ghost();
    let end = past.slots_of(ballot).last().map_or(Slot(0), |last| last.after(1));
    past.slots_of(ballot).find(|slot| !past.is_chosen(*slot)).unwrap_or(end)
}

fn why_not_done(run: &Violation<Model>) -> Option<String> {
    let step = &run.step()?;
    let (ballot, to) = requests(step).into_iter().find(|it| !is_finished(step.after, it.0))?;
    Some(format!(
        "replica {} hands over to replica {to}, but its command in slot {} is not chosen",
        ballot.node,
        unfinished(step.after, ballot)
    ))
}

fn why_not_given_up(run: &Violation<Model>) -> Option<String> {
    let event = run.step()?.event;
    Some(format!(
        "the election timer of replica {} fires, but its leadership transfer stays pending",
        event.node()?
    ))
}

fn why_not_timed(run: &Violation<Model>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    let leaders = named("replica", transfers(model, world).into_iter().map(|it| it.1));
    Some(format!("a leadership transfer is pending at {leaders}, but no election timer is armed to end it"))
}

fn why_not_stopped_well(run: &Violation<Model>) -> Option<String> {
    let (before, event, after) = (run.step()?.before, run.step()?.event, run.last);
    let node = event.node()?;
    let (was, is) = (replica(before, node)?.promised(), replica(after, node)?.promised());
    Some(match is > was && is.node == node {
        true => format!("replica {node} was stopped, but campaigns with ballot {is}"),
        false => format!(
            "replica {node} stops although it has a quorum, and its command in slot {} is not chosen",
            unfinished(after, was)
        ),
    })
}
