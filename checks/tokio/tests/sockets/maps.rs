//! What kills and power cuts leave of the writes through a memory map.

#![allow(unsafe_code, reason = "maps files")]

use crate::programs::{SECOND, pause};
use crate::results;
use quorate_tokio::{Simulation, folder};
use std::cell::Cell;
use std::fs::{self, File};
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::rc::Rc;

const PAGE: usize = 4_096;

/// A shared map of some pages of a file. It is never unmapped.
pub(crate) struct Map {
    pub(crate) file: File,
    pub(crate) start: *mut u8,
}

impl Map {
    pub(crate) fn new(path: &Path, first_page: usize, pages: usize) -> Map {
        let file = File::options().read(true).write(true).open(path).unwrap();
        let protection = libc::PROT_READ | libc::PROT_WRITE;
        let offset = (first_page * PAGE) as i64;
        // SAFETY: the call creates a new mapping.
        let start = unsafe {
            libc::mmap(
                std::ptr::null_mut(),
                pages * PAGE,
                protection,
                libc::MAP_SHARED,
                file.as_raw_fd(),
                offset,
            )
        };
        assert_ne!(start, libc::MAP_FAILED);
        Map { file, start: start.cast() }
    }

    pub(crate) fn set(&self, offset: usize, byte: u8) {
        // SAFETY: the tests stay within the map.
        unsafe { self.start.add(offset).write_volatile(byte) }
    }

    fn sync_page(&self, page: usize, flags: i32) {
        // SAFETY: the call changes no memory.
        assert_eq!(unsafe { libc::msync(self.start.add(page * PAGE).cast(), PAGE, flags) }, 0);
    }
}

/// The first bytes of the first two sectors, and of the second page, that a restart finds after `work` has ended. They
/// start as "ab0", and that page is a hole.
fn disks(faults: fn(Simulation) -> Simulation, work: fn(&Path)) -> Vec<String> {
    results(faults, move |sim, seen| {
        let path = folder("db").join("table");
        fs::write(&path, [[b'a'; 512], [b'b'; 512]].concat()).unwrap();
        File::options().write(true).open(&path).unwrap().set_len(2 * PAGE as u64).unwrap();

        let is_done = Rc::new(Cell::new(None));
        sim.blocking_host("db", move || {
            match is_done.replace(Some(false)) {
                None => {
                    work(&path);
                    is_done.set(Some(true));
                }
                Some(true) => {
                    let bytes = fs::read(&path).unwrap();
                    seen.add(String::from_iter(
                        [0, 512, PAGE].map(|offset| char::from(bytes[offset].max(b'0'))),
                    ));
                }
                Some(false) => {}
            }
            std::thread::park();
        });
        sim.client("app", pause(2 * SECOND));
    })
}

fn after_power_cut(work: fn(&Path)) -> Vec<String> {
    disks(|it| it.power_cuts(1), work)
}

fn write_all(path: &Path) -> Map {
    let map = Map::new(path, 0, 2);
    map.set(0, b'x');
    map.set(512, b'y');
    map.set(PAGE, b'z');
    map
}

#[test]
fn a_power_cut_keeps_or_loses_each_sector_and_a_kill_loses_none() {
    let all = ["ab0", "abz", "ay0", "ayz", "xb0", "xbz", "xy0", "xyz"];
    assert_eq!(after_power_cut(|path| drop(write_all(path))), all);
    assert_eq!(after_power_cut(|path| write_all(path).sync_page(0, libc::MS_ASYNC)), all);
    assert_eq!(disks(|it| it.kills(1), |path| drop(write_all(path))), ["xyz"]);
}

#[test]
fn a_sync_of_the_file_saves_the_map_but_no_later_write() {
    assert_eq!(after_power_cut(|path| write_all(path).file.sync_data().unwrap()), ["xyz"]);

    let disks = after_power_cut(|path| {
        let map = write_all(path);
        map.file.sync_all().unwrap();
        map.set(PAGE, b'w');
    });
    assert_eq!(disks, ["xyw", "xyz"]);
}

#[test]
fn msync_saves_only_its_range() {
    assert_eq!(after_power_cut(|path| write_all(path).sync_page(0, libc::MS_SYNC)), ["xy0", "xyz"]);

    let second_page = ["abz", "ayz", "xbz", "xyz"];
    assert_eq!(after_power_cut(|path| write_all(path).sync_page(1, libc::MS_SYNC)), second_page);
    let through_another_map = |path: &Path| {
        write_all(path);
        Map::new(path, 1, 1).sync_page(0, libc::MS_SYNC);
    };
    assert_eq!(after_power_cut(through_another_map), second_page);
}

#[test]
fn a_plain_write_saves_no_earlier_write_through_the_map() {
    let disks = after_power_cut(|path| {
        let map = Map::new(path, 0, 2);
        map.set(PAGE, b'z');
        map.file.write_all_at(b"!", PAGE as u64 + 1).unwrap();
    });
    assert_eq!(disks, ["ab0", "abz"]);
}

#[test]
fn a_map_saves_no_earlier_plain_write() {
    let disks = after_power_cut(|path| {
        File::options().write(true).open(path).unwrap().write_all_at(b"x", 0).unwrap();
        Map::new(path, 0, 2);
    });
    assert_eq!(disks, ["ab0", "xb0"]);
}

#[test]
fn the_destructors_of_a_killed_host_change_no_map() {
    struct MarksClean(Map);
    impl Drop for MarksClean {
        fn drop(&mut self) {
            self.0.set(0, 2);
        }
    }

    let marks = results(
        |it| it.kills(1),
        |sim, seen| {
            let path = folder("db").join("table");
            fs::write(&path, [0]).unwrap();
            sim.host("db", move || {
                seen.add(fs::read(&path).unwrap()[0]);
                let guard = MarksClean(Map::new(&path, 0, 1));
                async move {
                    let guard = guard;
                    guard.0.set(0, 1);
                    std::future::pending().await
                }
            });
            sim.client("app", pause(2 * SECOND));
        },
    );
    assert_eq!(marks, ["0", "1"]);
}
