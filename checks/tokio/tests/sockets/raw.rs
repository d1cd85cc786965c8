//! A call by its number has the effect of the C library's function.
#![allow(unsafe_code, reason = "makes system calls by their numbers")]

use crate::programs::{SECOND, pause};
use crate::{alone, results, simulation_of};
use quorate_tokio::{cut_power, folder};
use rustix::fs::RawDir;
use std::fs::{self, File};
use std::io::{Seek, SeekFrom};
use std::mem::MaybeUninit;
use std::os::fd::AsRawFd;
use std::path::Path;
use std::time::Instant;

/// The names of the files in a directory, by `getdents64`. Its buffer holds only a few at a time.
pub(crate) fn listed(directory: &File) -> Vec<String> {
    let mut buffer = [MaybeUninit::uninit(); 80];
    let mut entries = RawDir::new(directory, &mut buffer);
    let mut names = Vec::new();
    while let Some(entry) = entries.next() {
        names.push(entry.unwrap().file_name().to_str().unwrap().to_owned());
    }
    names.retain(|name| !name.starts_with('.'));
    names
}

fn create(directory: &Path, names: &[&str]) {
    for name in names {
        fs::write(directory.join(name), "").unwrap();
    }
}

#[test]
fn a_listing_comes_in_both_orders() {
    let orders = results(
        |simulation| simulation,
        |sim, seen| {
            sim.blocking_client("app", move || {
                create(&folder("app"), &["c", "a", "e", "b", "d"]);
                seen.add(listed(&File::open(folder("app")).unwrap()).concat());
            });
        },
    );
    assert_eq!(orders, ["caebd", "dbeac"]);
}

#[test]
fn a_listing_starts_again_after_a_rewind_and_needs_a_directory() {
    let simulation = alone(|| async {
        create(&folder("app"), &["a"]);
        let mut directory = File::open(folder("app")).unwrap();
        assert_eq!(listed(&directory), ["a"]);
        assert!(listed(&directory).is_empty());

        create(&folder("app"), &["b"]);
        directory.seek(SeekFrom::Start(0)).unwrap();
        assert_eq!(listed(&directory), ["b", "a"]);

        let file = File::open(folder("app").join("a")).unwrap();
        let error = RawDir::new(file, &mut [MaybeUninit::uninit(); 80]).next().unwrap().unwrap_err();
        assert_eq!(error, rustix::io::Errno::NOTDIR);
        assert!(listed(&File::open("/proc/self").unwrap()).contains(&"fd".to_owned()));
    });
    simulation.check();
}

#[test]
fn a_write_is_lost_unless_it_is_synced() {
    for syncs in [false, true] {
        let simulation = simulation_of(move |sim| {
            let path = || folder("db").join("log");
            fs::write(path(), "").unwrap();
            sim.blocking_host("db", move || {
                let file = File::options().write(true).open(path()).unwrap();
                // SAFETY: the buffer has one byte.
                unsafe {
                    assert_eq!(libc::syscall(libc::SYS_write, file.as_raw_fd(), b"x".as_ptr(), 1_usize), 1);
                    assert!(!syncs || libc::syscall(libc::SYS_fsync, file.as_raw_fd()) == 0);
                }
                std::thread::park();
            });
            sim.client("app", async move {
                pause(SECOND).await;
                cut_power("db");
                assert_eq!(fs::read(path()).unwrap().len(), usize::from(syncs));
            });
        });
        simulation.deviations(0).check();
    }
}

#[test]
fn sleeps_and_clocks_are_simulated() {
    let simulation = simulation_of(|sim| {
        sim.blocking_client("app", || {
            let start = Instant::now();
            let mut time = libc::timespec { tv_sec: 100, tv_nsec: 0 };
            // SAFETY: `time` is valid, and the other pointer may be null.
            unsafe {
                libc::syscall(libc::SYS_nanosleep, &raw const time, 0_usize);
                libc::syscall(libc::SYS_clock_gettime, libc::CLOCK_REALTIME, &raw mut time);
            }
            assert_eq!((start.elapsed().as_secs(), time.tv_sec), (100, 1_700_000_100));
        });
    });
    simulation.deviations(0).check();
}
