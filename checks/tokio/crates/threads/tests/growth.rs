//! Stores that lose confirmed data in a crash while their file grows.

use crate::SECOND;
use crate::real::{after_a_real_kill, die_before};
use persy::{Config, Persy};
use queue_file::QueueFile;
use quorate_tokio::{Simulation, folder};
use rustix::process::{Signal, getpid, kill_process};
use std::cell::Cell;
use std::fs::{self, File};
use std::path::Path;
use std::thread::sleep;

/// The setup calls `prepare`, and each start of the server calls `work`.
pub(crate) fn simulation(prepare: fn(&Path), work: fn(&Path)) -> Simulation {
    let simulation = Simulation::new(move |sim| {
        let path = folder("db").join("data");
        prepare(&path);
        sim.blocking_host("db", move || work(&path));
        sim.blocking_client("clock", || sleep(3 * SECOND));
    });
    simulation.deviations(1).max_delay(SECOND / 4)
}

/// Leaves two entries, of which the second wraps around the end of the file.
fn fill_queue(path: &Path) {
    let mut queue = QueueFile::open(path).unwrap();
    queue.add(&[1; 1_500]).unwrap();
    queue.add(&[2; 1_500]).unwrap();
    queue.remove().unwrap();
    queue.add(&[3; 1_500]).unwrap();
}

fn zeros_in_queue(path: &Path) -> usize {
    QueueFile::open(path).unwrap().iter().flatten().filter(|byte| *byte == 0).count()
}

#[test]
fn queue_file_erases_a_confirmed_entry_in_a_kill_while_it_grows() {
    fn grow(path: &Path, erases: bool) {
        let zeros = zeros_in_queue(path);
        assert!(zeros == 0, "{zeros} bytes are erased");
        let mut queue = QueueFile::open(path).unwrap();
        queue.set_overwrite_on_remove(erases);
        queue.add(&[4; 1_500]).unwrap();
    }
    simulation(fill_queue, |path| grow(path, true)).kills(1).fails_with("448 bytes are erased").check();
    simulation(fill_queue, |path| grow(path, false)).kills(1).check();
}

#[test]
fn queue_file_erases_a_confirmed_entry_in_a_real_kill() {
    let folder = after_a_real_kill(Signal::KILL, |path| {
        fill_queue(path);
        // The queue reads the new entries twice: before it grows, and afterwards.
        let was_read = Cell::new(false);
        let entries = [[4; 1_500]].into_iter().inspect(|_| {
            if was_read.replace(true) {
                kill_process(getpid(), Signal::KILL).unwrap();
            }
        });
        QueueFile::open(path).unwrap().add_n(entries).unwrap();
    });
    assert_eq!(zeros_in_queue(&folder.path().join("data")), 448);
}

fn create_persy(path: &Path) {
    Persy::create(path).unwrap();
    let store = Persy::open(path, Config::new()).unwrap();
    let mut transaction = store.begin().unwrap();
    transaction.create_segment("rows").unwrap();
    transaction.insert("rows", b"confirmed").unwrap();
    transaction.prepare().unwrap().commit().unwrap();
}

fn commit_a_large_row(store: &Persy) {
    let mut transaction = store.begin().unwrap();
    transaction.insert("rows", &[7; 3_000]).unwrap();
    transaction.prepare().unwrap().commit().unwrap();
}

#[test]
fn persy_never_opens_after_a_power_cut_in_a_commit() {
    let simulation = simulation(create_persy, |path| {
        commit_a_large_row(&Persy::open(path, Config::new()).expect("it opens"))
    });
    simulation.clone().kills(1).check();
    simulation
        .power_cuts(1)
        .fails_with("it opens: PE(Generic(Io { from: Error { kind: UnexpectedEof")
        .check();
}

/// A test cannot cut the power, so this one cuts off the end of the file that was never synced.
#[test]
fn persy_never_opens_after_a_real_kill_that_loses_the_unsynced_end() {
    let folder = after_a_real_kill(Signal::SYS, |path| {
        create_persy(path);
        let store = Persy::open(path, Config::new()).unwrap();
        fs::copy(path, path.with_file_name("synced")).unwrap();
        die_before(libc::SYS_fsync);
        commit_a_large_row(&store);
    });

    let [path, synced, whole] = ["data", "synced", "whole"].map(|name| folder.path().join(name));
    fs::copy(&path, &whole).unwrap();
    assert!(Persy::open(whole, Config::new()).is_ok());

    File::options().write(true).open(&path).unwrap().set_len(synced.metadata().unwrap().len()).unwrap();
    for _ in 0..2 {
        let error = format!("{:?}", Persy::open(&path, Config::new()).err());
        assert!(error.contains("UnexpectedEof"), "{error}");
    }
}
