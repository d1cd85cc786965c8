//! What kills and power cuts leave of files.

use crate::programs::{SECOND, call_once, listen, pause};
use crate::system::sync_dir;
use crate::{alone, assert_stops, caveats, results, simulation_of};
use quorate_tokio::{Simulation, folder};
use std::cell::Cell;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::spawn_blocking;

fn listing(directory: &Path) -> String {
    let mut entries = Vec::new();
    for entry in fs::read_dir(directory).unwrap().map(Result::unwrap) {
        let content =
            fs::read_to_string(entry.path()).unwrap_or_else(|_| format!("[{}]", listing(&entry.path())));
        entries.push(format!("{}={}", entry.file_name().display(), content.replace('\0', "0")));
    }
    entries.sort();
    entries.join(" ")
}

/// Every disk that a restart finds after `work` has ended, or has been interrupted. It starts with `log=ab`.
fn disks(
    faults: fn(Simulation) -> Simulation,
    has_ended: bool,
    work: fn(&Path) -> io::Result<()>,
) -> Vec<String> {
    results(faults, move |sim, seen| {
        fs::write(folder("db").join("log"), "ab").unwrap();
        let is_done = Rc::new(Cell::new(None));
        sim.host("db", move || {
            let is_done = Rc::clone(&is_done);
            let seen = seen.clone();
            async move {
                match is_done.replace(Some(false)) {
                    None => {
                        spawn_blocking(move || work(&folder("db"))).await.unwrap().unwrap();
                        is_done.set(Some(true));
                    }
                    Some(is_done) if is_done == has_ended => seen.add(listing(&folder("db"))),
                    Some(_) => {}
                }
            }
        });
        sim.client("app", pause(SECOND));
    })
}

fn after_power_cut(work: fn(&Path) -> io::Result<()>) -> Vec<String> {
    disks(|it| it.power_cuts(1), true, work)
}

fn append(disk: &Path, flags: i32) -> io::Result<File> {
    let mut file = File::options().append(true).custom_flags(flags).open(disk.join("log"))?;
    file.write_all(b"cdef")?;
    Ok(file)
}

fn replace(disk: &Path, name: &str) -> io::Result<()> {
    fs::write(disk.join("new"), "xy")?;
    File::open(disk.join("new"))?.sync_all()?;
    fs::rename(disk.join("new"), disk.join(name))
}

#[test]
fn a_sector_is_whole_or_absent_unless_tearing_is_on() {
    let appends = |disk: &Path| append(disk, 0).map(drop);
    assert_eq!(after_power_cut(appends), ["log=ab", "log=ab0000", "log=abcdef"]);

    let torn = disks(|it| it.power_cuts(1).sector_size(1), true, appends);
    for disk in ["log=ab", "log=ab0000", "log=ab00ef", "log=abc0ef", "log=abcd", "log=abcde", "log=abcdef"] {
        assert!(torn.contains(&disk.to_owned()), "{disk} is not in {torn:?}");
    }
}

#[test]
fn each_sector_is_kept_or_lost_with_any_length() {
    let disks = disks(|it| it.power_cuts(1).sector_size(2), true, |disk| append(disk, 0).map(drop));
    assert_eq!(disks, ["log=ab", "log=ab0000", "log=ab00ef", "log=abcd", "log=abcd00", "log=abcdef"]);
}

/// A record of three pages counts as whole if the file is long enough, and if the `checked` bytes are right.
fn record(checked: fn(&[u8]) -> &[u8]) -> Simulation {
    const RECORD: [u8; 3 * 4096] = [7; _];
    let simulation = simulation_of(move |sim| {
        fs::write(folder("db").join("log"), "").unwrap();
        sim.host("db", move || async move {
            let log = fs::read(folder("db").join("log")).unwrap();
            if log.len() == RECORD.len() && checked(&log).iter().all(|byte| *byte == 7) {
                return assert!(log == RECORD, "a damaged record is accepted");
            }
            fs::write(folder("db").join("log"), RECORD).unwrap();
        });
        sim.client("app", pause(SECOND));
    });
    simulation.deviations(1).power_cuts(1)
}

