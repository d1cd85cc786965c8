//! The steps of the Multi-Paxos model. Each action has a guard and an effect, and any enabled action may come next.
//!
//! The algorithm is the five functions after `apply`: `prepare`, `promise`, `propose`, `accept` and `learn`. The
//! submodules add disks, execution, snapshots and reads.
//!
//! A `Defect` is a deliberate mistake, which a search must find. `self.require(condition, defect)` is a guard that the
//! defect waives. Without a defect, `self.has(..)` is false, and the calls named `plant…` do nothing. `mod.rs` explains
//! what is modelled.

mod disk;
mod execute;
mod possible;
mod read;
mod snapshot;

use super::Log;
use super::action::Action;
use super::planted::Defect;
use super::state::{Acceptor, Ballot, Call, Incarnation, Learner, Operation, Slot, State, Value};
use crate::guard::require;
use disk::{restart, sync, write_promise, write_vote};
use execute::answer;
use read::confirm;

/// This file, to which traces link.
pub(super) const FILE: &str = file!();

impl Log {
    /// The state after `action`, or `None` if the action is not enabled or changes nothing. The search bounds
    /// on ballots, slots and commands do not apply here.
    pub fn apply(&self, state: &State, action: Action) -> Option<State> {
        match action {
            Action::Submit { command } => self.submit(state, command),
            Action::Prepare { ballot, owner } => self.prepare(state, ballot, owner),
            Action::Promise { acceptor, ballot } => self.promise(state, acceptor, ballot),
            Action::Propose { ballot, slot, value } => self.propose(state, ballot, slot, value),
            Action::Accept { acceptor, ballot, slot } => self.accept(state, acceptor, ballot, slot),
            Action::Learn { learner, slot, value } => self.learn(state, learner, slot, value),
            Action::Sync { acceptor } => sync(state, acceptor),
            Action::Tell { acceptor } => self.tell(state, acceptor),
            Action::Restart { replica } => restart(state, replica),
            Action::Decide { ballot, slot } => self.decide(state, ballot, slot),
            Action::Execute { replica, slot } => self.execute(state, replica, slot),
            Action::Answer { replica, slot } => answer(state, replica, slot),
            Action::Capture { replica } => self.capture(state, replica),
            Action::Install { replica, upto } => self.install(state, replica, upto),
            Action::Compact { replica, upto } => self.compact(state, replica, upto),
            Action::ReadIndex { read, ballot, index } => self.read_index(state, read, ballot, index),
            Action::Confirm { read, acceptor } => confirm(state, read, acceptor),
            Action::Read { read, replica } => self.read(state, read, replica),
        }
    }

    /// Phase 1a: `owner` starts a ballot that no proposer has started.
    fn prepare(&self, state: &State, ballot: Ballot, owner: Incarnation) -> Option<State> {
        require(ballot != Ballot::NONE)?;
        require(!state.owner.contains_key(&ballot))?;

        let mut next = state.clone();
        next.owner.insert(ballot, owner);
        Some(next)
    }

    /// Phase 1b: `acceptor` promises a started ballot that is higher than its last promise, synced or not.
    fn promise(&self, state: &State, acceptor: Acceptor, ballot: Ballot) -> Option<State> {
        require(state.has_acceptor(acceptor))?;
        require(state.owner.contains_key(&ballot))?;

        let promised = state.believed(acceptor);
        self.require(ballot >= promised, Defect::LowersPromise)?;
        // A repeated promise would change nothing.
        require(ballot != promised)?;

        let mut next = state.clone();
        write_promise(&mut next, acceptor, ballot);
        Some(next)
    }

    /// Phase 2a: a started ballot proposes at most one value in a slot, and only one that its promises show
    /// to be safe.
    fn propose(&self, state: &State, ballot: Ballot, slot: Slot, value: Value) -> Option<State> {
        require(state.owner.contains_key(&ballot))?;
        require(!state.proposed.contains_key(&(ballot, slot)))?;
        require(self.is_safe(state, ballot, slot, value))?;

        let mut next = state.clone();
        next.proposed.insert((ballot, slot), value);
        Some(next)
    }

