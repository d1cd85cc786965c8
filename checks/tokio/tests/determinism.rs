//! What a check of a hosted program refuses, and what its result says.

use crate::script::{Script, assert_panics};
use crate::searches::{endings, scope};
use quorate::prelude::*;
use quorate::world::NetworkKind;
use quorate::wrapper::Receiving;
use quorate_tokio::{Hosted, Io, Program, Tick};
use std::collections::HashSet;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

fn idle() -> Script {
    Script::new(|_| Box::pin(async {}))
}

async fn shows_hash_order(io: Io<Script>) {
    io.next_request().await;
    io.publish(format!("{:?}", (0..30).collect::<HashSet<u8>>()));
}

#[test]
fn a_differing_replay_is_reported_with_its_step_and_a_remedy() {
    // The step that differs is the last one of a run, or an earlier one.
    for ticks in [0, 2] {
        let scope =
            scope(1, Script::new(|io| Box::pin(shows_hash_order(io)))).requests([0]).timer(Tick, ticks);
        let parts = ["a replay of node 0 differs at its step 1, Request", "`HashMap`", "intercept_system!"];
        assert_panics(&parts, || endings(scope));
    }
}

#[test]
fn a_run_without_branches_is_replayed_too() {
    let (mut node, _) = Script::new(|io| Box::pin(shows_hash_order(io))).start(0);
    assert_panics(&["differs at its step 1"], || {
        for id in 0..1_000 {
            node.request(RequestId(id), 0, &mut Vec::new());
        }
    });
}

#[test]
fn a_run_without_branches_is_seldom_replayed() {
    static STARTS: AtomicUsize = AtomicUsize::new(0);
    let (mut node, _) = Script::new(|_| Box::pin(async { _ = STARTS.fetch_add(1, Relaxed) })).start(0);
    for _ in 0..200 {
        node.timer(Tick, &mut Vec::new());
    }
    assert!(STARTS.load(Relaxed) < 25, "{STARTS:?} starts");
}

#[test]
fn a_select_between_ready_branches_needs_the_compiler_flag() {
    async fn main(io: Io<Script>) {
        io.next_request().await;
        for _ in 0..64 {
            tokio::select! {
                () = async {} => io.publish("left".to_owned()),
                () = async {} => io.publish("right".to_owned()),
            }
        }
    }

    let search = || endings(scope(1, Script::new(|io| Box::pin(main(io)))).requests([0]));
    if cfg!(tokio_unstable) {
        assert_eq!(search().len(), 1);
    } else {
        assert_panics(&["The likely source is tokio's `select!`", "--cfg tokio_unstable"], search);
    }
}

#[test]
fn the_bounds_name_the_seed_and_the_order_of_tasks_even_through_a_wrapper() {
    let wrapped = Scope::<Receiving<Hosted<Script>>>::new("wrapped", 1, idle());
    for bounds in [scope(1, idle()).bounds(), wrapped.to_string()] {
        assert!(bounds.contains("ticks of 1s, seed 7, one order of tasks"), "{bounds}");
    }
}

#[test]
fn liveness_and_a_monotone_network_are_refused_with_the_reason() {
    assert_panics(&["liveness cannot be checked", "no state repeats"], || {
        scope(1, idle()).claim(|claims| {
            claims.eventually("speaks", "there is a notice", |_, world| !world.ghost().0.is_empty());
        })
    });
    assert_panics(&["monotone", ".lossy"], || {
        Scope { network: NetworkKind::Monotone, ..scope(1, idle()) }.init_states()
    });
}

#[test]
fn a_task_that_never_waits_fails_its_step() {
    #[derive(Clone, Debug)]
    struct Spins;

    impl Program for Spins {
        type Message = ();
        type Answer = ();
        type Write = ();
        type Durable = ();
        type Request = ();
        type Response = ();
        type Notice = ();

        const REAL_TIME_LIMIT: Duration = Duration::from_millis(10);

        fn persist((): &mut (), (): &()) {}

        async fn main(self, _: Io<Self>, (): ()) {
            loop {
                tokio::task::yield_now().await;
            }
        }
    }

    assert_panics(&["one loops"], || Driver::<Hosted<Spins>>::start(&Spins, NodeId(0), &(), &mut Vec::new()));
}
