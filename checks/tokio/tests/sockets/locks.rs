//! Processes that meet in the file system: races for a lock file, and the locks of `flock` and `fcntl`.

#![allow(unsafe_code, reason = "calls `fcntl`")]

use crate::programs::{SECOND, pause};
use crate::{Seen, results, simulation_of};
use quorate_tokio::{Setup, folder, kill};
use std::cell::Cell;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Seek, SeekFrom, Write};
use std::os::fd::AsRawFd;
use std::path::Path;
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::thread::{park, sleep};
use std::time::Instant;

/// Takes a lock file in the folder of `a`. The defective program looks before it creates the file.
fn contend(holders: &Cell<u8>, is_fixed: bool) {
    let path = folder("a").join("lock");
    let is_taken =
        if is_fixed { File::create_new(path).is_ok() } else { !path.exists() && File::create(path).is_ok() };
    holders.set(holders.get() + u8::from(is_taken));
    assert!(holders.get() < 2, "two holders");
}

#[test]
fn processes_that_start_together_race_for_a_lock_file() {
    type Add = fn(&mut Setup, &str, Rc<dyn Fn()>);
    let kinds: [Add; 5] = [
        |sim, name, work| sim.blocking_host(name, move || work()),
        |sim, name, work| sim.blocking_client(name, move || work()),
        |sim, name, work| sim.client(name, async move { work() }),
        |sim, name, work| {
            sim.host(name, move || {
                work();
                async {}
            })
        },
        // Their timers are due together.
        |sim, name, work| {
            sim.client(name, async move {
                pause(SECOND).await;
                work();
            })
        },
    ];

    for add in kinds {
        let simulation = |is_fixed: bool| {
            simulation_of(move |sim| {
                let holders = Cell::new(0);
                let work = Rc::new(move || contend(&holders, is_fixed));
                add(sim, "a", work.clone());
                add(sim, "b", work);
                sim.client("clock", async {});
            })
        };
        simulation(false).deviations(1).fails_with("two holders").check();
        simulation(false).deviations(0).random_runs(0..200).fails_with("two holders").check();
        simulation(true).check();
    }
}

#[test]
fn processes_with_folders_of_their_own_cost_no_runs() {
    let simulation = simulation_of(|sim| {
        for name in ["a", "b"] {
            sim.blocking_host(name, move || fs::write(folder(name).join("data"), "text").unwrap());
        }
        sim.blocking_client("app", || {
            sleep(SECOND);
            assert!(folder("a").join("data").exists());
        });
    });
    assert_eq!(simulation.deviations(1).check().results[0].triggers, 1);
}

fn open(path: &Path) -> File {
    File::options().read(true).write(true).create(true).truncate(false).open(path).unwrap()
}

fn range(kind: i32, start: i64, length: i64) -> libc::flock {
    libc::flock { l_type: kind as i16, l_whence: 0, l_start: start, l_len: length, l_pid: 0 }
}

fn control(file: &File, command: i32, mut range: libc::flock) -> io::Result<libc::flock> {
    // SAFETY: the range is writable.
    match unsafe { libc::fcntl(file.as_raw_fd(), command, &raw mut range) } {
        0 => Ok(range),
        _ => Err(io::Error::last_os_error()),
    }
}

/// Each waits for an exclusive lock on the whole file.
const WAITING_LOCKS: [fn(&File); 3] = [
    |file| file.lock().unwrap(),
    |file| _ = control(file, libc::F_SETLKW, range(libc::F_WRLCK, 0, 0)).unwrap(),
    |file| _ = control(file, libc::F_OFD_SETLKW, range(libc::F_WRLCK, 0, 0)).unwrap(),
];

