//! A failure explains itself: who waits where, which function changes a file, and what a power cut has damaged.

use crate::programs::{SECOND, call_once, echo, pause};
use crate::system::sync_dir;
use crate::{alone, in_a_new_process, simulation_of};
use quorate::trace::{Trace, TraceStep};
use quorate_tokio::{Setup, Simulation, cut_power, folder};
use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::FileExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

fn steps(simulation: Simulation, symptom: &str) -> Vec<TraceStep> {
    let result = simulation.fails_with(symptom).check().results.remove(0);
    Trace::load(&result.trace.unwrap()).unwrap().harness.unwrap().steps
}

/// Each effect of a step, with its innermost function.
fn effects(step: &TraceStep) -> Vec<String> {
    let effects = step.extra.get("effects").into_iter().flat_map(|effects| effects.as_array().unwrap());
    let parts = effects.map(|effect| [&effect["method"], &effect["text"], &effect["callers"][0]["function"]]);
    let texts = parts.map(|parts| parts.map(|part| part.as_str().unwrap()));
    texts.map(|[method, text, function]| format!("{method} {text} in {function}")).collect()
}

/// The reason of a simulation that does not finish, its last step, and the lines that name those who wait.
fn deadlock(setup: fn(&mut Setup)) -> (String, TraceStep, Vec<String>) {
    let result = simulation_of(setup).deviations(0).fails_with("never finishes").check().results.remove(0);
    let last = Trace::load(&result.trace.unwrap()).unwrap().harness.unwrap().steps.pop().unwrap();

    let lines = last.extra["logs"].as_array().unwrap().iter();
    let lines =
        lines.map(|line| ["text", "place"].map(|key| line[key].as_str().unwrap_or_default()).join(" "));
    (result.sentence.unwrap(), last.clone(), lines.collect())
}

#[test]
fn a_deadlock_of_tasks_names_every_client_and_the_tasks() {
    const FIRST_SPAWN: u32 = line!() + 11;
    async fn lock_both(first: Arc<tokio::sync::Mutex<()>>, second: Arc<tokio::sync::Mutex<()>>) {
        let _first = first.lock().await;
        pause(SECOND).await;
        let _second = second.lock().await;
    }

    let (reason, last, lines) = deadlock(|sim| {
        sim.host("db", || async {
            let one = Arc::default();
            let other = Arc::default();
            let forward = tokio::spawn(lock_both(Arc::clone(&one), Arc::clone(&other)));
            let backward = tokio::spawn(lock_both(other, one));
            drop(tokio::join!(forward, backward));
        });
        sim.client("alice", std::future::pending());
        sim.client("bob", async {});
        sim.client("carol", std::future::pending());
    });

    assert!(reason.contains("alice never finishes, nor does carol: "), "{reason}");
    assert!(
        last.label.starts_with("alice and carol are still not finished") && last.actor.is_none(),
        "{last:?}"
    );
    if cfg!(tokio_unstable) {
        let spawned = |line| format!("db has 1 live task spawned here {}:{line}", file!());
        let name = |line: &String| line.rsplit('/').next().map(str::to_owned);
        let expected = [spawned(FIRST_SPAWN), spawned(FIRST_SPAWN + 1)];
        assert!(lines.iter().map(name).eq(expected.iter().map(name)), "{lines:?}");
        assert!(lines.iter().all(|line| line.starts_with("db has 1 live task spawned here")), "{lines:?}");
    } else {
        assert_eq!(lines, ["db has 3 live tasks; `--cfg tokio_unstable` shows where each was spawned "]);
    }
}

