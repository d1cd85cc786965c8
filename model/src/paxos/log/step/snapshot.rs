//! Snapshots, and the compaction that they allow.

use crate::guard::require;
use crate::paxos::log::Log;
use crate::paxos::log::planted::Defect;
use crate::paxos::log::state::{Acceptor, Replica, Slot, Snapshot, State};

impl Log {
    /// `replica` takes a snapshot of its current state, if that is ahead of its newest snapshot.
    pub(super) fn capture(&self, state: &State, replica: Replica) -> Option<State> {
        let execution = state.replicas.get(&replica)?;
        require(execution.executed > execution.snapshot.as_ref().map_or(Slot(0), |newest| newest.upto))?;

        let mut snapshot = Snapshot { upto: execution.executed, object: execution.object.clone() };
        self.plant_in_snapshot(&mut snapshot);

        let mut next = state.clone();
        next.snapshots.insert(snapshot.clone());
        next.replicas.get_mut(&replica)?.snapshot = Some(snapshot);
        Some(next)
    }

    /// The acceptor of `replica` forgets its votes below `upto`, which its own snapshot covers.
    pub(super) fn compact(&self, state: &State, replica: Replica, upto: Slot) -> Option<State> {
        let execution = state.replicas.get(&replica)?;
        let acceptor = Acceptor(replica.0);
        require(state.has_acceptor(acceptor))?;

        let first_kept = execution.compacted.last_key_value().map_or(Slot(0), |(first_kept, _)| *first_kept);
        require(first_kept < upto && upto <= execution.executed)?;

        let is_covered = execution.snapshot.as_ref().is_some_and(|snapshot| upto <= snapshot.upto);
        self.require(is_covered, Defect::CompactsPastSnapshot)?;

        let mut next = state.clone();
        // The votes stay in the state as history. The current promise is recorded, because only higher
        // promises lack them.
        next.replicas.get_mut(&replica)?.compacted.insert(upto, state.believed(acceptor));
        Some(next)
    }

    /// `replica` installs a snapshot that is ahead of its own state.
    pub(super) fn install(&self, state: &State, replica: Replica, upto: Slot) -> Option<State> {
        let executed = state.replicas.get(&replica)?.executed;
        let snapshot = state.snapshots.iter().find(|snapshot| snapshot.upto == upto)?;
        self.require(upto >= executed, Defect::InstallsOlderSnapshot)?;
        require(upto != executed)?;

        let mut next = state.clone();
        let execution = next.replicas.get_mut(&replica)?;
        execution.executed = upto;
        execution.object = snapshot.object.clone();
        execution.snapshot = Some(snapshot.clone());
        execution.installed = upto;
        Some(next)
    }
}
