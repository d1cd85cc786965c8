//! What the messages of a recording say about the order of its events.

use super::recording::{EventId, Recording};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The events before the positions `end`, in an order in which each event of the process `first` follows only its causes.
pub(super) fn earliest_for(recording: &Recording, first: usize, end: &[usize]) -> Vec<EventId> {
    // For each event, the first event of that process that it causes.
    let mut deadlines: Vec<Vec<usize>> =
        recording.processes.iter().map(|process| vec![usize::MAX; process.events.len() + 1]).collect();

    for id in recording.order.iter().rev() {
        let own = &mut deadlines[id.process];
        let deadline = if id.process == first { id.index } else { own[id.index].min(own[id.index + 1]) };
        own[id.index] = deadline;

        for send in recording.sends_received_by(*id) {
            let other = &mut deadlines[send.process][send.index];
            *other = deadline.min(*other);
        }
    }

    let mut order = recording.order.clone();
    order.retain(|id| id.index < end[id.process]);
    order.sort_by_key(|id| deadlines[id.process][id.index]);
    order
}

/// The pairs of processes in which no action or state of one is known to precede one of the other.
pub(super) fn unordered_pairs(recording: &Recording) -> Vec<(usize, usize)> {
    // The processes that have an observation in the past of each process, of its last observation, and of each send.
    let nobody = Rc::new(BTreeSet::new());
    let mut known = vec![nobody; recording.processes.len()];
    let mut observed = BTreeMap::new();
    let mut sent: BTreeMap<EventId, Rc<BTreeSet<usize>>> = BTreeMap::new();

    for id in &recording.order {
        let event = recording.event(*id);
        let past = &mut known[id.process];
        for send in recording.sends_received_by(*id) {
            if !sent[&send].is_subset(past) {
                Rc::make_mut(past).extend(sent[&send].iter());
            }
        }

        if event.is_observation {
            if !past.contains(&id.process) {
                Rc::make_mut(past).insert(id.process);
            }
            observed.insert(id.process, Rc::clone(past));
        }
        if !event.sends.is_empty() {
            sent.insert(*id, Rc::clone(past));
        }
    }

    let mut pairs = Vec::new();
    for (one, past) in &observed {
        for (other, other_past) in observed.range(one + 1..) {
            if !past.contains(other) && !other_past.contains(one) {
                pairs.push((*one, *other));
            }
        }
    }
    pairs
}

/// The neighbours among the actions and states, in the recording's order, that nothing orders. There are none only if
/// the recording allows a single order.
pub(super) fn unordered_neighbours(recording: &Recording) -> Vec<(EventId, EventId)> {
    // The rank of the latest observation in the past of each process, and of each send.
    let mut known = vec![None; recording.processes.len()];
    let mut sent = BTreeMap::new();
    let mut previous = None;
    let mut pairs = Vec::new();

    for (rank, id) in recording.order.iter().enumerate() {
        let event = recording.event(*id);
        let latest = &mut known[id.process];
        for send in recording.sends_received_by(*id) {
            *latest = Option::max(*latest, sent[&send]);
        }

        if event.is_observation {
            if let Some(previous) = previous.replace(rank)
                && *latest != Some(previous)
            {
                pairs.push((recording.order[previous], *id));
            }
            *latest = Some(rank);
        }
        if !event.sends.is_empty() {
            sent.insert(*id, *latest);
        }
    }
    pairs
}
