//! A refinement check of the core does not pass if its search was cut short, or if it missed an action of the
//! model.

use quorate::check::Context;
use quorate::judge::Judgement;
use quorate::registry::Registry;
use quorate_checks::paxos::{
    log::{self, scopes},
    refine::claim::refining,
};

#[test]
fn an_interrupted_search_does_not_pass() {
    // An interrupted search must not be reported as if its claims hold.
    let mut registry = Registry::new("quorate", "the refinement checks");
    log::register(&mut registry);
    let mut context = Context { traces: None, ..Context::default() };
    context.interrupt = Some(std::sync::Arc::new(std::sync::atomic::AtomicBool::new(true)));
    let check = registry
        .checks()
        .iter()
        .find(|check| check.identity().scope == "duel")
        .expect("expected the check to be registered");
    let results = check.run(&context, "cut").results;
    assert!(results.iter().all(|result| result.judgement != Judgement::Met), "an interrupted search passed");
}

#[test]
fn actions_that_the_core_never_performs_are_reported() {
    // Without timers no replica campaigns, so five actions never happen: prepare, promise, propose, accept and learn.
    // Commands are still submitted.
    let mut scope = scopes::gap();
    scope.timers.clear();
    let model = refining(scope);
    let report = quorate::engine::search(&model, &quorate::engine::Options::default());
    // Three states: the initial one, and one after each of the two refused requests.
    assert_eq!(report.unique_states, 3);
    let missed = model.adequacy().missed();
    assert_eq!(missed.len(), 5, "{missed:?}");
}
