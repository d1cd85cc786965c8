//! Stores that never open after a crash inside their first `open`, or their first transaction.

use crate::growth::simulation;
use crate::real::{after_a_real_kill, die_before, limit};
use commitlog::{CommitLog, LogOptions};
use nebari::tree::{Root, Unversioned};
use rustbreak::PathDatabase;
use rustbreak::deser::Ron;
use rustix::process::{Resource, Signal};
use std::fs;
use std::panic::catch_unwind;
use std::path::Path;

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
