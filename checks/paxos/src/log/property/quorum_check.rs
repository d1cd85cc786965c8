//! PX-L5: a leader steps down if it hears from no quorum, and keeps leading otherwise.
//!
//! A leader that can send but not receive would otherwise keep the others from electing a new one, and leave
//! its clients waiting (Ongaro, *Consensus: Bridging Theory and Practice*, section 6.2; Jensen, Howard and
//! Mortier, *Examining Raft's behaviour during partial network failures*). A leader therefore checks its
//! quorum at the end of each *period*, the time between two firings of its election timer. The claim
//! `answers` defines what it may count: the answers at its own ballot in the current period.

use super::{Claims, Core, Event, Model, Observation, Step, World, replica};
use quorate_core::paxos::{Message, ReplicaRole, TimerKind};
use quorate_flat::Set;
use quorate_machine::NodeId;
use quorate_spec::Violation;
use quorate_spec::words::named;

pub(super) fn checks_quorum(claims: &mut Claims<Model>) {
    claims
        .every_step(
            "PX-L5",
            "a leader keeps leading after an election period if a quorum answered it, and steps down \
             otherwise",
            continues_if_answered,
        )
        .because(why_misjudged)
        .on(ends_a_period)
        .every_step(
            "answers",
            "the quorum check counts the leader and the replicas that answered its ballot in this period",
            remembers_answers,
        )
        .on(acts)
        .every_step("asks-the-silent", "with each heartbeat a leader probes the silent replicas", probes)
        .on(beats_to_silent)
        .always("period", "a leader's election timer is always armed", is_armed)
        .when(a_leader_exists);
}

/// The core of replica `node`, if it leads.
fn leads(world: &World, node: NodeId) -> Option<&Core> {
    replica(world, node).filter(|core| core.standing() == ReplicaRole::Leader)
}

fn answered(core: &Core) -> Set<NodeId> {
    core.answered().collect()
}

fn is_answered(core: &Core) -> bool {
    core.answered().count() >= usize::from(core.config().quorums.accept)
}

/// If `event` fires the election timer of a leader, returns that leader.
fn ends<'w>(before: &'w World, event: &Event) -> Option<&'w Core> {
    let Event::Timer { node, kind: TimerKind::Election } = event else { return None };
    leads(before, *node)
}

fn ends_a_period(step: &Step) -> bool {
    ends(step.before, step.event).is_some()
}

/// Whether a leader keeps leading after its election timeout if and only if a quorum has answered it. As an
/// exception, a leader may always step down if it is stopping or has unsynced writes.
fn continues_if_answered(step: &Step) -> bool {
    ends(step.before, step.event).is_none_or(|core| {
        let continues = leads(step.after, core.id()).is_some_and(|later| later.promised() == core.promised());
        let is_behind = !step.before.node(core.id()).unsynced().is_empty();
        continues == is_answered(core) || ((core.is_stopped() || is_behind) && !continues)
    })
}

/// If `event` delivers a reply to a leader at its own ballot, returns the sender and the leader's state
/// before the event.
fn answer<'w>(before: &'w World, event: &Event) -> Option<(NodeId, &'w Core)> {
    let (Event::Deliver(envelope) | Event::Duplicate(envelope)) = event else { return None };
    let (Message::Accepted { ballot, .. } | Message::Alive { ballot, .. }) = &envelope.message else {
        return None;
    };
    let core = leads(before, envelope.to)?;
    (core.promised() == *ballot).then_some((envelope.from, core))
}

/// Whether the event happens at a replica that is the leader after the event.
fn acts(step: &Step) -> bool {
    step.event.node().is_some_and(|node| leads(step.after, node).is_some())
}

fn remembers_answers(step: &Step) -> Result<(), String> {
    let Some(node) = step.event.node() else { return Ok(()) };
    let Some(now) = leads(step.after, node) else { return Ok(()) };
    let then = leads(step.before, node).filter(|then| then.promised() == now.promised());
    let is_new = then.is_none() || ends(step.before, step.event).is_some();
    let mut wanted = if is_new { Set::from([node]) } else { then.map(answered).unwrap_or_default() };
    wanted.extend(answer(step.before, step.event).map(|(from, _)| from));
    if answered(now) == wanted {
        return Ok(());
    }
    Err(format!(
        "replica {node} should count answers from {}, but counts {}",
        named("replica", wanted),
        named("replica", now.answered())
    ))
}

/// If `event` fires a leader's heartbeat timer, returns the voters that have not answered it since its last
/// election timeout.
fn silent(before: &World, event: &Event) -> Vec<NodeId> {
    let Event::Timer { node, kind: TimerKind::Heartbeat } = event else { return Vec::new() };
    let Some(core) = leads(before, *node) else { return Vec::new() };
    let others = core.config().members().voters().filter(|other| other != node);
    others.filter(|other| !answered(core).contains(other)).collect()
}

fn beats_to_silent(step: &Step) -> bool {
    !silent(step.before, step.event).is_empty()
}

fn probes(step: &Step) -> Result<(), String> {
    let silent = silent(step.before, step.event);
    if silent.is_empty() {
        return Ok(());
    }
    let seen = step.seen();
    let is_probed = |silent: &NodeId| {
        seen.iter().any(
            |seen| matches!(seen, Observation::Sent { to, message: Message::Probe { .. } } if to == silent),
        )
    };
    let missed = silent.into_iter().find(|silent| !is_probed(silent));
    missed
        .map_or(Ok(()), |id| Err(format!("replica {id} has not answered in this period, but is not probed")))
}

fn a_leader_exists(_: &Model, world: &World) -> bool {
    (0..world.nodes().len() as u16).any(|node| leads(world, NodeId(node)).is_some())
}

fn is_armed(_: &Model, world: &World) -> Result<(), String> {
    for driver in world.nodes().iter().filter_map(|node| node.driver()) {
        let core = driver.machine().inner();
        if core.standing() == ReplicaRole::Leader && !driver.armed().contains(&TimerKind::Election) {
            return Err(format!("replica {} leads, but its election timer is not armed", core.id()));
        }
    }
    Ok(())
}

fn why_misjudged(run: &Violation<Model>) -> Option<String> {
    let (before, event) = (run.step()?.before, run.step()?.event);
    let core = ends(before, event)?;
    let outcome = if is_answered(core) { "steps down" } else { "keeps leading" };
    Some(format!(
        "replica {} {outcome} after answers from {}, where a quorum is {}",
        core.id(),
        named("replica", core.answered()),
        core.config().quorums.accept
    ))
}
