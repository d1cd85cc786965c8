//! A crash loses what a host has in its statics, and no other host sees it.

use crate::programs::{SECOND, call, call_once, pause, serve};
use crate::{Seen, alone, caveats, results, simulation_of};
use quorate_tokio::{Setup, Simulation, address, folder, reached};
use std::fs::{self, File};
use std::io::Write;
use std::sync::atomic::{AtomicU8, Ordering::SeqCst};
use std::sync::{Condvar, LazyLock, Mutex};
use std::thread::{self, park, sleep};
use tokio::net::TcpStream;
use tokio::runtime::Runtime;

static COUNT: AtomicU8 = AtomicU8::new(0);
static ROWS: Mutex<Vec<u8>> = Mutex::new(Vec::new());

async fn call_until_answered(request: u8) -> u8 {
    loop {
        match call_once(request).await {
            Ok(answer) => return answer,
            Err(_) => pause(SECOND).await,
        }
    }
}

/// Stores a row, and answers whether it was there before.
fn insert(row: u8) -> u8 {
    let mut rows = ROWS.lock().unwrap();
    let was_known = rows.contains(&row);
    rows.push(row);
    was_known.into()
}

/// The defect must be found, and its correction must pass.
#[track_caller]
fn assert_found(program: fn(&mut Setup, bool), kills: u8, symptom: &str) {
    let simulation = |is_fixed| simulation_of(move |sim| program(sim, is_fixed)).deviations(1).kills(kills);
    simulation(false).fails_with(symptom).check();
    simulation(true).random_runs(0..20).check();
}

#[test]
fn a_counter_of_ids_that_starts_again_is_found() {
    let program = |sim: &mut Setup, is_fixed: bool| {
        sim.host("db", move || {
            if is_fixed {
                COUNT.store(fs::read_dir(folder("db")).unwrap().count() as u8, SeqCst);
            }
            serve(|row| {
                let id = COUNT.fetch_add(1, SeqCst);
                fs::write(folder("db").join(id.to_string()), [row]).unwrap();
                id
            })
        });
        sim.client("app", async {
            let id = call_until_answered(7).await;
            call_until_answered(8).await;
            assert_eq!(fs::read(folder("db").join(id.to_string())).unwrap(), [7], "a replaced row");
        });
    };
    assert_found(program, 1, "a replaced row");
}

#[test]
fn a_recovery_that_forgets_its_index_is_found() {
    let program = |sim: &mut Setup, is_fixed: bool| {
        sim.host("db", move || {
            let path = folder("db").join("log");
            let mut log = File::options().append(true).create(true).open(&path).unwrap();
            if is_fixed {
                *ROWS.lock().unwrap() = fs::read(path).unwrap();
            }
            serve(move |row| {
                log.write_all(&[row]).unwrap();
                insert(row)
            })
        });
        sim.client("app", async {
            call_until_answered(7).await;
            assert_eq!(call_until_answered(7).await, 1, "a lost row");
        });
    };
    assert_found(program, 1, "a lost row");
}

#[test]
fn a_leader_that_never_replicates_is_found() {
    let program = |sim: &mut Setup, is_fixed: bool| {
        sim.host("follower", || serve(insert));
        sim.host("db", move || {
            serve(move |row| {
                if is_fixed {
                    std::net::TcpStream::connect("follower:80").unwrap().write_all(&[row]).unwrap();
                }
                insert(row)
            })
        });
        sim.client("app", async {
            call_once(7).await.unwrap();
            let mut follower = TcpStream::connect((address("follower"), 80)).await.unwrap();
            assert_eq!(call(&mut follower, 7).await.unwrap(), 1, "a missing row");
        });
    };
    assert_found(program, 0, "a missing row");
}

#[test]
fn the_test_keeps_its_own_statics_and_shares_them_with_no_host() {
    static OWN: AtomicU8 = AtomicU8::new(3);
    OWN.store(9, SeqCst);
    let simulation = simulation_of(|sim| {
        assert_eq!(OWN.load(SeqCst), 9);
        sim.client("app", async { assert_eq!(OWN.swap(4, SeqCst), 3) });
        sim.at_end(|| assert_eq!(OWN.load(SeqCst), 9));
    });
    simulation.check();
    assert_eq!(OWN.load(SeqCst), 9);
}

#[test]
fn a_static_in_a_method_of_a_standard_type_is_fresh() {
    trait Counted {
        fn next() -> u8;
    }
    impl Counted for String {
        fn next() -> u8 {
            static NEXT: AtomicU8 = AtomicU8::new(0);
            NEXT.fetch_add(1, SeqCst)
        }
    }
    alone(|| async { assert_eq!(String::next(), 0) }).check();
}

#[test]
#[allow(unsafe_code, reason = "defines a constructor")]
fn each_host_sees_what_a_constructor_has_registered() {
    static PLUGINS: AtomicU8 = AtomicU8::new(0);
    extern "C" fn register() {
        PLUGINS.fetch_add(1, SeqCst);
    }
    #[used]
    #[unsafe(link_section = ".init_array")]
    static CONSTRUCTOR: extern "C" fn() = register;

    alone(|| async { assert_eq!(PLUGINS.fetch_add(1, SeqCst), 1) }).check();
}