#[test]
fn a_lock_that_waits_excludes_other_hosts_even_across_crashes() {
    let simulation = |lock: fn(&File)| {
        let simulation = simulation_of(move |sim| {
            let path = folder("a").join("owner");
            for name in ["a", "b"] {
                let path = path.clone();
                sim.blocking_host(name, move || {
                    let file = open(&path);
                    sleep(SECOND / 4);
                    lock(&file);
                    fs::write(path.with_extension("name"), name).unwrap();
                    sleep(SECOND);
                    assert_eq!(fs::read_to_string(path.with_extension("name")).unwrap(), name, "two holders");
                    drop(file);
                    fs::write(folder(name).join("done"), "").unwrap();
                });
            }
            sim.blocking_client("app", || {
                while !["a", "b"].iter().all(|name| folder(name).join("done").exists()) {
                    sleep(10 * SECOND);
                }
            });
        });
        simulation.deviations(1).kills(1).allow_shared_statics().max_delay(SECOND / 4).downtime(SECOND / 4)
    };

    simulation(|_| ()).fails_with("two holders").check();
    for lock in WAITING_LOCKS {
        simulation(lock).check();
    }
}

#[test]
fn a_wait_for_a_lock_ends_when_its_holder_is_killed_and_not_before() {
    for lock in WAITING_LOCKS {
        let program = move |sim: &mut Setup, seen: Seen, kills: bool| {
            sim.blocking_host("db", move || {
                let file = open(&folder("db").join("lock"));
                lock(&file);
                park();
            });
            sim.blocking_client("app", move || {
                let start = Instant::now();
                lock(&open(&folder("db").join("lock")));
                seen.add(format!("{:?}", start.elapsed()));
            });
            sim.blocking_client("operator", move || {
                sleep(5 * SECOND);
                if kills {
                    kill("db");
                }
            });
        };
        assert_eq!(
            results(|it| it.deviations(0).allow_shared_statics(), move |sim, seen| program(sim, seen, true)),
            ["5s"]
        );
        let stuck = simulation_of(move |sim| program(sim, Seen::default(), false));
        stuck.fails_with("app never finishes").check();
    }
}

#[test]
fn c_code_that_holds_a_mutex_locks_for_all_hosts_and_still_waits_for_others() {
    fn lock_as_sqlite_does(file: &File) {
        let mut mutex = libc::PTHREAD_MUTEX_INITIALIZER;
        // SAFETY: the mutex is initialised, and this thread unlocks it.
        unsafe {
            libc::pthread_mutex_lock(&raw mut mutex);
            WAITING_LOCKS[1](file);
            libc::pthread_mutex_unlock(&raw mut mutex);
        }
    }

    for (first, wait) in [(lock_as_sqlite_does as fn(&File), "0ns"), (WAITING_LOCKS[1], "1s")] {
        let program = move |sim: &mut Setup, seen: Seen| {
            sim.blocking_host("db", move || {
                let file = open(&folder("db").join("lock"));
                first(&file);
                sleep(SECOND);
            });
            sim.blocking_client("app", move || {
                let start = Instant::now();
                lock_as_sqlite_does(&open(&folder("db").join("lock")));
                seen.add(format!("{:?}", start.elapsed()));
            });
        };
        assert_eq!(results(|it| it.deviations(0), program), [wait]);
    }
}

/// A process with two descriptors of one file, of which the second is read-only.
struct Locker([File; 2]);

impl Locker {
    fn new(path: &Path) -> Locker {
        Locker([open(path), File::open(path).unwrap()])
    }

