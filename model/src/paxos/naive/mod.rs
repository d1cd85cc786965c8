//! A naive Paxos, as tutorials often describe it. It lacks ballots and phase 1, and is either unsafe or gets
//! stuck.
//!
//! # The tutorial's description
//!
//! "The proposer draws a random number and sends it to all acceptors. An acceptor agrees if the number equals its own
//! state. When enough acceptors agree, the learner takes the smallest agreed value." There are no ballots and there is
//! no first phase. The tutorial does not define an acceptor's own state, nor how many agreements are enough; every
//! reading of it is a [`Variant`].
//!
//! # The model
//!
//! There are two proposers and three acceptors unless stated otherwise. Each proposer picks one number from 1
//! to the number of proposers. In readings where acceptors have their own state from the start, it is 1, 2 or
//! 3, and every combination is an initial state. The network is unordered and keeps every message until it is
//! delivered; each delivery and each broadcast is one step. An acceptor that disagrees stays silent. A
//! learner decides again at every agreement that it receives. Crashes are permanent, and their number is
//! limited.
//!
//! # Results
//!
//! The shortest runs, in steps. There are two learners where agreement is checked, one where a run gets stuck:
//!
//! | reading | acceptor | learner | broken |
//! |---|---|---|---|
//! | N1 | adopts the first value, agrees iff equal | smallest of any agreements | PX-S4 in 6, PX-S1 in 6 |
//! | N2 | same | smallest after two agreements, mixed values | PX-S4 in 8, PX-S1 in 9 |
//! | N3 | same | value with two equal agreements | safe; stuck in 9 with a crash, in 15 with three proposers |
//! | N4 | overwrites, always agrees | smallest value with two equal agreements | PX-S4 in 10, PX-S1 in 10 |
//! | N5 | fixed own state, agrees iff equal | smallest of any | PX-S4 in 6, PX-S1 in 6; stuck in 8 |
//! | N6 | answers with its own state | smallest of any | PX-S2 in 3, PX-S4 in 5, PX-S1 in 5 |
//! | N7 | adopts the first value, agrees iff equal | smallest after all three agree | safe; stuck in 9 with a crash |
//!
//! N3 and N7 are the instructive cases. They are safe because an acceptor never changes its value, and they
//! block for the same reason. Ballots, and a first phase that finds out which value may already have been
//! chosen, exist so that acceptors *can* change their values safely: see [`super::single_decree`].
//!
//! | property | function | source |
//! |---|---|---|
//! | PX-S1 agreement | [`property::agreement`] | *Paxos Made Simple* §2.1 |
//! | PX-S2 validity | [`property::validity`] | *Paxos Made Simple* §2.1 |
//! | PX-S4 stability | [`property::stability`] | *Paxos Made Simple* §2.1 |
//! | PX-L1 termination | [`property::ends_learned`] | *Paxos Made Simple* §2.1 |
//! | PX-R1 a value is chosen | [`property::learned`] | |
//!
//! The model has no loss or duplication of messages, and no restarts. The readings fail without them.

pub mod action;
mod diagram;
pub mod planted;
pub mod property;
pub mod state;
mod step;

use action::Action;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use serde::{Deserialize, Serialize};
use state::{Acceptor, Learner, Number, State};
use stateright::{Model, Property};

/// One interpretation ("reading") of the tutorial's description. Each has a rule for acceptors and a rule for
/// learners.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Variant {
    /// An acceptor keeps the first value that it receives. A learner takes the smallest value that any
    /// acceptor agreed to.
    N1,
    /// An acceptor keeps the first value that it receives. A learner waits for two acceptors to agree, even
    /// to different values, and takes the smallest.
    N2,
    /// An acceptor keeps the first value that it receives. A learner takes a value that two acceptors agreed
    /// to.
    N3,
    /// An acceptor agrees to every value that it receives. A learner takes the smallest value that two
    /// acceptors agreed to.
    N4,
    /// An acceptor has a fixed value, and agrees only to that value. A learner takes the smallest value that
    /// any acceptor agreed to.
    N5,
    /// An acceptor answers every proposal with its own fixed value. A learner takes the smallest value of any
    /// answer.
    N6,
    /// An acceptor keeps the first value that it receives. A learner waits for all acceptors to agree, and
    /// takes the smallest value.
    N7,
}

