//! Stores that a power cut damages. A test cannot cut the power, so each real one erases bytes that were never synced.

use crate::SECOND;
use crate::growth::simulation;
use crate::real::{after_a_real_kill, die_before};
use commitlog::message::MessageSet;
use commitlog::{CommitLog, LogOptions, ReadLimit};
use quorate_tokio::{Simulation, cut_power, folder, kill};
use raft_log::RaftLog;
use raft_log::api::raft_log_writer::RaftLogWriter;
use rustix::process::{Signal, getpid, kill_process};
use std::fs;
use std::io;
use std::panic::catch_unwind;
use std::path::Path;
use std::sync::{Arc, mpsc};
use std::thread::{park, sleep};

fn commit(store: &jammdb::DB) {
    let transaction = store.tx(true).unwrap();
    transaction.get_or_create_bucket("rows").unwrap().put("key", "value").unwrap();
    transaction.commit().unwrap();
}

fn create_jammdb(path: &Path) {
    commit(&jammdb::DB::open(path).unwrap());
}

#[test]
fn jammdb_never_opens_after_a_power_cut_in_a_commit() {
    let simulation = simulation(create_jammdb, create_jammdb).sector_size(4_096);
    simulation.clone().kills(1).check();
    simulation.power_cuts(1).fails_with("jammdb-0.11.0/src/page.rs").check();
}

#[test]
fn jammdb_never_opens_after_a_real_kill_that_keeps_only_the_new_meta_page() {
    const META_BYTES: usize = 2 * 4_096;
    let open = |path: &Path| jammdb::OpenOptions::new().pagesize(4_096).open(path).unwrap();
    let folder = after_a_real_kill(Signal::SYS, |path| {
        let store = jammdb::OpenOptions::new().pagesize(4_096).open(path).unwrap();
        commit(&store);
        fs::copy(path, path.with_file_name("synced")).unwrap();
        die_before(libc::SYS_fsync);
        commit(&store);
    });

    let [path, synced] = ["data", "synced"].map(|name| folder.path().join(name));
    drop([open(&path), open(&synced)]);
    let mut bytes = fs::read(synced).unwrap();
    bytes[..META_BYTES].copy_from_slice(&fs::read(&path).unwrap()[..META_BYTES]);
    fs::write(&path, bytes).unwrap();
    for _ in 0..2 {
        assert!(catch_unwind(|| open(&path)).is_err());
    }
}

fn open_commitlog(path: &Path) -> CommitLog {
    let mut options = LogOptions::new(path);
    options.index_max_items(1_024);
    CommitLog::new(options).unwrap()
}

/// These are enough entries to fill a page of the index, which the log then syncs.
const ENTRIES: usize = 600;

fn append_and_flush(path: &Path) {
    let mut log = open_commitlog(path);
    for _ in 0..ENTRIES {
        log.append_msg("entry").unwrap();
    }
    log.flush().unwrap();
}

#[test]
fn commitlog_loses_flushed_entries_in_a_power_cut() {
    let simulation = |crash: fn(&str)| {
        let simulation = Simulation::new(move |sim| {
            drop(open_commitlog(&folder("db")));
            sim.blocking_host("db", || {
                append_and_flush(&folder("db"));
                park();
            });
            sim.blocking_client("app", move || {
                sleep(SECOND);
                crash("db");
                let entries = open_commitlog(&folder("db")).read(0, ReadLimit::max_bytes(1 << 20));
                assert!(entries.is_ok_and(|entries| entries.len() == ENTRIES), "flushed entries are lost");
            });
        });
        simulation.deviations(0)
    };
    simulation(kill).check();
    simulation(cut_power).fails_with("flushed entries are lost").check();
}

/// A sync of the segment would end the process with another signal.
#[test]
fn commitlog_flushes_without_a_real_sync_of_its_segment() {
    after_a_real_kill(Signal::KILL, |path| {
        for sync in [libc::SYS_fsync, libc::SYS_fdatasync, libc::SYS_sync_file_range, libc::SYS_syncfs] {
            die_before(sync);
        }
        append_and_flush(path);
        kill_process(getpid(), Signal::KILL).unwrap();
    });
}

#[derive(Debug, Clone, PartialEq, Eq, Default)]
struct Types;

impl raft_log::Types for Types {
    /// A term and an index.
    type LogId = (u64, u64);
    type LogPayload = String;
    type Vote = (u64, u64);
    type UserData = String;
    type Callback = mpsc::SyncSender<io::Result<()>>;

    fn log_index(id: &(u64, u64)) -> u64 {
        id.1
    }

    fn payload_size(payload: &String) -> u64 {
        payload.len() as u64
    }
}

fn open_raft_log(path: &Path) -> io::Result<RaftLog<Types>> {
    let mut config = raft_log::Config::new(path.to_str().unwrap());
    config.wal.read_buffer_size = Some(4_096);
    RaftLog::open(Arc::new(config))
}

/// The entry is longer than a page, and so spans several sectors.
fn append(log: &mut RaftLog<Types>) {
    let index = log.log_state().last().map_or(0, |id| id.1 + 1);
    log.append([((1, index), "x".repeat(5_000))]).unwrap();
    let (done, flushed) = mpsc::sync_channel(1);
    log.flush(true, Some(done)).unwrap();
    flushed.recv().unwrap().unwrap();
}

fn create_raft_log(path: &Path) {
    fs::create_dir(path).unwrap();
    append(&mut open_raft_log(path).unwrap());
}

#[test]
fn raft_log_never_opens_after_a_power_cut_in_an_append() {
    let simulation = simulation(create_raft_log, |path| append(&mut open_raft_log(path).unwrap()));
    simulation.clone().kills(1).check();
    simulation.sector_size(4_096).power_cuts(1).fails_with("checksum mismatch").check();
}

#[test]
fn raft_log_never_opens_after_a_real_kill_that_loses_the_last_page() {
    const CHUNK: &str = "r-00_000_000_000_000_000_000.wal";
    let folder = after_a_real_kill(Signal::SYS, |path| {
        create_raft_log(path);
        fs::copy(path.join(CHUNK), path.with_file_name("synced")).unwrap();
        let mut log = open_raft_log(path).unwrap();
        die_before(libc::SYS_fdatasync);
        append(&mut log);
    });

    let path = folder.path().join("data");
    let synced = folder.path().join("synced").metadata().unwrap().len() as usize;
    let written = fs::read(path.join(CHUNK)).unwrap();
    let erase_from = |start: usize| {
        let mut bytes = written.clone();
        bytes[start..].fill(0);
        fs::write(path.join(CHUNK), bytes).unwrap();
    };

    erase_from(synced.next_multiple_of(4_096));
    for _ in 0..2 {
        let error = open_raft_log(&path).err().unwrap().to_string();
        assert!(error.contains("checksum mismatch"), "{error}");
    }

    // It recovers if the whole record is lost.
    erase_from(synced);
    assert_eq!(open_raft_log(&path).unwrap().log_state().last(), Some(&(1, 0)));
}