    /// Phase 2b: `acceptor` votes for the ballot's proposal in `slot`, unless it has promised a higher
    /// ballot. A vote also raises its promise.
    fn accept(&self, state: &State, acceptor: Acceptor, ballot: Ballot, slot: Slot) -> Option<State> {
        require(state.has_acceptor(acceptor))?;
        let value = *state.proposed.get(&(ballot, slot))?;
        require(ballot >= state.believed(acceptor))?;
        require(!state.has_voted(acceptor, slot, ballot))?;

        let mut next = state.clone();
        write_promise(&mut next, acceptor, ballot);
        write_vote(&mut next, acceptor, (slot, ballot), value);
        Some(next)
    }

    /// `learner` learns a value that is new to it, once a quorum has sent votes for that value.
    fn learn(&self, state: &State, learner: Learner, slot: Slot, value: Value) -> Option<State> {
        require(state.learned.get(learner.0 as usize)?.get(&slot) != Some(&value))?;
        require(self.looks_chosen(state, slot, value))?;

        let mut next = state.clone();
        next.learned[learner.0 as usize].insert(slot, value);
        Some(next)
    }

    /// Whether `value` may be proposed in `slot` at `ballot`. Some phase-1 quorum must either report no vote
    /// in the slot, or report `value` as its vote with the highest ballot.
    fn is_safe(&self, state: &State, ballot: Ballot, slot: Slot, value: Value) -> bool {
        if let Some(is_safe) = self.planted_safety(state, ballot, slot, value) {
            return is_safe;
        }

        let votes = self.reported_votes(state, ballot, slot);
        // `None` is below every ballot, so it asks for a quorum that reports no vote at all.
        let has_quorum_up_to = |highest: Option<Ballot>| {
            let not_higher = votes.iter().filter(|vote| vote.map(|(voted_at, _)| voted_at) <= highest);
            not_higher.count() >= self.phase1 as usize
        };

        let is_free = state.may_introduce(value) && has_quorum_up_to(None);
        is_free || votes.iter().flatten().any(|(at, voted)| *voted == value && has_quorum_up_to(Some(*at)))
    }

    /// What each acceptor that has promised `ballot` reports about `slot`: its last vote there, if it has one.
    fn reported_votes(&self, state: &State, ballot: Ballot, slot: Slot) -> Vec<Option<(Ballot, Value)>> {
        let mut votes = Vec::new();
        for acceptor in state.promisers(ballot) {
            // An acceptor that has compacted the slot reports nothing about it. That must not be read as "no vote".
            if slot >= state.reports_from(acceptor, ballot) {
                votes.push(state.report(acceptor, slot, ballot));
            } else if self.has(Defect::CompactedMeansNoVote) {
                votes.push(None);
            }
        }
        votes
    }

    /// A client submits a new command.
    fn submit(&self, state: &State, command: u8) -> Option<State> {
        require(!state.submitted.contains(&command))?;

        let mut next = state.clone();
        next.submitted.insert(command);
        // For linearizability, record which calls were answered before this one began. Only replicas answer.
        if !state.replicas.is_empty() {
            let call = Call { after: state.answered().collect(), ..Call::default() };
            next.calls.insert(Operation::Command(command), call);
        }
        Some(next)
    }

    /// Whether the votes allow a learner to learn that `value` was chosen in `slot`.
    fn looks_chosen(&self, state: &State, slot: Slot, value: Value) -> bool {
        if let Some(is_chosen) = self.planted_choice(state, slot, value) {
            return is_chosen;
        }

        let mut proposals = state.proposed.iter().filter(|((_, other_slot), _)| *other_slot == slot);
        proposals
            .any(|((ballot, _), proposed)| *proposed == value && self.has_vote_quorum(state, *ballot, slot))
    }

    /// Whether a phase-2 quorum has sent votes in `slot` at `ballot`. At one ballot there is only one value to vote
    /// for.
    fn has_vote_quorum(&self, state: &State, ballot: Ballot, slot: Slot) -> bool {
        let counts = |acceptor: &Acceptor| {
            state.has_sent_vote(*acceptor, slot, ballot) || self.planted_vote(state, *acceptor, ballot, slot)
        };
        state.acceptors().filter(counts).count() >= self.phase2 as usize
    }
}