    /// Makes the call that `seed` draws, and describes its result.
    fn call(&mut self, path: &Path, seed: u64) -> String {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut file = &self.0[usize::from(random.u8(..5) == 0)];
        let kind = random.choice([libc::F_RDLCK, libc::F_WRLCK, libc::F_UNLCK]).unwrap();
        let mut wanted = range(kind, random.i64(0..3), random.i64(0..3));
        if random.bool() {
            file.seek(SeekFrom::Start(1)).unwrap();
            wanted.l_whence = libc::SEEK_CUR as i16;
        }

        let result = match random.u8(..12) {
            // This releases all locks that `F_SETLK` has given the process.
            0 => File::open(path).map(|_| 0),
            1 => Ok(std::mem::replace(self, Locker::new(path))).map(|_| 0),
            2 => control(file, libc::F_OFD_SETLK, wanted).map(|_| 0),
            3..6 => {
                control(file, libc::F_GETLK, wanted).map(|it| u8::from(it.l_type == libc::F_UNLCK as i16))
            }
            _ => control(file, libc::F_SETLK, wanted).map(|_| 0),
        };
        format!("{:?}", result.map_err(|error| error.raw_os_error()))
    }
}

const LOCKED_FILE: &str = "QUORATE_TOKIO_TEST_LOCKED_FILE";

/// Lets two real processes take turns with the calls of `seeds`. Each runs the calling test.
fn real_results(seeds: &[u64]) -> Vec<String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    let mut children = [(); 2].map(|()| {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["--exact", "--nocapture", std::thread::current().name().unwrap()]);
        command.env(LOCKED_FILE, file.path()).stdin(Stdio::piped()).stdout(Stdio::null());
        let mut child = command.stderr(Stdio::piped()).spawn().unwrap();
        let answers = BufReader::new(child.stderr.take().unwrap()).lines();
        (child, answers)
    });

    let mut results = Vec::new();
    for (index, seed) in seeds.iter().enumerate() {
        let (child, answers) = &mut children[index % 2];
        writeln!(child.stdin.as_ref().unwrap(), "{seed}").unwrap();
        results.push(answers.next().unwrap().unwrap());
    }
    for (mut child, _) in children {
        assert!(child.wait().unwrap().success());
    }
    results
}

#[test]
fn drawn_range_locks_of_two_hosts_have_the_results_of_two_real_processes() {
    if let Some(path) = std::env::var_os(LOCKED_FILE) {
        let mut locker = Locker::new(path.as_ref());
        for line in io::stdin().lines() {
            eprintln!("{}", locker.call(path.as_ref(), line.unwrap().parse().unwrap()));
        }
        return;
    }

    let first = std::env::var("QUORATE_SEED").map_or(fastrand::u32(..).into(), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={first}");
    let mut random = fastrand::Rng::with_seed(first);
    let seeds = Vec::from_iter((0..400).map(|_| random.u64(..)));
    let real = real_results(&seeds);

    let simulation = simulation_of(move |sim| {
        for (name, own) in [("a", 0), ("b", 1)] {
            let calls = Vec::from_iter(seeds.iter().copied().zip(real.clone()).enumerate());
            sim.blocking_client(name, move || {
                let path = folder("a").join("data");
                let mut locker = Locker::new(&path);
                for (index, (seed, real)) in calls {
                    if index % 2 == own {
                        assert_eq!(locker.call(&path, seed), real, "call {index}");
                    }
                    sleep(SECOND);
                }
            });
        }
    });
    simulation.deviations(0).check();
}

#[test]
fn a_conflicting_range_lock_names_the_process_of_its_host() {
    let simulation = simulation_of(|sim| {
        let ids = Rc::new([Cell::new(0), Cell::new(0)]);
        for (name, byte) in [("a", 0), ("b", 1)] {
            let ids = Rc::clone(&ids);
            sim.blocking_host(name, move || {
                let file = open(&folder("a").join("lock"));
                control(&file, libc::F_SETLK, range(libc::F_WRLCK, byte, 1)).unwrap();
                ids[byte as usize].set(std::process::id().cast_signed());
                park();
            });
        }
        sim.blocking_client("app", move || {
            let file = open(&folder("a").join("lock"));
            let holder = |byte| control(&file, libc::F_GETLK, range(libc::F_WRLCK, byte, 1)).unwrap().l_pid;
            assert_eq!([0, 1].map(holder), ids.each_ref().map(Cell::get));
        });
    });
    simulation.deviations(0).check();
}
