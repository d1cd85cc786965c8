//! Reads that use a read index instead of a log slot. Ongaro describes them for Raft: *Consensus: Bridging
//! Theory and Practice*, §6.4.

use crate::guard::require;
use crate::paxos::log::Log;
use crate::paxos::log::planted::Defect;
use crate::paxos::log::state::{Acceptor, Ballot, Call, Operation, Read, Replica, Slot, State};

impl Log {
    /// The leader of `ballot` begins `read`. The read index must cover the slots decided at `ballot`, and the
    /// slots that a phase-1 quorum reported.
    ///
    /// The leader does not know of slots decided at a higher ballot. But if there are any, too few acceptors
    /// will confirm the read.
    pub(super) fn read_index(&self, state: &State, read: u8, ballot: Ballot, index: Slot) -> Option<State> {
        require(!state.reads.contains_key(&read))?;
        require(state.promisers(ballot).count() >= self.phase1 as usize)?;

        let mut decided_by_leader = state.decided.iter().filter(|(_, decision)| decision.ballot == ballot);
        require(decided_by_leader.all(|(slot, _)| *slot < index))?;

        let is_covered = |acceptor: &Acceptor| reported_end(state, *acceptor, ballot) <= index;
        let covered = state.promisers(ballot).filter(is_covered).count();
        self.require(covered >= self.phase1 as usize, Defect::ReadIndexTooLow)?;

        let mut next = state.clone();
        next.reads.insert(read, Read { ballot, index, confirmed: Default::default() });
        // For linearizability, record which calls were answered before this read began.
        let call = Call { after: state.answered().collect(), ..Call::default() };
        next.calls.insert(Operation::Read(read), call);
        Some(next)
    }

    /// `replica` answers the read with the number `read` from its own state. Returns `None` unless a quorum
    /// has confirmed the leader, the replica has executed every slot below the read index, and the read is
    /// still unanswered.
    pub(super) fn read(&self, state: &State, read: u8, replica: Replica) -> Option<State> {
        let begun = state.reads.get(&read)?;
        let execution = state.replicas.get(&replica)?;
        let operation = Operation::Read(read);
        self.require(begun.confirmed.len() >= self.phase1 as usize, Defect::ReadsUnconfirmed)?;
        self.require(execution.executed >= begun.index, Defect::ReadsBeforeExecuting)?;
        require(state.calls.get(&operation)?.answers.is_empty())?;

        // The replicated object is a counter, so a read returns the number of executed commands. The answer
        // is recorded under the read index.
        let mut next = state.clone();
        let count = execution.object.applied.len() as u64;
        next.calls.get_mut(&operation)?.answers.insert(begun.index, count);
        Some(next)
    }
}

/// The first slot above all votes that `acceptor` reports in its promise of `ballot`, including compacted ones.
fn reported_end(state: &State, acceptor: Acceptor, ballot: Ballot) -> Slot {
    let votes = state.votes[acceptor.0 as usize].keys();
    let reported = votes.filter(|(_, lower)| *lower < ballot).map(|(slot, _)| Slot(slot.0 + 1)).max();
    reported.unwrap_or(Slot(0)).max(state.reports_from(acceptor, ballot))
}

/// `acceptor` confirms `read` if it has promised no ballot above that of the leader.
pub(super) fn confirm(state: &State, read: u8, acceptor: Acceptor) -> Option<State> {
    let begun = state.reads.get(&read)?;
    require(state.has_acceptor(acceptor))?;
    require(state.believed(acceptor) <= begun.ballot)?;
    require(!begun.confirmed.contains(&acceptor))?;

    let mut next = state.clone();
    next.reads.get_mut(&read)?.confirmed.insert(acceptor);
    Some(next)
}
