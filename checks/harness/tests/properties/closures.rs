//! Claims that are closures, with computed ids.

use crate::properties::graph::{LINE, panic_of};
use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::spec::Claim;
use std::panic::{RefUnwindSafe, UnwindSafe};

/// The graph `0→1→2`, with a claim of each form for each number. It borrows them, so it is not `'static`.
struct Probed<'a>(&'a [u8]);

impl Model for Probed<'_> {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, state: &u8, actions: &mut Vec<u8>) {
        LINE.actions(state, actions);
    }

    fn next_state(&self, _: &u8, to: u8) -> Option<u8> {
        Some(to)
    }
}

/// Adds the claims about `n`.
fn probe(n: u8, claims: &mut Claims<Probed<'_>>) {
    let id = |form| format!("{form}-{n}");
    claims
        .named(id("always"), "")
        .always(move |_, x| if *x == n { Err(format!("it is {n}")) } else { Ok(()) });
    claims.named(id("when"), "").always(move |_, x| *x == n).when(move |_, x| *x == n);
    claims.named(id("step"), "").every_step(move |step| *step.after < n).on(move |step| *step.event == n);
    claims
        .named(id("end"), "")
        .at_end(move |_, x| *x == n)
        .because(move |run| Some(format!("{} is not {n}", run.last)));
    claims.named(id("sometimes"), "").sometimes(move |_, x| *x == n);
    claims.named(id("eventually"), "").eventually(move |_, x| *x == n);
    claims.named(id("leads"), "").leads_to(move |_, x| *x == n, move |_, x| *x > n);
    claims.named(id("again"), "").always_eventually(move |_, x| *x == n);
    claims.named(id("stays"), "").eventually_always(move |_, x| *x >= n);
}

impl Spec for Probed<'_> {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("go")]
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("go")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        for n in self.0 {
            probe(*n, claims);
        }
    }
}

#[test]
fn each_claim_of_a_loop_has_its_own_verdict() {
    let numbers = [1, 2, 9];
    let report = search(&Probed(&numbers), &Options::single());
    let words = |form| numbers.map(|n| report.finding(&format!("{form}-{n}")).unwrap().verdict.word());

    assert_eq!(words("always"), ["violated", "violated", "complete"]);
    assert_eq!(words("when"), ["complete", "complete", "vacuous"]);
    assert_eq!(words("step"), ["violated", "violated", "vacuous"]);
    assert_eq!(words("end"), ["violated", "complete", "violated"]);
    assert_eq!(words("sometimes"), ["reached", "reached", "unreached"]);
    assert_eq!(words("eventually"), ["complete", "complete", "violated"]);
    assert_eq!(words("leads"), ["complete", "violated", "vacuous"]);
    assert_eq!(words("again"), ["violated", "complete", "violated"]);
    assert_eq!(words("stays"), ["complete", "complete", "violated"]);
}

#[test]
fn a_failing_test_gives_the_reasons_of_closures() {
    let message = panic_of(|| quorate::test::complete(Probed(&[1])));
    assert!(message.contains("it is 1") && message.contains("2 is not 1"), "{message}");
}

#[test]
fn a_copy_of_a_claim_outlives_its_list() {
    fn copy<T: Copy + Send + Sync + Unpin + UnwindSafe + RefUnwindSafe>(value: &T) -> T {
        *value
    }

    let mut claims = Claims::default();
    probe(1, &mut claims);
    let [always, when]: [Claim<_>; 2] = [0, 1].map(|index| copy(&claims.as_slice()[index]));
    drop(claims);

    assert_eq!(always.why(&Probed(&[]), &1), Some("it is 1".into()));
    assert_eq!((always.gives_reason(), when.gives_reason()), (true, false));
    assert_eq!(always.place().file(), file!());
}
