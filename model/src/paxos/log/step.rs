//! The steps of the Multi-Paxos model. Each action has a guard and an effect, and any enabled action may come next.
//!
//! The algorithm is the five functions after `apply`: `prepare`, `promise`, `propose`, `accept` and `learn`. The
//! submodules add disks, execution, snapshots and reads. A condition on `self.planted` is a deliberate defect, which a
//! search must find; read it as false. `mod.rs` explains what is modelled.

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
        if ballot == Ballot::NONE || state.owner.contains_key(&ballot) {
            return None;
        }

        let mut next = state.clone();
        next.owner.insert(ballot, owner);
        Some(next)
    }

    /// Phase 1b: `acceptor` promises a started ballot that is higher than its last promise, synced or not.
    fn promise(&self, state: &State, acceptor: Acceptor, ballot: Ballot) -> Option<State> {
        require(state.has_acceptor(acceptor))?;
        let promised = state.believed(acceptor);
        let high_enough =
            ballot > promised || (ballot < promised && self.planted == Some(Defect::LOWERS_PROMISE));
        if !high_enough || !state.owner.contains_key(&ballot) {
            return None;
        }

        let mut next = state.clone();
        write_promise(&mut next, acceptor, ballot);
        Some(next)
    }

    /// Phase 2a: a started ballot proposes at most one value in a slot, and only one that its promises show
    /// to be safe.
    fn propose(&self, state: &State, ballot: Ballot, slot: Slot, value: Value) -> Option<State> {
        let is_first = state.owner.contains_key(&ballot) && !state.proposed.contains_key(&(ballot, slot));
        if !is_first || !self.shown_safe(state, ballot, slot, value) {
            return None;
        }

        let mut next = state.clone();
        next.proposed.insert((ballot, slot), value);
        Some(next)
    }

    /// Phase 2b: `acceptor` votes for the ballot's proposal in `slot`, unless it has promised a higher
    /// ballot. A vote also raises its promise.
    fn accept(&self, state: &State, acceptor: Acceptor, ballot: Ballot, slot: Slot) -> Option<State> {
        require(state.has_acceptor(acceptor))?;
        let value = *state.proposed.get(&(ballot, slot))?;
        if ballot < state.believed(acceptor) || state.has_voted(acceptor, slot, ballot) {
            return None;
        }

        let mut next = state.clone();
        write_promise(&mut next, acceptor, ballot);
        write_vote(&mut next, acceptor, (slot, ballot), value);
        Some(next)
    }

    /// `learner` learns a value that is new to it, once a quorum has sent votes for that value.
    fn learn(&self, state: &State, learner: Learner, slot: Slot, value: Value) -> Option<State> {
        let is_known = state.learned.get(learner.0 as usize)?.get(&slot) == Some(&value);
        if is_known || !self.looks_chosen(state, slot, value) {
            return None;
        }

        let mut next = state.clone();
        next.learned[learner.0 as usize].insert(slot, value);
        Some(next)
    }

    /// Whether `value` may be proposed in `slot` at `ballot`. Some phase-1 quorum must either report no vote
    /// in the slot, or report `value` as its vote with the highest ballot.
    fn shown_safe(&self, state: &State, ballot: Ballot, slot: Slot, value: Value) -> bool {
        let submitted = match value {
            Value::Noop => true,
            Value::Command(command) => state.submitted.contains(&command),
        };

        // An acceptor that has compacted the slot reports nothing about it. That must not be read as "no
        // vote".
        let has_compacted = |acceptor: &Acceptor| slot < state.reports_from(*acceptor, ballot);
        let report =
            |acceptor| if has_compacted(&acceptor) { None } else { state.report(acceptor, slot, ballot) };
        let counts = |acceptor: &Acceptor| {
            !has_compacted(acceptor) || self.planted == Some(Defect::COMPACTED_MEANS_NO_VOTE)
        };

        // Whether enough acceptors for a quorum have promised `ballot` and report no vote above `highest`.
        let quorum_up_to = |highest: Option<Ballot>| {
            let reported = |acceptor| report(acceptor).map(|(ballot, _)| ballot);
            let fitting = |acceptor: &Acceptor| counts(acceptor) && reported(*acceptor) <= highest;
            state.promisers(ballot).filter(fitting).count() >= self.phase1 as usize
        };

        if self.planted == Some(Defect::IGNORES_REPORTED_VOTES) {
            return submitted && state.promisers(ballot).count() >= self.phase1 as usize;
        }
        if self.planted == Some(Defect::LEAVES_HOLES) && below_a_reported_slot(state, ballot, slot) {
            return false;
        }

        let mut reports = state.promisers(ballot).filter_map(report);
        let adopted = |(highest, reported)| reported == value && quorum_up_to(Some(highest));
        // `None` is below every ballot, so it asks for a quorum that reports no vote at all.
        (submitted && quorum_up_to(None)) || reports.any(adopted)
    }

    /// A client submits a new command.
    fn submit(&self, state: &State, command: u8) -> Option<State> {
        if state.submitted.contains(&command) {
            return None;
        }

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
        let quorum = self.phase2 as usize;
        if self.planted == Some(Defect::COUNTS_ACROSS_BALLOTS) {
            let voted = |acceptor: &Acceptor| {
                let votes = &state.votes[acceptor.0 as usize];
                votes.iter().any(|((voted_in, _), voted_for)| *voted_in == slot && *voted_for == value)
            };
            return state.acceptors().filter(voted).count() >= quorum;
        }

        let mut proposals = state.proposed.iter().filter(|((_, other_slot), _)| *other_slot == slot);
        proposals
            .any(|((ballot, _), proposed)| *proposed == value && self.has_vote_quorum(state, *ballot, slot))
    }

    /// Whether a phase-2 quorum has sent votes in `slot` at `ballot`. At one ballot there is only one value to vote
    /// for.
    fn has_vote_quorum(&self, state: &State, ballot: Ballot, slot: Slot) -> bool {
        let has_sent_vote = |acceptor: &Acceptor| match self.planted {
            // The defect counts a vote in any later slot of the ballot as a vote in this one.
            Some(Defect::COUNTS_LATER_SLOTS) => {
                let mut later = state
                    .proposed
                    .range((ballot, slot)..)
                    .take_while(|((proposed_at, _), _)| *proposed_at == ballot);
                later.any(|((_, other_slot), _)| state.told_vote(*acceptor, *other_slot, ballot))
            }
            _ => state.told_vote(*acceptor, slot, ballot),
        };
        state.acceptors().filter(has_sent_vote).count() >= self.phase2 as usize
    }
}

/// Whether `slot` is a hole: no promise reports a vote in it, but some promise reports one in a later slot.
fn below_a_reported_slot(state: &State, ballot: Ballot, slot: Slot) -> bool {
    let promisers = || state.promisers(ballot);
    let reports = |slot| promisers().any(|acceptor| state.report(acceptor, slot, ballot).is_some());
    let mut later = state.proposed.keys().filter(|(_, other)| *other > slot);
    !reports(slot) && later.any(|(_, other)| reports(*other))
}
