//! Guard and effect of every step, before normalisation.

use super::Duel;
use super::action::Action;
use super::state::{PAXOS, PROPOSERS, State, ballot_above, ballot_of, owner};
use crate::paxos::single_decree::action::Action as Phase;
use crate::paxos::single_decree::state::{Acceptor, Proposer, Value, Vote};

impl Duel {
    /// Every action worth trying in `state`, in a fixed order.
    pub(super) fn possible(&self, state: &State, actions: &mut Vec<Action>) {
        // A run ends once a value is chosen.
        if !PAXOS.chosen(&state.paxos).is_empty() {
            return;
        }

        for proposer in (0..PROPOSERS).map(Proposer) {
            actions.push(Action::Propose { proposer });
            for acceptor in live(state) {
                actions.push(Action::Promise { acceptor, proposer });
                actions.push(Action::Accept { acceptor, proposer });
            }

            // Once there is a stable leader, only it starts ballots.
            if state.leader.is_none_or(|leader| leader == proposer) && needs_ballot(state, proposer) {
                actions.push(Action::Prepare { proposer });
            }
            if self.stabilises() && state.leader.is_none() {
                actions.push(Action::Stabilise { leader: proposer });
            }
        }

        // The acceptors are interchangeable, so it suffices that the last one can crash.
        if state.crashed.is_none()
            && let Some(acceptor) = live(state).last()
        {
            actions.push(Action::Crash { acceptor });
        }
    }

    /// The state after an action that `possible` lists; `None` if single-decree Paxos does not allow it, or if it
    /// changes nothing.
    pub(super) fn apply(&self, state: &State, action: Action) -> Option<State> {
        match action {
            Action::Stabilise { leader } => Some(State { leader: Some(leader), ..state.clone() }),
            Action::Crash { acceptor } => Some(State { crashed: Some(acceptor), ..state.clone() }),
            _ => apply_phase(state, phase(state, action)?),
        }
    }
}

/// Takes a step of single-decree Paxos, and forgets the history that does not matter for progress.
fn apply_phase(state: &State, phase: Phase) -> Option<State> {
    let mut paxos = PAXOS.apply(&state.paxos, phase)?;

    // A proposer that starts a ballot abandons its earlier ones.
    if let Phase::Prepare { ballot, proposer } = phase {
        paxos.messages.retain(|sent| owner(ballot_of(sent)) != proposer || ballot_of(sent) == ballot);
    }

    // There is only one value, so a promise need not report the last vote.
    for memory in &mut paxos.acceptors {
        memory.accepted = None;
    }

    (paxos != state.paxos).then_some(State { paxos, ..*state })
}

/// The action of single-decree Paxos that `action` stands for in `state`, if any.
pub(super) fn phase(state: &State, action: Action) -> Option<Phase> {
    Some(match action {
        Action::Prepare { proposer } => {
            Phase::Prepare { ballot: ballot_above(state.ballots().last().copied(), proposer), proposer }
        }
        Action::Promise { acceptor, proposer } => {
            Phase::Promise { acceptor, ballot: state.ballot(proposer)?, proposer }
        }
        Action::Propose { proposer } => {
            let only_value = Value(1);
            Phase::Propose { proposer, vote: Vote { ballot: state.ballot(proposer)?, value: only_value } }
        }
        Action::Accept { acceptor, proposer } => {
            Phase::Accept { acceptor, proposer, vote: proposal(state, proposer)? }
        }
        Action::Stabilise { .. } | Action::Crash { .. } => return None,
    })
}

/// The acceptors that have not crashed.
fn live(state: &State) -> impl Iterator<Item = Acceptor> {
    state.paxos.acceptors().filter(|acceptor| state.crashed != Some(*acceptor))
}

fn proposal(state: &State, proposer: Proposer) -> Option<Vote> {
    state.paxos.proposals().find(|(sender, _)| *sender == proposer).map(|(_, vote)| vote)
}

/// Whether `proposer` has no ballot yet, or a live acceptor rejects its latest message: that acceptor has not answered
/// the message, and has promised a higher ballot.
fn needs_ballot(state: &State, proposer: Proposer) -> bool {
    let Some(ballot) = state.ballot(proposer) else { return true };
    let has_answered = |acceptor: Acceptor| match proposal(state, proposer) {
        Some(vote) => state.paxos.voted(acceptor, vote),
        None => state.paxos.promises(ballot, proposer).any(|(sender, _)| sender == acceptor),
    };
    live(state)
        .any(|acceptor| state.paxos.memory(acceptor).promised > Some(ballot) && !has_answered(acceptor))
}
