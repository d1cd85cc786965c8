//! A small model with known results, and with an option for each thing that can go wrong in a search.

use quorate_spec::{Claims, Kind, Spec, StateFn};
use stateright::Model;

/// A counter that starts at 0. `Up` adds one, and `Jump` adds ten. At `size`, the only enabled step leads
/// back to 0.
#[derive(Clone, Debug)]
pub(crate) struct Ring {
    /// The greatest number.
    pub(crate) size: u32,
    /// Whether there is no initial state.
    pub(crate) empty: bool,
    /// The state in which a `Jump` panics.
    pub(crate) trap: Option<u32>,
    /// Whether a step leads from `size` back to 0.
    pub(crate) closed: bool,
    /// An additional claim, with its trigger.
    pub(crate) always: Option<(StateFn<Ring>, StateFn<Ring>)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Step {
    Up,
    Jump,
    Back,
}

impl Ring {
    pub(crate) fn new(size: u32) -> Self {
        Ring { size, empty: false, trap: None, closed: true, always: None }
    }

    /// Adds a claim that is triggered where `when` holds.
    pub(crate) fn claiming(self, holds: StateFn<Ring>, when: StateFn<Ring>) -> Self {
        Ring { always: Some((holds, when)), ..self }
    }
}

impl Model for Ring {
    type State = u32;
    type Action = Step;

    fn init_states(&self) -> Vec<u32> {
        if self.empty { Vec::new() } else { vec![0] }
    }

    fn actions(&self, state: &u32, actions: &mut Vec<Step>) {
        if *state < self.size {
            actions.extend([Step::Up, Step::Jump]);
        } else if self.closed {
            actions.push(Step::Back);
        }
    }

    fn next_state(&self, state: &u32, action: Step) -> Option<u32> {
        assert!(self.trap != Some(*state) || action != Step::Jump, "trapped at {state}");
        match action {
            Step::Up => Some(state + 1),
            Step::Jump => (state + 10 <= self.size).then_some(state + 10),
            Step::Back => Some(0),
        }
    }
}

impl Spec for Ring {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("up"), Kind("jump"), Kind("back")]
    }

    fn kind(&self, action: &Step) -> Kind {
        Kind(match action {
            Step::Up => "up",
            Step::Jump => "jump",
            Step::Back => "back",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("small", "no number is above the size", |ring, n| *n <= ring.size);
        claims.always_step(
            "near",
            "every step except Back increases the number",
            |_, before, action, after| after > before || *action == Step::Back,
        );
        claims.sometimes("full", "the size is reached", |ring, n| *n == ring.size);
        claims.at_end("ends full", "every run ends at the size", |ring, n| *n == ring.size);
        if let Some((holds, when)) = self.always {
            claims.always("added", "the claim that the test adds", holds).when(when);
        }
    }
}