impl Variant {
    /// All variants, in order.
    pub const ALL: [Variant; 7] =
        [Variant::N1, Variant::N2, Variant::N3, Variant::N4, Variant::N5, Variant::N6, Variant::N7];

    /// The name of this variant's model, such as `naive-n1`.
    pub fn name(self) -> &'static str {
        match self {
            Variant::N1 => "naive-n1",
            Variant::N2 => "naive-n2",
            Variant::N3 => "naive-n3",
            Variant::N4 => "naive-n4",
            Variant::N5 => "naive-n5",
            Variant::N6 => "naive-n6",
            Variant::N7 => "naive-n7",
        }
    }

    /// Whether acceptors start with a fixed value of their own in this variant.
    fn has_own_state(self) -> bool {
        matches!(self, Variant::N5 | Variant::N6)
    }
}

/// The tutorial's Paxos in one [`Variant`], with the bounds of a search.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Naive {
    /// The interpretation of the tutorial that is modelled.
    pub variant: Variant,
    /// The number of proposers. Each proposes a number between 1 and this count.
    pub proposers: u8,
    /// The number of learners.
    pub learners: u8,
    /// The number of acceptors that may crash.
    pub crashes: u8,
    /// The acceptors' initial values; `None` tries all combinations. Used only by the variants in which
    /// acceptors start with a fixed value.
    pub start: Option<[Number; 3]>,
}

impl Naive {
    /// Two proposers, three acceptors, two learners, no crash, every initial state.
    pub fn new(variant: Variant) -> Self {
        Naive { variant, proposers: 2, learners: 2, crashes: 0, start: None }
    }

    /// The number of acceptors; the tutorial has three.
    pub fn acceptors(&self) -> u8 {
        3
    }

    /// The largest number that a proposer may propose.
    pub fn numbers(&self) -> Number {
        self.proposers
    }

    /// The acceptors' values in each initial state.
    fn starts(&self) -> Vec<[Option<Number>; 3]> {
        if !self.variant.has_own_state() {
            return vec![[None; 3]];
        }
        if let Some(start) = self.start {
            return vec![start.map(Some)];
        }

        // Every way to give each of the three acceptors a value from 1 to 3.
        let mut starts = Vec::new();
        for first in 1..=3 {
            for second in 1..=3 {
                starts.extend((1..=3).map(|third| [Some(first), Some(second), Some(third)]));
            }
        }

        if self.variant == Variant::N6 {
            // Try the highest initial values first: no proposer can propose them, which gives the simplest
            // counterexample.
            starts.reverse();
        }
        starts
    }
}

impl Model for Naive {
    type State = State;
    type Action = Action;

    /// One initial state for each assignment of values to the acceptors. Nothing is proposed or learned yet.
    fn init_states(&self) -> Vec<State> {
        let start = |own: [Option<Number>; 3]| State {
            drawn: vec![None; self.proposers as usize],
            acceptors: own.into_iter().map(|own| Acceptor { own, crashed: false }).collect(),
            learners: vec![Learner { agreed: Default::default(), learned: None }; self.learners as usize],
            proposals: Default::default(),
            agrees: Default::default(),
        };
        self.starts().into_iter().map(start).collect()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.possible(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Naive {
    fn kinds(&self) -> Vec<Kind> {
        let mut kinds = vec![Kind("Propose"), Kind("Receive"), Kind("Learn")];
        if self.crashes > 0 {
            kinds.push(Kind("Crash"));
        }
        kinds
    }

    fn kind(&self, action: &Action) -> Kind {
        kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self, claims);
    }

    fn actors(&self, init: &State) -> Vec<Actor> {
        diagram::actors(init)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(before, action, after)
    }
}

/// The name by which reports and diagrams group this action.
fn kind(action: &Action) -> Kind {
    match action {
        Action::Propose { .. } => Kind("Propose"),
        Action::Receive(_) => Kind("Receive"),
        Action::Learn(_) => Kind("Learn"),
        Action::Crash { .. } => Kind("Crash"),
    }
}
