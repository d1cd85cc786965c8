//! The guard and effect of every step, including the differences between the variants.

use super::action::Action;
use super::state::{Agree, Learner, Number, Proposal, State};
use super::{Naive, Variant};

impl Naive {
    /// The state after `action`, or `None` if the action is not enabled.
    pub fn apply(&self, state: &State, action: Action) -> Option<State> {
        match action {
            Action::Propose { proposer, number } => self.propose(state, proposer, number),
            Action::Receive(proposal) => self.receive(state, proposal),
            Action::Learn(agree) => self.learn(state, agree),
            Action::Crash { acceptor } => self.crash(state, acceptor),
        }
    }

    /// Every enabled action in `state`, in a fixed order.
    pub(super) fn possible(&self, state: &State, actions: &mut Vec<Action>) {
        for (proposer, drawn) in (0..).zip(&state.drawn) {
            if drawn.is_none() {
                actions.extend((1..=self.numbers()).map(|number| Action::Propose { proposer, number }));
            }
        }

        let alive = |proposal: &&Proposal| !state.acceptors[proposal.acceptor as usize].crashed;
        actions.extend(state.proposals.iter().filter(alive).map(|proposal| Action::Receive(*proposal)));
        actions.extend(state.agrees.iter().map(|agree| Action::Learn(*agree)));

        let crashed = state.acceptors.iter().filter(|acceptor| acceptor.crashed).count();
        if crashed < self.crashes as usize {
            actions.extend((0..self.acceptors()).map(|acceptor| Action::Crash { acceptor }));
        }
    }

    /// A proposer sends `number` to every acceptor. Each proposer does so once.
    fn propose(&self, state: &State, proposer: u8, number: Number) -> Option<State> {
        let mut next = state.clone();
        let drawn = next.drawn.get_mut(proposer as usize)?;
        if drawn.is_some() {
            return None;
        }

        *drawn = Some(number);
        next.proposals.extend((0..self.acceptors()).map(|acceptor| Proposal { proposer, acceptor }));
        Some(next)
    }

    /// A live acceptor takes a proposal from the network. If it agrees, it tells every learner.
    fn receive(&self, state: &State, proposal: Proposal) -> Option<State> {
        let mut next = state.clone();
        if !next.proposals.remove(&proposal) {
            return None;
        }

        let number = state.drawn[proposal.proposer as usize]?;
        let acceptor = &mut next.acceptors[proposal.acceptor as usize];
        if acceptor.crashed {
            return None;
        }

        if let Some(number) = self.answer(&mut acceptor.own, number) {
            let to_each = |learner| Agree { acceptor: proposal.acceptor, learner, number };
            next.agrees.extend((0..self.learners).map(to_each));
        }
        Some(next)
    }

    /// The number that an acceptor with the value `own` agrees to when it receives `proposed`; `None` if it
    /// stays silent.
    fn answer(&self, own: &mut Option<Number>, proposed: Number) -> Option<Number> {
        match self.variant {
            // The acceptor keeps the first value that it receives.
            Variant::N1 | Variant::N2 | Variant::N3 | Variant::N7 => {
                let own = *own.get_or_insert(proposed);
                (own == proposed).then_some(own)
            }
            // The acceptor adopts every value.
            Variant::N4 => {
                *own = Some(proposed);
                *own
            }
            // The acceptor's value is fixed. N5 agrees only to that value, and N6 answers every proposal with
            // it.
            Variant::N5 => own.filter(|own| *own == proposed),
            Variant::N6 => *own,
        }
    }

    /// A learner takes an `Agree` message from the network, and decides afresh from all that it has received.
    fn learn(&self, state: &State, agree: Agree) -> Option<State> {
        let mut next = state.clone();
        if !next.agrees.remove(&agree) {
            return None;
        }

        let learner = &mut next.learners[agree.learner as usize];
        learner.agreed.insert((agree.acceptor, agree.number));
        learner.learned = self.conclude(learner);
        Some(next)
    }

    /// The value that `learner` learns from the `Agree` messages received so far; `None` if they are too few.
    fn conclude(&self, learner: &Learner) -> Option<Number> {
        let smallest = learner.agreed.iter().map(|(_, number)| *number).min();
        let has_agreed = |acceptor: &u8| learner.agreed.iter().any(|(sender, _)| sender == acceptor);
        let senders = (0..self.acceptors()).filter(has_agreed).count();

        // The variants wait for one acceptor, for any two, for two with the same number, or for all.
        match self.variant {
            Variant::N1 | Variant::N5 | Variant::N6 => smallest,
            Variant::N2 if senders >= 2 => smallest,
            Variant::N3 | Variant::N4 => {
                let agreed =
                    |number: &Number| learner.agreed.iter().filter(|(_, other)| other == number).count();
                (1..=self.numbers()).find(|number| agreed(number) >= 2)
            }
            Variant::N7 if senders == self.acceptors() as usize => smallest,
            Variant::N2 | Variant::N7 => None,
        }
    }

    /// Stops an acceptor for good; `None` if it has already crashed.
    fn crash(&self, state: &State, acceptor: u8) -> Option<State> {
        let mut next = state.clone();
        let acceptor = next.acceptors.get_mut(acceptor as usize)?;
        if acceptor.crashed {
            return None;
        }

        acceptor.crashed = true;
        Some(next)
    }
}
