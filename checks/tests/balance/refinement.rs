//! The production code refines the models in the named scopes. The largest ones are left to `quorate check`.

use quorate::registry::{Check, Context, Judgement, Registry};
use quorate_checks::balance::{
    health, keys, queries,
    refine::{choose, turns},
    registry, requests,
};

/// Runs the checks that `wanted` picks; every result must be as expected.
pub(crate) fn run(wanted: impl Fn(&Check) -> bool) -> usize {
    let mut all = Registry::new("quorate", "the checks of the production code");
    choose::register(&mut all);
    turns::register(&mut all);
    health::register(&mut all);
    requests::register(&mut all);
    registry::register(&mut all);
    keys::register(&mut all);
    queries::register(&mut all);
    let context = Context { traces: None, ..Context::default() };
    let mut results = 0;
    for check in all.checks().iter().filter(|check| wanted(check)) {
        for result in check.run(&context, &all.stem(check)).results {
            let found = format!("{} {}: {:?}", result.scope, result.property, result.sentence);
            assert_eq!(result.judgement, Judgement::Met, "{found}");
            results += 1;
        }
    }
    results
}

/// The scopes of more than 200,000 states.
const LARGE: [&str; 5] = ["aged", "moved", "probes", "rerouting", "together"];

/// Whether a check is a refinement in a scope that is not large.
fn is_small(check: &Check) -> bool {
    let own = check.identity();
    let is_large = LARGE.contains(&own.scope.as_str());
    assert!(!(is_large && check.is_deep()), "`quorate check` leaves out {} as well", own.scope);
    own.kind == "refinement" && !is_large
}

#[test]
fn the_production_code_does_what_the_models_say_in_every_small_scope() {
    assert!(run(|check| is_small(check) && check.identity().model != "queries") >= 40);
}

#[test]
fn servers_of_the_registry_and_their_clients_keep_every_promise_in_every_small_scope() {
    let results = run(|check| is_small(check) && check.identity().model == "queries");
    let small = queries::scopes::complete().iter().filter(|(scope, _)| !LARGE.contains(&scope.name)).count();
    assert!(small > 0 && results >= 5 * small, "{results} results of {small} scopes");
}

#[test]
fn fair_runs_end_with_each_instance_served_or_removed() {
    assert!(run(|check| check.identity().kind == "exhaustive") >= 29);
}