#[test]
fn a_deadlock_of_threads_names_the_functions_that_spawn_and_that_wait() {
    #[inline(never)]
    fn start_worker(first: Arc<Mutex<()>>, second: Arc<Mutex<()>>) {
        std::thread::spawn(move || transfer(&first, &second));
    }

    #[inline(never)]
    fn transfer(first: &Mutex<()>, second: &Mutex<()>) {
        let _first = first.lock();
        File::open(folder("db")).unwrap().sync_all().unwrap();
        std::thread::sleep(SECOND);
        let _second = second.lock();
    }

    let (_, last, lines) = deadlock(|sim| {
        sim.host("db", || async {
            let one = Arc::default();
            let other = Arc::default();
            start_worker(Arc::clone(&one), Arc::clone(&other));
            start_worker(other, one);
            std::future::pending().await
        });
        sim.client("app", std::future::pending());
    });

    assert_eq!(lines.len(), 2, "{lines:?}");
    for (line, number) in lines.iter().zip(1..) {
        assert!(line.starts_with(&format!("thread {number} of db, spawned in ")), "{line}");
        assert!(line.contains("::start_worker") && line.contains("waits for a lock"), "{line}");
        assert!(line.split(" waits ").last().unwrap().contains("::transfer"), "{line}");
    }
    let waits = [1, 2]
        .map(|number| format!("blocked thread {number} of db, waiting for a lock or a channel in transfer"));
    assert_eq!(effects(&last), waits);
}

#[test]
fn idle_threads_are_not_among_those_who_wait() {
    let (_, _, lines) = deadlock(|sim| {
        sim.host("db", echo);
        sim.client("ann", async {
            // The lookup of the name is a blocking job.
            tokio::net::TcpStream::connect("db:80").await.unwrap();
            std::future::pending().await
        });
        sim.client("bob", async {
            let (_sender, receiver) = mpsc::channel::<()>();
            tokio::task::spawn_blocking(move || receiver.recv()).await.unwrap().unwrap();
        });
        sim.blocking_client("cid", || {
            tokio::runtime::Runtime::new().unwrap().block_on(std::future::pending())
        });
    });

    let waiters = Vec::from_iter(lines.iter().filter_map(|line| Some(line.split_once(" waits for ")?.0)));
    assert_eq!(waiters, ["the blocking job of bob", "the main thread of cid"], "{lines:?}");
}

/// Two futures of one thread take a lock of `std`. The first keeps it across an `await`, unless it is corrected.
fn guard_across_await(is_fixed: bool) -> Simulation {
    #[inline(never)]
    fn count(total: &Mutex<u8>) {
        *total.lock().unwrap() += 1;
    }

    alone(move || async move {
        let total = Mutex::new(0);
        let slow = async {
            let _guard = (!is_fixed).then(|| total.lock().unwrap());
            pause(SECOND).await;
        };
        tokio::join!(biased; slow, async { count(&total) });
    })
}

#[test]
fn a_guard_across_an_await_is_a_deadlock_at_once() {
    // The threads of other tests could hold the lock, for all that the simulation knows.
    in_a_new_process(|| {
        let outcome = guard_across_await(false).fails_with("app never finishes").check();
        assert!(!outcome.lines().iter().any(|line| line.contains("stall_limit")), "{:?}", outcome.lines());

        let last = steps(guard_across_await(false), "app never finishes").pop().unwrap();
        assert_eq!(
            effects(&last),
            ["blocked the main thread of app, waiting for a lock or a channel in count"]
        );
        guard_across_await(true).deviations(1).check();
    });
}

#[test]
fn a_deadlock_waits_once_for_an_outside_thread_that_may_still_act() {
    let (_sender, receiver) = mpsc::channel::<()>();
    std::thread::spawn(move || receiver.recv_timeout(Duration::from_secs(3_600)));

    let simulation = guard_across_await(false).stall_limit(3 * SECOND);
    let lines = simulation.fails_with("app never finishes").check().lines();
    assert!(lines.iter().any(|line| line.contains("raise that if one needs longer")), "{lines:?}");
}

