//! Claims about size limits on messages and on the log kept for snapshot transfers (PX-S22), and about the
//! completion of those transfers (PX-L6).
//!
//! A replica that receives a snapshot also needs the log after it, which the sender would otherwise truncate
//! at its next snapshot. The receiver would have to start over, and might never finish (in *Paxos Made Live*,
//! section 5.5, the sender takes snapshots while it sends one). So the sender *pins* that part of the log, up
//! to a limit.

use super::{Claims, Event, Model, Observation, Step, World};
use crate::log::core::Part;
use quorate_core::paxos::{Config, Message, Notice, Slot, Value};
use quorate_machine::Weigh;
use quorate_spec::Violation;
use quorate_spec::words::{list, or_none};

/// PX-S22: a message exceeds `message_bytes` only if it holds a single command.
pub(super) fn within_weight(claims: &mut Claims<Model>) {
    claims
        .every_step("PX-S22", "no message with several commands exceeds the size limit", is_light)
        .because(why_heavy)
        .on(sends_at_the_bound);
}

/// The size of each command in a message.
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
    model.config.core.message_bytes.into()
}

/// Whether this step sends a message that reaches the size limit.
fn sends_at_the_bound(step: &Step) -> bool {
    sent(step).iter().any(|message| weights(message).iter().sum::<u64>() >= bound(step.model))
}

fn is_light(step: &Step) -> bool {
    sent(step)
        .iter()
        .map(weights)
        .all(|weights| weights.len() <= 1 || weights.iter().sum::<u64>() <= bound(step.model))
}

/// PX-L6: no replica has to restart a snapshot transfer. Applies to scopes without crashes in which a single
/// replica sends snapshots.
pub(super) fn finishes(claims: &mut Claims<Model>) {
    claims
        .every_step("PX-L6", "a snapshot that is being received is never abandoned for a newer one", goes_on)
        .because(why_abandoned)
        .on(is_overtaken_or_begins_anew);
}

/// PX-S22 for the log: the entries that are kept (pinned) for snapshot transfers take at most `pin_bytes`.
pub(super) fn pins_within_limit(claims: &mut Claims<Model>) {
    claims
        .always(
            "pinned",
            "the log that is pinned for snapshot transfers stays within its limit",
            keeps_within,
        )
        .because(why_too_much)
        .when(a_snapshot_exists);
}

fn goes_on(step: &Step) -> bool {
    let anew = |seen: &Observation| matches!(seen, Observation::Published(Notice::StartedAnew { .. }));
    !step.seen().iter().any(anew)
}

/// Whether a replica that has a newer snapshot receives a `Fetch` for an older one.
fn is_overtaken(step: &Step) -> bool {
    let Event::Deliver(envelope) = step.event else { return false };
    let newest = step.before.node(envelope.to).durable().snapshot_upto();
    matches!(envelope.message, Message::Fetch { upto, .. } if upto < newest)
}

fn is_overtaken_or_begins_anew(step: &Step) -> bool {
    is_overtaken(step) || !goes_on(step)
}

/// The largest pinned log of any replica, in bytes. The pinned log consists of the slots below the newest
/// snapshot, except the last `retain` slots, which are always kept.
fn kept(model: &Model, world: &World) -> u64 {
    let retain = u64::from(model.config.core.retain);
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
    kept(model, world) <= u64::from(model.config.core.pin_bytes)
}

fn why_heavy(run: &Violation<Model>) -> Option<String> {
    let step = &run.step()?;
    let sizes =
        sent(step).iter().map(weights).filter(|it| it.len() > 1).max_by_key(|it| it.iter().sum::<u64>())?;
    Some(format!("one message has commands of {} bytes, but the limit is {}", list(sizes), bound(step.model)))
}

fn why_abandoned(run: &Violation<Model>) -> Option<String> {
    let (before, event) = (run.step()?.before, run.step()?.event);
    let node = event.node()?;
    let upto = before.node(node).durable().partial.as_ref().map(|part| part.upto);
    Some(format!(
        "replica {node} starts its transfer again, and drops its chunks of the snapshot up to slot {}",
        or_none(upto)
    ))
}

fn why_too_much(run: &Violation<Model>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    Some(format!(
        "a replica pins {} bytes of its log, but the limit is {}",
        kept(model, world),
        model.config.core.pin_bytes
    ))
}
