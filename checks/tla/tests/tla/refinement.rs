//! Checks the guide's server and four defects, against its specification and against the same model in Rust.

use crate::blocks::{Allocator, Blocks, Config};
use crate::fixture::*;
use loom::sync::atomic::{AtomicU32, Ordering::SeqCst};
use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::test::{check, complete};
use quorate_tla::{Formula, Mapped, State, mapping, step};
use std::collections::BTreeSet;
use std::sync::Arc;

const MAX: u32 = 4;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Defect {
    RepliesBeforeSync,
    ExceedsMax,
    RecoversOneShort,
    ReservesOneId,
}

/// The guide's server, with or without a defect.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Planted {
    defect: Option<Defect>,
    next: u32,
}

impl Machine for Planted {
    type Config = Option<Defect>;
    type Request = (u8, u32);
    type Response = Option<u32>;
    type Write = u32;
    type Durable = u32;
    type Message = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(defect: &Option<Defect>, _: NodeId, next: &u32) -> Self {
        let lost = u32::from(*defect == Some(Defect::RecoversOneShort));
        Planted { defect: *defect, next: next.saturating_sub(lost) }
    }

    fn persist(next: &mut u32, write: &u32) {
        *next = *write;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, request: (_, size) } = input else { return };
        let first = self.next;
        if first + size > MAX + u32::from(self.defect == Some(Defect::ExceedsMax)) {
            return effects.reply(id, None);
        }
        self.next += if self.defect == Some(Defect::ReservesOneId) { 1 } else { size };
        effects.persist(self.next);
        if self.defect != Some(Defect::RepliesBeforeSync) {
            effects.barrier();
        }
        effects.reply(id, Some(first));
    }
}

/// `Blocks.tla` in Rust.
struct InRust;

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Allocate { client: u8, first: u32, size: u32 },
    Refuse,
}

impl Model for InRust {
    type State = (u32, [BTreeSet<u32>; 2]);
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![Default::default()]
    }

    fn actions(&self, (next, _): &Self::State, actions: &mut Vec<Action>) {
        actions.push(Action::Refuse);
        for (client, size) in [(1, 1), (1, 2), (2, 1), (2, 2)] {
            actions.extend((*next..=MAX - size).map(|first| Action::Allocate { client, first, size }));
        }
    }

    fn next_state(&self, state: &Self::State, action: Action) -> Option<Self::State> {
        let (mut next, mut owned) = state.clone();
        if let Action::Allocate { client, first, size } = action {
            next = first + size;
            owned[usize::from(client - 1)].extend(first..next);
        }
        Some((next, owned))
    }
}

impl Spec for InRust {
    kinds!(Allocate, Refuse);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("Disjoint", "no id has two owners", |_, (_, [one, other])| one.is_disjoint(other));
    }
}

impl Describes<Planted> for InRust {
    fn map_reply(&self, _: NodeId, exchange: &Exchange<'_, Planted>, walk: &mut Walk<'_, Self>) {
        let (client, size) = *exchange.request();
        walk.take(exchange.response().map_or(Action::Refuse, |first| Action::Allocate {
            client,
            first,
            size,
        }));
    }
}

/// Names an allocation by its client, its size and its first id.
type Naming = fn(&State, u8, u32, u32) -> Formula;

const PINNED: Naming =
    |_, client, size, first| step!(r"Allocate(c{client}, {size}) /\ next' = {first} + {size}");

struct InTla(Mapped, Naming, Vec<Waiver>);

mapping! {
    impl Describes<Planted> for InTla {
        fn map_reply(&self, _: NodeId, exchange: &Exchange<'_, Planted>, walk: &mut Walk<'_, Self>) {
            let (client, size) = *exchange.request();
            walk.take(exchange.response().map_or(step!("Refuse"), |first| self.1(walk.state(), client, size, first)));
        }

        fn waived(&self) -> Vec<Waiver> {
            self.2.clone()
        }
    }
}

/// A mapping for scopes that never run out of ids.
fn waiving(naming: Naming) -> InTla {
    let waiver = Waiver { kind: Kind("Refuse"), reason: "the ids suffice" };
    InTla(configured("Blocks", "BlocksBounded").mapped(), naming, vec![waiver])
}

fn scope(defect: Option<Defect>, requests: usize) -> Scope<Planted> {
    let requests = [(1, 2), (2, 1), (2, 2)].into_iter().take(requests);
    World::of::<Planted>(1).config(defect).requests(requests).slow_disk().crashes(1)
}

