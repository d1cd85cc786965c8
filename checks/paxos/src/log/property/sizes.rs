//! Bounds on the weight of messages and of the log (PX-S22), and the snapshots that this log is kept for (PX-L6).
//!
//! A replica that is sent a snapshot needs the log after it, which its sender would otherwise cut off with the next
//! snapshot. The receiver would have to begin again, and might never finish (*Paxos Made Live*, section 5.5, has the
//! sender take snapshots while it sends one). So the sender keeps, *pins*, that part of the log, up to a bound.

use super::{Claims, Event, Model, Observation, Step, World};
use crate::log::core::Part;
use quorate_core::paxos::{Config, Message, Notice, Slot, Value};
use quorate_machine::Weigh;

/// PX-S22: a message holds as many commands as its bound allows, and always at least one.
pub(super) fn within_weight(claims: &mut Claims<Model>) {
    claims
        .every_step("PX-S22", "no message of several commands weighs more than the bound", is_light)
        .on(sends_at_the_bound);
}

/// The weights of the commands in a message, one by one.
fn weights(message: &Message<u8, Part>) -> Vec<u64> {
    let weigh = |value: &Value<u8>| value.weight();
    let values: Vec<u64> = match message {
        Message::Accept { values, .. } => values.iter().map(weigh).collect(),
        Message::Learn { entries, .. } => entries.iter().map(|entry| weigh(&entry.value)).collect(),
        Message::Promise { accepted, .. } => {
            accepted.iter().flatten().map(|entry| weigh(&entry.value)).collect()
        }
        _ => Vec::new(),
    };
    values.into_iter().filter(|weight| *weight > 0).collect()
}

fn sent(step: &Step) -> Vec<Message<u8, Part>> {
    let sent = step.seen().into_iter().filter_map(|seen| match seen {
        Observation::Sent { message, .. } => Some(message),
        _ => None,
    });
    sent.collect()
}

fn bound(model: &Model) -> u64 {
    model.scope().config.core.message_bytes.into()
}

/// A message is sent that reaches the bound.
fn sends_at_the_bound(step: &Step) -> bool {
    sent(step).iter().any(|message| weights(message).iter().sum::<u64>() >= bound(step.model))
}

fn is_light(step: &Step) -> bool {
    sent(step)
        .iter()
        .map(weights)
        .all(|weights| weights.len() <= 1 || weights.iter().sum::<u64>() <= bound(step.model))
}

/// PX-L6, in scopes without crashes in which a single replica sends snapshots: no receiver has to begin again.
pub(super) fn finishes(claims: &mut Claims<Model>) {
    claims
        .every_step("PX-L6", "a snapshot that is being received is never abandoned for a newer one", goes_on)
        .on(is_overtaken_or_begins_anew);
}

/// PX-S22 for the log: the pinned part weighs at most `pin_bytes`.
pub(super) fn keeps_little(claims: &mut Claims<Model>) {
    claims
        .always("pinned", "the log that is kept for receivers of snapshots is within its bound", keeps_within)
        .when(a_snapshot_exists);
}

fn goes_on(step: &Step) -> bool {
    let anew = |seen: &Observation| matches!(seen, Observation::Published(Notice::StartedAnew { .. }));
    !step.seen().iter().any(anew)
}

/// A replica with a newer snapshot is asked for more of an older one.
fn is_overtaken(step: &Step) -> bool {
    let Event::Deliver(envelope) = step.event else { return false };
    let newest = step.before.node(envelope.to).durable().snapshot_upto();
    matches!(envelope.message, Message::Fetch { upto, .. } if upto < newest)
}

fn is_overtaken_or_begins_anew(step: &Step) -> bool {
    is_overtaken(step) || !goes_on(step)
}

/// The weight of the pinned log: what is left below the newest snapshot, without the slots that are always retained. Of all
/// replicas, the highest.
fn kept(model: &Model, world: &World) -> u64 {
    let retain = u64::from(model.scope().config.core.retain);
    let kept = world.nodes().iter().map(|node| {
        let disk = node.durable();
        let slots = disk.log.offset()..disk.snapshot_upto().0.saturating_sub(retain);
        slots.map(|slot| Config::SLOT + disk.entry(Slot(slot)).map_or(0, |entry| entry.value.weight())).sum()
    });
    kept.max().unwrap_or_default()
}

fn a_snapshot_exists(_: &Model, world: &World) -> bool {
    world.nodes().iter().any(|node| node.durable().snapshot.is_some())
}

fn keeps_within(model: &Model, world: &World) -> bool {
    kept(model, world) <= u64::from(model.scope().config.core.pin_bytes)
}
