//! The bounds within which the model is searched, with and without planted defects.

use super::{Action, Defect, Entry, State, Timers};
use crate::{Expectation, Scope};

/// The scope without defects.
pub fn all() -> Vec<Scope<Timers>> {
    vec![Scope {
        name: "timers",
        says: "2 timers of 1 and 2 ticks, 2 servers, and 3 entries after the first leader's",
        model: Timers::starting_at(led()),
        depth: None,
        expect: Vec::new(),
    }]
}

/// Each planted defect, with the property that it violates and the length of the shortest counterexample.
pub fn planted() -> Vec<Scope<Timers>> {
    let plant = |name, defect, says, property, steps| Scope {
        name,
        says,
        model: Timers { planted: Some(defect), ..Timers::starting_at(led()) },
        depth: Some(steps + 1),
        expect: vec![(property, Expectation::Violated { steps })],
    };

    vec![
        plant("timers-any-term", Defect::AnyTerm, "an expiry takes effect in a later term", "LK-S10", 7),
        plant(
            "timers-any-start",
            Defect::AnyStart,
            "an expiry takes effect after a restart of its timer",
            "LK-S10",
            7,
        ),
        plant("timers-late", Defect::Late, "the leader overlooks a timer that is due", "LK-L2", 5),
    ]
}

/// Server 0 has begun the first term.
fn led() -> State {
    let mut state = State::default();
    state.record(Action::Order(1, Entry::Lead(0)));
    state
}
