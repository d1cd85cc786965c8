//! Tests that the search recomputes a sample of its cached machine steps. This detects a machine that depends
//! on something outside its state, which the cache would otherwise hide.

use quorate::engine::{Options, Report, search};
use quorate::world::{Scope, World};
use quorate_machine::{Effects, Input, Machine, NodeId};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// For each test: the number of calls of `handle` so far.
static CALLS: [AtomicU64; 4] = [const { AtomicU64::new(0) }; 4];

/// A machine that counts the firings of its two timers. In selected firings it publishes a global call counter,
/// which makes it nondeterministic.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Impure {
    test: usize,
    /// The range of call numbers in which the machine publishes the global counter.
    publishes: Range<u64>,
    fired: [u8; 2],
}

impl Machine for Impure {
    type Config = (usize, Range<u64>);
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = u64;
    type TimerKind = bool;

    fn recover((test, publishes): &Self::Config, _: NodeId, (): &()) -> Self {
        Impure { test: *test, publishes: publishes.clone(), fired: [0; 2] }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let calls = CALLS[self.test].fetch_add(1, Relaxed);
        if let Input::Timer(kind) = input {
            self.fired[usize::from(kind)] += 1;
        }
        effects.set_timer(false);
        effects.set_timer(true);
        if matches!(input, Input::Timer(_)) && self.publishes.contains(&calls) {
            effects.publish(calls % 7);
        }
    }

    fn persist((): &mut (), (): &()) {}
}

type Impures = Scope<Impure, ()>;

/// A world of two replicas, of which the second takes at most one step. Each step of the first replica
/// therefore occurs in three world states, which causes cache hits.
fn world(test: usize, publishes: Range<u64>, each: u8) -> Impures {
    let mut scope = Scope::new("moods", 2, (test, publishes));
    scope.timers = [(false, each), (true, each)].into();
    // Disable the reduction, because it would precompute the machine's steps before the search takes them.
    scope.reduced = false;
    scope = scope.bound("the second replica takes one step", |world| fired(world, 1) <= 1);
    // The repeats after a search would hide a gap in the sampling.
    scope.repeats(0).claim(|claims: &mut Claims<Impures>| {
        claims.always("counts", "it counts", |_, world| fired(world, 0) <= 200);
    })
}

fn fired(world: &World<Impure, ()>, id: u16) -> u32 {
    let driver = world.node(NodeId(id)).driver().expect("expected no replica to crash");
    driver.machine().fired.into_iter().map(u32::from).sum()
}

fn is_found(report: &Report<Impures>) -> bool {
    let is_named = |failure: &String| {
        failure.starts_with("the machine is not a function of its state and input: Timer(")
            && failure.ends_with(" led to two different results")
    };
    // This machine sends no messages.
    let failures: Vec<String> =
        report.failures().into_iter().filter(|failure| !failure.contains("kind deliver")).collect();
    assert!(failures.iter().all(is_named), "{failures:?}");
    !failures.is_empty()
}

#[test]
fn a_machine_that_reads_global_state_is_detected() {
    assert!(is_found(&search(&world(0, 0..u64::MAX, 5), &Options::single())));
    assert!(!is_found(&search(&world(0, 0..0, 5), &Options::single())), "a deterministic machine passes");
}

#[test]
fn sampling_detects_nondeterminism_after_ten_thousand_cache_hits() {
    let model = world(1, 18_000..u64::MAX, 100);
    let report = search(&model, &Options::single());
    assert!(is_found(&report), "{} steps", report.transitions);
}

#[test]
fn each_search_recomputes_its_first_ten_thousand_cache_hits() {
    let model = world(2, 1_000_000..1_000_040, 100);
    let report = search(&model, &Options::single());
    assert!(!is_found(&report));
    assert!(report.transitions > 30_000, "{} steps", report.transitions);
    CALLS[2].store(1_000_000, Relaxed);
    assert!(is_found(&search(&model, &Options::single())), "the second search recomputes steps too");
}
