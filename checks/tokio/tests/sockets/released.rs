//! The traces and exported tests of an earlier release fail for as long as their defects remain.
//!
//! Each folder in `data` has the files that its commit wrote for the programs below. They are never written
//! again. The programs have no waivers, which a replay does not need.

use crate::programs::{SECOND, call_once, echo, pause, stale_answer_after};
use crate::simulation_of;
use crate::switches::two_kinds_of_waiter;
use crate::threads::{logging_service, racing_counter};
use quorate::trace::Trace;
use quorate_tokio::{Simulation, folder};
use std::cell::Cell;
use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom, Write};
use std::os::fd::AsRawFd;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use tokio::time::timeout;

struct Defect {
    name: &'static str,
    symptom: &'static str,
    /// The flag selects the corrected program.
    simulation: fn(bool) -> Simulation,
    /// Whether its run can still happen, step by step. Then it must fail without a search.
    is_unchanged: bool,
}

const DEFECTS: [Defect; 11] = [
    Defect { name: "stale-answer", symptom: "an old answer", simulation: stale_answer, is_unchanged: true },
    Defect { name: "missing-sync", symptom: "a lost write", simulation: missing_sync, is_unchanged: true },
    Defect { name: "lost-update", symptom: "a lost update", simulation: racing_counter, is_unchanged: true },
    Defect { name: "few-attempts", symptom: "gives up", simulation: few_attempts, is_unchanged: true },
    Defect {
        name: "job-or-timer",
        symptom: "the job is first",
        simulation: job_or_timer,
        is_unchanged: false,
    },
    Defect { name: "wrong-waiter", symptom: "never finishes", simulation: wrong_waiter, is_unchanged: false },
    Defect { name: "listed-order", symptom: "out of order", simulation: listed_order, is_unchanged: true },
    Defect {
        name: "shared-position",
        symptom: "a wrong byte",
        simulation: shared_position,
        is_unchanged: true,
    },
    Defect {
        name: "split-record",
        symptom: "half of a record",
        simulation: split_record,
        is_unchanged: true,
    },
    Defect { name: "mapped-file", symptom: "a lost byte", simulation: mapped_file, is_unchanged: true },
    Defect { name: "shared-folder", symptom: "a lost byte", simulation: shared_folder, is_unchanged: false },
];

fn stale_answer(is_fixed: bool) -> Simulation {
    simulation_of(move |sim| stale_answer_after(SECOND, sim, is_fixed)).deviations(1)
}

fn missing_sync(is_fixed: bool) -> Simulation {
    simulation_of(move |sim| logging_service(sim, is_fixed)).deviations(1).power_cuts(1)
}

/// Only a random run finds this one.
fn few_attempts(is_fixed: bool) -> Simulation {
    let simulation = simulation_of(move |sim| {
        sim.host("db", echo);
        sim.client("app", async move {
            for attempt in 0..3 {
                if let Ok(Ok(_)) = timeout(SECOND, call_once(attempt)).await {
                    return;
                }
            }
            assert!(is_fixed, "the client gives up");
        });
    });
    simulation.deviations(0).random_runs(0..50)
}

/// A job ends at the instant of a timer, and the program relies on the timer's task being first.
fn job_or_timer(is_fixed: bool) -> Simulation {
    let simulation = simulation_of(move |sim| {
        sim.client("app", async move {
            let (events, order) = mpsc::channel();
            let ticks = events.clone();
            let timer = tokio::spawn(async move {
                pause(SECOND).await;
                ticks.send("timer").unwrap();
            });
            tokio::task::spawn_blocking(|| std::thread::sleep(SECOND)).await.unwrap();
            events.send("job").unwrap();
            timer.await.unwrap();
            assert!(is_fixed || order.recv().unwrap() == "timer", "the job is first");
        });
    });
    simulation.deviations(1)
}

fn wrong_waiter(is_fixed: bool) -> Simulation {
    two_kinds_of_waiter(2, is_fixed).deviations(1)
}

/// The default run fails, because it lists the newest file first.
fn listed_order(is_fixed: bool) -> Simulation {
    let main = move || {
        for name in ["1", "2"] {
            fs::write(folder("app").join(name), "").unwrap();
        }
        let first = fs::read_dir(folder("app")).unwrap().next().unwrap().unwrap();
        assert!(is_fixed || first.file_name() == "1", "out of order");
    };
    simulation_of(move |sim| sim.blocking_client("app", main)).deviations(0)
}

/// The deviation is at a read that follows a listing.
fn shared_position(is_fixed: bool) -> Simulation {
    let main = move || {
        let [path, other] = ["data", "other"].map(|name| folder("app").join(name));
        fs::write(&path, [0, 1, 2]).and(fs::write(other, "")).unwrap();
        let shared = File::open(&path).unwrap();
        let read = |offset: u8| {
            assert_eq!(fs::read_dir(folder("app")).unwrap().count(), 2);
            let mut file = if is_fixed { &File::open(&path).unwrap() } else { &shared };
            let mut byte = [0];
            file.seek(SeekFrom::Start(offset.into())).and(file.read_exact(&mut byte)).unwrap();
            assert_eq!(byte, [offset], "a wrong byte");
        };
        std::thread::scope(|scope| {
            scope.spawn(|| read(1));
            read(0);
        });
    };
    simulation_of(move |sim| sim.blocking_client("app", main)).deviations(1)
}

