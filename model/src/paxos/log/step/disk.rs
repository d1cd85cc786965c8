//! Slow disks: writing, syncing, sending, and the loss of unsynced writes in a crash.

use crate::guard::require;
use crate::paxos::log::Log;
use crate::paxos::log::planted::Defect;
use crate::paxos::log::state::{Acceptor, Ballot, Replica, Slot, State, Value};

/// Records the promise of `ballot`. In a model without slow disks, the promise is durable and sent at once.
pub(super) fn write_promise(state: &mut State, acceptor: Acceptor, ballot: Ballot) {
    match state.disks.get_mut(acceptor.0 as usize) {
        Some(disk) => disk.promised = ballot,
        None => state.promised[acceptor.0 as usize] = ballot,
    }
}

/// Records a vote.
pub(super) fn write_vote(state: &mut State, acceptor: Acceptor, key: (Slot, Ballot), value: Value) {
    match state.disks.get_mut(acceptor.0 as usize) {
        Some(disk) => disk.unsynced.insert(key, value),
        None => state.votes[acceptor.0 as usize].insert(key, value),
    };
}

/// Makes all writes of `acceptor` durable. The model needs no partial sync, because an earlier full sync has
/// the same effect.
pub(super) fn sync(state: &State, acceptor: Acceptor) -> Option<State> {
    let disk = state.disk(acceptor)?;
    require(disk.promised != state.promised(acceptor) || !disk.unsynced.is_empty())?;

    let mut next = state.clone();
    let index = acceptor.0 as usize;
    next.promised[index] = disk.promised;

    let written = std::mem::take(&mut next.disks[index].unsynced);
    next.votes[index].extend(written);
    Some(next)
}

/// Restarts `replica`. Its acceptor loses all unsynced writes, and its executed state falls back to its
/// snapshot.
pub(super) fn restart(state: &State, replica: Replica) -> Option<State> {
    let mut next = state.clone();
    let index = replica.0 as usize;
    if let Some(disk) = next.disks.get_mut(index) {
        let promised = state.promised[index];
        let voted = state.votes[index].keys().any(|(_, ballot)| *ballot == promised);
        disk.promised = promised;
        disk.unsynced.clear();
        // PX-R4 looks for a restart between a promise and the first vote at that ballot.
        disk.promised_at_restart = if voted { Ballot::NONE } else { promised };
    }

    if let Some(execution) = next.replicas.get_mut(&replica) {
        match &execution.snapshot {
            Some(snapshot) => {
                execution.executed = snapshot.upto;
                execution.object = snapshot.object.clone();
            }
            None => {
                execution.executed = Slot(0);
                execution.object = Default::default();
            }
        }
    }
    (next != *state).then_some(next)
}

impl Log {
    /// `acceptor` sends all promises and votes on its disk. Receivers may ignore those that they do not need.
    pub(super) fn tell(&self, state: &State, acceptor: Acceptor) -> Option<State> {
        let disk = state.disk(acceptor)?;
        let mut sent = disk.sent.clone();
        sent.promised = sent.promised.max(state.promised(acceptor));
        sent.votes.extend(state.votes[acceptor.0 as usize].keys());
        if self.has(Defect::SendsBeforeSync) {
            sent.promised = sent.promised.max(disk.promised);
            sent.votes.extend(disk.unsynced.keys());
        }
        require(sent != disk.sent)?;

        let mut next = state.clone();
        next.disks[acceptor.0 as usize].sent = sent;
        Some(next)
    }
}
