//! A global pool loses its threads with the first run. That stops the check only if work is left undone.

use crate::programs::SECOND;
use crate::threads::blocking;
use crate::{assert_stops, caveats, simulation_of};
use quorate_tokio::{Simulation, folder};
use std::fs::{self, File};
use std::io::Write;
use std::net::UdpSocket;
use std::sync::atomic::{AtomicU8, Ordering::SeqCst};
use std::sync::{Arc, Condvar, LazyLock, Mutex, mpsc};
use std::thread;

/// It takes the sender on which it confirms a write.
type Writer = mpsc::Sender<mpsc::Sender<()>>;

#[inline(never)]
fn start_writer(syncs: bool) -> Writer {
    let (writer, requests) = mpsc::channel::<mpsc::Sender<()>>();
    thread::spawn(move || {
        for done in requests {
            let mut log = File::options().append(true).open(folder("db").join("log")).unwrap();
            log.write_all(&[7]).unwrap();
            if syncs {
                log.sync_data().unwrap();
            }
            let _ = done.send(());
        }
    });
    writer
}

fn write_with(writer: &Writer) {
    let (done, written) = mpsc::channel();
    writer.send(done).unwrap();
    written.recv().unwrap();
}

/// A server that answers after `write`. Its client accepts a timeout, as it must if the power may fail.
fn service(write: fn()) -> Simulation {
    let simulation = simulation_of(move |sim| {
        fs::write(folder("db").join("log"), "").unwrap();
        sim.blocking_host("db", move || {
            let socket = UdpSocket::bind("0.0.0.0:80").unwrap();
            while let Ok((_, client)) = socket.recv_from(&mut [0]) {
                write();
                socket.send_to(b"ok", client).unwrap();
            }
        });
        sim.blocking_client("app", || {
            let socket = UdpSocket::bind("0.0.0.0:0").unwrap();
            socket.set_read_timeout(Some(SECOND)).unwrap();
            socket.send_to(b"?", "db:80").unwrap();
            if socket.recv(&mut [0; 2]).is_ok() {
                thread::sleep(2 * SECOND);
                assert_eq!(fs::read(folder("db").join("log")).unwrap(), [7], "a lost write");
            }
        });
    });
    simulation.deviations(1).power_cuts(1).allow_shared_statics()
}

#[test]
fn a_missing_sync_behind_a_global_writer_stops_the_check_and_names_it() {
    static WRITER: LazyLock<Writer> = LazyLock::new(|| start_writer(false));
    let text = "leaves work undone: the end of an earlier run has stopped thread 1 of db (spawned in ";
    let why = assert_stops(service(|| write_with(&WRITER)), text);
    assert!(why.contains("::start_writer"), "{why}");

    service(|| write_with(&start_writer(false))).fails_with("a lost write").check();
    assert!(!caveats(service(|| write_with(&start_writer(true)))).contains("global"));
}

#[test]
fn a_global_thread_that_polls_is_found_without_a_wake() {
    static WORK: Mutex<Option<mpsc::Sender<()>>> = Mutex::new(None);
    static POLLER: LazyLock<thread::Thread> = LazyLock::new(|| {
        let poller = thread::spawn(|| {
            loop {
                let work = WORK.lock().unwrap().take();
                if let Some(done) = work {
                    fs::write(folder("db").join("log"), [7]).unwrap();
                    let _ = done.send(());
                }
                thread::sleep(SECOND / 4);
            }
        });
        poller.thread().clone()
    });

    let write = || {
        let (done, written) = mpsc::channel();
        LazyLock::force(&POLLER);
        *WORK.lock().unwrap() = Some(done);
        let _ = written.recv();
    };
    assert_stops(service(write), "leaves work undone");
}

#[test]
fn a_program_that_waits_for_a_global_pool_is_not_blamed() {
    static WRITER: LazyLock<Writer> = LazyLock::new(|| start_writer(true));
    let always = simulation_of(|sim| {
        fs::write(folder("db").join("log"), "").unwrap();
        sim.host("db", || async {});
        sim.blocking_client("app", || write_with(&WRITER));
    });
    assert_stops(always, "Give a library a thread pool or a runtime of the host's own");

    // This one is first used in a run with a deviation.
    static FALLBACK: LazyLock<Writer> = LazyLock::new(|| start_writer(true));
    let seldom = simulation_of(|sim| {
        fs::write(folder("db").join("log"), "").unwrap();
        sim.host("db", || async {});
        sim.blocking_client("app", || {
            let start = std::time::Instant::now();
            thread::spawn(|| thread::sleep(SECOND)).join().unwrap();
            if start.elapsed() > SECOND {
                write_with(&FALLBACK);
            }
        });
    });
    assert_stops(seldom.deviations(2), "leaves work undone");
}

