//! Stores that write through a memory map, or read through one, fail a check once their syncs are turned off.

use crate::SECOND;
use crate::growth::simulation;
use heed::types::Bytes;
use heed::{CommitOrAbort, EnvFlags, EnvOpenOptions};
use parity_db::{Db, Options};
use quorate_tokio::Simulation;
use std::fs::{self, File};
use std::path::Path;
use std::thread::sleep;

/// Checks that both keys have the same value, and raises it in one commit.
fn raise_in_parity_db(path: &Path, syncs: bool) {
    let options =
        Options { sync_wal: syncs, sync_data: syncs, stats: false, ..Options::with_columns(path, 1) };
    let store = Db::open_or_create(&Options { salt: Some([0; 32]), ..options }).unwrap();
    let [one, other] = [b"a", b"b"].map(|key| store.get(0, key).unwrap().map(|value| value[0]));
    assert_eq!(one, other, "half of a commit");

    // Values of different sizes are in different files.
    let next = one.unwrap_or(0) + 1;
    store.commit([(0, b"a", Some(vec![next; 10])), (0, b"b", Some(vec![next; 100]))]).unwrap();

    // The store never syncs the name of its log. It copies the log to its tables only when it is closed.
    sleep(SECOND / 2);
    File::open(path).unwrap().sync_all().unwrap();
}

fn parity_db(work: fn(&Path)) -> Simulation {
    simulation(|path| raise_in_parity_db(path, true), work)
}

#[test]
fn parity_db_needs_its_syncs() {
    parity_db(|path| raise_in_parity_db(path, false)).kills(1).check();
    parity_db(|path| raise_in_parity_db(path, false)).power_cuts(1).fails_with("half of a commit").check();
    parity_db(|path| raise_in_parity_db(path, true)).power_cuts(1).check();
}

#[allow(unsafe_code, reason = "heed maps its file")]
fn grow_lmdb(path: &Path, flags: EnvFlags) {
    fs::create_dir_all(path).unwrap();
    // SAFETY: nothing else changes the file while it is open.
    let store = unsafe { EnvOpenOptions::new().flags(flags).open(path) }.unwrap();
    let committed = store.create_databases_and_commit(store.write_txn().unwrap(), |opener, transaction| {
        let rows = opener.create_database::<Bytes, Bytes>(transaction, None)?;
        let key = rows.iter(transaction)?.count() as u8;
        rows.put(transaction, &[key], b"value")?;
        heed::Result::Ok(CommitOrAbort::<_, ()>::Commit(rows))
    });
    committed.unwrap();
}

#[test]
fn lmdb_gets_a_bus_error_without_its_syncs() {
    let simulation = |work| simulation(|path| grow_lmdb(path, EnvFlags::empty()), work).power_cuts(1);
    simulation(|path| grow_lmdb(path, EnvFlags::NO_SYNC)).fails_with("db gets SIGBUS").check();
    simulation(|path| grow_lmdb(path, EnvFlags::empty())).check();
}
