//! The threads of other tests share the locks in statics with a run, and their child processes inherit its files. Neither
//! must change it.

#![allow(unsafe_code, reason = "calls `futex` as a lock does")]

use crate::in_a_new_process;
use quorate_tokio::{Simulation, folder};
use std::fs::File;
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::sync::mpsc;
use std::thread;

/// The word of a lock that is taken, and has waiters.
const CONTENDED: u32 = 2;
static LOCK: AtomicU32 = AtomicU32::new(CONTENDED);

fn futex(operation: i32, value: u32) {
    // SAFETY: the word is valid, and there is no timeout.
    unsafe {
        libc::syscall(libc::SYS_futex, LOCK.as_ptr(), operation | libc::FUTEX_PRIVATE_FLAG, value, 0_usize)
    };
}

/// While a lock passes from one outside thread to the next, its word seems constant, and only the wakes show a release.
#[test]
fn a_host_sees_the_release_of_a_lock_that_is_taken_again_at_once() {
    static IS_OVER: AtomicBool = AtomicBool::new(false);

    in_a_new_process(|| {
        let (started, has_started) = mpsc::channel();
        let outsider = thread::spawn(move || {
            started.send(()).unwrap();
            while !IS_OVER.load(SeqCst) {
                futex(libc::FUTEX_WAKE, 1);
            }
        });

        has_started.recv().unwrap();
        let simulation =
            Simulation::new(|sim| sim.blocking_client("app", || futex(libc::FUTEX_WAIT, CONTENDED)));
        simulation.deviations(0).check();

        IS_OVER.store(true, SeqCst);
        outsider.join().unwrap();
    });
}

/// Until its `exec`, a child process has a copy of each descriptor, and so keeps the lock of a closed file.
#[test]
fn the_child_processes_of_another_test_hold_no_file_lock_of_a_host() {
    in_a_new_process(|| {
        let outsider = thread::spawn(|| {
            for _ in 0..200 {
                Command::new("true").status().unwrap();
            }
        });

        let simulation = Simulation::new(|sim| {
            sim.blocking_client("app", || {
                for _ in 0..100 {
                    File::create(folder("app").join("lock")).unwrap().try_lock().unwrap();
                }
            });
        });
        while !outsider.is_finished() {
            simulation.clone().deviations(0).check();
        }
        outsider.join().unwrap();
    });
}
