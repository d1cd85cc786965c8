//! A scope with crashes has a slow disk by default. That finds a missing barrier, and fails no correct code.

use quorate::engine::{Ended, Limits, Options, Report, search};
use quorate::prelude::*;
use quorate::test::{check, complete, complete_within, refines, replay_in, replay_or_search};
use quorate::world::{Checkable, MAX_UNSYNCED_STEPS};
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

#[allow(unreachable_pub, unused_imports, reason = "the listing is the root of a library")]
mod backup {
    include!("../../snippets/backup.rs");
}

/// A server that issues numbered tickets, and stores the last number on disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct Tickets {
    last: u8,
    variant: Variant,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
enum Variant {
    #[default]
    Correct,
    LacksBarrier,
    RecoversWrongly,
    NeverWrites,
    /// Issues the ticket 1 in place of this one.
    Repeats(u8),
}

impl Machine for Tickets {
    type Config = Variant;
    type Message = ();
    type Write = u8;
    type Durable = u8;
    type Request = ();
    type Response = u8;
    type Notice = ();
    type TimerKind = ();

    fn recover(variant: &Variant, _: NodeId, disk: &u8) -> Self {
        let last = if *variant == Variant::RecoversWrongly { 0 } else { *disk };
        Tickets { last, variant: *variant }
    }

    fn persist(disk: &mut u8, write: &u8) {
        *disk = *write;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, .. } = input else { return };
        self.last += 1;
        if self.variant != Variant::NeverWrites {
            effects.persist(self.last);
        }
        if self.variant != Variant::LacksBarrier {
            effects.barrier();
        }
        effects.reply(id, if self.variant == Variant::Repeats(self.last) { 1 } else { self.last });
    }
}

type Replies = Calls<(), u8>;
type Server = Scope<Tickets, Replies>;

fn scope(variant: Variant) -> Scope<Tickets, Replies> {
    World::of::<Tickets>(1).config(variant).ghost().requests([(), ()]).crashes(1)
}

fn unique(claims: &mut Claims<Server>) {
    claims.always("unique", "no ticket is issued twice", |_, world| {
        property::uniqueness("ticket", world.ghost().iter().filter_map(|(_, reply)| reply))
    });
}

#[track_caller]
fn failure<T>(test: impl FnOnce() -> T) -> String {
    let panic = catch_unwind(AssertUnwindSafe(test)).err().expect("expected the test to fail");
    *panic.downcast::<String>().unwrap()
}

#[track_caller]
fn assert_contains(message: &str, part: &str) {
    assert!(message.contains(part), "expected {part:?} in: {message}");
}

#[test]
fn a_crash_loses_a_ticket_that_was_issued_before_its_sync() {
    let message = failure(|| complete(scope(Variant::LacksBarrier).claim(unique)));
    assert_contains(&message, "ticket 1 occurs twice");
    assert_contains(&message, "a `barrier` is missing");

    complete(scope(Variant::Correct).claim(unique));
}

#[test]
fn a_scope_that_gets_its_crashes_by_struct_update_has_a_slow_disk() {
    let calm = scope(Variant::LacksBarrier).crashes(0).claim(unique);
    let crashing = Scope { crashes: 2, ..calm.clone() };
    complete(calm);

    assert_contains(&failure(|| complete(crashing)), "ticket 1 occurs twice");
}

#[test]
fn the_verdict_names_what_is_assumed_of_the_disk() {
    let bounds = |scope: Scope<Tickets, Replies>| scope.bounds();
    let default = || scope(Variant::LacksBarrier);
    assert_contains(&bounds(default()), "1 crash, up to 3 unsynced steps lost");
    assert_contains(&bounds(default().slow_disk()), "1 crash, unsynced writes lost");
    assert_contains(&bounds(default().atomic_writes()), "1 crash, atomic writes");
    assert_eq!(bounds(default().crashes(0)), "1 replica, 2 requests, no crashes");

    complete(default().atomic_writes().claim(unique));
}

