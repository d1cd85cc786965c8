//! Stores that never open after a crash inside their first `open`, or their first transaction.

use crate::SECOND;
use crate::growth::simulation;
use crate::real::{after_a_real_kill, die_before, die_before_any_sync, limit};
use commitlog::{CommitLog, LogOptions};
use nebari::tree::{Root, Unversioned};
use rustbreak::PathDatabase;
use rustbreak::deser::Ron;
use rustix::process::{Resource, Signal, getpid, kill_process};
use std::fs;
use std::panic::catch_unwind;
use std::path::Path;
use std::time::SystemTime;

/// `open` must fail with `symptom` after a kill, and only in a new store.
#[track_caller]
fn assert_found(open: fn(&Path), symptom: &str) {
    simulation(|_| {}, open).kills(1).fails_with(symptom).check();
    simulation(open, open).kills(1).check();
}

/// `open` must panic with `symptom` each time, although it can create another store.
#[track_caller]
fn assert_never_opens(open: fn(&Path), folder: &Path, symptom: &str) {
    for _ in 0..2 {
        let panic = catch_unwind(|| open(&folder.join("data"))).unwrap_err();
        let message = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref().copied());
        assert!(message.unwrap().contains(symptom), "{message:?}");
    }
    open(&folder.join("new"));
}

fn open_jammdb(path: &Path) {
    jammdb::DB::open(path).unwrap();
}

#[test]
fn jammdb_never_opens_after_a_kill() {
    assert_found(open_jammdb, "index out of bounds");
}

#[test]
fn jammdb_never_opens_after_a_real_kill() {
    let folder = after_a_real_kill(Signal::XFSZ, |path| {
        limit(Resource::Fsize, 0);
        open_jammdb(path);
    });
    assert_never_opens(open_jammdb, folder.path(), "index out of bounds");
}

fn open_rustbreak(path: &Path) {
    PathDatabase::<Vec<u8>, Ron>::load_from_path_or_default(path.to_owned()).unwrap();
}

#[test]
fn rustbreak_never_opens_after_a_kill() {
    assert_found(open_rustbreak, "DeSerialization");
}

#[test]
fn rustbreak_never_opens_after_a_real_kill() {
    let folder = after_a_real_kill(Signal::XFSZ, |path| {
        limit(Resource::Fsize, 0);
        open_rustbreak(path);
    });
    assert_never_opens(open_rustbreak, folder.path(), "DeSerialization");
}

fn open_commitlog(path: &Path) {
    let mut options = LogOptions::new(path);
    options.index_max_items(1_024);
    CommitLog::new(options).unwrap();
}

#[test]
fn commitlog_never_opens_after_a_kill() {
    assert_found(open_commitlog, "subtract with overflow");
}

#[test]
fn commitlog_never_opens_after_a_real_kill() {
    let folder = after_a_real_kill(Signal::SYS, |path| {
        die_before(libc::SYS_ftruncate);
        open_commitlog(path);
    });
    assert_never_opens(open_commitlog, folder.path(), "subtract with overflow");
}

/// The log gets its first bytes with the first transaction.
fn open_nebari(path: &Path) {
    let roots = nebari::Config::default_for(path).open().unwrap();
    roots.tree(Unversioned::tree("rows")).unwrap().set("key", "value").unwrap();
}

#[test]
fn nebari_never_opens_after_a_power_cut() {
    simulation(|_| {}, open_nebari).kills(1).check();
    simulation(|_| {}, open_nebari).power_cuts(1).fails_with("No entries found").check();
}

/// The process dies inside the first write to its log. A test cannot cut the power, so this one leaves the log as a
/// disk would that has saved the length of that write, but not its bytes.
#[test]
fn nebari_never_opens_after_a_real_kill_that_loses_the_unsynced_bytes() {
    const WRITE_BYTES: usize = 1_024;
    let folder = after_a_real_kill(Signal::XFSZ, |path| {
        limit(Resource::Fsize, WRITE_BYTES as u64 - 1);
        open_nebari(path);
    });
    let log = folder.path().join("data/_transactions");
    assert_eq!(fs::read(&log).unwrap().len(), WRITE_BYTES - 1);
    fs::write(&log, [0; WRITE_BYTES]).unwrap();
    assert_never_opens(open_nebari, folder.path(), "No entries found");
}

