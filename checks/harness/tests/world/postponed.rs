//! A search builds a large local graph only once it has grown large itself, and only within its limits.

use quorate::engine::{Ended, Limits, Options, Report, search};
use quorate::prelude::*;
use quorate::verdict::Limit;
use quorate::verdict::Verdict;
use quorate::world::Scope;
use std::cell::{Cell, RefCell};
use std::panic::catch_unwind;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

thread_local! {
    static HANDLED: Cell<u64> = const { Cell::new(0) };
    /// A flag, and the number of inputs at which it is raised.
    static INTERRUPT: RefCell<Option<(u64, Arc<AtomicBool>)>> = const { RefCell::new(None) };
}

/// Sends each request to the other nodes, which add it to a total on their disks.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Adder {
    id: NodeId,
    total: u32,
}

impl Machine for Adder {
    type Config = ();
    type Message = u32;
    type Request = u32;
    type Write = u32;
    type Durable = u32;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, total: &u32) -> Self {
        Adder { id, total: *total }
    }

    fn persist(total: &mut u32, write: &u32) {
        *total = *write;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        HANDLED.set(HANDLED.get() + 1);
        INTERRUPT.with_borrow(|interrupt| {
            if let Some((inputs, flag)) = interrupt {
                flag.store(HANDLED.get() >= *inputs, Relaxed);
            }
        });

        match input {
            Input::Request { request, .. } => {
                for peer in (0..3).map(NodeId).filter(|peer| *peer != self.id) {
                    effects.send(peer, request);
                }
            }
            Input::Message { message, .. } => {
                self.total += message;
                effects.persist(self.total);
            }
            Input::Start | Input::Timer(()) => {}
        }
    }
}

fn adders() -> Scope<Adder> {
    Scope::<Adder>::new("adders", 3, ()).requests([1, 2]).slow_disk().crashes(1).claim(|claims| {
        claims.always("small", "no total exceeds the sum", |model, world| {
            model.ids().filter_map(|id| world.machine(id)).all(|node| node.total <= 3)
        });
    })
}

#[test]
fn a_short_counterexample_needs_no_large_graph() {
    let message =
        *catch_unwind(|| drop(quorate::test::complete(adders()))).unwrap_err().downcast::<String>().unwrap();
    assert!(message.contains("is violated in 4 steps"), "{message}");
    // The whole graph would take two million steps.
    assert!(HANDLED.get() < 50_000, "{} inputs", HANDLED.get());
}

#[test]
fn a_limit_on_the_depth_ends_the_search_without_the_graph_too() {
    let limits = Limits { depth: Some(3), ..Limits::default() };
    let report = search(&adders(), &Options { limits, ..Options::single() });
    assert!(report.remarks.lines().iter().any(|line| line.starts_with("dead messages kept")), "{report:?}");
    assert!(HANDLED.get() < 50_000, "{} inputs", HANDLED.get());
}

/// Its state space has no end, and its claim always holds.
fn endless() -> Scope<Adder> {
    Scope::<Adder>::new("adders", 3, ()).requests([1, 2]).slow_disk().crashes(1).claim(|claims| {
        claims.always("any", "it holds", |_, _| true);
    })
}

fn cut_at(report: &Report<Scope<Adder>>) -> String {
    let Ended::Bounded { limit, .. } = &report.ended else { panic!("expected a cut: {report:?}") };
    limit.to_string()
}

#[test]
fn the_last_graph_waits_for_a_search_of_its_size() {
    let limits = Limits { depth: Some(10), ..Limits::default() };
    let report = search(&endless(), &Options { limits, ..Options::single() });
    assert!((200_000..2_000_000).contains(&report.transitions), "{report:?}");
    assert!(HANDLED.get() < 500_000, "{} inputs", HANDLED.get());
}

#[test]
fn an_interruption_ends_the_graph_and_the_report_keeps_the_earlier_search() {
    const INPUTS: u64 = 60_000;
    let flag = Arc::new(AtomicBool::new(false));
    INTERRUPT.set(Some((INPUTS, Arc::clone(&flag))));

    // With a limit on the depth, the search builds the graph instead of skipping covered states.
    let limits = Limits { depth: Some(1_000_000), ..Limits::default() };
    let report = search(&endless(), &Options { limits, interrupt: Some(flag), ..Options::single() });
    assert_eq!(cut_at(&report), "interrupted");
    assert!(
        matches!(&report.findings[0].verdict, Verdict::Bounded { limit, .. } if *limit == Limit::Interrupted)
    );
    assert!(
        report.transitions >= 20_000 && report.outcome().lines().concat().contains("a limit was reached"),
        "{report:?}"
    );
    assert!(HANDLED.get() < INPUTS + 1_000, "{} inputs", HANDLED.get());
}

#[test]
fn limits_on_time_and_memory_end_the_graph() {
    let by_time = Limits { seconds: Some(0.0), ..Limits::default() };
    let by_memory = Limits { process: Some(1), ..Limits::default() };

    for (limits, name) in [(by_time, "seconds"), (by_memory, "memory")] {
        HANDLED.set(0);
        let limits = Limits { depth: Some(1_000_000), ..limits };
        let report = search(&endless(), &Options { limits, ..Options::single() });
        assert!(cut_at(&report).contains(name), "{report:?}");
        // The first graph alone would take 20,000 steps.
        assert!(HANDLED.get() < 3_000, "{} inputs", HANDLED.get());
    }
}
