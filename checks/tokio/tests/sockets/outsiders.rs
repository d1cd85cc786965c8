//! The threads of other tests share the locks in statics with a run, and their child processes inherit its files. Neither
//! must change it.

#![allow(unsafe_code, reason = "calls `futex`, `fcntl` and `parking_lot_core` as locks do")]

use crate::{in_a_new_process, simulation_of};
use quorate_tokio::folder;
use std::fs::File;
use std::hint::black_box;
use std::io;
use std::os::fd::AsRawFd;
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::sync::mpsc;
use std::thread;

/// The word of a lock that is taken, and has waiters.
const CONTENDED: u32 = 2;
static LOCK: AtomicU32 = AtomicU32::new(CONTENDED);

fn futex(word: &AtomicU32, operation: i32, value: u32) {
    // SAFETY: the word is valid, and there is no timeout.
    unsafe {
        libc::syscall(libc::SYS_futex, word.as_ptr(), operation | libc::FUTEX_PRIVATE_FLAG, value, 0_usize)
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
                futex(&LOCK, libc::FUTEX_WAKE, 1);
            }
        });

        has_started.recv().unwrap();
        let simulation =
            simulation_of(|sim| sim.blocking_client("app", || futex(&LOCK, libc::FUTEX_WAIT, CONTENDED)));
        simulation.deviations(0).check();

        IS_OVER.store(true, SeqCst);
        outsider.join().unwrap();
    });
}

/// parking_lot keeps all waiters in one table. A thread that enlarges it holds the lock of every bucket for a long time.
#[test]
fn a_host_waits_for_a_bucket_of_parking_lot_that_another_test_holds() {
    static IS_WANTED: AtomicBool = AtomicBool::new(false);
    static WAS_TAKEN: AtomicBool = AtomicBool::new(false);

    fn with_bucket(work: fn()) {
        let callback = |_| {
            work();
            parking_lot_core::DEFAULT_UNPARK_TOKEN
        };
        // SAFETY: the address is ours, and the callback does not use parking_lot.
        unsafe { parking_lot_core::unpark_one(IS_WANTED.as_ptr().addr(), callback) };
    }

    fn spin_until(flag: &AtomicBool) {
        while !flag.load(SeqCst) {
            std::hint::spin_loop();
        }
    }

    in_a_new_process(|| {
        let outsider = thread::spawn(|| {
            spin_until(&IS_WANTED);
            with_bucket(|| {
                WAS_TAKEN.store(true, SeqCst);
                black_box((0..20_000_000).map(black_box).max());
            });
        });

        let simulation = simulation_of(|sim| {
            sim.blocking_client("app", || {
                IS_WANTED.store(true, SeqCst);
                spin_until(&WAS_TAKEN);
                with_bucket(|| {});
            });
        });
        simulation.deviations(0).check();
        outsider.join().unwrap();
    });
}

/// Other libraries wait on a word in the stack too, and then for a thread of the run.
#[test]
fn a_wait_that_only_looks_like_one_for_a_bucket_gives_up_the_turn() {
    let simulation = simulation_of(|sim| {
        sim.blocking_client("app", || {
            let word = AtomicU32::new(1);
            thread::scope(|scope| {
                scope.spawn(|| {
                    word.store(0, SeqCst);
                    futex(&word, libc::FUTEX_WAKE, 1);
                });
                futex(&word, libc::FUTEX_WAIT, 1);
                assert_eq!(word.load(SeqCst), 0);
            });
        });
    });
    simulation.deviations(1).check();
}

#[test]
fn the_child_processes_of_another_test_hold_no_file_lock_of_a_host() {
    lock_beside_children(|file| file.try_lock().unwrap());
}

#[test]
fn the_child_processes_of_another_test_hold_no_range_lock_of_a_host() {
    lock_beside_children(|file| lock_range(file).unwrap());
}

#[test]
fn a_range_lock_that_a_host_holds_is_refused() {
    let simulation = simulation_of(|sim| {
        sim.blocking_client("app", || {
            let [first, second] = [(); 2].map(|()| File::create(folder("app").join("lock")).unwrap());
            lock_range(&first).unwrap();
            assert_eq!(lock_range(&second).unwrap_err().kind(), io::ErrorKind::WouldBlock);
        });
    });
    simulation.deviations(0).check();
}

/// Locks all bytes for this open file, not for the process.
fn lock_range(file: &File) -> io::Result<()> {
    let range = libc::flock { l_type: libc::F_WRLCK as i16, l_whence: 0, l_start: 0, l_len: 0, l_pid: 0 };
    // SAFETY: the range is readable.
    match unsafe { libc::fcntl(file.as_raw_fd(), libc::F_OFD_SETLK, &raw const range) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

/// Until its `exec`, a child process has a copy of each descriptor, and so keeps the lock of a closed file.
fn lock_beside_children(lock: fn(&File)) {
    in_a_new_process(|| {
        let outsider = thread::spawn(|| {
            for _ in 0..200 {
                Command::new("true").status().unwrap();
            }
        });

        let simulation = simulation_of(move |sim| {
            sim.blocking_client("app", move || {
                for _ in 0..100 {
                    lock(&File::create(folder("app").join("lock")).unwrap());
                }
            });
        });
        while !outsider.is_finished() {
            simulation.clone().deviations(0).check();
        }
        outsider.join().unwrap();
    });
}
