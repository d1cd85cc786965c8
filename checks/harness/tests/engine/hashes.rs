//! Every search detects a `Hash` that disagrees with `Eq`, even without an audit.

use crate::engine::toy::{Toy, says};
use quorate::adapter::Adapter;
use quorate::check::{Check, Context, Search};
use quorate::engine::{Limits, Options, Report, Store, search};
use quorate::judge::{Conclusion, Judgement, Outcome};
use quorate::trace::Form;
use quorate::verdict::Verdict;
use std::hash::{Hash, Hasher};

/// A state whose `Hash` covers the field `seen` and omits the field `left_out`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Holed {
    seen: u8,
    left_out: u8,
}

impl Hash for Holed {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.seen.hash(state);
    }
}

/// 24 states: 4 values of the hashed field times 6 values of the omitted field.
fn holed() -> Toy<Holed> {
    let next = |state: &Holed, action: u8| match action {
        0 => (state.left_out < 5).then(|| Holed { left_out: state.left_out + 1, ..state.clone() }),
        _ => (state.seen < 3).then(|| Holed { seen: state.seen + 1, ..state.clone() }),
    };
    Toy::new(|| vec![Holed { seen: 0, left_out: 0 }], |_| vec![0, 1], next)
}

fn is_found(report: &Report<Toy<Holed>>) {
    assert_eq!(report.unique_states, 4);
    assert!(
        says(&report.failures(), &["hash broken", "Holed", "omits part of the state"]),
        "{:?}",
        report.failures()
    );
    assert!(matches!(report.findings[0].verdict, Verdict::Unsound { .. }));
    let (one, other) = report.sample.alike.as_ref().expect("expected the report to have two example states");
    assert_eq!(one.seen, other.seen);
    assert_ne!(one, other);
}

#[test]
fn a_hash_that_omits_a_field_is_detected_without_an_audit() {
    for threads in [1, 2] {
        let options = Options { threads, ..Options::default() };
        is_found(&search(&holed(), &options));
        assert!(says(&search(&Adapter::new(holed()), &options).failures(), &["hash broken", "Holed"]));
    }
}

#[test]
fn a_hash_audit_counts_distinct_states_by_equality_and_reports_the_collisions() {
    let report = search(&holed(), &Options { store: Store::Audit, ..Options::single() });
    assert_eq!(report.unique_states, 24);
    assert!(says(
        &report.failures(),
        &["hash broken: 20 states with the hash of a different state", "Holed"]
    ));
    assert!(matches!(report.findings[0].verdict, Verdict::Complete { .. }));
}

#[test]
fn sampling_detects_hash_collisions_late_in_a_large_search() {
    #[derive(Clone, Debug, PartialEq, Eq)]
    struct Late(u32, u32);
    impl Hash for Late {
        fn hash<H: Hasher>(&self, state: &mut H) {
            self.0.hash(state);
        }
    }
    let next = |state: &Late, action: u8| match action {
        0 => (state.0 < 60_000).then(|| Late(state.0 + 1, 0)),
        _ => (state.0 > 30_000 && state.1 == 0).then_some(Late(state.0, 1)),
    };
    let report = search(&Toy::new(|| vec![Late(0, 0)], |_| vec![0, 1], next), &Options::single());
    assert!(report.sample.hash_broken > 50, "{} of 30,000", report.sample.hash_broken);
    assert!(!report.is_green());
}

#[test]
fn equal_states_that_hash_differently_are_found_without_an_audit() {
    #[derive(Clone, Debug, Eq)]
    struct Loose(u8, u8);
    impl PartialEq for Loose {
        fn eq(&self, other: &Self) -> bool {
            self.0 == other.0
        }
    }
    #[allow(clippy::derived_hash_with_manual_eq)]
    impl Hash for Loose {
        fn hash<H: Hasher>(&self, state: &mut H) {
            (self.0, self.1).hash(state);
        }
    }
    let next = |state: &Loose, action: u8| Some(Loose((state.0 + 1) % 4, action));
    let report = search(&Toy::new(|| vec![Loose(0, 0)], |_| vec![0, 1], next), &Options::single());
    assert!(says(&report.failures(), &["hash broken", "a different hash than an equal state", "Loose"]));
    let (one, other) = report.sample.apart.as_ref().unwrap();
    assert_eq!(one, other);
}

#[test]
fn a_hash_that_depends_on_an_address_is_found() {
    #[derive(Debug, PartialEq, Eq)]
    struct Placed(Box<u8>);
    impl Clone for Placed {
        fn clone(&self) -> Self {
            Placed(Box::new(*self.0))
        }
    }
    impl Hash for Placed {
        fn hash<H: Hasher>(&self, state: &mut H) {
            (&raw const *self.0 as usize).hash(state);
        }
    }
    let next = |state: &Placed, _| (*state.0 < 9).then(|| Placed(Box::new(*state.0 + 1)));
    let report = search(&Toy::new(|| vec![Placed(Box::new(0))], |_| vec![0], next), &Options::single());
    assert!(says(&report.failures(), &["hash broken", "Hash and Eq", "disagree"]));
}

fn outcome(toy: Toy<Holed>, audit: bool, states: Option<u64>) -> Outcome {
    let limits = Limits { states, ..Limits::default() };
    let check: Check = Search::new("test", "holed", toy, Form::debug()).limits(limits).into();
    check.run(&Context { audit, traces: None, threads: 1, ..Context::default() }, "holed")
}

#[test]
fn an_audit_of_a_bounded_search_is_reported_as_bounded() {
    // The model's `Hash` is correct, but it has more states than the search's limit.
    let next = |state: &Holed, by: u8| Some(Holed { seen: state.seen.wrapping_add(by), left_out: 0 });
    let sound = Toy::new(|| vec![Holed { seen: 0, left_out: 0 }], |_| vec![1], next);
    let cut = outcome(sound.clone(), true, Some(100));
    let result = cut
        .results
        .iter()
        .find(|result| result.property == "hash")
        .expect("expected the audit to have its result");
    assert!(matches!(result.conclusion, Conclusion::Bounded { .. }), "{:?}", result.conclusion);
    assert!(matches!(result.judgement, Judgement::Undecided(_)), "{:?}", result.judgement);
    let whole = outcome(sound, true, None);
    let result = whole
        .results
        .iter()
        .find(|result| result.property == "hash")
        .expect("expected the audit to have its result");
    assert_eq!(result.conclusion, Conclusion::Complete);
}

#[test]
fn a_check_reports_a_broken_hash_without_an_audit() {
    let outcome = outcome(holed(), false, None);
    let result = outcome
        .results
        .iter()
        .find(|result| result.property == "hash")
        .expect("expected a result for the property");
    assert_eq!(result.conclusion, Conclusion::Violated);
    let sentence = result.sentence.as_ref().expect("expected the result to have a sentence");
    assert!(sentence.contains("Holed") && sentence.contains("left_out"), "{sentence}");
    let claim = outcome
        .results
        .iter()
        .find(|result| result.property == "state")
        .expect("expected the claim to have its result");
    assert!(matches!(claim.conclusion, Conclusion::Unsound { .. }));
    assert!(matches!(claim.judgement, Judgement::Unmet(_)));
}