#[test]
fn a_record_of_full_length_may_lack_its_end_or_its_middle() {
    record(|log| &log[..1]).fails_with("a damaged record").check();
    record(|log| &log[log.len() - 1..]).fails_with("a damaged record").check();
    record(|log| if log[0] == 7 { &log[log.len() - 1..] } else { log })
        .fails_with("a damaged record")
        .check();
    record(|log| log).check();
}

#[test]
fn a_rename_between_directories_is_one_change() {
    fn moved(disk: &Path) -> io::Result<()> {
        fs::create_dir(disk.join("sub"))?;
        sync_dir(disk)?;
        fs::rename(disk.join("log"), disk.join("sub/log"))
    }
    assert_eq!(after_power_cut(moved), ["log=ab sub=[]", "sub=[log=ab]"]);
    assert_eq!(after_power_cut(|disk| moved(disk).and(sync_dir(disk))), ["sub=[log=ab]"]);
    assert_eq!(after_power_cut(|disk| moved(disk).and(sync_dir(disk.join("sub")))), ["sub=[log=ab]"]);
}

#[test]
fn rustix_and_tempfile_are_simulated() {
    let disks = after_power_cut(|disk| {
        let mut file = tempfile::NamedTempFile::new()?;
        file.write_all(b"xy")?;
        rustix::fs::fsync(&file)?;
        file.persist(disk.join("log"))?;
        Ok(rustix::fs::fsync(File::open(disk)?)?)
    });
    assert_eq!(disks, ["log=xy"]);
}

#[test]
#[allow(unsafe_code, reason = "calls the C library's `sync_file_range`")]
fn starting_a_write_back_saves_nothing() {
    let disks = after_power_cut(|disk| {
        let file = append(disk, 0)?;
        // SAFETY: the call takes no pointer.
        assert_eq!(unsafe { libc::sync_file_range(file.as_raw_fd(), 0, 0, libc::SYNC_FILE_RANGE_WRITE) }, 0);
        Ok(())
    });
    assert!(disks.contains(&"log=ab".to_owned()), "{disks:?}");
}

#[test]
fn a_sync_or_a_mere_kill_loses_nothing() {
    assert_eq!(after_power_cut(|disk| append(disk, 0)?.sync_data()), ["log=abcdef"]);
    assert_eq!(after_power_cut(|disk| append(disk, libc::O_DSYNC).map(drop)), ["log=abcdef"]);
    assert_eq!(disks(|it| it.kills(1), true, |disk| append(disk, 0).map(drop)), ["log=abcdef"]);
}

#[test]
fn a_synchronous_write_saves_only_its_own_pages() {
    let disks = after_power_cut(|disk| {
        let open = |flags| File::options().write(true).custom_flags(flags).open(disk.join("log"));
        open(0)?.write_all_at(b"xy", 0)?;
        open(libc::O_SYNC)?.write_all_at(b"z", 4_096)
    });
    assert_eq!(disks, ["ab", "xy"].map(|start| format!("log={start}{}z", "0".repeat(4_094))));
}

#[test]
fn a_sync_of_a_file_saves_neither_its_name_nor_another_file() {
    let disks = after_power_cut(|disk| {
        File::options().write(true).open(disk.join("log"))?.write_all(b"xy")?;
        File::create(disk.join("new"))?.sync_all()
    });
    assert_eq!(disks, ["log=ab", "log=ab new=", "log=xy", "log=xy new="]);
}

#[test]
fn a_sync_of_a_directory_saves_no_contents() {
    let disks = after_power_cut(|disk| fs::write(disk.join("new"), "x").and(sync_dir(disk)));
    assert_eq!(disks, ["log=ab new=", "log=ab new=0", "log=ab new=x"]);
}

