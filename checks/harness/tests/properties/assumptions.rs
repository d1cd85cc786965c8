//! A search is not green if it merges states that differ: by `Hash` and `Eq`, or by a canonical form.

use crate::properties::graph::{failures, is_green, untraced};
use quorate::check::{Check, Context};
use quorate::engine::{Options, Symmetry, search, search_symmetric};
use quorate::judge::Outcome;
use quorate::prelude::*;
use quorate::verdict::Verdict;
use serde::Serialize;
use std::collections::HashSet;
use std::hash::{Hash, Hasher};

/// `Hash` and `Eq` omit `crashed`. Equal values of `seen` list their elements in different orders.
#[derive(Clone, Debug, Serialize)]
struct Careless {
    step: u8,
    crashed: bool,
    seen: HashSet<u8>,
}

impl PartialEq for Careless {
    fn eq(&self, other: &Self) -> bool {
        (self.step, &self.seen) == (other.step, &other.seen)
    }
}

impl Eq for Careless {}

impl Hash for Careless {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.step.hash(hasher);
    }
}

/// Takes two steps, each in two ways. The second way is a crash, if `crashes` is set.
struct Steps {
    crashes: bool,
}

impl Model for Steps {
    type State = Careless;
    type Action = bool;

    fn init_states(&self) -> Vec<Careless> {
        vec![Careless { step: 0, crashed: false, seen: HashSet::new() }]
    }

    fn actions(&self, _: &Careless, actions: &mut Vec<bool>) {
        actions.extend([false, true]);
    }

    fn next_state(&self, state: &Careless, is_second: bool) -> Option<Careless> {
        let crashed = state.crashed || (is_second && self.crashes);
        (state.step < 2).then(|| Careless { step: state.step + 1, crashed, seen: (0..50).collect() })
    }
}

impl Spec for Steps {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("step")]
    }

    fn kind(&self, _: &bool) -> Kind {
        Kind("step")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("up", "it never crashes", |_, state| !state.crashed);
    }
}

fn audited(search: impl Into<Check>) -> Outcome {
    search.into().run(&Context { audit: true, ..untraced() }, "steps")
}

#[test]
fn an_audit_finds_a_field_that_both_hash_and_eq_omit() {
    for form in [Form::serde(), Form::debug()] {
        let failures = failures(&audited(Search::new("p", "m", Steps { crashes: true }, form)));
        let [up, hash] = failures.as_slice() else { panic!("{failures:?}") };
        assert!(
            up.starts_with("up: ") && up.contains("equal states differ in crashed: false → true"),
            "{up}"
        );
        assert!(hash.starts_with("hash: "), "{hash}");
    }
}

#[test]
fn an_audit_accepts_hash_sets_in_any_order_and_fields_that_are_omitted_on_purpose() {
    for form in [Form::serde(), Form::debug()] {
        let sound = audited(Search::new("p", "m", Steps { crashes: false }, form));
        assert!(is_green(&sound), "{:?}", failures(&sound));
        let excused = audited(Search::new("p", "m", Steps { crashes: true }, form).uncompared(&["crashed"]));
        assert!(is_green(&excused), "{:?}", failures(&excused));
    }
}

/// Counters from 0 to `top`. Each step adds 1 to one of them.
struct Counters<const N: usize> {
    top: u8,
}

impl<const N: usize> Model for Counters<N> {
    type State = [u8; N];
    type Action = usize;

    fn init_states(&self) -> Vec<[u8; N]> {
        vec![[0; N]]
    }

    fn actions(&self, _: &[u8; N], actions: &mut Vec<usize>) {
        actions.extend(0..N);
    }

    fn next_state(&self, counters: &[u8; N], at: usize) -> Option<[u8; N]> {
        let mut next = *counters;
        next[at] += 1;
        (next[at] <= self.top).then_some(next)
    }
}

impl<const N: usize> Spec for Counters<N> {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("add")]
    }

    fn kind(&self, _: &usize) -> Kind {
        Kind("add")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("apart", "not all counters are 2", |_, counters| *counters != [2; N]);
    }
}

fn by_sum<const N: usize>() -> Symmetry<Counters<N>, u8> {
    let images = |_: &Counters<N>, counters: &[u8; N]| {
        let swapped = |at: usize| {
            let mut image = *counters;
            image.swap(at - 1, at);
            image
        };
        (1..N).map(swapped).collect()
    };
    Symmetry { canonical: |_, counters| counters.iter().sum(), images }
}

#[test]
fn a_canonical_form_that_merges_states_of_different_orbits_is_unsound() {
    let model = Counters::<2> { top: 3 };
    assert_eq!(search(&model, &Options::single()).failures(), ["apart is violated in 4 steps"]);
    let report = search_symmetric(&model, &by_sum(), &Options::single());
    let verdict = &report.findings[0].verdict;
    assert!(matches!(verdict, Verdict::Unsound { why } if why.contains("no permutation")), "{verdict:?}");
    assert_eq!(report.merged, Some(([2, 0], [1, 1])));
}

#[test]
fn an_orbit_that_is_too_large_to_list_gives_a_note() {
    // With counters up to 1, the sum is a correct canonical form.
    let small = search_symmetric(&Counters::<4> { top: 1 }, &by_sum(), &Options::single());
    assert!(small.is_green() && small.remarks.lines().is_empty(), "{small:?}");
    let large = search_symmetric(&Counters::<16> { top: 1 }, &by_sum(), &Options::single());
    assert!(
        large.is_green() && large.outcome().lines().concat().contains("not confirmed to be permutations"),
        "{large:?}"
    );
}

#[test]
fn an_audit_turns_the_symmetry_off() {
    let search = Search::new("p", "m", Counters::<2> { top: 1 }, Form::debug()).symmetric(by_sum());
    let outcome = audited(search);
    let hash = outcome.results.iter().find(|result| result.property == "hash").expect("expected an audit");
    assert_eq!((hash.unique_states, &hash.judgement), (4, &quorate::judge::Judgement::Met));
}
