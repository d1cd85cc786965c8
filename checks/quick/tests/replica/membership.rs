//! The properties of configurations. The model `agreed` sees only clients, and a disk that votes by mistake seldom
//! changes what they see. These follow the model `reconfiguration`, and the guards in `paxos::member`.

use super::machine::Replica;
use super::mapping::World;
use super::property::{Model, Step};
use quorate::spec::Claims;
use quorate::world::{Event, Observation};
use quorate_core::paxos::member::{History, Message, Stop};
use quorate_core::paxos::server::Command;
use quorate_core::paxos::{self, Slot, Value};
use quorate_machine::NodeId;

pub(super) fn claims(claims: &mut Claims<Model>) {
    let text = "the disks of a cluster agree on each configuration and its first slot, and only a lost majority makes a second cluster";
    claims.always("configurations", text, agree_on_configurations).when(has_configuration);

    let text = "a configuration begins in the slot after its stop entry";
    claims.always("begins-after-stop", text, begin_after_their_stop_entries).when(has_configuration);

    let text = "after configuration 0, a disk votes exactly if its configuration names it";
    claims.always("named-voters", text, named_disks_vote).when(has_configuration);

    let text = "in configuration 0, an empty disk takes no vote beside a member that reports data";
    claims
        .every_step("joins-with-data", text, |step| !is_vouched_beside_data(step) || is_ignored(step))
        .on(is_vouched_beside_data);

    let text = "once its writes are synced, a replica has the promise, the vote and the end of the log that are on its disk";
    claims.always("as-stored", text, memory_is_as_stored).when(has_configuration);

    let text = "no two replicas of a cluster execute different entries in one slot";
    claims.every_step("same-entries", text, executes_alike).on(|step| !executed(step).is_empty());

    let text = "a message of an earlier configuration changes no log, session or vote";
    claims.every_step("outdated", text, |step| !is_outdated(step) || is_ignored(step)).on(is_outdated);

    let text =
        "a message of another cluster changes no log, session or vote of a disk that knows a stop entry";
    claims.every_step("strangers", text, |step| !is_foreign(step) || is_ignored(step)).on(is_foreign);

    let text =
        "only a member that has kept its disk beyond a lost majority stops for belonging to another cluster";
    claims.always("stays", text, only_strangers_stop).when(has_configuration);
}

fn history(world: &World, node: NodeId) -> &History {
    &world.node(node).durable().inner.history
}

/// The cluster of a node's disk, once that knows a stop entry.
fn cluster(world: &World, node: NodeId) -> Option<u64> {
    history(world, node).chosen.first().map(|(_, first)| first.cluster)
}

fn has_configuration(model: &Model, world: &World) -> bool {
    model.ids().any(|node| cluster(world, node).is_some())
}

/// Whether two disks must hold parts of one log.
fn share_a_log(world: &World, one: NodeId, other: NodeId) -> bool {
    let is_same_cluster = cluster(world, one).is_some() && cluster(world, one) == cluster(world, other);
    is_same_cluster || !world.ghost().reader.has_lost_majority
}

fn agree_on_configurations(model: &Model, world: &World) -> Result<(), String> {
    for one in model.ids() {
        for other in model.ids().filter(|other| *other < one && share_a_log(world, one, *other)) {
            let mut pairs = history(world, one).chosen.iter().zip(&history(world, other).chosen);
            if let Some((own, others)) = pairs.find(|(own, others)| own != others) {
                return Err(format!("disk {one} has {own:?}, but disk {other} has {others:?}"));
            }
        }
    }
    Ok(())
}

/// Only a replica that has executed that slot, and has not compacted it, can tell.
fn begin_after_their_stop_entries(model: &Model, world: &World) -> Result<(), String> {
    for node in model.ids() {
        let disk = &world.node(node).durable().inner;
        for (first, configuration) in &disk.history.chosen[..disk.history.entered as usize] {
            let Some((_, value)) = disk.log.log.get(first.0 - 1) else { continue };
            let is_its_stop = matches!(
                value,
                Value::Command(Command::Execute { command, .. }) if command.next() == Some(configuration)
            );
            if !is_its_stop {
                let number = configuration.number;
                return Err(format!(
                    "on disk {node}, configuration {number} begins in slot {first}, after {value:?}"
                ));
            }
        }
    }
    Ok(())
}

fn named_disks_vote(model: &Model, world: &World) -> Result<(), String> {
    for node in model.ids() {
        let disk = &world.node(node).durable().inner;
        let Some(index) = (disk.history.entered as usize).checked_sub(1) else { continue };
        let (_, current) = &disk.history.chosen[index];

        // No two disks have one epoch.
        if disk.log.admitted != current.disks.contains(&Some(disk.log.epoch)) {
            let verb = if disk.log.admitted { "votes" } else { "has no vote" };
            return Err(format!("disk {node} has the epoch {}, and {verb} in {current:?}", disk.log.epoch));
        }
    }
    Ok(())
}