/// Two servers run `main`, and must return from it even after a kill.
fn on_two_hosts(main: fn(&str)) -> Simulation {
    let simulation = simulation_of(move |sim| {
        for host in ["a", "b"] {
            sim.blocking_host(host, move || {
                main(host);
                fs::write(folder(host).join("done"), "").unwrap();
                park();
            });
        }
        sim.blocking_client("app", || {
            while !["a", "b"].iter().all(|host| folder(host).join("done").exists()) {
                sleep(SECOND);
            }
        });
    });
    simulation.deviations(1).kills(1).max_delay(2 * SECOND)
}

#[test]
fn a_global_runtime_behind_a_blocking_facade_passes() {
    static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().unwrap());
    let caveats = caveats(on_two_hosts(|_| RUNTIME.block_on(RUNTIME.spawn(pause(SECOND))).unwrap()));
    assert!(!caveats.contains("global thread or pool"), "{caveats}");
}

#[test]
fn a_kill_inside_a_static_lock_passes() {
    let simulation = on_two_hosts(|host| {
        let _rows = ROWS.lock().unwrap();
        if File::create_new(folder(host).join("log")).is_err() {
            reached("restarted");
        }
        sleep(SECOND);
    });
    simulation.sometimes("restarted").check();
}

#[test]
fn a_deadlock_on_a_static_is_the_programs_own() {
    let simulation = on_two_hosts(|host| {
        let _rows = ROWS.lock().unwrap();
        if File::create_new(folder(host).join("log")).is_err() {
            insert(1);
        }
    });
    simulation.time_limit(5 * SECOND).fails_with("app never finishes").check();
}

/// Host `a` waits first, and is woken last.
fn wake_out_of_order(host: &str, wait: fn(), wake: fn()) {
    let waiter = thread::spawn(wait);
    sleep(if host == "a" { 4 * SECOND } else { 3 * SECOND });
    COUNT.store(1, SeqCst);
    wake();
    waiter.join().unwrap();
}

#[test]
fn a_wake_in_a_static_reaches_a_thread_of_the_same_process() {
    static CHANGED: Condvar = Condvar::new();
    fn wait() {
        drop(CHANGED.wait_while(ROWS.lock().unwrap(), |_| COUNT.load(SeqCst) == 0));
    }
    on_two_hosts(|host| wake_out_of_order(host, wait, || CHANGED.notify_one())).check();
}

#[test]
#[allow(unsafe_code, reason = "waits as the locks of parking_lot do")]
fn so_does_a_wake_through_the_table_of_parking_lot() {
    use parking_lot_core::{DEFAULT_PARK_TOKEN, DEFAULT_UNPARK_TOKEN, park, unpark_one};
    fn wait() {
        // SAFETY: the address is ours, and the callbacks do not wait.
        unsafe {
            park(
                COUNT.as_ptr().addr(),
                || COUNT.load(SeqCst) == 0,
                || (),
                |_, _| (),
                DEFAULT_PARK_TOKEN,
                None,
            )
        };
        assert_eq!(COUNT.load(SeqCst), 1, "another process has woken this thread");
    }
    fn wake() {
        // SAFETY: likewise.
        unsafe { unpark_one(COUNT.as_ptr().addr(), |_| DEFAULT_UNPARK_TOKEN) };
    }
    on_two_hosts(|host| wake_out_of_order(host, wait, wake)).check();
}

#[test]
#[allow(unsafe_code, reason = "registers a destructor as C code does")]
fn the_last_destructor_of_a_thread_finds_the_statics_of_its_process() {
    extern "C" fn count(_: *mut libc::c_void) {
        COUNT.fetch_add(1, SeqCst);
    }
    let mut key = 0;
    // SAFETY: the key is writable, and its destructor ignores the value.
    unsafe { libc::pthread_key_create(&raw mut key, Some(count)) };

    let program = move |sim: &mut Setup, seen: Seen| {
        for (name, threads) in [("a", 1), ("b", 2)] {
            let seen = seen.clone();
            sim.blocking_client(name, move || {
                for _ in 0..threads {
                    // SAFETY: the key is valid.
                    thread::spawn(move || unsafe { libc::pthread_setspecific(key, std::ptr::dangling()) });
                }
                sleep(2 * SECOND);
                seen.add(format!("{name}: {}", COUNT.load(SeqCst)));
            });
        }
    };
    assert_eq!(results(|it| it.max_delay(SECOND), program), ["a: 1", "b: 2"]);
}

#[test]
fn a_counterexample_has_the_logs_of_every_host() {
    let simulation = simulation_of(|sim| {
        for name in ["a", "b"] {
            sim.client(name, async move { tracing::info!("{name} counts {}", COUNT.fetch_add(1, SeqCst)) });
        }
        sim.at_end(|| panic!("planted"));
    });
    let file = simulation.fails_with("planted").check().results.remove(0).trace.unwrap();
    let trace = fs::read_to_string(file).unwrap();
    assert!(trace.contains("a counts 0") && trace.contains("b counts 0"), "{trace}");
}
