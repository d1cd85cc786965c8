//! A check stays on its test's thread, unless `QUORATE_THREADS` asks for more.

use super::{failure, run};
use quorate::check::Inductive;
use quorate::engine::Limits;
use quorate::prelude::*;
use quorate::test::{check, complete, complete_within};
use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};

const SIZE: u32 = 1 << 17;

thread_local! {
    static IS_TEST_THREAD: Cell<bool> = const { Cell::new(false) };
}

/// A binary tree of the numbers below `SIZE`, with this claim.
struct Tree(fn(u32) -> bool);

#[derive(Clone, Debug, serde::Serialize)]
enum Action {
    Descend(u32),
}

impl Model for Tree {
    type State = u32;
    type Action = Action;

    fn init_states(&self) -> Vec<u32> {
        vec![1]
    }

    fn actions(&self, number: &u32, actions: &mut Vec<Action>) {
        if *number < SIZE / 2 {
            actions.extend([0, 1].map(Action::Descend));
        }
    }

    fn next_state(&self, number: &u32, Action::Descend(bit): Action) -> Option<u32> {
        Some(2 * number + bit)
    }
}

impl Spec for Tree {
    kinds!(Descend);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("safe", "the number is safe", |tree, number| (tree.0)(*number));
    }
}

#[test]
fn only_the_variable_takes_a_check_off_its_thread() {
    static HAS_LEFT: AtomicBool = AtomicBool::new(false);
    fn notes_thread(_: u32) -> bool {
        HAS_LEFT.fetch_or(!IS_TEST_THREAD.get(), Relaxed);
        true
    }

    IS_TEST_THREAD.set(true);
    complete(Tree(notes_thread));
    check(Search::new("p", "m", Tree(notes_thread), Form::debug()));
    check(Sampling::new("p", "m", Tree(notes_thread), Form::debug()));
    check(Inductive::new("p", "m", Tree(|_| true), |_, number| notes_thread(*number), || Box::new(1..SIZE)));

    println!("has left: {}", HAS_LEFT.load(Relaxed));
    if std::env::var_os("QUORATE_THREADS").is_none() {
        assert!(!HAS_LEFT.load(Relaxed));
        let rare = failure(|| complete(Tree(|number| number != SIZE - 7 || !IS_TEST_THREAD.get())));
        assert!(rare.contains("safe"), "{rare}");
    }
}

#[test]
fn a_long_failing_search_examines_each_state_once() {
    static EXAMINED: AtomicU32 = AtomicU32::new(0);

    failure(|| {
        complete(Tree(|number| {
            EXAMINED.fetch_add(u32::from(number == 50_001), Relaxed);
            number != SIZE - 7
        }))
    });
    assert_eq!(EXAMINED.load(Relaxed), 1);
}

#[test]
fn the_variable_adds_threads_and_no_second_search() {
    for threads in ["1", "2", "8"] {
        let variables = [("QUORATE_THREADS", threads)];
        let (has_passed, text) = run("threads::only_the_variable_takes_a_check_off_its_thread", &variables);
        assert!(has_passed && text.contains(&format!("has left: {}", threads != "1")), "{text}");

        let (has_passed, text) = run("threads::a_long_failing_search_examines_each_state_once", &variables);
        assert!(has_passed, "{text}");
    }
}

#[test]
fn only_a_search_that_is_cut_by_time_mentions_the_variable() {
    let by_time = Limits { seconds: Some(0.0), ..Limits::default() };
    let by_states = Limits { states: Some(100), ..Limits::default() };

    for (limits, can_help) in [(by_time, std::env::var_os("QUORATE_THREADS").is_none()), (by_states, false)] {
        for message in [
            failure(|| complete_within(Tree(|_| true), limits)),
            failure(|| check(Search::new("p", "m", Tree(|_| true), Form::debug()).limits(limits))),
        ] {
            assert_eq!(message.contains("QUORATE_THREADS=N"), can_help, "{message}");
        }
    }
}