#[test]
fn only_an_explicit_slow_disk_requires_a_sync() {
    let world = |scope: Scope<Tickets, Replies>| {
        scope.claim(|claims| {
            claims.always("few", "at most two tickets are issued", |_, world| {
                world.ghost().iter().count() <= 2
            });
        })
    };
    let checks: [fn(Server); 4] = [
        |world| drop(complete(world)),
        |world| drop(complete(world.disk_faults(Default::default()))),
        |world| drop(check(Search::new("tickets", "memory", world, Form::debug()))),
        |world| drop(check(Sampling::new("tickets", "memory", world, Form::debug()))),
    ];
    for run in checks {
        run(world(scope(Variant::NeverWrites)));
        assert_contains(&failure(|| run(world(scope(Variant::NeverWrites).slow_disk()))), "sync");
    }

    let drawn = |disk: fn(Scope<Tickets, Replies>) -> Scope<Tickets, Replies>| {
        let world = move |requests| world(disk(scope(Variant::NeverWrites).requests(vec![(); requests])));
        check(ProptestCheck::drawn("tickets", "memory", 1..3_usize, world, Form::debug()))
    };
    drawn(|scope| scope);
    assert_contains(&failure(|| drawn(Scope::slow_disk)), "no step of kind sync was ever taken");
}

#[test]
fn a_backup_that_writes_at_each_redelivery_has_finitely_many_states() {
    use backup::{Node, PRIMARY, Replication};

    let scope = || {
        let scope = World::of::<Node>(2).requests([1, 2]).timer((), 2).crashes(1);
        scope.roles(|_, id| Role { is_asked: id == PRIMARY, ..Role::REPLICA })
    };
    let states = complete(scope().following(Replication)).unique_states;

    let limits = Limits { states: Some(2 * states), ..Limits::default() };
    let unbounded =
        search(&scope().slow_disk().following(Replication), &Options { limits, ..Options::single() });
    assert!(matches!(unbounded.ended, Ended::Bounded { .. }), "{unbounded:?}");
}

/// The reachable worlds as they are printed, which omits the count of unsynced steps.
fn printed<M: Checkable, G: Ghost<M>>(
    scope: Scope<M, G>,
    keeps: fn(&World<M, G>) -> bool,
) -> BTreeSet<String> {
    let model = scope;
    let mut open = model.init_states();
    let mut seen = BTreeSet::new();
    let mut texts = BTreeSet::new();
    while let Some(world) = open.pop() {
        if keeps(&world) && seen.insert(quorate::engine::fingerprint(&world)) {
            texts.insert(format!("{world:?}"));
            open.extend(model.next_states(&world));
        }
    }
    texts
}

#[test]
fn the_default_disk_has_exactly_the_states_of_a_slow_disk_within_the_bound() {
    // Each step of this server makes one write.
    let is_within =
        |world: &World<Tickets, Replies>| world.node(NodeId(0)).unsynced().len() <= MAX_UNSYNCED_STEPS;
    let scope = || scope(Variant::Correct).requests([(); 5]).crashes_between_outputs();

    let default = printed(scope(), |_| true);
    let unbounded = printed(scope().slow_disk(), |_| true);
    assert!(default.is_superset(&printed(scope().slow_disk(), is_within)));
    assert!(default.is_subset(&unbounded));
    assert_eq!(printed(scope(), is_within), default);
    assert!(default.len() < unbounded.len());
}

#[test]
#[should_panic(expected = "add `.slow_disk()` for one that may stall")]
fn a_disk_that_stalls_must_be_slow_on_purpose() {
    scope(Variant::Correct).not_assuming("sync").init_states();
}

/// A scope with twelve requests, and a limit that only a search with atomic writes stays within.
fn too_large(variant: Variant) -> (Server, Limits) {
    let scope = Scope { reduced: false, ..scope(variant).requests([(); 12]) };
    let atomic: Report<Server> = search(&scope.clone().atomic_writes().claim(unique), &Options::single());
    let limits = Limits { states: Some(atomic.unique_states + 1), ..Limits::default() };

    let world = scope.claim(unique);
    let cut = search(&world, &Options { limits, ..Options::single() });
    assert!(cut.finding("unique").unwrap().verdict.run().is_none() && !cut.ended.is_complete(), "{cut:?}");
    (world, limits)
}

#[test]
fn a_cut_search_finds_the_violation_that_atomic_writes_would() {
    let (world, limits) = too_large(Variant::Repeats(12));
    let message = failure(|| complete_within(world, limits));
    assert_contains(&message, "is violated in 24 steps");
    assert!(!message.contains("is missing") && !message.contains("deviation"), "{message}");

    let (world, limits) = too_large(Variant::Repeats(12));
    let outcome =
        check(Search::new("tickets", "cut", world, Form::debug()).limits(limits).violated("unique", 24));
    assert_contains(&outcome.lines().join("\n"), "unique was refuted with atomic writes after the cut");
}