/// Whether a witness confirms an empty disk without a vote, whose replica has a recent report of data.
fn is_vouched_beside_data(step: &Step) -> bool {
    let (Event::Deliver(sent) | Event::Duplicate(sent)) = step.event else { return false };
    let Message::Log(paxos::Message::Known { epoch }) = sent.message else { return false };
    let Some(member) = step.before.machine(sent.to).map(|replica| replica.member()) else { return false };

    let disk = member.server().replica().durable();
    let is_new = disk.epoch == epoch && !disk.admitted && disk.end() == Slot(0);
    is_new && step.model.ids().filter_map(|peer| member.report_of(peer)).any(|report| report.has_data)
}

fn memory_is_as_stored(model: &Model, world: &World) -> Result<(), String> {
    for node in model.ids().filter(|node| world.node(*node).unsynced().is_empty()) {
        let Some(replica) = world.machine(node) else { continue };
        let [memory, disk] =
            [replica.member().server().replica().durable(), &world.node(node).durable().inner.log]
                .map(|state| (state.promised, state.admitted, state.log.end()));
        if memory != disk {
            return Err(format!("replica {node} has {memory:?}, but its disk has {disk:?}"));
        }
    }
    Ok(())
}

/// The slots that a step executes.
fn executed(step: &Step) -> std::ops::Range<u64> {
    let applied = |world: &World| Some(world.machine(step.event.node()?)?.member().server().applied().0);
    applied(step.before).unwrap_or(0)..applied(step.after).unwrap_or(0)
}

fn executes_alike(step: &Step) -> Result<(), String> {
    let Some(node) = step.event.node() else { return Ok(()) };
    let entry = |node: NodeId, slot: u64| {
        let server = step.after.machine(node)?.member().server();
        server.replica().durable().log.get(slot).filter(|_| slot < server.applied().0).map(|(_, value)| value)
    };

    for slot in executed(step) {
        for other in step.model.ids().filter(|other| share_a_log(step.after, node, *other)) {
            if let Some((own, others)) = entry(node, slot).zip(entry(other, slot))
                && own != others
            {
                return Err(format!(
                    "in slot {slot}, replica {node} executes {own:?}, but {other} has {others:?}"
                ));
            }
        }
    }
    Ok(())
}

fn is_outdated(step: &Step) -> bool {
    let (Event::Deliver(sent) | Event::Duplicate(sent)) = step.event else { return false };
    let configuration = match sent.message {
        Message::Log(_) => 0,
        Message::Tagged { configuration, .. } | Message::Compared { configuration, .. } => configuration,
        _ => return false,
    };
    configuration < history(step.before, sent.to).entered
}

fn is_foreign(step: &Step) -> bool {
    let (Event::Deliver(sent) | Event::Duplicate(sent)) = step.event else { return false };
    if let Message::Tagged { cluster: named, .. } | Message::Compared { cluster: named, .. } = sent.message {
        return cluster(step.before, sent.to).is_some_and(|own| own != named);
    }

    // A message to the member that has kept its disk may be older than the loss of the others.
    let is_from_survivor = step.before.node(sent.from).disks_lost() == 0;
    let clusters = cluster(step.before, sent.from).zip(cluster(step.before, sent.to));
    is_from_survivor && clusters.is_some_and(|(senders, receivers)| senders != receivers)
}

fn is_ignored(step: &Step) -> bool {
    let [before, after] = [step.before, step.after].map(|world| {
        let server = world.machine(step.event.node()?)?.member().server();
        Some((server.replica().durable(), server.clients(), server.applied()))
    });
    before == after && !proposes_a_request(step)
}

/// Whether a peer's request makes a leader propose. Its log changes only later, when it gets its own proposal.
fn proposes_a_request(step: &Step) -> bool {
    let (Event::Deliver(sent) | Event::Duplicate(sent)) = step.event else { return false };
    let is_proposal = |seen: &Observation<Replica>| match seen {
        Observation::Sent {
            message:
                Message::Log(message) | Message::Tagged { message, .. } | Message::Compared { message, .. },
            ..
        } => {
            matches!(message, paxos::Message::Accept { .. })
        }
        _ => false,
    };
    matches!(sent.message, Message::Open(_) | Message::Forward { .. }) && step.seen().iter().any(is_proposal)
}

fn only_strangers_stop(_: &Model, world: &World) -> Result<(), String> {
    let reader = &world.ghost().reader;
    match reader.stopped.iter().find(|node| !reader.has_lost_majority || world.node(**node).disks_lost() > 0)
    {
        Some(node) => Err(format!("replica {node} stops")),
        None => Ok(()),
    }
}
