//! Global state outlives runs and crashes, and the program is not blamed for that.

use crate::programs::{SECOND, call_once, echo, pause, serve};
use crate::{Seen, alone, assert_gap, assert_stops, caveats, in_a_new_process, results, simulation_of};
use quorate_tokio::{Setup, Simulation, cut_power, folder, kill, restart};
use rustix::fs::{FlockOperation, fcntl_lock};
use rustix::process::{Resource, Rlimit, setrlimit};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering::SeqCst};
use std::sync::{Arc, LazyLock, Mutex, OnceLock};
use std::thread;

#[test]
fn a_crash_stops_the_check_unless_shared_statics_are_waived() {
    static VALUE: AtomicU8 = AtomicU8::new(0);
    let simulation = |is_static: bool| {
        let simulation = simulation_of(move |sim| {
            VALUE.store(0, SeqCst);
            sim.host("db", move || {
                let own = AtomicU8::new(0);
                serve(move |new| if is_static { &VALUE } else { &own }.fetch_max(new, SeqCst))
            });
            sim.client("app", async {
                // A machine that loses power sends no reset, so a call needs a timeout.
                let call = async |value| tokio::time::timeout(SECOND, call_once(value)).await.ok()?.ok();
                if call(7).await.is_some() {
                    pause(2 * SECOND).await;
                    assert_ne!(call(0).await, Some(0), "a lost value");
                }
            });
        });
        simulation.deviations(1).kills(1)
    };
    simulation(false).fails_with("a lost value").check();
    let advice = assert_gap(simulation(true), "statics", "its statics survive").advice.concat();
    let remedies =
        ["`intercept_io!(unsafe fresh_statics)`", "`.waive(\"statics\""].map(|text| advice.find(text));
    assert!(remedies[0].is_some() && remedies[0] < remedies[1], "{advice}");

    assert_gap(simulation(true).kills(0).power_cuts(1), "statics", "its statics survive");
    assert!(caveats(simulation(true).allow_shared_statics()).contains("survive a simulated crash"));
    simulation(true).kills(0).check();
}

#[test]
fn so_does_a_crash_that_a_client_or_a_disk_error_causes_but_no_mere_exit() {
    let simulation = |on_error: fn(), deed: fn()| {
        let simulation = simulation_of(move |sim| {
            let mut starts = 0;
            sim.blocking_host("db", move || {
                starts += 1;
                fs::write(folder("db").join("log"), "x").unwrap_or_else(|_| on_error());
                thread::sleep(if starts < 3 { SECOND } else { 3_600 * SECOND });
                std::process::exit(1);
            });
            sim.blocking_client("app", move || {
                deed();
                thread::sleep(3 * SECOND);
            });
        });
        simulation.deviations(1)
    };
    assert_gap(simulation(|| (), || kill("db")), "statics", "its statics survive");
    assert_gap(simulation(|| (), || cut_power("db")), "statics", "its statics survive");
    assert_gap(
        simulation(|| panic!("cannot write"), || ()).disk_errors(1).fail_stop(),
        "statics",
        "its statics survive",
    );
    simulation(|| (), || ()).check();
}

#[test]
fn a_second_global_logger_stops_the_check_with_a_remedy() {
    let install = || tracing::subscriber::set_global_default(tracing::subscriber::NoSubscriber::new());
    assert_stops(alone(move || async move { install().unwrap() }), "use `try_init`");
    alone(move || async move { drop(install()) }).check();
}

/// Opens temporary files, as any later test may, and lets a logger write. Returns what those files then hold.
fn bystanders(log: impl FnOnce()) -> Vec<u8> {
    let files = [(); 64].map(|()| tempfile::NamedTempFile::new().unwrap());
    log();
    files.iter().flat_map(|file| fs::read(file).unwrap()).collect()
}

/// A server that gives a file to `install` at each start. It keeps one of the same name, and another.
fn logging_server(install: fn(File)) -> Simulation {
    let simulation = simulation_of(move |sim| {
        sim.blocking_host("db", move || {
            let open = |name: &str| File::create(folder("db").join(name)).unwrap();
            install(open("messages"));
            let _files = [open("messages"), open(&format!("{:08x}.data", fastrand::u32(..)))];
            thread::park();
        });
        sim.client("app", pause(SECOND));
    });
    simulation.deviations(1).kills(1).allow_shared_statics().random_runs(0..100)
}

#[test]
fn the_file_of_a_global_logger_never_becomes_another_file() {
    static FIRST: OnceLock<File> = OnceLock::new();
    static LATEST: Mutex<Option<File>> = Mutex::new(None);

    // The limit is below the number of files that the runs leave open.
    in_a_new_process(|| {
        setrlimit(Resource::Nofile, Rlimit { current: Some(128), maximum: Some(128) }).unwrap();
        logging_server(|file| drop(FIRST.set(file))).check();
        assert_eq!(bystanders(|| writeln!(FIRST.get().unwrap(), "a line").unwrap()), b"");

        logging_server(|file| drop(LATEST.lock().unwrap().replace(file))).check();
        logging_server(drop).check();
        assert_eq!(bystanders(|| writeln!(LATEST.lock().unwrap().take().unwrap(), "a line").unwrap()), b"");
    });
}

