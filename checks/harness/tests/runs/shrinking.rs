//! Shrinking ends after a number of steps, whatever the length of the run.

use quorate::prelude::*;
use quorate::registry::{Check, Context};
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
