use super::{STAYED, confirmed};
use crate::engine::{Options, Report, Stop, search};
use crate::prelude::*;
use crate::threads::{Sharing, ThreadBudget};
use std::cell::Cell;
use std::collections::HashSet;
use std::sync::{Arc, Mutex};
use std::thread::{self, ThreadId};
use std::time::Duration;

thread_local! {
    /// A test sets this on its own thread only.
    static IS_TEST_THREAD: Cell<bool> = const { Cell::new(false) };
}

fn options(threads: usize, patience: Duration) -> Options {
    IS_TEST_THREAD.set(true);
    let budget = ThreadBudget::of_tests(Sharing { threads, patience });
    Options { crew: Some(Arc::new(budget)), stop: Stop::FirstViolation, ..Options::single() }
}

fn has_stayed<M: Model>(report: &Report<M>) -> bool {
    report.remarks.lines.iter().any(|line| line == STAYED)
}

/// A binary tree of the numbers below 2¹⁵, whose last levels are large enough for several threads.
struct Tree {
    is_safe: fn(u32) -> bool,
    threads: Mutex<HashSet<ThreadId>>,
}

impl Tree {
    fn new(is_safe: fn(u32) -> bool) -> Tree {
        Tree { is_safe, threads: Mutex::default() }
    }

    fn has_borrowed(&self) -> bool {
        self.threads.lock().unwrap().len() > 1
    }
}

impl Model for Tree {
    type State = u32;
    type Action = u32;

    fn init_states(&self) -> Vec<u32> {
        vec![1]
    }

    fn actions(&self, number: &u32, actions: &mut Vec<u32>) {
        self.threads.lock().unwrap().insert(thread::current().id());
        if *number < 1 << 14 {
            actions.extend([0, 1]);
        }
    }

    fn next_state(&self, number: &u32, bit: u32) -> Option<u32> {
        Some(2 * number + bit)
    }
}

impl Spec for Tree {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("descend")]
    }

    fn kind(&self, _: &u32) -> Kind {
        Kind("descend")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("safe", "the number is safe", |tree, number| (tree.is_safe)(*number));
    }
}

fn last_state(report: &Report<Tree>) -> Option<u32> {
    report.findings[0].verdict.run().map(|run| *run.last())
}

#[test]
fn a_search_borrows_only_idle_threads_and_only_after_its_patience() {
    for (other_tests, patience, borrows) in [(0, 0, true), (2, 0, false), (0, 3_600, false)] {
        let tree = Tree::new(|_| true);
        let options = options(3, Duration::from_secs(patience));
        let budget = options.crew.as_deref().unwrap();
        let _tests = Vec::from_iter((0..=other_tests).map(|_| budget.occupy()));

        let report = search(&tree, &options);
        assert!(report.is_green() && !has_stayed(&report), "{report:?}");
        assert_eq!((report.unique_states, tree.has_borrowed()), ((1 << 15) - 1, borrows));
    }
}

#[test]
fn a_counterexample_is_the_same_on_any_number_of_threads() {
    for threads in 1..=4 {
        let report = search(
            &Tree::new(|number| number < 20_000 || number % 7 != 0),
            &options(threads, Duration::ZERO),
        );
        assert_eq!(last_state(&report), Some(20_006));
    }
}

#[test]
fn a_model_that_reads_a_thread_local_stays_on_its_thread() {
    let report = search(&Tree::new(|_| IS_TEST_THREAD.get()), &options(2, Duration::ZERO));
    assert!(report.is_green() && has_stayed(&report), "{report:?}");
}

#[test]
fn a_failure_that_only_a_borrowed_thread_sees_is_not_reported() {
    // No state that is sampled before the search borrows is this deep.
    let tree = Tree::new(|number| number < 1 << 13 || IS_TEST_THREAD.get());
    let options = options(4, Duration::ZERO);
    let search = |crew| search(&tree, &Options { crew, ..options.clone() });
    let (report, has_borrowed) =
        confirmed(options.crew.as_ref().unwrap(), search, |report| !report.is_green());
    assert!(report.is_green() && tree.has_borrowed() && !has_borrowed, "{report:?}");
}

/// Counts its requests. With the defect, which only the test's thread switches on, each counts twice.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Counter(u8);

impl Machine for Counter {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Counter(0)
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, _: &mut Effects<Self>) {
        if let Input::Request { .. } = input {
            self.0 += if IS_TEST_THREAD.get() { 2 } else { 1 };
        }
    }
}

#[test]
fn the_step_cache_does_not_hide_a_thread_local_of_the_code() {
    let world = World::of::<Counter>(5).requests([(); 8]).claim(|claims| {
        claims.always("low", "node 0 counts to less than 16", |_, world| {
            world.machine(NodeId(0)).is_some_and(|counter| counter.0 < 16)
        });
    });

    let report = search(&world, &options(2, Duration::ZERO));
    assert!(has_stayed(&report) && report.remarks.failures.is_empty(), "{report:?}");
    assert_eq!(report.findings[0].verdict.run().map(|run| run.len()), Some(8));
}
