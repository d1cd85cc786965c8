//! Tests of lockstep with a world. A misconfigured scope must fail, and must not count as catching a planted
//! defect.

use quorate::prelude::*;

include!("../../snippets/tickets.rs");
include!("../../snippets/mapping.rs");

fn scope() -> Scope<Tickets, Issued> {
    World::of::<Tickets>(1).config(Config::Hasty).ghost::<Issued>().requests([Take, Take])
}

fn lockstep(scope: Scope<Tickets, Issued>) -> LockstepTest<OnWorld<Mapped>> {
    LockstepTest::new("tickets", "server", Refinement::new(scope, OnWorld(Mapped)))
}

#[test]
#[should_panic(expected = "needs a budget above 0")]
fn lockstep_requires_timer_budgets() {
    quorate::test::check(lockstep(scope().outlasts((), ())));
}

#[test]
#[should_panic(expected = "needs a budget above 0")]
fn a_missing_budget_does_not_count_as_catching_a_defect() {
    quorate::test::check(lockstep(scope().outlasts((), ())).planted("none"));
}

#[test]
#[should_panic(expected = "one is enough")]
fn a_panic_in_a_walk_does_not_count_as_catching_a_defect() {
    let scope = scope().bound("one ticket", |world| world.ghost().0.len() < 2 || panic!("one is enough"));
    quorate::test::check(lockstep(scope).planted("none"));
}

#[test]
#[should_panic(expected = "no step of kind crash was ever taken")]
fn lockstep_fails_if_no_walk_takes_a_fault_of_the_scope() {
    quorate::test::check(lockstep(scope().config(Config::Careful).crashes(1)));
}

#[test]
fn lockstep_names_the_faults_that_it_need_not_take() {
    let outcome =
        quorate::test::check(lockstep(scope().config(Config::Careful).crashes(1)).exercised(&["request"]));
    assert!(outcome.caveats().into_iter().any(|line| line.starts_with("waived: crash (")), "{outcome:?}");
}

#[test]
fn lockstep_reports_the_model_actions_that_the_code_could_not_perform() {
    let lines = quorate::test::check(lockstep(scope()).seeds(0..1)).lines();
    assert!(
        lines.iter().any(|line| line.starts_with("never followed: ") && line.contains(" 0 of 1,")),
        "{lines:?}"
    );
}

#[test]
#[should_panic(expected = "is never sent, nor the 9 requests after it\n  hint:   try more or longer runs")]
fn lockstep_runs_too_short_to_send_all_requests_fail_with_advice() {
    quorate::test::check(lockstep(scope().requests(vec![Take; 12])).steps(2));
}

#[test]
fn a_search_warns_that_atomic_writes_hide_a_missing_barrier() {
    let warns = |scope: Scope<Tickets, Issued>| {
        let report = quorate::engine::search(&scope, &quorate::engine::Options::single());
        report.remarks.lines().iter().any(|line| line.contains("`.atomic_writes()` hides that"))
    };
    assert!(warns(scope().crashes(1).atomic_writes()));
    assert!(
        !warns(scope().crashes(1).atomic_writes().config(Config::Careful)),
        "this server has its barrier"
    );
    assert!(!warns(scope().crashes(1)) && !warns(scope()));
}

#[test]
fn a_planted_refinement_is_named_after_its_defect() {
    let search = Search::refinement("tickets", "server", scope(), Mapped).planted("hasty");
    assert_eq!(quorate::check::Check::from(search).identity().scope, "hasty");
}
