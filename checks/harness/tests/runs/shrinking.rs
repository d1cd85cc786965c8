//! Shrinking keeps the failure, and ends after a number of steps, whatever the length of the run.

use crate::engine::toy::Toy;
use crate::properties::graph::violated;
use quorate::check::{Check, Context};
use quorate::prelude::*;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// The number of steps that breaks the claim. None of them can be removed.
const NEEDED: u32 = 3_000;

struct Count {
    steps_taken: Arc<AtomicU64>,
}

impl Model for Count {
    type State = u32;
    type Action = ();

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, _: &u32, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u32, (): ()) -> Option<u32> {
        self.steps_taken.fetch_add(1, Relaxed);
        Some(count + 1)
    }
}

impl Spec for Count {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("count")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("count")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("low", "the count stays low", |_, count| *count < NEEDED);
    }
}

#[test]
fn a_long_failing_run_is_shrunk_within_the_stated_number_of_steps() {
    let steps_taken = Arc::new(AtomicU64::new(0));
    let model = Count { steps_taken: Arc::clone(&steps_taken) };
    let check = ProptestCheck::new("counting", "count", model, Form::debug()).steps(6_000).violated("low");

    let outcome = Check::from(check).run(&Context { traces: None, ..Context::default() }, "count");
    assert_eq!(outcome.results[0].trace_steps, Some(NEEDED as usize));
    // The search for the failure, and the recording of its trace, take the rest.
    assert!((250_000..350_000).contains(&steps_taken.load(Relaxed)), "{steps_taken:?}");
}

/// Twenty steps break the claim `state`.
fn counts() -> Toy<u32> {
    let toy = Toy::new(|| vec![0_u32], |_| (0..=u8::MAX).collect(), |count, _| Some(count + 1));
    Toy { always: |_, count| *count < 20, ..toy }
}

/// A first action of 0 breaks the claim `step`. It is rarely drawn, but shrinking tends towards it.
fn with_a_simpler_failure() -> Toy<u32> {
    Toy { step: Some(|_, count, action, _| (*count, *action) != (0, 0)), ..counts() }
}

#[test]
fn shrinking_does_not_move_on_to_a_simpler_failure() {
    let panics = Toy {
        step: Some(|_, count, action, _| {
            assert_ne!((*count, *action), (0, 0));
            true
        }),
        ..counts()
    };

    for toy in [with_a_simpler_failure(), panics] {
        // A check that expects a violation keeps its seed.
        let check = ProptestCheck::new("counting", "toy", toy, Form::debug()).cases(50).steps(60).seed(1);
        assert_eq!(violated(check.violated("state")), ["state"]);
    }
}

#[test]
fn shrinking_may_move_on_to_the_failure_that_the_check_expects() {
    let check = ProptestCheck::new("counting", "toy", with_a_simpler_failure(), Form::debug());
    let check = Check::from(check.seed(1).steps(60).violated("step"));

    let outcome = check.run(&Context { traces: None, ..Context::default() }, "toy");
    assert_eq!(outcome.results[0].trace_steps, Some(1));
}
