//! A scripted request that no run sends is reported, and fails the check.

use crate::world::ledger::{Ledger, Receipts};
use quorate::{
    check::{Check, Context, Sampling},
    engine::{Limits, Options, search},
    judge::Judgement,
    trace::Form,
    world::{Persistence, Scope, World},
};
use quorate_spec::Claims;

type Ledgers = Scope<Ledger<false>, Receipts>;
type In = World<Ledger<false>, Receipts>;

fn one_is_asked(world: &In) -> bool {
    world.ghost().asked.len() <= 1
}

fn claims(claims: &mut Claims<Ledgers>) {
    claims.always("few", "at most two values are requested", |_, world| world.ghost().asked.len() <= 2);
}

fn world(is_bound: bool) -> Ledgers {
    let mut scope = Scope::new("asked", 2, 2);
    scope.requests = vec![1, 2];
    scope.persistence = Persistence::Atomic;
    if is_bound {
        scope = scope.bound("one request", one_is_asked);
    }
    scope.claim(claims)
}

const NEVER: &str = "request 1 of the script, 2, is never sent within the bound `one request`";

#[test]
fn a_request_that_the_bound_excludes_is_reported_and_fails_the_search() {
    let bound = world(true);
    // Search twice, to test that requests sent in the first search do not count as sent in the second.
    for _ in 0..2 {
        let report = search(&bound, &Options::single());
        assert!(report.ended.is_complete());
        assert_eq!(report.failures(), [NEVER]);
    }
    assert!(search(&world(false), &Options::single()).is_green(), "without the bound both requests are sent");
}

#[test]
fn the_failure_names_the_first_unsent_request_and_counts_the_rest() {
    let mut scope = world(true);
    scope.requests = vec![2, 1, 2, 1];
    let report = search(&scope, &Options::single());
    let never = "request 1 of the script, 1, is never sent within the bound `one request`";
    assert_eq!(report.failures(), [format!("{never}, nor the 2 requests after it")]);
}

#[test]
fn a_bounded_search_reports_no_unsent_requests() {
    let limits = Limits { depth: Some(1), ..Limits::default() };
    let report = search(&world(false), &Options { limits, ..Options::single() });
    assert!(!report.ended.is_complete());
    assert_eq!(report.remarks.failures, Vec::<String>::new());
}

#[test]
fn an_unsent_request_fails_random_runs_and_is_reported() {
    for is_bound in [true, false] {
        let sampling = Sampling::new("toy", "asked", world(is_bound), Form::debug())
            .seeds(0..20)
            .steps(20)
            .property("few");
        let check = Check::from(sampling);
        let outcome = check.run(&Context { traces: None, threads: 1, ..Context::default() }, "asked");
        let [result] = outcome.results.as_slice() else { panic!("{:?}", outcome.results) };
        assert_eq!(result.judgement == Judgement::Met, !is_bound, "{result:?}");
        assert_eq!(result.judgement.reason(), is_bound.then_some(NEVER));
    }
}