/// A record takes two writes of several pages each, and recovery trusts the log.
fn split_record(is_fixed: bool) -> Simulation {
    let simulation = simulation_of(move |sim| {
        sim.blocking_host("db", move || {
            let mut log = File::options().create(true).append(true).open(folder("db").join("log")).unwrap();
            assert!(is_fixed || log.metadata().unwrap().len().is_multiple_of(12_000), "half of a record");
            log.write_all(&[1; 6_000]).and(log.write_all(&[2; 6_000])).unwrap();
        });
        sim.blocking_client("app", || std::thread::sleep(2 * SECOND));
    });
    simulation.deviations(1).kills(2)
}

/// The server `writer` stores a byte in the folder of `db`, after it has called `prepare` with the file.
fn stored_byte(writer: &'static str, prepare: fn(&File), is_fixed: bool) -> Simulation {
    let simulation = simulation_of(move |sim| {
        let path = folder("db").join("data");
        fs::write(&path, [0]).unwrap();
        let (confirm, confirmed) = mpsc::channel();
        let mut is_stored = false;
        for name in ["db", "guest"] {
            let path = path.clone();
            let confirm = confirm.clone();
            sim.blocking_host(name, move || {
                if name == writer && !is_stored {
                    let mut file = File::options().read(true).write(true).open(&path).unwrap();
                    prepare(&file);
                    file.write_all(&[7]).unwrap();
                    if is_fixed {
                        file.sync_data().unwrap();
                    }
                    is_stored = confirm.send(()).is_ok();
                }
                std::thread::park();
            });
        }
        sim.blocking_client("app", move || {
            std::thread::sleep(2 * SECOND);
            assert!(confirmed.try_recv().is_err() || fs::read(path).unwrap() == [7], "a lost byte");
        });
    });
    simulation.deviations(1).power_cuts(1)
}

#[allow(unsafe_code, reason = "maps a file")]
fn mapped_file(is_fixed: bool) -> Simulation {
    let map = |file: &File| {
        // SAFETY: the call creates a new mapping.
        unsafe {
            libc::mmap(std::ptr::null_mut(), 1, libc::PROT_WRITE, libc::MAP_SHARED, file.as_raw_fd(), 0)
        };
    };
    stored_byte("db", map, is_fixed)
}

fn shared_folder(is_fixed: bool) -> Simulation {
    stored_byte("guest", |_| (), is_fixed)
}

impl Defect {
    fn file(&self, extension: &str) -> PathBuf {
        // Two packages at different depths below `checks` compile these tests.
        let packages = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
        let mut folders = packages.map(|package| package.join("tokio/tests/sockets/data"));
        let commits = fs::read_dir(folders.find(|folder| folder.is_dir()).unwrap()).unwrap();
        let mut stems = commits.map(|commit| commit.unwrap().path().join(self.name));
        stems.find(|stem| stem.with_extension("itf.json").exists()).unwrap().with_extension(extension)
    }

    /// The steps that its exported test lists, which are the tokens of its trace.
    fn exported_steps(&self) -> Vec<String> {
        let Ok(source) = fs::read_to_string(self.file("exported")) else {
            let steps = Trace::load(&self.file("itf.json")).unwrap().harness.unwrap().steps;
            return steps.into_iter().map(|step| step.token).collect();
        };
        assert!(source.contains(r#"0, "assertions", &steps"#), "{source}");
        let lines = source.lines().filter_map(|line| line.trim().strip_prefix('"'));
        lines.map(|line| line.split('"').next().unwrap().to_owned()).collect()
    }

    /// `replay` must fail with the symptom, and pass once the program is corrected.
    #[track_caller]
    fn assert_caught_by(&self, replay: impl Fn(Simulation)) {
        let mut defective = (self.simulation)(false);
        if self.is_unchanged && !cfg!(tokio_unstable) {
            defective = defective.max_runs(0);
        }

        let panic = catch_unwind(AssertUnwindSafe(|| replay(defective))).expect_err(self.name);
        let message = panic.downcast_ref::<String>().unwrap();
        assert!(message.contains(self.symptom), "{}: {message}", self.name);
        replay((self.simulation)(true));
    }
}

#[test]
fn stored_traces_still_fail() {
    for defect in &DEFECTS {
        defect.assert_caught_by(|simulation| simulation.replay(defect.file("itf.json")));
    }
}

#[test]
fn exported_tests_still_fail() {
    thread_local!(static CHECKED: Cell<Option<Simulation>> = const { Cell::new(None) });

    for defect in &DEFECTS {
        let steps = defect.exported_steps();
        let steps = Vec::from_iter(steps.iter().map(String::as_str));
        assert!(steps.len() > 2, "{steps:?}");

        defect.assert_caught_by(|simulation| {
            CHECKED.set(Some(simulation));
            quorate::test::replay_in(|| CHECKED.take().unwrap().check(), 0, "assertions", &steps);
        });
    }
}
