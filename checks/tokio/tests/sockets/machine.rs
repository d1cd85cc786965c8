//! Listings, file times, process ids and the wall clock are those of the simulation, and not of the real
//! machine.

use crate::programs::{SECOND, call_once, echo, pause};
use crate::{Seen, results, simulation_of};
use quorate_tokio::{Setup, Simulation, cut_power, folder, kill, reached, restart};
use rustix::fs::{AtFlags, CWD, Dir, StatxFlags, Timespec, Timestamps, UTIME_NOW, UTIME_OMIT};
use rustix::process::{Pid, test_kill_process};
use std::fs::{self, File, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::thread::{park, sleep};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

const START: u64 = 1_700_000_000;

/// A simulation of one client, which gets its folder.
fn on_disk(main: impl Fn(&Path) + Copy + Send + Sync + 'static) -> Simulation {
    simulation_of(move |sim| sim.blocking_client("app", move || main(&folder("app")))).deviations(1)
}

fn names(directory: &Path) -> Vec<String> {
    fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
}

fn create(directory: &Path, names: &[&str]) {
    for name in names {
        fs::write(directory.join(name), "").unwrap();
    }
}

#[test]
fn both_assumptions_about_the_order_of_a_listing_are_found() {
    let recovery = |arrange: fn(&mut [String])| {
        on_disk(move |disk| {
            create(disk, &["1", "2", "3"]);
            let mut segments = names(disk);
            arrange(&mut segments);
            assert_eq!(segments, ["1", "2", "3"], "out of order");
        })
    };
    recovery(|_| ()).fails_with("out of order").check();
    recovery(<[_]>::sort).check();

    let backwards = recovery(<[_]>::reverse);
    backwards.clone().deviations(0).random_runs(0..100).fails_with("out of order").check();
    let trace = backwards.clone().fails_with("out of order").check().results.remove(0).trace.unwrap();
    let panic = catch_unwind(AssertUnwindSafe(|| backwards.max_runs(0).replay(trace))).unwrap_err();
    assert!(panic.downcast_ref::<String>().unwrap().contains("out of order"));
}

#[test]
fn only_a_listing_of_a_changed_directory_costs_a_run() {
    let runs = |simulation: Simulation| simulation.check().results[0].triggers;
    let unlisted = runs(on_disk(|disk| create(disk, &["b", "c", "a"])));
    let listed = runs(on_disk(|disk| {
        create(disk, &["b"]);
        assert_eq!(names(disk), ["b"]);
        create(disk, &["c", "a"]);
        assert_eq!(names(disk), names(disk));

        let mut stream = Dir::new(File::open(disk).unwrap()).unwrap();
        assert_eq!(stream.by_ref().count(), 5);
        stream.rewind();
        let second = stream.nth(1).unwrap().unwrap();
        assert_eq!(stream.by_ref().count(), 3);
        stream.seek(second.offset()).unwrap();
        assert_eq!(stream.count(), 3);
    }));
    assert_eq!(listed, unlisted + 1);
}

#[test]
fn a_sweeper_that_removes_an_old_upload_in_use_is_found() {
    let sweeper = |is_fixed: bool| {
        on_disk(move |disk| {
            create(disk, &["abandoned", "in use"]);
            sleep(61 * SECOND);
            create(disk, &["young"]);
            for name in names(disk) {
                let age = disk.join(&name).metadata().unwrap().modified().unwrap().elapsed();
                if age.is_ok_and(|age| age > 60 * SECOND) && !(is_fixed && name == "in use") {
                    fs::remove_file(disk.join(name)).unwrap();
                    reached("swept");
                }
            }
            assert!(disk.join("in use").exists() && disk.join("young").exists(), "a lost upload");
        })
    };
    sweeper(false).fails_with("a lost upload").check();
    sweeper(true).sometimes("swept").check();
}

/// Says after each of some drawn calls which modification times it has set: to the present, or to a given
/// second.
fn modifications(disk: &Path, seed: u64) -> Vec<String> {
    let mut random = fastrand::Rng::with_seed(seed);
    let paths = ["a", "b", "sub/a", "sub", "."].map(|name| disk.join(name));
    let mut transcript = Vec::new();
    for _ in 0..100 {
        for (path, second) in paths.iter().zip(1..) {
            let _ = File::open(path).and_then(|file| file.set_modified(UNIX_EPOCH + second * SECOND));
        }

        let [path, other] = [(); 2].map(|()| &paths[random.usize(..3)]);
        let open = || File::options().append(true).create(true).open(path);
        let touch = |tv_nsec| {
            let last_access = Timespec { tv_sec: 9, tv_nsec: 0 };
            let times = Timestamps { last_access, last_modification: Timespec { tv_sec: 9, tv_nsec } };
            rustix::fs::utimensat(CWD, path, &times, AtFlags::empty()).map_err(std::io::Error::from)
        };
        let call = random.u8(..11);
        let result = match call {
            0 => fs::write(path, "text"),
            1 => open().map(drop),
            2 => open().and_then(|mut file| std::io::Write::write_all(&mut file, b"more")),
            3 => open().and_then(|file| file.set_len(file.metadata()?.len() + 1)),
            4 => fs::rename(path, other),
            5 => fs::hard_link(path, other),
            6 => fs::remove_file(path),
            7 => fs::create_dir(&paths[3]).or_else(|_| fs::remove_dir(&paths[3])),
            8 => fs::set_permissions(path, Permissions::from_mode(0o600)),
            9 => touch(random.choice([0, UTIME_NOW, UTIME_OMIT]).unwrap()),
            _ => fs::read(path).map(drop),
        };

        let now = UNIX_EPOCH.elapsed().unwrap().as_secs().cast_signed();
        let show = |time: i64| if time.abs_diff(now) < 3_600 { "now".to_owned() } else { time.to_string() };
        let times = paths.each_ref().map(|path| path.metadata().ok().map(|file| show(file.mtime())));
        transcript.push(format!("call {call}: {} {times:?}", result.is_ok()));
    }
    transcript
}

#[test]
fn drawn_calls_change_the_same_times_as_on_linux() {
    let first = std::env::var("QUORATE_SEED").map_or(fastrand::u32(..).into(), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={first}");
    for seed in first..first + 10 {
        let real = modifications(tempfile::tempdir().unwrap().path(), seed);
        let program = move |sim: &mut Setup, seen: Seen| {
            sim.blocking_client("app", move || seen.add(modifications(&folder("app"), seed).join("\n")));
        };
        let simulated = results(|it| it.deviations(0), program).remove(0);
        for (simulated, real) in simulated.lines().zip(real) {
            assert_eq!(simulated, real, "QUORATE_SEED={seed}");
        }
    }
}

#[test]
fn every_call_reports_the_times_of_a_file_that_a_power_cut_has_restored() {
    let simulation = simulation_of(|sim| {
        create(&folder("db"), &["log"]);
        sim.blocking_host("db", || {
            sleep(SECOND);
            let path = folder("db").join("log");
            fs::write(&path, "text").and(File::open(&path).unwrap().sync_all()).unwrap();
            fs::remove_file(path).unwrap();
            park();
        });
        sim.blocking_client("app", || {
            sleep(5 * SECOND);
            cut_power("db");

            let path = folder("db").join("log");
            let file = File::open(&path).unwrap();
            assert_eq!(file.metadata().unwrap().created().unwrap(), UNIX_EPOCH + Duration::from_secs(START));
            let seconds = [
                path.metadata().unwrap().mtime(),
                rustix::fs::stat(&path).unwrap().st_mtime,
                rustix::fs::lstat(&path).unwrap().st_mtime,
                rustix::fs::fstat(&file).unwrap().st_mtime,
                rustix::fs::statat(CWD, &path, AtFlags::empty()).unwrap().st_ctime,
                rustix::fs::statx(CWD, &path, AtFlags::empty(), StatxFlags::MTIME).unwrap().stx_mtime.tv_sec,
            ];
            assert_eq!(seconds.map(i64::cast_unsigned), [START + 1; 6]);
        });
    });
    simulation.deviations(0).allow_shared_statics().check();
}

#[test]
fn a_lock_file_with_a_process_id_is_stale_only_after_a_crash() {
    let probes: [fn(i32) -> bool; 3] = [
        |id| test_kill_process(Pid::from_raw(id).unwrap()).is_ok(),
        |id| Path::new(&format!("/proc/{id}")).exists(),
        |id| fs::read(format!("/proc/{id}/cmdline")).is_ok(),
    ];
    for is_running in probes {
        let is_locked =
            move || fs::read_to_string(folder("db").join("lock")).unwrap().parse().is_ok_and(is_running);
        let simulation = simulation_of(move |sim| {
            create(&folder("db"), &["lock"]);
            sim.blocking_host("db", move || {
                assert!(!is_locked(), "another server is running");
                fs::write(folder("db").join("lock"), std::process::id().to_string()).unwrap();
                assert!(is_locked());
                park();
            });
            sim.client("app", pause(SECOND));
        });
        simulation.deviations(1).kills(1).allow_shared_statics().check();
    }
}

#[test]
fn each_start_has_its_own_process_id_which_exec_keeps() {
    let program = |sim: &mut Setup, seen: Seen| {
        let of_client = seen.clone();
        let mut starts = 0;
        sim.blocking_host("db", move || {
            starts += 1;
            seen.add(format!("db {starts}: {}", std::thread::spawn(std::process::id).join().unwrap()));
            if starts == 1 {
                drop(std::process::Command::new(std::env::current_exe().unwrap()).exec());
            }
            park();
        });
        sim.blocking_client("app", move || {
            of_client.add(format!("app: {} of {}", std::process::id(), std::os::unix::process::parent_id()));
            kill("db");
            restart("db");
            sleep(SECOND);
        });
    };
    let expected = ["app: 5000003 of 5000000", "db 1: 5000001", "db 2: 5000001", "db 3: 5000004"];
    assert_eq!(results(|it| it.deviations(0).allow_shared_statics(), program), expected);
}

#[test]
fn successive_readings_of_the_wall_clock_differ() {
    let simulation = simulation_of(|sim| {
        sim.host("db", echo);
        sim.client("app", async {
            let before = UNIX_EPOCH.elapsed().unwrap();
            call_once(1).await.unwrap();
            let after = std::thread::spawn(|| UNIX_EPOCH.elapsed().unwrap()).join().unwrap();
            assert!(before.as_micros() < after.as_micros(), "the earlier write wins");

            for _ in 0..2 {
                let name = UNIX_EPOCH.elapsed().unwrap().as_nanos().to_string();
                File::create_new(folder("app").join(name)).unwrap();
            }
        });
    });
    simulation.deviations(1).check();
}

#[test]
fn the_wall_clock_never_goes_back_and_is_exact_after_time_has_moved() {
    let simulation = on_disk(|_| {
        let start = Instant::now();
        let mut readings = Vec::from_iter((0..2_000).map(|_| SystemTime::now()));
        assert_eq!(start.elapsed(), Duration::ZERO);

        sleep(SECOND / 1_000);
        readings.push(SystemTime::now());
        assert!(readings.is_sorted_by(|earlier, later| earlier < later));
        assert_eq!(readings[2_000], UNIX_EPOCH + Duration::from_secs(START) + SECOND / 1_000);
    });
    simulation.check();
}

#[test]
#[allow(unsafe_code, reason = "calls the C library as C code does")]
fn c_code_sees_the_hosts_clock_and_name() {
    // SAFETY: each call gets a writable buffer, and both names end with a zero.
    let simulation = on_disk(|_| unsafe {
        let mut time: libc::timeval = std::mem::zeroed();
        libc::gettimeofday(&raw mut time, std::ptr::null_mut());
        assert_eq!([time.tv_sec, libc::time(std::ptr::null_mut())].map(i64::cast_unsigned), [START; 2]);

        let mut system: libc::utsname = std::mem::zeroed();
        let mut name = [1; 4];
        assert_eq!([libc::uname(&raw mut system), libc::gethostname(name.as_mut_ptr(), 4)], [0; 2]);
        for name in [name.as_ptr(), system.nodename.as_ptr()] {
            assert_eq!(std::ffi::CStr::from_ptr(name), c"app");
        }
    });
    simulation.check();
}

#[test]
fn a_loop_that_waits_for_a_clock_ends() {
    let spins: [fn(Duration); 2] = [
        |length| {
            let start = Instant::now();
            while start.elapsed() < length {}
        },
        |length| {
            let end = SystemTime::now() + length;
            while SystemTime::now() < end {}
        },
    ];
    for spin in spins {
        for length in [Duration::from_micros(1), Duration::from_millis(3)] {
            let work = move || {
                let start = Instant::now();
                spin(length);
                let end = Instant::now();
                assert!(end - start < length + 2 * SECOND / 1_000);

                // No thread sees an earlier time, and no sleep is cut short.
                assert!(std::thread::spawn(Instant::now).join().unwrap() >= end);
                sleep(SECOND / 1_000);
                assert!(end.elapsed() >= SECOND / 1_000);
            };
            on_disk(move |_| work()).check();
            simulation_of(move |sim| sim.client("app", async move { work() })).deviations(1).check();
        }
    }
}

#[test]
fn readings_of_the_clock_between_polls_take_no_time() {
    let simulation = simulation_of(|sim| {
        sim.client("app", async {
            let start = Instant::now();
            for _ in 0..100 {
                assert!((0..100).all(|_| start.elapsed().is_zero()));
                tokio::task::yield_now().await;
            }
        });
    });
    simulation.deviations(0).check();
}

#[test]
#[allow(unsafe_code, reason = "calls the C library as C code does")]
fn the_system_admits_the_id_and_the_name_of_a_host() {
    let simulation = on_disk(|_| {
        let setting = |name: &str| fs::read_to_string(Path::new("/proc/sys/kernel").join(name)).unwrap();
        let id = std::process::id();
        assert!(id < setting("pid_max").trim_end().parse().unwrap());
        assert_eq!(setting("hostname"), "app\n");

        for probe in [libc::getpgid, libc::getsid] {
            // SAFETY: the call takes no pointer.
            let [own, by_id, other] = [0, id, id + 1].map(|id| unsafe { probe(id.cast_signed()) });
            assert_eq!([by_id, other], [own, -1]);
        }
    });
    simulation.check();
}
