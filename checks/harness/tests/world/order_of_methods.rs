//! The methods of a scope come in any order, and take closures.

use quorate::engine::{Options, Report, search};
use quorate::prelude::*;
use quorate::refine::Shadow;
use quorate::test::complete;
use quorate::world::{Clock, DiskFaults, Event};
use std::time::Duration;

#[expect(unreachable_pub, reason = "the listings are those of the manual")]
mod seats {
    use quorate::prelude::*;
    include!("../../snippets/seats.rs");
    include!("../../snippets/seats_model.rs");
}
use seats::{BoxOffice, Seats};

const SEATS: Seats = Seats { capacity: 2 };

type Replies = Calls<u32, Result<u32, u32>>;

fn office() -> Scope<BoxOffice> {
    World::of::<BoxOffice>(1).config(2).requests([1, 1, 1])
}

fn disk<G>(world: &World<BoxOffice, G>) -> u32 {
    **world.node(NodeId(0)).durable()
}

fn is_small<G: Ghost<BoxOffice>>(claims: &mut Claims<Scope<BoxOffice, G>>) {
    claims.always("small", "at most two seats are stored", |_, world| disk(world) <= 2);
}

fn counts<M: Model>(report: &Report<M>) -> (u64, u64, usize) {
    (report.unique_states, report.transitions, report.findings.len())
}

#[test]
fn a_model_is_followed_after_any_other_method() {
    let plain = counts(&complete(office().following(SEATS)));
    let (states, steps, claims) = plain;

    assert_eq!(counts(&complete(office().claim(is_small).following(SEATS))), (states, steps, claims + 1));
    assert_eq!(counts(&complete(office().asking(|_, _, _| true).following(SEATS))), plain);
    assert_eq!(counts(&complete(office().bound("any", |_| true).following(SEATS))), plain);
    assert_eq!(counts(&complete(office().choices().following(SEATS))), plain);

    let unscripted = office().requests([]).clients(3, |_, requests| requests.push(1));
    assert_eq!(counts(&complete(unscripted.following(SEATS))), plain);
    assert!(
        complete(office().clock(Clock::new(1, Duration::from_secs(1))).following(SEATS)).unique_states
            > states
    );
}

#[test]
fn a_followed_model_notices_a_disk_that_forgets() {
    let scope = office().disk_faults(DiskFaults::new().truncations(1, 1)).following(SEATS);
    let report = search(&scope, &Options::single());
    assert!(report.finding("refines").unwrap().verdict.run().is_some(), "{report:?}");
}

#[test]
fn bounds_and_claims_may_come_after_the_model() {
    let before = office().ghost::<Replies>().crashes(1).choices().claim(is_small).following(SEATS);
    let after = World::of::<BoxOffice>(1).following(SEATS).choices().ghost::<Replies>().claim(is_small);
    let after = after.crashes(1).requests([1, 1, 1]).config(2);
    assert_eq!(counts(&complete(after)), counts(&complete(before)));
}

#[test]
fn a_ghost_records_beside_the_followed_model() {
    let scope = office().ghost::<Replies>().following(SEATS).claim(|claims| {
        claims.sometimes("refused", "a buyer is refused", |_, world| {
            world.ghost().iter().any(|(_, reply)| reply == Some(&Err(1)))
        });
    });

    let report = complete(scope);
    let last = report.finding("refused").unwrap().verdict.run().unwrap().last();
    assert!(format!("{last:?}").ends_with("model: 2 }"), "{last:?}");
}

#[test]
fn a_ghost_that_is_the_models_shadow_lets_claims_read_the_model() {
    let scope = office().ghost::<Shadow<Seats>>().following(SEATS).claim(|claims| {
        claims.always("stored", "each sale is stored", |_, world| *world.ghost().state() == disk(world));
    });
    assert_eq!(complete(scope).unique_states, complete(office().following(SEATS)).unique_states);
}

#[test]
fn what_was_added_before_the_ghost_still_takes_effect() {
    let crashes_lose_nothing = |claims: &mut Claims<Scope<BoxOffice>>| {
        claims
            .every_step("kept", "a crash finds nothing unsynced", |step| {
                step.before.node(NodeId(0)).unsynced().is_empty()
            })
            .on(|step| step.seen().contains(&Observation::Crashed));
    };
    let scope = office().claim(crashes_lose_nothing).ghost::<Replies>().crashes(1);
    let report = search(&scope, &Options::single());
    assert_eq!(report.finding("kept").unwrap().verdict.run().map(|run| run.len()), Some(2));
    complete(scope.atomic_writes());

    let is_first = |world: &World<BoxOffice>| disk(world) < 2;
    let bounded =
        office().requests([]).clients(9, |_, requests| requests.push(1)).bound("one seat", is_first);
    assert_eq!(complete(bounded.ghost::<Replies>()).unique_states, 2);

    let filtered = office().asking(move |world, _, _| is_first(world)).ghost::<Replies>();
    let failures = search(&filtered, &Options::single()).failures();
    assert!(failures[0].starts_with("request 2 of the script"), "{failures:?}");
}

#[test]
fn bounds_may_follow_a_filter_and_functions_may_capture() {
    let asked = NodeId(1);
    let scope =
        World::of::<BoxOffice>(2).asking(move |_, id, _| id == asked).config(2).requests([1]).crashes(1);
    let by_role = World::of::<BoxOffice>(2).config(2).requests([1]).crashes(1);
    let by_role = by_role.roles(move |_, id| Role { is_asked: id == asked, ..Role::REPLICA });

    let [filtered, by_role] = [scope, by_role].map(|scope| search(&scope, &Options::single()));
    assert_eq!(counts(&filtered), counts(&by_role));
    assert!(filtered.unique_states > 3);
}

#[test]
fn a_scope_without_a_claim_is_checked_for_panics() {
    assert!(complete(office().crashes(1)).unique_states > 3);

    // The disk says that more seats are sold than there are.
    let oversold = Scope { disk: |_, _| 3, ..office() };
    let failures = search(&oversold, &Options::single()).failures();
    assert!(failures[0].contains("no-panic is violated in 0 steps"), "{failures:?}");
}

#[test]
fn a_step_claim_sees_the_same_events_with_choices() {
    let never_crashes = |claims: &mut Claims<Scope<BoxOffice>>| {
        claims.every_step("steady", "nothing crashes", |step| !matches!(step.event, Event::Crash { .. }));
    };
    let report = search(&office().claim(never_crashes).crashes(1).choices(), &Options::single());
    assert_eq!(report.finding("steady").unwrap().verdict.run().map(|run| run.len()), Some(1));
}

#[test]
fn a_scope_that_was_searched_can_be_changed() {
    let mut scope = office().claim(is_small);
    assert!(search(&scope, &Options::single()).is_green());

    scope.config = 3;
    assert!(!search(&scope, &Options::single()).is_green());
}
