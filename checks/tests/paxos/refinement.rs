//! The production core refines Paxos over slots in every named scope, shown by complete searches. The largest scopes are
//! left to `quorate check`.

use quorate::registry::{Check, Context, Judgement, Registry};
use quorate_checks::paxos::{
    log::{self, scopes},
    refine::claim::refining,
};

/// Runs the checks that `wanted` picks; every result must be as expected.
pub(crate) fn run(wanted: impl Fn(&Check) -> bool) -> usize {
    let mut registry = Registry::new("quorate", "the refinement checks");
    log::register(&mut registry);
    let context = Context { traces: None, ..Context::default() };
    let mut results = 0;
    for check in registry.checks().iter().filter(|check| wanted(check)) {
        for result in check.run(&context, &registry.stem(check)).results {
            assert_eq!(
                result.judgement,
                Judgement::Met,
                "{} {}: {}",
                result.scope,
                result.property,
                result.conclusion.word()
            );
            results += 1;
        }
    }
    results
}

/// The scopes of more than 70,000 states.
const LARGE: [&str; 12] = [
    "crash",
    "duel",
    "install-crash",
    "late-vote",
    "lost-chunk",
    "new-disks",
    "one-way-links",
    "parts",
    "pre-vote",
    "quorum-check",
    "snapshot",
    "three-commands",
];

#[test]
fn the_core_refines_the_model_in_every_small_scope() {
    let results = run(|check| {
        let identity = check.identity();
        let is_large = LARGE.contains(&identity.scope.as_str());
        assert!(!(is_large && check.is_deep()), "`quorate check` leaves out {} as well", identity.scope);
        identity.kind == "refinement" && !check.is_deep() && !is_large
    });
    assert!(results > 20, "only {results} properties were judged");
}

#[test]
fn every_scope_is_complete_or_not_green() {
    // The result of a search that was cut must not look like one that holds.
    let mut registry = Registry::new("quorate", "the refinement checks");
    log::register(&mut registry);
    let mut context = Context { traces: None, ..Context::default() };
    context.interrupt = Some(std::sync::Arc::new(std::sync::atomic::AtomicBool::new(true)));
    let check = registry.checks().iter().find(|check| check.identity().scope == "duel").expect("listed");
    let results = check.run(&context, "cut").results;
    assert!(results.iter().all(|result| result.judgement != Judgement::Met), "a cut search is not green");
}

#[test]
fn actions_that_the_core_never_performs_are_reported() {
    // Without timers no replica campaigns, so five actions never happen: prepare, promise, propose, accept and learn.
    // Commands are still submitted.
    let mut scope = scopes::gap();
    scope.timers.clear();
    let model = refining(scope);
    let report = quorate::engine::search(&model, &quorate::engine::Options::default());
    // The two requests are refused, one after the other.
    assert_eq!(report.unique_states, 3);
    let missed = model.adequacy().missed();
    assert_eq!(missed.len(), 5, "{missed:?}");
}