/// A log of records of this length, each appended by one write. The corrected one removes a last record that is short.
fn log_of_records(length: usize, is_fixed: bool) -> Simulation {
    let simulation = simulation_of(move |sim| {
        sim.blocking_host("db", move || {
            let mut log = File::options().create(true).append(true).open(folder("db").join("log")).unwrap();
            let excess = log.metadata().unwrap().len() % length as u64;
            if is_fixed {
                log.set_len(log.metadata().unwrap().len() - excess).unwrap();
            }
            assert!(is_fixed || excess == 0, "a torn record of {excess} bytes");
            log.write_all(&vec![7; length]).unwrap();
        });
        sim.client("app", pause(2 * SECOND));
        sim.at_end(move || assert_eq!(fs::read(folder("db").join("log")).unwrap().len() % length, 0));
    });
    simulation.deviations(1).kills(1)
}

#[test]
fn a_kill_tears_a_write_at_a_page_boundary_and_nowhere_else() {
    log_of_records(6_000, false).fails_with("a torn record of 4096 bytes").check();
    log_of_records(6_000, false).deviations(0).random_runs(0..200).fails_with("a torn record").check();
    log_of_records(6_000, true).check();
    log_of_records(4_096, false).check();

    // The boundaries are those of the file, which already has two bytes.
    let appends =
        |disk: &Path| File::options().append(true).open(disk.join("log"))?.write_all(&[b'x'; 5 * 4_096]);
    let lengths =
        Vec::from_iter(disks(|it| it.kills(1), false, appends).iter().map(|disk| disk.len() - "log=".len()));
    assert_eq!(lengths, [2, 4_096, 3 * 4_096, 5 * 4_096]);
}

#[test]
fn truncations_and_overwrites_need_a_sync() {
    fn open(disk: &Path) -> io::Result<File> {
        File::options().write(true).open(disk.join("log"))
    }
    assert_eq!(after_power_cut(|disk| open(disk)?.set_len(1)), ["log=a", "log=ab"]);
    assert_eq!(after_power_cut(|disk| open(disk)?.set_len(1).and(open(disk)?.sync_data())), ["log=a"]);
    assert_eq!(after_power_cut(|disk| open(disk)?.write_all_at(b"xy", 0)), ["log=ab", "log=xy"]);
}

#[test]
fn a_name_needs_a_sync_of_its_directory() {
    assert_eq!(after_power_cut(|disk| replace(disk, "log")), ["log=ab", "log=xy"]);
    assert_eq!(after_power_cut(|disk| replace(disk, "log").and(sync_dir(disk))), ["log=xy"]);

    let nested = after_power_cut(|disk| {
        fs::create_dir_all(disk.join("sub"))?;
        replace(&disk.join("sub"), "a")?;
        sync_dir(disk.join("sub"))
    });
    assert_eq!(nested, ["log=ab", "log=ab sub=[a=xy]"]);
}

#[test]
fn a_deletion_can_overtake_a_rename() {
    let disks = after_power_cut(|disk| replace(disk, "snapshot").and(fs::remove_file(disk.join("log"))));
    assert_eq!(disks, ["", "log=ab", "snapshot=xy"]);
}

#[test]
fn a_kill_interrupts_a_job_between_any_two_operations() {
    let disks = disks(|it| it.kills(1), false, |disk| replace(disk, "log").and(sync_dir(disk)));
    assert_eq!(disks, ["log=ab", "log=ab new=", "log=ab new=xy", "log=xy"]);
}

#[test]
fn a_lock_excludes_until_its_file_is_closed_or_its_host_crashes() {
    let simulation = simulation_of(|sim| {
        sim.host("db", || async {
            let open = || File::create(folder("db").join("lock")).unwrap();
            open().lock().unwrap();
            Box::leak(Box::new(open())).try_lock().unwrap();
            assert!(open().try_lock().is_err());
        });
        sim.client("app", pause(SECOND));
    });
    simulation.faults(1).deviations(1).check();
}

