//! Each host is a process of its own: it ends, crashes and has limits without touching the real one.

use crate::programs::{SECOND, pause};
use crate::threads::blocking;
use crate::{Seen, alone, in_a_new_process, results, simulation_of};
use quorate_tokio::{Setup, Simulation, folder};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::process::{Command, abort, exit};
use std::time::Instant;

#[test]
fn a_call_that_a_crash_interrupts_never_returns() {
    let reactions: [fn(&File); 2] =
        [|file| file.sync_all().unwrap_or_else(|_| abort()), |file| while file.sync_all().is_err() {}];
    for sync in reactions {
        let program = move |sim: &mut Setup, seen: Seen| {
            let work = move |seen: &Seen, host: &str| {
                let start = Instant::now();
                let is_restarted = folder(host).join("log").exists();
                sync(&File::create(folder(host).join("log")).unwrap());
                seen.add(format!("{is_restarted} {:?}", start.elapsed()));
            };
            let other = seen.clone();
            sim.host("task", move || {
                let seen = seen.clone();
                async move { work(&seen, "task") }
            });
            sim.blocking_host("thread", move || work(&other, "thread"));
            sim.client("app", pause(SECOND));
        };
        assert_eq!(
            results(|it| it.kills(1).allow_shared_statics().max_delay(SECOND / 1000), program),
            ["false 0ns", "true 0ns"]
        );
    }
}

/// The seconds at which a server starts, if it does `deed` in its first start.
fn starts(deed: fn()) -> Vec<String> {
    let program = move |sim: &mut Setup, seen: Seen| {
        let start = Instant::now();
        let mut count = 0;
        sim.blocking_host("db", move || {
            count += 1;
            seen.add(format!("{count} at {}", start.elapsed().as_secs()));
            let seen = seen.clone();
            std::thread::spawn(move || {
                std::thread::sleep(SECOND / 2);
                seen.add("a thread outlives its process");
            });
            if count == 1 {
                deed();
                panic!("the call has returned");
            }
        });
        sim.client("app", pause(5 * SECOND));
    };
    results(|it| it.deviations(0), program)
}

#[test]
fn exit_ends_only_its_host_and_exec_restarts_it() {
    assert_eq!(starts(|| exit(0)), ["1 at 0"]);
    assert_eq!(starts(|| exit(1)), ["1 at 0", "2 at 1"]);
    assert_eq!(starts(|| drop(Command::new(std::env::current_exe().unwrap()).exec())), ["1 at 0", "2 at 0"]);
}

/// A server that does `deed` in its first `failures` starts.
fn failing_server(failures: u32, deed: fn()) -> Simulation {
    let simulation = simulation_of(move |sim| {
        let mut starts = 0;
        sim.blocking_host("db", move || {
            starts += 1;
            if starts <= failures {
                deed();
            }
        });
        sim.client("app", pause(5 * SECOND));
    });
    simulation.deviations(0)
}

#[test]
fn a_server_that_exits_at_every_start_fails_at_the_time_limit() {
    let message = "the `time_limit` of 600 s is over; db has exited 602 times, last with `exit(2)`";
    in_a_new_process(|| drop(failing_server(u32::MAX, || exit(2)).fails_with(message).check()));
}

#[test]
fn a_server_that_restarts_without_downtime_fails_at_the_limit_of_exits() {
    let simulation = failing_server(u32::MAX, || drop(Command::new(std::env::current_exe().unwrap()).exec()));
    simulation.fails_with("db has exited 1000 times, last with `exec`").check();
}

#[test]
fn the_time_limit_spares_a_single_exit_and_a_delayed_restart() {
    failing_server(1, || exit(2)).downtime(60 * SECOND).time_limit(10 * SECOND).check();
    failing_server(3, || exit(2)).time_limit(10 * SECOND).deviations(1).check();
}

#[test]
fn a_client_finishes_or_fails_with_its_status() {
    alone(|| async { exit(0) }).check();
    blocking(|| exit(3)).fails_with("app exits with the status 3").check();
    blocking(|| abort()).fails_with("app aborts").check();
}

#[test]
fn limits_and_space_are_the_hosts_own() {
    let real = getrlimit(Resource::Nofile);
    let simulation = blocking(|| {
        assert_eq!(getrlimit(Resource::Nofile).current, Some(1024));
        let low = Rlimit { current: Some(7), maximum: Some(7) };
        setrlimit(Resource::Nofile, low).unwrap();
        assert_eq!(getrlimit(Resource::Nofile), low);

        let volume = rustix::fs::statvfs(folder("app")).unwrap();
        assert_eq!(volume.f_bavail * volume.f_frsize, 64 << 30);
        let file = File::create(folder("app").join("reserve")).unwrap();
        rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::empty(), 0, 1 << 24).unwrap();
        assert_eq!([file.metadata().unwrap().len(), file.metadata().unwrap().blocks()], [1 << 24, 0]);
    });
    simulation.check();
    assert_eq!(getrlimit(Resource::Nofile), real);
}

#[test]
fn many_stopped_threads_leave_only_the_files_of_the_first_and_the_last_run_open() {
    let roots = Seen::default();
    let seen = roots.clone();
    let simulation = simulation_of(move |sim| {
        seen.add(folder("db").display());
        sim.blocking_host("db", || {
            let _file = File::create(folder("db").join("log")).unwrap();
            std::thread::park();
        });
        sim.client("app", async {});
    });
    simulation.deviations(1).kills(1).allow_shared_statics().random_runs(0..16).check();

    let roots = roots.0.lock().unwrap();
    let files =
        fs::read_dir("/proc/self/fd").unwrap().filter_map(|entry| fs::read_link(entry.ok()?.path()).ok());
    let open = BTreeSet::from_iter(files.filter(|file| roots.iter().any(|root| file.starts_with(root))));
    assert!(roots.len() > 16 && open.len() == 2, "{open:?} are open, of {} runs", roots.len());
}