#[test]
fn a_cut_search_fails_even_if_it_would_pass_with_atomic_writes() {
    let (world, limits) = too_large(Variant::Correct);
    let message = failure(|| check(Search::new("tickets", "cut", world, Form::debug()).limits(limits)));
    assert_contains(&message, "the search passes with `.atomic_writes()`");
}

/// A counter, and mappings that find its value on the disk.
struct Counter {
    assumes_atomic_writes: bool,
}

impl Model for Counter {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u8, (): ()) -> Option<u8> {
        Some(count + 1)
    }
}

impl Spec for Counter {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Count")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("Count")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Refines for Counter {
    type Machine = Tickets;
    type Ghost = Replies;
    type Abstract = Counter;

    fn specification(&self) -> &Counter {
        self
    }

    fn abstraction(&self, disks: &[&u8], _: &Replies) -> u8 {
        *disks[0]
    }

    fn witness(&self, _: NodeId, seen: &Observation<Tickets>, _: &Replies, walk: &mut Walk<'_, Counter>) {
        match seen {
            Observation::Requested { .. } if self.assumes_atomic_writes => walk.take(()),
            Observation::Durable(_) if !self.assumes_atomic_writes => walk.take(()),
            _ => {}
        }
    }
}

#[test]
fn a_mapping_that_assumes_atomic_writes_is_told_so() {
    let advice = "the mapping assumes atomic writes";
    let assuming = || Counter { assumes_atomic_writes: true };
    let corrected = || Counter { assumes_atomic_writes: false };
    assert_contains(&failure(|| refines(scope(Variant::Correct), assuming())), advice);

    refines(scope(Variant::Correct).atomic_writes(), assuming());
    refines(scope(Variant::Correct), corrected());

    // Its shortest run has a crash that keeps an unsynced write, and fails with atomic writes too.
    let message = failure(|| refines(scope(Variant::RecoversWrongly), corrected()));
    assert_contains(&message, "refines");
    assert!(!message.contains(advice), "{message}");
}

/// Tests as version 0.1.17 has exported them. Their run has atomic writes, so on a slow disk it gets no reply.
mod exported {
    use super::*;

    fn builds_its_model(model: Server) {
        let events = [
            // 1. replica 0 gets the request (); replies 1
            (r#"Request { node: NodeId(0), id: RequestId(0), request: () }"#, 0),
            // 2. replica 0 crashes
            (r#"Crash { node: NodeId(0), keep: 0 }"#, 0),
            // 3. replica 0 gets the request (); replies 1
            (r#"Request { node: NodeId(0), id: RequestId(1), request: () }"#, 0),
        ];
        replay_or_search(&model, "unique", 0, &events);
    }

    fn stands_beside(test: fn()) {
        let steps = [
            "init", // 0. the initial state
            "6800", // 1. replica 0 gets the request (); replies 1
            "db62", // 2. replica 0 crashes
            "7d80", // 3. replica 0 gets the request (); replies 1
        ];
        replay_in(test, 0, "unique", &steps);
    }

    #[test]
    fn a_test_that_builds_its_model_still_fails_for_a_wrong_recovery() {
        let defective = || scope(Variant::RecoversWrongly);
        let recorded = failure(|| builds_its_model(defective().atomic_writes().claim(unique)));
        assert_contains(&recorded, "is broken at step 3");

        let message = failure(|| builds_its_model(defective().claim(unique)));
        assert_contains(&message, "ticket 1 occurs twice");
        builds_its_model(scope(Variant::Correct).claim(unique));
    }

    #[test]
    fn a_test_beside_its_check_still_fails_for_a_wrong_recovery() {
        let searched = || drop(complete(scope(Variant::RecoversWrongly).claim(unique)));
        assert_contains(&failure(|| stands_beside(searched)), "ticket 1 occurs twice");
        stands_beside(|| drop(complete(scope(Variant::Correct).claim(unique))));

        // These runs are too short to find the defect again.
        let sampled = || {
            let world = scope(Variant::RecoversWrongly).claim(unique);
            check(Sampling::new("tickets", "short", world, Form::debug()).steps(2));
        };
        assert_contains(&failure(|| stands_beside(sampled)), "unique is broken at step 3");
    }

    #[test]
    fn a_run_that_passes_with_either_disk_does_not_replace_the_search() {
        let searched = || drop(complete(scope(Variant::LacksBarrier).requests([(); 3]).claim(unique)));
        let message = failure(|| replay_in(searched, 0, "unique", &["init", "6800"]));
        assert_contains(&message, "ticket 1 occurs twice");
    }
}