#[test]
fn a_background_logger_is_only_named_in_the_verdict() {
    static LOGGER: LazyLock<mpsc::Sender<&str>> = LazyLock::new(|| {
        let (logger, lines) = mpsc::channel::<&str>();
        thread::spawn(|| {
            lines.into_iter().try_for_each(|line| fs::write(folder("db").join("messages"), line))
        });
        logger
    });
    fn log_and_write(syncs: bool) {
        let _ = LOGGER.send("a request");
        write_with(&start_writer(syncs));
    }

    let caveats = caveats(service(|| log_and_write(true)));
    assert!(caveats.contains("a global thread or pool after its first run"), "{caveats}");
    service(|| log_and_write(false)).fails_with("a lost write").check();
}

#[test]
fn a_pool_that_grows_is_only_named_in_the_verdict() {
    type Pool = (Mutex<Option<mpsc::Sender<()>>>, Condvar);
    static POOL: LazyLock<Arc<Pool>> = LazyLock::new(Arc::default);
    fn work() {
        loop {
            let job = POOL.1.wait_while(POOL.0.lock().unwrap(), |job| job.is_none()).unwrap().take();
            let _ = job.unwrap().send(());
        }
    }

    let simulation = blocking(|| {
        let (done, finished) = mpsc::channel();
        *POOL.0.lock().unwrap() = Some(done);
        POOL.1.notify_one();
        thread::spawn(work);
        finished.recv().unwrap();
    });
    assert!(caveats(simulation.deviations(1)).contains("a global thread or pool"));
}

#[test]
fn threads_of_each_run_are_not_taken_for_a_global_pool() {
    let simulation = simulation_of(|sim| {
        // The memory of this state is freed after each run, although a stopped thread waits in it.
        let state = Box::new((Mutex::new(()), Condvar::new(), AtomicU8::new(0)));
        sim.blocking_host("db", move || {
            let (lock, changed, wakes) = &*state;
            thread::scope(|scope| {
                scope.spawn(|| {
                    drop(changed.wait_while(lock.lock().unwrap(), |()| wakes.fetch_add(1, SeqCst) < 9))
                });
                thread::sleep(SECOND);
                changed.notify_one();
            });
        });
        sim.blocking_client("app", || thread::sleep(2 * SECOND));
    });
    let caveats = caveats(simulation.deviations(2));
    assert!(!caveats.contains("global"), "{caveats}");
}

#[test]
fn a_pool_of_two_threads_that_starts_after_a_deviation_is_not_blamed() {
    static POOL: LazyLock<Writer> = LazyLock::new(|| {
        let (pool, jobs) = mpsc::channel::<mpsc::Sender<()>>();
        let jobs = Arc::new(Mutex::new(jobs));
        for jobs in [Arc::clone(&jobs), jobs] {
            let next = move || jobs.lock().unwrap().recv().ok();
            thread::spawn(|| {
                std::iter::from_fn(next).try_for_each(|done| {
                    // The other thread now waits for the next job.
                    thread::sleep(SECOND);
                    done.send(())
                })
            });
        }
        pool
    });

    let simulation = blocking(|| {
        let start = std::time::Instant::now();
        thread::spawn(|| thread::sleep(SECOND)).join().unwrap();
        if start.elapsed() > SECOND {
            write_with(&POOL);
        }
    });
    assert_stops(simulation.deviations(2), "leaves work undone");
}

#[test]
fn a_pool_that_ran_before_the_check_is_named_beside_a_pass_and_a_failure() {
    let simulation = |needs_answer: bool| {
        let (pool, jobs) = mpsc::channel::<()>();
        let (ids, id) = mpsc::channel();
        thread::spawn(move || {
            ids.send(fs::read_link("/proc/thread-self").unwrap()).unwrap();
            jobs.into_iter().count()
        });
        let call = std::path::Path::new("/proc").join(id.recv().unwrap()).join("syscall");
        while !fs::read_to_string(&call).unwrap().starts_with(&format!("{} ", libc::SYS_futex)) {
            thread::yield_now();
        }

        simulation_of(move |sim| {
            let pool = pool.clone();
            sim.blocking_client("app", move || {
                pool.send(()).unwrap();
                assert!(!needs_answer, "no answer");
            });
        })
    };

    assert!(caveats(simulation(false)).contains("the work of a thread outside the simulation"));
    let lines = simulation(true).fails_with("no answer").check().lines();
    assert!(lines.iter().any(|line| line.contains("given work to a thread outside")), "{lines:?}");
    assert!(!caveats(blocking(|| thread::spawn(|| ()).join().unwrap())).contains("outside the simulation"));
}

#[test]
fn a_deadlock_of_static_locks_stops_the_check_and_says_so() {
    static LOCKS: [Mutex<()>; 2] = [Mutex::new(()), Mutex::new(())];
    let simulation = blocking(|| {
        let workers = [(0, 1), (1, 0)].map(|(first, second)| {
            thread::spawn(move || {
                let _first = LOCKS[first].lock().unwrap();
                fs::write(folder("app").join("log"), "").unwrap();
                drop(LOCKS[second].lock().unwrap());
            })
        });
        for worker in workers {
            worker.join().unwrap();
        }
    });
    assert_stops(simulation.deviations(1), "That run may have deadlocked on it");
}