#[test]
fn a_file_change_shows_the_function_that_makes_it() {
    #[inline(never)]
    fn append(mut log: &File) {
        log.write_all(b"x").unwrap();
    }

    let simulation = simulation_of(|sim| {
        fs::write(folder("app").join("log"), "").unwrap();
        sim.blocking_client("app", || {
            append(&File::options().append(true).open(folder("app").join("log")).unwrap());
            panic!("planted");
        });
    });
    let effects = Vec::from_iter(steps(simulation, "planted").iter().flat_map(effects));
    let writes = Vec::from_iter(effects.iter().filter(|effect| effect.starts_with("writes")));
    assert_eq!(writes, ["writes log in append"], "{effects:?}");
}

#[test]
fn an_early_step_of_a_long_run_shows_its_line_in_the_terminal() {
    // Unlike a call, an event has a line even without debug information.
    const LINE: u32 = line!() + 2;
    let simulation = alone(|| async {
        tracing::info!("the cause");
        for _ in 0..30 {
            pause(SECOND).await;
        }
        panic!("planted");
    });
    let trace = simulation.clone().fails_with("planted").check().results.remove(0).trace.unwrap();

    let replayed = catch_unwind(AssertUnwindSafe(|| simulation.clone().replay(trace)));
    let checked = catch_unwind(AssertUnwindSafe(|| drop(simulation.check())));
    for panic in [replayed, checked] {
        let message = panic.unwrap_err().downcast::<String>().unwrap();
        let mut lines = message.lines().skip_while(|line| !line.ends_with("app starts at 0 s"));
        assert!(lines.nth(1).unwrap().ends_with(&format!("explanations.rs:{LINE}")), "{message}");
    }
}

/// The stacks of these jobs do not tell who has spawned them, as with `tokio::fs`.
mod jobs {
    use quorate_tokio::folder;
    use std::fs::File;
    use tokio::task::{JoinHandle, spawn_blocking};

    fn create(name: &str) -> impl FnOnce() + use<> {
        let path = folder("app").join(name);
        move || drop(File::create(path))
    }

    #[inline(never)]
    fn save_index() -> JoinHandle<()> {
        spawn_blocking(create("index"))
    }

    #[inline(never)]
    fn save_table() -> JoinHandle<()> {
        spawn_blocking(create("table"))
    }

    /// The first round starts threads, and the second wakes them. One thread then takes several jobs.
    pub(super) async fn save_all() {
        for _ in 0..2 {
            let task = tokio::spawn(async { create("task")() });
            drop(tokio::join!(spawn_blocking(|| ()), save_index(), save_table(), task));
        }
        panic!("planted");
    }
}

#[test]
fn a_blocking_job_shows_the_function_that_has_spawned_it_and_never_another() {
    let spawners = |simulation: Simulation| {
        let mut found = Vec::new();
        for step in steps(simulation, "planted") {
            let effects =
                step.extra.get("effects").into_iter().flat_map(|effects| effects.as_array().unwrap());
            for effect in effects.filter(|effect| effect["method"] == "opens") {
                let callers = effect["callers"].to_string();
                let spawner = ["save_index", "save_table"].into_iter().find(|name| callers.contains(name));
                found.push(format!(
                    "{} by {}",
                    effect["text"].as_str().unwrap(),
                    spawner.unwrap_or("nobody")
                ));
            }
        }
        found.sort();
        found.dedup();
        found
    };
    let in_own_runtime = |threads: usize| {
        let runtime =
            move || tokio::runtime::Builder::new_multi_thread().max_blocking_threads(threads).build();
        simulation_of(move |sim| {
            sim.blocking_client("app", move || runtime().unwrap().block_on(jobs::save_all()))
        })
    };

    let expected = ["index by save_index", "table by save_table", "task by nobody"];
    assert_eq!(spawners(alone(jobs::save_all)), expected);
    assert_eq!(spawners(in_own_runtime(8)), expected);
    // A full pool queues the last job without any call.
    assert_eq!(spawners(in_own_runtime(2)), ["index by save_index", "table by nobody", "task by nobody"]);
}

