//! Claims about the state on disks.

use super::{decisions, learned_or_decided};
use crate::paxos::log::Log;
use crate::paxos::log::state::{Acceptor, Ballot, Replica, Slot, State, Value};
use quorate_spec::words::only;
use quorate_spec::{Claims, Violation};

/// Adds the claims about disks, if the model has slow disks or compaction.
pub(super) fn claims(model: &Log, claims: &mut Claims<Log>) {
    if model.disks || model.snapshots {
        claims
            .always(
                "PX-S16",
                "durability: a quorum holds every learned or decided value on disk",
                acknowledged_is_durable,
            )
            .because(why_not_durable)
            .when(something_is_acknowledged);
    }

    if model.disks {
        claims
            .always("PX-S19", "no message reveals unsynced state", told_is_synced)
            .because(why_not_synced)
            .when(something_is_sent_and_more_is_unsynced);
        if model.restarts > 0 {
            claims.sometimes("PX-R4", "an acceptor restarts between promise and vote", restart_before_vote);
        }
    }
}

/// PX-S16: a phase-2 quorum durably holds every learned or decided value, either as votes at one ballot or in
/// the acceptors' own snapshots. *Paxos Made Simple* §2.5: an acceptor's state must survive failures.
pub fn acknowledged_is_durable(model: &Log, state: &State) -> bool {
    let mut acknowledged = learned_or_decided(state);
    acknowledged.all(|(slot, value)| {
        let quorum_holds = |ballot: &Ballot| {
            let holders = (0..model.acceptors)
                .map(Acceptor)
                .filter(|acceptor| holds(state, *acceptor, slot, *ballot, value));
            holders.count() >= model.phase2 as usize
        };
        state.owner.keys().any(quorum_holds)
    })
}

/// Whether `acceptor` would still know of its vote after a restart, either as a vote or within a snapshot.
fn holds(state: &State, acceptor: Acceptor, slot: Slot, ballot: Ballot, value: Value) -> bool {
    let execution = state.replicas.get(&Replica(acceptor.0));
    let snapshot = execution.and_then(|execution| execution.snapshot.as_ref());
    // The last compaction discarded the votes in all slots before `kept`.
    let forgotten = execution
        .and_then(|execution| execution.compacted.last_key_value())
        .is_some_and(|(kept, _)| slot < *kept);

    let voted = !forgotten && state.vote(acceptor, slot, ballot) == Some(value);
    voted || snapshot.is_some_and(|snapshot| slot < snapshot.upto)
}

/// PX-S19. *Paxos Made Simple* §2.5: "an acceptor records its intended response in stable storage before actually sending
/// the response".
pub fn told_is_synced(_: &Log, state: &State) -> bool {
    state.acceptors().all(|acceptor| {
        let Some(disk) = state.disk(acceptor) else { return true };
        let is_synced = |&(slot, ballot): &(Slot, Ballot)| state.vote(acceptor, slot, ballot).is_some();
        disk.sent.promised <= state.promised(acceptor) && disk.sent.votes.iter().all(is_synced)
    })
}

/// PX-R4: an acceptor votes at a ballot that it had promised before it restarted.
pub fn restart_before_vote(_: &Log, state: &State) -> bool {
    state.acceptors().any(|acceptor| {
        let ballot = state.disk(acceptor).map_or(Ballot::NONE, |disk| disk.promised_at_restart);
        state.votes[acceptor.0 as usize].keys().any(|(_, voted)| *voted == ballot)
    })
}

fn something_is_acknowledged(model: &Log, state: &State) -> bool {
    learned_or_decided(state).next().is_some() && decisions(model, state).next().is_some()
}

fn something_is_sent_and_more_is_unsynced(_: &Log, state: &State) -> bool {
    state.disks.iter().zip(&state.promised).any(|(disk, promised)| {
        let has_sent = disk.sent.promised > Ballot::NONE;
        has_sent && (disk.promised > *promised || !disk.unsynced.is_empty())
    })
}

/// Explains a violation of PX-S16 (a quorum holds every learned or decided value on disk).
fn why_not_durable(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    learned_or_decided(state).find_map(|(slot, value)| {
        let holders = |ballot: &Ballot| -> Vec<u8> {
            (0..model.acceptors).filter(|id| holds(state, Acceptor(*id), slot, *ballot, value)).collect()
        };
        let most_holders = state.owner.keys().map(holders).max_by_key(Vec::len).unwrap_or_default();
        if most_holders.len() >= model.phase2.into() {
            return None;
        }

        let when = run.when(|past| learned_or_decided(past).any(|decision| decision == (slot, value)));
        Some(format!(
            "{value} was decided in slot {} {when}, so {} acceptors must keep it as a vote or in a \
         snapshot, but it is on the disk of {}",
            slot.0,
            model.phase2,
            only("acceptor", most_holders)
        ))
    })
}

/// Explains a violation of PX-S19 (no message reveals unsynced state).
fn why_not_synced(run: &Violation<Log>) -> Option<String> {
    let state = run.last;
    state.acceptors().find_map(|acceptor| {
        let sent = &state.disk(acceptor)?.sent;
        let unsynced_vote =
            sent.votes.iter().find(|(slot, ballot)| state.vote(acceptor, *slot, *ballot).is_none());
        let what = match unsynced_vote {
            Some((slot, ballot)) => format!("vote in slot {} at ballot {}", slot.0, ballot.0),
            None if sent.promised > state.promised(acceptor) => {
                format!("promise of ballot {}", sent.promised.0)
            }
            None => return None,
        };
        Some(format!("acceptor {} has sent its {what} before syncing it to disk", acceptor.0))
    })
}
