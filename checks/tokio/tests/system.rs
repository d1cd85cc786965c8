//! Tests that change the whole process.

#![cfg(all(target_os = "linux", target_env = "gnu", target_pointer_width = "64"))]

mod script;

use quorate_tokio::{Io, Tick};
use script::{Script, assert_panics, notices};
use std::hash::{BuildHasher, RandomState};
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, UNIX_EPOCH};

quorate_tokio::intercept_system!();

/// The process has one panic hook. Two of these tests replace it, and every start of a node may put it back.
fn lock_hook() -> MutexGuard<'static, ()> {
    static HOOK: Mutex<()> = Mutex::new(());
    HOOK.lock().unwrap_or_else(PoisonError::into_inner)
}

fn random() -> String {
    RandomState::new().hash_one(0).to_string()
}

#[test]
fn random_numbers_depend_only_on_the_seed_and_the_node() {
    let _hook = lock_hook();
    let script = Script::new(|io| Box::pin(async move { io.publish(random()) }));
    let draw = |seed, id| Script { seed, ..script }.start(id).1;
    assert_eq!(draw(1, 0), draw(1, 0));
    assert_ne!(draw(1, 0), draw(2, 0));
    assert_ne!(draw(1, 0), draw(1, 1));
}

#[test]
fn the_standard_clocks_follow_tokios() {
    async fn main(io: Io<Script>) {
        let start = Instant::now();
        tokio::time::timeout(Duration::from_millis(250), io.next_message()).await.unwrap_err();
        io.publish(format!("{:?} {:?}", start.elapsed(), UNIX_EPOCH.elapsed().unwrap()));
    }

    let _hook = lock_hook();
    let (mut node, _) = Script::new(|io| Box::pin(main(io))).start(0);
    let mut outputs = Vec::new();
    node.timer(Tick, &mut outputs);
    assert_eq!(notices(outputs), ["250ms 1700000000.25s"]);
}

#[test]
fn other_threads_keep_the_real_functions() {
    let start = Instant::now();
    let draw = || std::thread::spawn(random).join().unwrap();
    assert_ne!(draw(), draw());
    assert!(start.elapsed() > Duration::ZERO);
}

#[test]
fn a_remedy_that_is_in_use_is_not_advised() {
    static COUNTER: AtomicU8 = AtomicU8::new(0);
    let _hook = lock_hook();
    let (mut node, _) =
        Script::new(|io| Box::pin(async move { io.write(COUNTER.fetch_add(1, Relaxed)) })).start(0);
    let parts = ["step 0, Start: expected Write(0), got Write(1)", "a static"];
    let message = assert_panics(&parts, || node.timer(Tick, &mut Vec::new()));
    assert!(!message.contains("intercept_system"), "{message}");
}

#[test]
fn a_panic_is_seen_after_the_hook_is_replaced() {
    let _hook = lock_hook();
    let script = Script::new(|_| Box::pin(async { panic!("planted") }));
    assert_panics(&["tests/system.rs:", "planted"], || script.start(0));
    drop(std::panic::take_hook());
    assert_panics(&["planted"], || script.start(0));
}

#[test]
fn a_node_that_sets_a_hook_hides_no_panic() {
    async fn main(_: Io<Script>) {
        std::panic::set_hook(Box::new(|_| {}));
        tokio::spawn(async { panic!("planted") });
    }
    let _hook = lock_hook();
    assert_panics(&["planted"], || Script::new(|io| Box::pin(main(io))).start(0));
}

#[test]
fn a_node_may_spin_until_its_clock_has_moved() {
    async fn main(io: Io<Script>) {
        let start = Instant::now();
        while start.elapsed() < Duration::from_micros(5) {}
        io.publish(format!("{:?}", start.elapsed()));
    }
    let _hook = lock_hook();
    assert_eq!(Script::new(|io| Box::pin(main(io))).start(0).1, ["6µs"]);
}

#[test]
#[should_panic = "needs `quorate_tokio::intercept_io!();`"]
fn a_simulation_does_not_run_without_its_own_macro() {
    quorate_tokio::Simulation::new(|_| unreachable!("the program would get real sockets")).check();
}