#[test]
fn a_send_shows_the_function_that_makes_it() {
    let simulation = simulation_of(|sim| {
        sim.host("db", echo);
        sim.client("app", async { assert!(call_once(1).await.is_err(), "planted") });
    });
    let effects = Vec::from_iter(steps(simulation, "planted").iter().flat_map(effects));
    assert_eq!(effects, ["sends 1 byte in call", "sends 1 byte in echo"]);
}

#[test]
fn a_runtime_that_waits_for_its_tasks_shows_no_line() {
    #[tokio::main]
    async fn main() {
        pause(SECOND).await;
        std::thread::sleep(SECOND);
        std::process::abort();
    }
    let simulation = simulation_of(|sim| sim.blocking_client("app", main));
    let effects = Vec::from_iter(steps(simulation, "aborts").iter().flat_map(effects));
    assert_eq!(effects, ["waits for the end of a sleep in main"]);
}

/// What the step of a power cut says after `work`. The disk starts with the files `index` and `old`.
fn damage(work: fn(&Path)) -> String {
    let simulation = simulation_of(move |sim| {
        fs::write(folder("db").join("index"), [0; 2_000]).unwrap();
        fs::write(folder("db").join("old"), "old").unwrap();
        sim.host("db", move || async move { work(&folder("db")) });
        sim.client("app", async {
            cut_power("db");
            panic!("planted");
        });
    });

    let crash = steps(simulation, "planted").into_iter().find(|step| step.kind == "crash").unwrap();
    crash.label.strip_prefix("db crashes at 0 s").unwrap().trim_start_matches("; ").to_owned()
}

#[test]
fn a_power_cut_names_each_damaged_file_and_what_it_has_lost() {
    fn index(disk: &Path) -> File {
        File::options().write(true).open(disk.join("index")).unwrap()
    }
    fn write_tables(disk: &Path) {
        for name in ["table-1", "manifest", "table-2"] {
            let mut file = File::create(disk.join(name)).unwrap();
            file.write_all(b"abc").unwrap();
            if name != "manifest" {
                file.sync_all().unwrap();
            }
        }
        sync_dir(disk).unwrap();
    }

    assert_eq!(damage(|_| ()), "");
    assert_eq!(damage(write_tables), "manifest shrinks from 3 bytes to 0");
    assert_eq!(damage(|disk| index(disk).set_len(5).unwrap()), "index grows back from 5 bytes to 2000");
    assert_eq!(
        damage(|disk| index(disk).write_all_at(&[1; 600], 500).unwrap()),
        "index loses what was written to its bytes 500..1100"
    );
    assert_eq!(
        damage(|disk| fs::rename(disk.join("old"), disk.join("new")).unwrap()),
        "new is gone, because its name was not synced; old is back, because its removal was not synced"
    );
    assert_eq!(
        damage(|disk| fs::write(disk.join("new"), "")
            .and(fs::rename(disk.join("new"), disk.join("old")))
            .unwrap()),
        "old is the earlier file again, because its name was not synced"
    );
}

#[test]
fn a_power_cut_of_the_search_names_its_damage_too() {
    let simulation = simulation_of(|sim| {
        fs::write(folder("db").join("log"), "").unwrap();
        let mut starts = 0;
        sim.blocking_host("db", move || {
            starts += 1;
            assert!(starts == 1 || fs::read(folder("db").join("log")).unwrap() != [0], "a hole");
            fs::write(folder("db").join("log"), "x").unwrap();
            std::thread::park();
        });
        sim.client("app", pause(SECOND));
    });

    let steps = steps(simulation.power_cuts(1), "a hole");
    let is_explained =
        |step: &TraceStep| step.label.ends_with("; log loses what was written to its bytes 0..1");
    assert!(steps.iter().any(is_explained), "{steps:?}");
}
