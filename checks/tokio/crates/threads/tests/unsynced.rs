//! Stores that are asked to sync, and still lose confirmed data in a power cut.

use crate::SECOND;
use crate::growth::simulation;
use crate::real::{after_a_real_kill, die_before, die_before_any_sync};
use agdb::{DbFile, QueryBuilder, SyncMode};
use quorate_tokio::{Simulation, cut_power, folder, kill};
use rustix::process::{Signal, getpid, kill_process};
use rusty_leveldb::{DB, Options, WriteBatch};
use std::fs;
use std::panic::catch_unwind;
use std::path::Path;
use std::thread::{park, sleep};

fn open_leveldb(path: &Path) -> DB {
    DB::open(path, Options::default()).unwrap()
}

fn write_with_sync(path: &Path) -> DB {
    let mut store = open_leveldb(path);
    let mut batch = WriteBatch::default();
    batch.put(b"key", b"value");
    store.write(batch, true).unwrap();
    store
}

#[test]
fn rusty_leveldb_loses_a_synced_write_in_a_power_cut() {
    let simulation = |crash: fn(&str)| {
        let simulation = Simulation::new(move |sim| {
            drop(open_leveldb(&folder("db")));
            sim.blocking_host("db", || {
                let _store = write_with_sync(&folder("db"));
                park();
            });
            sim.blocking_client("app", move || {
                sleep(SECOND);
                crash("db");
                assert!(open_leveldb(&folder("db")).get(b"key").is_some(), "a synced write is lost");
            });
        });
        simulation.deviations(0)
    };
    simulation(kill).check();
    simulation(cut_power).fails_with("a synced write is lost").check();
}

/// A sync would end the process with another signal.
#[test]
fn rusty_leveldb_writes_without_a_real_sync() {
    let folder = after_a_real_kill(Signal::KILL, |path| {
        die_before_any_sync();
        let _store = write_with_sync(path);
        kill_process(getpid(), Signal::KILL).unwrap();
    });
    assert!(open_leveldb(&folder.path().join("data")).get(b"key").is_some());
}

fn open_agdb(path: &Path) -> DbFile {
    let mut store = DbFile::new(path.to_str().unwrap()).expect("committed data is damaged");
    store.set_sync_mode(SyncMode::Commit);
    store
}

fn add_node(store: &mut DbFile) {
    store.exec_mut(QueryBuilder::insert().nodes().values([[("key", "value").into()]]).query()).unwrap();
}

fn create_agdb(path: &Path) {
    add_node(&mut open_agdb(path));
}

/// The store must open, and have the node that [`create_agdb`] has committed.
fn verify_agdb(path: &Path) -> DbFile {
    let store = open_agdb(path);
    let found = store.exec(QueryBuilder::select().ids(1).query()).expect("committed data is damaged");
    assert_eq!(found.elements[0].values, [("key", "value").into()], "committed data is damaged");
    store
}

#[test]
fn agdb_damages_committed_data_in_a_power_cut_in_the_next_commit() {
    let simulation = simulation(create_agdb, |path| add_node(&mut verify_agdb(path)));
    simulation.power_cuts(1).fails_with("committed data is damaged").check();
}

/// The process dies at the first sync of a commit, so neither its log nor the changes of its file are synced. The test
/// keeps those changes but not the file's new length, and empties the log.
#[test]
fn agdb_damages_committed_data_in_a_real_kill_that_loses_the_unsynced_log() {
    let folder = after_a_real_kill(Signal::SYS, |path| {
        let mut store = open_agdb(path);
        add_node(&mut store);
        fs::copy(path, path.with_file_name("synced")).unwrap();
        die_before(libc::SYS_fdatasync);
        add_node(&mut store);
    });

    let [path, log, synced, whole, whole_log] =
        ["data", ".data", "synced", "whole", ".whole"].map(|name| folder.path().join(name));
    fs::copy(&path, &whole).and(fs::copy(&log, whole_log)).unwrap();
    verify_agdb(&whole);

    let length = synced.metadata().unwrap().len() as usize;
    fs::write(&path, &fs::read(&path).unwrap()[..length]).and(fs::write(log, "")).unwrap();
    assert!(catch_unwind(|| drop(verify_agdb(&path))).is_err());
}
