//! Lockstep with a world: a fault of the scope is neither green nor the catch of a planted defect.

use quorate::prelude::*;

include!("../../snippets/tickets.rs");
include!("../../snippets/mapping.rs");

fn scope() -> Scope<Tickets, Issued> {
    World::of::<Tickets>(1).config(Config::Hasty).ghost::<Issued>().requests([Take, Take])
}

fn following(scope: Scope<Tickets, Issued>) -> Following<OnWorld<Mapped>> {
    Following::new("tickets", "server", Refinement::new(scope.world(), OnWorld(Mapped)))
}

#[test]
#[should_panic(expected = "has no budget")]
fn lockstep_demands_budgets_for_timers() {
    quorate::test::check(following(scope().outlasts((), ())));
}

#[test]
#[should_panic(expected = "has no budget")]
fn a_missing_budget_catches_no_planted_defect() {
    quorate::test::check(following(scope().outlasts((), ())).planted("none"));
}

#[test]
#[should_panic(expected = "panics: one is enough")]
fn a_panic_within_a_walk_catches_no_planted_defect() {
    let scope = scope().bound("one ticket", |world| world.ghost().0.len() < 2 || panic!("one is enough"));
    quorate::test::check(following(scope).planted("none"));
}

#[test]
fn a_walk_counts_the_actions_that_it_asks_for_in_vain() {
    let lines = quorate::test::check(following(scope()).seeds(0..1)).lines;
    assert!(lines[1].starts_with("never followed: ") && lines[1].contains(" 0 of 1,"), "{lines:?}");
}
