//! Global state outlives runs and crashes, and the program is not blamed for that.

use crate::programs::{SECOND, call_once, echo, pause, serve};
use crate::threads::blocking;
use crate::{alone, assert_stops};
use quorate_tokio::{Simulation, folder};
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering::SeqCst};
use std::sync::{Arc, LazyLock, Mutex, mpsc};
use std::thread;

#[test]
fn the_verdict_says_that_statics_survive_a_crash() {
    static VALUE: AtomicU8 = AtomicU8::new(0);
    let simulation = |is_static: bool| {
        let simulation = Simulation::new(move |sim| {
            VALUE.store(0, SeqCst);
            sim.host("db", move || {
                let own = AtomicU8::new(0);
                serve(move |new| if is_static { &VALUE } else { &own }.fetch_max(new, SeqCst))
            });
            sim.client("app", async {
                if call_once(7).await.is_ok() {
                    pause(2 * SECOND).await;
                    assert_ne!(call_once(0).await.ok(), Some(0), "a lost value");
                }
            });
        });
        simulation.deviations(1).kills(1)
    };
    simulation(false).fails_with("a lost value").check();
    assert!(simulation(true).check().caveats().any(|caveat| caveat.contains("survive a simulated crash")));
}

#[test]
fn a_second_global_logger_stops_the_check_with_a_remedy() {
    let install = || tracing::subscriber::set_global_default(tracing::subscriber::NoSubscriber::new());
    assert_stops(alone(move || async move { install().unwrap() }), "use `try_init`");
    alone(move || async move { drop(install()) }).check();
}

type Pool = mpsc::Sender<mpsc::Sender<()>>;

fn start_pool() -> Pool {
    let (pool, jobs) = mpsc::channel::<mpsc::Sender<()>>();
    thread::spawn(|| jobs.into_iter().try_for_each(|done| done.send(())));
    pool
}

fn use_pool(pool: &Pool) {
    let (done, result) = mpsc::channel();
    pool.send(done).unwrap();
    result.recv().unwrap();
}

#[test]
fn a_global_pool_stops_the_check_with_a_remedy() {
    static POOL: LazyLock<Pool> = LazyLock::new(start_pool);
    assert_stops(blocking(|| use_pool(&POOL)), "Give a library a thread pool or a runtime of the host's own");
    blocking(|| use_pool(&start_pool())).deviations(1).check();
}

#[test]
fn fastrand_repeats_its_numbers_in_every_thread() {
    let simulation = Simulation::new(|sim| {
        sim.host("db", echo);
        sim.client("app", async {
            call_once(fastrand::u8(..)).await.unwrap();
            call_once(thread::spawn(|| fastrand::u8(..)).join().unwrap()).await.unwrap();
        });
    });
    simulation.deviations(1).check();
}

#[test]
fn nondeterminism_is_reported_with_its_place() {
    static COUNTER: AtomicU8 = AtomicU8::new(0);
    let simulation = Simulation::new(|sim| {
        sim.host("db", echo);
        sim.client("app", async { drop(call_once(COUNTER.fetch_add(1, SeqCst)).await) });
    });
    assert_stops(simulation, "one run has the step `app receives SYN-ACK from db:80 at 0 s; sends <0");
}

#[test]
fn a_lock_that_a_crashed_thread_holds_is_not_blamed_on_the_program() {
    let simulation = |is_shared: bool| {
        let simulation = Simulation::new(move |sim| {
            let shared = Arc::new(Mutex::new(()));
            sim.blocking_host("db", move || {
                let lock = if is_shared { Arc::clone(&shared) } else { Arc::default() };
                let _guard = lock.lock().unwrap();
                std::fs::write(folder("db").join("done"), "").unwrap();
            });
            sim.client("app", async {
                while !folder("db").join("done").exists() {
                    pause(SECOND).await;
                }
            });
        });
        simulation.deviations(1).kills(1)
    };
    assert_stops(simulation(true), "create the lock inside the host");
    simulation(false).check();
}

#[test]
fn a_lock_that_other_tests_contend_for_does_not_change_a_run() {
    static LOCK: Mutex<u64> = Mutex::new(0);
    let is_over = AtomicBool::new(false);
    let simulation = Simulation::new(|sim| {
        sim.host("db", echo);
        for name in ["first", "second"] {
            sim.blocking_client(name, || {
                *LOCK.lock().unwrap() += 1;
                std::net::TcpStream::connect("db:80").unwrap();
            });
        }
    });

    thread::scope(|scope| {
        scope.spawn(|| {
            while !is_over.load(SeqCst) {
                let mut count = LOCK.lock().unwrap();
                *count = (0..2_000).fold(*count, |sum, term| std::hint::black_box(sum ^ term));
                drop(count);
                thread::yield_now();
            }
        });
        let outcome = crate::outcome(simulation.deviations(1));
        is_over.store(true, SeqCst);
        assert_eq!(outcome.results[0].deviations(), Some(1), "{:?}", outcome.results);
    });
}
