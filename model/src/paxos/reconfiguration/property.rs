//! The claims.

use super::Reconfiguration;
use super::action::Action;
use super::entry::Entry;
use super::state::State;
use quorate_spec::Claims;

/// A situation that a scope is made to reach.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Witness {
    /// A configuration has chosen an entry after its stop, and a node has executed another in that slot.
    DroppedEntry,
    /// A node that has lost its disk votes again.
    ReplacedDisk,
    /// A stop entry is chosen in a later configuration than its own.
    StaleStop,
    /// A stop entry is skipped as out of order, and takes effect when its proposer repeats it.
    RepeatedStop,
}

/// Adds the claims, each with its id and its statement.
pub(super) fn claims(model: &Reconfiguration, claims: &mut Claims<Reconfiguration>) {
    claims
        .always("RC-S1", "no two nodes execute different entries in one slot", agreement)
        .when(has_executed)
        .always("RC-S2", "an executed entry was chosen by the configuration that decides its slot", validity)
        .when(has_executed)
        .always_step(
            "RC-S3",
            "a stop entry takes effect only in the configuration for which it was proposed",
            succession,
        )
        .when_step(executes_stop)
        .always_step(
            "RC-S4",
            "a node drops its old promise and votes when it enters a configuration",
            fresh_start,
        )
        .when_step(|_, _, action, _| matches!(action, Action::Enter(..)))
        .always_step(
            "RC-S5",
            "a stop entry for the present configuration is skipped if, and only if, it is not its proposer's next entry",
            order,
        )
        .when_step(executes_stop)
        .sometimes("RC-R1", "an entry of a later configuration is executed", has_continued);

    match model.witness {
        Some(Witness::DroppedEntry) => {
            claims.sometimes("RC-R2", "an entry that was chosen after the stop is dropped", has_dropped)
        }
        Some(Witness::ReplacedDisk) => {
            claims.sometimes("RC-R3", "a node votes with a new disk", has_voted_with_new_disk)
        }
        Some(Witness::StaleStop) => {
            claims.sometimes("RC-R4", "a stale stop entry is skipped", has_skipped_stop)
        }
        Some(Witness::RepeatedStop) => claims.sometimes(
            "RC-R5",
            "a skipped stop entry takes effect when it is repeated",
            has_repeated_stop,
        ),
        None => claims,
    };
}

/// Every executed entry, with its node and its slot.
fn executed(state: &State) -> impl Iterator<Item = (usize, usize, &Entry)> {
    let nodes = state.nodes.iter().enumerate();
    nodes.flat_map(|(id, node)| node.log.iter().enumerate().map(move |(slot, entry)| (id, slot, entry)))
}

/// RC-S1: no two nodes execute different entries in one slot.
fn agreement(_: &Reconfiguration, state: &State) -> Result<(), String> {
    for (id, slot, entry) in executed(state) {
        for (other, node) in state.nodes[..id].iter().enumerate() {
            if let Some(other_entry) = node.log.get(slot).filter(|other_entry| *other_entry != entry) {
                return Err(format!(
                    "in slot {slot}, node {other} has executed {other_entry}, but node {id} {entry}"
                ));
            }
        }
    }
    Ok(())
}

/// RC-S2: an executed entry was chosen by the configuration that decides its slot.
fn validity(_: &Reconfiguration, state: &State) -> Result<(), String> {
    for (id, slot, entry) in executed(state) {
        let number = state.nodes[id].deciding(slot);
        if !state.chosen(&state.nodes[id], number, slot).any(|chosen| chosen == entry) {
            return Err(format!(
                "node {id} has executed {entry} in slot {slot}, but configuration {number} has not chosen it"
            ));
        }
    }
    Ok(())
}

/// RC-S3: a node's newest configuration directly succeeds its previous one.
fn succession(_: &Reconfiguration, _: &State, action: &Action, after: &State) -> Result<(), String> {
    let id = action.node();
    match &after.nodes[id].configurations[..] {
        [.., (_, old), (_, new)] if new.number != old.number + 1 => Err(format!(
            "node {id} is in configuration {}, but obeys a stop entry that was proposed to end configuration {}",
            old.number,
            new.number.saturating_sub(1)
        )),
        _ => Ok(()),
    }
}

/// RC-S4: a node has no promise and no vote in the configuration that it has just entered.
fn fresh_start(_: &Reconfiguration, _: &State, action: &Action, after: &State) -> Result<(), String> {
    let Action::Enter(id, number) = *action else { return Ok(()) };
    let voter = (id, after.nodes[id].disk);
    let Some(kept) = after.acceptors.get(&(number, voter)) else { return Ok(()) };

    Err(match kept.votes.last() {
        Some(vote) => format!("node {id} enters configuration {number}, but keeps its old vote for {vote}"),
        None => format!(
            "node {id} enters configuration {number}, but keeps its old promise of ballot {}",
            kept.promised
        ),
    })
}

/// RC-S5: a stop entry that names the next configuration begins it exactly if it is in order.
fn order(_: &Reconfiguration, before: &State, action: &Action, after: &State) -> Result<(), String> {
    let Action::Execute(id, _, entry) = action else { return Ok(()) };
    let node = &before.nodes[*id];
    if entry.stop().is_none_or(|next| next.number != node.configurations.len()) {
        return Ok(());
    }

    let is_obeyed = after.nodes[*id].configurations.len() > node.configurations.len();
    match (entry.is_in_order(&node.log), is_obeyed) {
        (true, false) => Err(format!("node {id} skips {entry}, although that is its proposer's next entry")),
        (false, true) => {
            Err(format!("node {id} obeys {entry}, although that is not its proposer's next entry"))
        }
        _ => Ok(()),
    }
}

fn executes_stop(_: &Reconfiguration, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Execute(_, _, entry) if entry.stop().is_some())
}

fn has_executed(_: &Reconfiguration, state: &State) -> bool {
    executed(state).next().is_some()
}

/// RC-R1: an entry of a later configuration is executed.
fn has_continued(_: &Reconfiguration, state: &State) -> bool {
    executed(state).any(|(id, slot, _)| state.nodes[id].deciding(slot) > 0)
}

/// RC-R2: an earlier configuration has chosen another entry in an executed slot.
fn has_dropped(_: &Reconfiguration, state: &State) -> bool {
    executed(state).any(|(id, slot, entry)| {
        let node = &state.nodes[id];
        (0..node.deciding(slot)).any(|old| state.chosen(node, old, slot).any(|chosen| chosen != entry))
    })
}

/// RC-R3: a node has voted after losing its first disk.
fn has_voted_with_new_disk(_: &Reconfiguration, state: &State) -> bool {
    state.acceptors.iter().any(|((_, (_, disk)), acceptor)| *disk > 0 && !acceptor.votes.is_empty())
}

/// RC-R4: a node has executed a stop entry that does not name the next configuration.
fn has_skipped_stop(_: &Reconfiguration, state: &State) -> bool {
    executed(state).any(|(id, slot, entry)| {
        entry.stop().is_some_and(|next| next.number != state.nodes[id].deciding(slot) + 1)
    })
}

/// RC-R5: a stop entry that has begun a configuration is also in an earlier slot.
fn has_repeated_stop(_: &Reconfiguration, state: &State) -> bool {
    executed(state).any(|(id, slot, entry)| {
        let node = &state.nodes[id];
        node.deciding(slot + 1) > node.deciding(slot) && node.log[..slot].contains(entry)
    })
}
