//! The production code refines the models, in every sequence of writes of the named scopes.

use quorate::registry::{Check, Context, Judgement, Registry};
use quorate_checks::lock::{door, expiry, native, tree};

/// Runs the checks that `wanted` picks; every result must be as expected.
pub(crate) fn run(wanted: impl Fn(&Check) -> bool) -> usize {
    let mut registry = Registry::new("quorate", "the checks of the production code");
    tree::register(&mut registry);
    native::register(&mut registry);
    expiry::register(&mut registry);
    door::register(&mut registry);
    let context = Context { traces: None, ..Context::default() };
    let mut results = 0;
    for check in registry.checks().iter().filter(|check| wanted(check)) {
        for result in check.run(&context, &registry.stem(check)).results {
            let found = format!("{} {}: {:?}", result.scope, result.property, result.sentence);
            assert_eq!(result.judgement, Judgement::Met, "{found}");
            results += 1;
        }
    }
    results
}

/// Whether `check` is in the scope `large`, which `quorate check` must then run without `--deep`.
fn is_left_to_check(check: &Check, large: &str) -> bool {
    let is_large = check.identity().scope == large;
    assert!(!(is_large && check.is_deep()), "`quorate check` leaves out {large} as well");
    is_large
}

/// The scope `lagging` has more than 400,000 states, and is left to `quorate check`.
#[test]
fn servers_and_their_clients_keep_every_promise_in_every_small_scope() {
    let results = run(|check| check.identity().kind == "exhaustive" && !is_left_to_check(check, "lagging"));
    assert!(results >= 7 * (door::all().len() - 1), "{results} results");
}

/// The scope `reign` has more than a million states, and is left to `quorate check`.
#[test]
fn the_production_code_does_what_the_models_say_in_every_small_scope() {
    let is_small = |check: &Check| check.identity().kind == "refinement" && !is_left_to_check(check, "reign");
    assert!(run(is_small) >= 18);
}
