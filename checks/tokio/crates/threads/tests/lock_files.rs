//! Locks that consist of a file's existence.

use crate::SECOND;
use crate::real::{after_a_real_kill, die_before, limit, this_test};
use pidlock::Pidlock;
use quorate_tokio::{Simulation, folder};
use rustix::process::{Pid, Resource, Signal, WaitOptions, kill_process, waitpid};
use std::cell::Cell;
use std::fs::File;
use std::os::fd::AsRawFd;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Stdio;
use std::rc::Rc;
use std::thread::sleep;

/// The queue spins on a file, and each simulated millisecond of that takes hundreds of real calls. So the times are short.
#[test]
fn yaque_spins_after_a_kill_in_any_open() {
    let simulation = Simulation::new(|sim| {
        yaque::Sender::open(folder("db")).unwrap();
        let is_open = Rc::new(Cell::new(false));
        let flag = Rc::clone(&is_open);
        let mut has_crashed = false;
        sim.blocking_host("db", move || {
            flag.set(false);
            if std::mem::replace(&mut has_crashed, true) {
                yaque::recovery::recover(folder("db")).unwrap();
            }
            yaque::Sender::open(folder("db")).unwrap();
            flag.set(true);
        });
        sim.blocking_client("app", move || {
            sleep(SECOND / 500);
            while !is_open.get() {
                sleep(SECOND / 500);
            }
        });
    });
    let simulation = simulation.deviations(1).downtime(SECOND / 1_000).time_limit(SECOND / 100);
    simulation.clone().check();
    simulation.kills(1).fails_with("app never finishes").check();
}

/// The first process dies before it removes the lock of the version. The second spins until its processor time is over.
#[test]
fn yaque_spins_after_a_real_kill() {
    const QUEUE: &str = "QUORATE_TEST_QUEUE";
    if let Some(path) = std::env::var_os(QUEUE) {
        limit(Resource::Core, 0);
        limit(Resource::Cpu, 1);
        yaque::recovery::recover(&path).unwrap();
        return drop(yaque::Sender::open(&path));
    }

    let folder = after_a_real_kill(Signal::SYS, |path| {
        yaque::Sender::open(path).unwrap();
        #[cfg(target_arch = "x86_64")]
        die_before(libc::SYS_unlink);
        die_before(libc::SYS_unlinkat);
        yaque::Sender::open(path).unwrap();
    });
    let status = this_test().env(QUEUE, folder.path().join("data")).stdout(Stdio::null()).status().unwrap();
    assert_eq!(status.signal(), Some(Signal::XCPU.as_raw()));
}

fn acquire(path: &Path) -> Option<Pidlock> {
    let mut lock = Pidlock::new_validated(path).unwrap();
    lock.acquire().is_ok().then_some(lock)
}

#[test]
fn pidlock_admits_two_processes_that_start_together() {
    let simulation = Simulation::new(|sim| {
        let holders = Rc::new(Cell::new(0));
        for name in ["a", "b"] {
            let holders = Rc::clone(&holders);
            sim.blocking_client(name, move || {
                let lock = acquire(&folder("a").join("lock"));
                holders.set(holders.get() + u8::from(lock.is_some()));
                sleep(SECOND);
                assert_eq!(holders.get(), 1, "two holders");
            });
        }
    });
    simulation.clone().deviations(0).check();
    simulation.deviations(1).fails_with("two holders").check();
}

/// Lets Linux stop this thread's process when an entry of `directory` is created.
#[allow(unsafe_code, reason = "asks for a notification with `fcntl`")]
fn stop_after_creation_in(directory: &File) {
    const F_SETSIG: i32 = 10;
    const F_SETOWN_EX: i32 = 15;
    const F_OWNER_TID: i32 = 0;
    const DN_CREATE: i32 = 4;
    let fd = directory.as_raw_fd();
    // SAFETY: the owner is readable, and the other commands take no pointer.
    unsafe {
        let owner = [F_OWNER_TID, libc::gettid()];
        assert_eq!(libc::fcntl(fd, F_SETOWN_EX, &raw const owner), 0);
        assert_eq!(libc::fcntl(fd, F_SETSIG, libc::SIGSTOP), 0);
        assert_eq!(libc::fcntl(fd, libc::F_NOTIFY, DN_CREATE), 0);
    }
}

/// The child is held up after it has created the file, and before it writes its id.
#[test]
fn pidlock_admits_two_real_processes() {
    const FOLDER: &str = "QUORATE_TEST_LOCK_FOLDER";
    if let Some(folder) = std::env::var_os(FOLDER) {
        let directory = File::open(&folder).unwrap();
        stop_after_creation_in(&directory);
        return assert!(acquire(&Path::new(&folder).join("lock")).is_some());
    }

    let folder = tempfile::tempdir().unwrap();
    let mut child = this_test().env(FOLDER, folder.path()).stdout(Stdio::null()).spawn().unwrap();
    let id = Pid::from_child(&child);
    assert!(waitpid(Some(id), WaitOptions::UNTRACED).unwrap().unwrap().1.stopped());

    let lock = acquire(&folder.path().join("lock"));
    kill_process(id, Signal::CONT).unwrap();
    assert!(child.wait().unwrap().success() && lock.is_some());
}