fn open_agdb(path: &Path) {
    agdb::DbFile::new(path.to_str().unwrap()).unwrap();
}

#[test]
fn agdb_never_opens_after_a_kill() {
    assert_found(open_agdb, "Invalid version record size");
}

#[test]
fn agdb_never_opens_after_a_real_kill() {
    let folder = after_a_real_kill(Signal::XFSZ, |path| {
        limit(Resource::Fsize, 40);
        open_agdb(path);
    });
    assert_never_opens(open_agdb, folder.path(), "Invalid version record size");
}

fn open_parity_db(path: &Path) {
    parity_db::Db::open_or_create(&parity_db::Options::with_columns(path, 1)).unwrap();
}

#[test]
fn parity_db_never_opens_after_a_kill() {
    assert_found(open_parity_db, "Unsupported database version 0");
}

#[test]
fn parity_db_never_opens_after_a_real_kill() {
    let folder = after_a_real_kill(Signal::XFSZ, |path| {
        limit(Resource::Fsize, 0);
        open_parity_db(path);
    });
    assert_never_opens(open_parity_db, folder.path(), "Unsupported database version 0");
}

fn open_sanakirja(path: &Path) {
    sanakirja::Env::new(path, 1 << 16, 2).unwrap();
}

#[test]
fn sanakirja_never_opens_after_a_kill() {
    assert_found(open_sanakirja, "VersionMismatch");
}

#[test]
fn sanakirja_never_opens_after_a_real_kill() {
    let folder = after_a_real_kill(Signal::SYS, |path| {
        die_before(libc::SYS_ftruncate);
        open_sanakirja(path);
    });
    assert_never_opens(open_sanakirja, folder.path(), "VersionMismatch");
}

/// The first append creates the segment.
fn open_nano_wal(path: &Path) {
    let options = nano_wal::WalOptions { retention: 3_600 * SECOND, segment_duration: 600 * SECOND };
    let log = nano_wal::Wal::new(path, "log", options).unwrap();
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    log.append(None, b"entry", now, true).unwrap();
}

#[test]
fn nano_wal_does_not_open_after_a_kill() {
    assert_found(open_nano_wal, "failed to read segment header");
}

#[test]
fn nano_wal_does_not_open_after_a_real_kill() {
    let folder = after_a_real_kill(Signal::XFSZ, |path| {
        limit(Resource::Fsize, 0);
        open_nano_wal(path);
    });
    assert_never_opens(open_nano_wal, folder.path(), "failed to read segment header");
}

#[allow(unsafe_code, reason = "heed maps its file")]
fn open_heed(path: &Path) {
    fs::create_dir_all(path).unwrap();
    // SAFETY: nothing else changes the file while it is open.
    unsafe { heed::EnvOpenOptions::new().open(path) }.unwrap();
}

#[test]
fn heed_never_opens_after_a_power_cut() {
    simulation(|_| {}, open_heed).power_cuts(1).fails_with("Invalid").check();
    simulation(open_heed, open_heed).power_cuts(1).check();
}

/// The process makes no sync, or it would die of another signal. The test then leaves the file as a disk would that has
/// saved its length, but not its bytes.
#[test]
fn heed_never_opens_after_a_real_kill_that_loses_the_unsynced_bytes() {
    let folder = after_a_real_kill(Signal::KILL, |path| {
        die_before_any_sync();
        open_heed(path);
        kill_process(getpid(), Signal::KILL).unwrap();
    });
    let file = folder.path().join("data/data.mdb");
    fs::write(&file, vec![0; fs::read(&file).unwrap().len()]).unwrap();
    assert_never_opens(open_heed, folder.path(), "Invalid");
}