#[test]
fn a_duplicate_keeps_the_lock_of_a_closed_file() {
    let simulation = alone(|| async {
        let open = || File::create(folder("app").join("lock")).unwrap();
        let file = open();
        file.lock().unwrap();
        let duplicate = file.try_clone().unwrap();

        drop(file);
        assert!(open().try_lock().is_err());
        drop(duplicate);
        open().try_lock().unwrap();
    });
    simulation.check();
}

#[test]
fn one_power_cut_exposes_a_reply_before_its_sync() {
    let simulation = |waits: bool| {
        simulation_of(move |sim| {
            fs::write(folder("db").join("log"), "").unwrap();
            sim.host("db", move || async move {
                let (mut stream, _) = listen().await.accept().await.unwrap();
                let Ok(request) = stream.read_u8().await else { return };
                let file = spawn_blocking(|| append(&folder("db"), 0)).await.unwrap().unwrap();
                let sync = spawn_blocking(move || file.sync_data().unwrap());
                if waits {
                    sync.await.unwrap();
                }
                let _ = stream.write_u8(request).await;
            });
            sim.client("app", async {
                if let Ok(Ok(_)) = tokio::time::timeout(SECOND, call_once(1)).await {
                    pause(SECOND).await;
                    assert_eq!(listing(&folder("db")), "log=cdef", "a lost write");
                }
            });
        })
    };
    simulation(false).deviations(1).kills(1).check();
    simulation(false).deviations(1).power_cuts(1).fails_with("a lost write").check();
    simulation(true).deviations(1).faults(2).random_runs(0..50).check();
}

#[test]
fn ordinary_file_operations_work_and_the_folder_is_removed() {
    let (folders, used) = std::sync::mpsc::channel();
    let simulation = alone(move || {
        folders.send(folder("app")).unwrap();
        async {
            let disk = folder("app");
            fs::create_dir_all(disk.join("a/b")).unwrap();
            fs::write(disk.join("a/b/c"), "x").unwrap();
            fs::copy(disk.join("a/b/c"), disk.join("copy")).unwrap();
            fs::hard_link(disk.join("copy"), disk.join("link")).unwrap();
            fs::remove_dir_all(disk.join("a")).unwrap();
            sync_dir(disk.parent().unwrap()).unwrap();
            assert_eq!(listing(&disk), "copy=x link=x");
        }
    });
    simulation.check();
    assert_eq!(used.try_iter().map(|folder| folder.parent().unwrap().exists()).max(), Some(false));
}

#[test]
#[allow(unsafe_code, reason = "calls the C library's `mmap`")]
fn the_verdict_names_a_file_whose_writes_are_never_interrupted() {
    fn map(file: &File, protection: i32, sharing: i32) -> *mut libc::c_void {
        // SAFETY: the call creates a new mapping.
        unsafe { libc::mmap(std::ptr::null_mut(), 1, protection, sharing, file.as_raw_fd(), 0) }
    }
    let mapping = |is_writable: bool, sharing: i32| {
        alone(move || async move {
            fs::write(folder("app").join("table"), "x").unwrap();
            let file = File::options().read(true).write(is_writable).open(folder("app").join("table"));
            assert_ne!(map(&file.unwrap(), libc::PROT_READ, sharing), libc::MAP_FAILED);
        })
    };

    let named = caveats(mapping(true, libc::MAP_SHARED));
    assert!(named.contains("a crash between two writes through the memory map of table on app"), "{named}");
    assert!(!caveats(mapping(false, libc::MAP_SHARED)).contains("memory map"));
    assert!(!caveats(mapping(true, libc::MAP_PRIVATE)).contains("memory map"));

    let real = Arc::new(tempfile::NamedTempFile::new().unwrap());
    let simulation = alone(move || {
        let real = Arc::clone(&real);
        async move { assert_eq!(map(real.as_file(), libc::PROT_WRITE, libc::MAP_SHARED), libc::MAP_FAILED) }
    });
    assert_stops(simulation, "which is outside the simulation");
}