#[test]
fn both_models_have_the_same_states_and_steps() {
    let in_tla = complete(open("Blocks"));
    let in_rust = complete(InRust);
    assert_eq!((in_tla.levels, in_tla.transitions), (in_rust.levels, in_rust.transitions));
}

#[test]
fn both_models_give_the_same_verdicts_with_equally_long_runs() {
    use Defect::*;
    for defect in
        [None, Some(RepliesBeforeSync), Some(ExceedsMax), Some(RecoversOneShort), Some(ReservesOneId)]
    {
        let mapping = InTla(open("Blocks").mapped(), PINNED, Vec::new());
        let in_tla = search(&scope(defect, 3).following(mapping), &Options::single());
        let in_rust = search(&scope(defect, 3).following(InRust), &Options::single());

        let length = violation(&in_tla, "refines");
        println!("{defect:?}: {} states, violated after {length:?} steps", in_tla.unique_states);
        assert_eq!(length.is_some(), defect.is_some());
        assert_eq!(length, violation(&in_rust, "refines"));
        assert_eq!([in_tla.is_green(), in_rust.is_green()], [defect.is_none(); 2]);
        assert_eq!(in_tla.unique_states, in_rust.unique_states);
    }
}

#[test]
fn only_a_pinned_result_shows_a_wrong_reply() {
    let hasty = || scope(Some(Defect::RepliesBeforeSync), 2);
    complete(hasty().following(waiving(|_, client, size, _| step!("Allocate(c{client}, {size})"))));
    assert_has(&failure(|| complete(hasty().following(waiving(PINNED)))), &["does not allow"]);
}

#[test]
fn an_action_that_the_code_never_performs_needs_a_waiver() {
    let strict = InTla(open("Blocks").mapped(), PINNED, Vec::new());
    assert_has(&failure(|| complete(scope(None, 2).following(strict))), &["the code never performs Refuse"]);

    let lines = complete(scope(None, 2).following(waiving(PINNED))).remarks.lines().join("\n");
    assert_has(
        &lines,
        &["Refuse waived", "not evaluated: ACTION_CONSTRAINT Refuse", "not evaluated: CHECK_DEADLOCK"],
    );
}

#[test]
fn a_mapping_reads_the_state() {
    let without_gaps: Naming =
        |state, client, size, _| PINNED(state, client, size, state.value("next").parse().unwrap());
    complete(scope(None, 2).following(waiving(without_gaps)));
}

#[test]
fn an_error_of_evaluation_refutes_no_planted_defect() {
    let refute = |naming| {
        let model = scope(Some(Defect::RepliesBeforeSync), 2).following(waiving(naming));
        check(Search::new("blocks", "hasty", model, Form::debug()).violated("refines", None))
    };
    refute(PINNED);
    assert_has(
        &failure(|| refute(|_, client, size, _| step!("Allocate(c{client}, {size} \\div 0)"))),
        &["an error after 0 steps", "divides by zero"],
    );
}

#[test]
fn proptest_finds_a_defect() {
    let spec = open("Blocks");
    let world = move |max| {
        let scope =
            World::of::<Allocator>(1).config(Config { max, waits_for_disk: false }).requests([(1, 1); 4]);
        scope.slow_disk().crashes(3).following(Blocks(spec.constant("Max", max).mapped()))
    };
    let test = ProptestCheck::drawn("blocks", "hasty", 2..6_u32, world, Form::debug()).cases(500).steps(40);
    assert_has(&failure(|| check(test)), &["Blocks does not allow"]);
}

#[test]
fn loom_finds_a_race_and_its_threads_can_evaluate() {
    let race = || {
        let model = open("Blocks").mapped();
        let oracle = Oracle::new(Blocks(model.clone()));
        loom::model(move || {
            assert!(after(&model, &["Allocate(c1, 1)"]).unwrap().holds("Disjoint"));

            let run = oracle.start();
            let next = Arc::new(AtomicU32::new(0));
            let clients = [1_u8, 2].map(|client| {
                let id = RequestId(client.into());
                let mut call = run.call(client);
                let next = Arc::clone(&next);
                loom::thread::spawn(move || {
                    call.input(NodeId(0), &Input::Request { id, request: (client, 1) });
                    let first = next.load(SeqCst);
                    next.store(first + 1, SeqCst);
                    call.replied(NodeId(0), id, Some(first));
                })
            });
            for client in clients {
                client.join().unwrap();
            }
            run.finish();
        });
    };
    assert_has(&failure(race), &["Blocks does not allow", "next' = 0 + 1"]);
}