#[test]
fn sixteen_loggers_may_keep_files_of_one_name_from_different_runs() {
    static LOGGERS: Mutex<Vec<File>> = Mutex::new(Vec::new());

    let simulation = alone(|| async {
        let file = File::create(folder("app").join("messages")).unwrap();
        let mut loggers = LOGGERS.lock().unwrap();
        if loggers.len() < 16 {
            loggers.push(file);
        }
    });
    simulation.random_runs(0..20).check();

    let loggers = LOGGERS.lock().unwrap();
    assert_eq!(loggers.len(), 16);
    for mut logger in loggers.iter() {
        assert_eq!(bystanders(|| writeln!(logger, "a line").unwrap()), b"");
    }
}

#[test]
fn a_later_run_may_log_to_the_file_of_an_earlier_one() {
    static LOGGER: LazyLock<File> = LazyLock::new(|| File::create(folder("app").join("messages")).unwrap());
    let caveats = caveats(alone(|| async { writeln!(&*LOGGER, "a line").unwrap() }));
    assert!(caveats.contains("a file that a static has kept from an earlier run"), "{caveats}");
}

#[test]
fn a_crash_frees_a_file_that_a_static_lists_as_locked() {
    // SQLite keeps such a list, since the locks of `fcntl` do not exclude the threads of one process.
    static LOCKED: Mutex<BTreeSet<(u64, u64)>> = Mutex::new(BTreeSet::new());
    fn add_row(path: &Path) {
        let mut file = File::options().append(true).open(path).unwrap();
        let key = file.metadata().map(|file| (file.dev(), file.ino())).unwrap();
        assert!(LOCKED.lock().unwrap().insert(key), "the database is locked");
        fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive).unwrap();
        file.write_all(b"row").unwrap();
        LOCKED.lock().unwrap().remove(&key);
    }

    // The file has two names, and its new inode is as unsynced as the old one.
    let program = |sim: &mut Setup, seen: Seen| {
        let [path, link] = ["data", "link"].map(|name| folder("db").join(name));
        fs::write(&path, "").and(fs::hard_link(&path, &link)).unwrap();
        sim.blocking_host("db", move || {
            add_row(&path);
            thread::park();
        });
        sim.client("app", async move {
            pause(SECOND).await;
            kill("db");
            restart("db");
            pause(SECOND).await;
            seen.add(format!("before: {}", fs::read_to_string(&link).unwrap()));
            cut_power("db");
            seen.add(format!("after: {}", fs::read_to_string(&link).unwrap()));
        });
    };
    assert_eq!(results(|it| it.deviations(0).allow_shared_statics(), program), ["after: ", "before: rowrow"]);
    results(|it| it.kills(1).power_cuts(1).allow_shared_statics(), program);
}

#[test]
#[allow(unsafe_code, reason = "locks as C code does")]
fn no_crash_stops_a_thread_that_holds_a_static_lock_of_c_code() {
    static mut LOCK: libc::pthread_mutex_t = libc::PTHREAD_MUTEX_INITIALIZER;
    let program = |sim: &mut Setup, seen: Seen| {
        sim.blocking_host("db", move || {
            seen.add(fs::read_dir(folder("db")).unwrap().count());
            // SAFETY: the mutex is initialised.
            assert_eq!(
                unsafe {
                    libc::pthread_mutex_trylock(&raw mut LOCK) + libc::pthread_mutex_unlock(&raw mut LOCK)
                },
                0
            );

            // SAFETY: likewise, and this thread unlocks it.
            unsafe { libc::pthread_mutex_lock(&raw mut LOCK) };
            File::create(folder("db").join("1")).and(File::create(folder("db").join("2"))).unwrap();
            // SAFETY: this thread holds the mutex.
            unsafe { libc::pthread_mutex_unlock(&raw mut LOCK) };
            File::create(folder("db").join("3")).unwrap();
        });
        sim.client("app", pause(SECOND));
    };

    assert_eq!(results(|it| it.kills(1).allow_shared_statics(), program), ["0", "2"]);
    let simulation = simulation_of(move |sim| program(sim, Seen::default())).deviations(0);
    assert!(caveats(simulation).contains("while C code holds a static lock"));
}

#[test]
fn fastrand_repeats_its_numbers_in_every_thread() {
    let simulation = simulation_of(|sim| {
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
    let simulation = simulation_of(|sim| {
        sim.host("db", echo);
        sim.client("app", async { drop(call_once(COUNTER.fetch_add(1, SeqCst)).await) });
    });
    let why =
        assert_stops(simulation, "one run has the step `app receives SYN-ACK from db:80 at 0 s; sends <0");
    assert!(why.contains("`intercept_io!(unsafe fresh_statics)`"), "{why}");
}

#[test]
fn a_lock_that_a_crashed_thread_holds_is_not_blamed_on_the_program() {
    let simulation = |is_shared: bool| {
        let simulation = simulation_of(move |sim| {
            let shared = Arc::new(Mutex::new(()));
            sim.blocking_host("db", move || {
                let lock = if is_shared { Arc::clone(&shared) } else { Arc::default() };
                let _guard = lock.lock().unwrap();
                fs::write(folder("db").join("done"), "").unwrap();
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
    simulation(false).allow_shared_statics().check();
}

#[test]
fn a_lock_that_other_tests_contend_for_does_not_change_a_run() {
    static LOCK: Mutex<u64> = Mutex::new(0);
    let is_over = AtomicBool::new(false);
    let simulation = simulation_of(|sim| {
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
