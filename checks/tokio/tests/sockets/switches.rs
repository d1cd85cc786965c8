//! Races that need a switch of threads at a read, or another order of wakes.

use crate::programs::SECOND;
use crate::simulation_of;
use quorate_tokio::{Simulation, folder};
use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom, Write};
use std::os::unix::fs::FileExt;
use std::sync::{Condvar, Mutex};
use std::thread;

/// Two threads wait on one `Condvar`, each for its own number. Thread 2 begins to wait first.
pub(crate) fn two_kinds_of_waiter(wanted: u32, is_fixed: bool) -> Simulation {
    simulation_of(move |sim| {
        sim.blocking_client("app", move || {
            let turn = Mutex::new(0);
            let changed = Condvar::new();
            let wait_for = |number: u32| {
                thread::sleep(SECOND * (2 - number));
                let turn = turn.lock().unwrap();
                drop(changed.wait_while(turn, |turn| *turn != number && *turn != u32::MAX));
            };

            thread::scope(|scope| {
                let mut waiters = Vec::from([1, 2].map(|number| scope.spawn(move || wait_for(number))));
                thread::sleep(2 * SECOND);
                *turn.lock().unwrap() = wanted;
                if is_fixed {
                    changed.notify_all()
                } else {
                    changed.notify_one()
                }
                waiters.remove(wanted as usize - 1).join().unwrap();

                *turn.lock().unwrap() = u32::MAX;
                changed.notify_all();
            });
        });
    })
}

#[test]
fn the_longest_waiter_is_woken_first_and_another_is_a_deviation() {
    two_kinds_of_waiter(1, false).deviations(0).fails_with("never finishes").check();
    two_kinds_of_waiter(2, false).deviations(0).check();
    two_kinds_of_waiter(2, false).deviations(1).fails_with("never finishes").check();
    for wanted in [1, 2] {
        two_kinds_of_waiter(wanted, true).deviations(1).check();
    }
}

/// Two threads do `work` on one open file, which holds the bytes 0 and 1. Each is given its index.
fn on_one_file(work: fn(&File, u8)) -> Simulation {
    let simulation = simulation_of(move |sim| {
        let path = folder("app").join("data");
        fs::write(&path, [0, 1]).unwrap();
        sim.blocking_client("app", move || {
            let file = &File::options().read(true).write(true).open(path).unwrap();
            thread::scope(|scope| {
                for index in [0, 1] {
                    scope.spawn(move || work(file, index));
                }
            });
        });
    });
    simulation.deviations(1)
}

fn seek_and_read(mut file: &File, index: u8) {
    let mut byte = [9];
    file.seek(SeekFrom::Start(index.into())).unwrap();
    assert!(file.read(&mut byte).is_ok() && byte == [index], "another record");
}

fn read_at(file: &File, index: u8) -> u8 {
    let mut byte = [9];
    file.read_exact_at(&mut byte, index.into()).unwrap();
    byte[0]
}

#[test]
fn threads_race_for_the_position_of_an_open_file() {
    on_one_file(seek_and_read).fails_with("another record").check();
    on_one_file(|file, index| seek_and_read(&file.try_clone().unwrap(), index))
        .fails_with("another record")
        .check();
    on_one_file(|file, index| assert_eq!(read_at(file, index), index)).check();
}

#[test]
fn a_write_comes_between_two_reads() {
    let simulation = on_one_file(|mut file, index| match index {
        0 => assert_eq!(read_at(file, 0) + 1, read_at(file, 1), "a torn pair"),
        _ => file.write_all(&[4, 5]).unwrap(),
    });
    simulation.fails_with("a torn pair").check();
}

#[test]
fn reads_that_no_other_thread_can_notice_add_no_runs() {
    let runs = |work| on_one_file(work).check().results[0].triggers;
    let idle = runs(|_, _| ());

    assert_eq!(runs(|_, index| seek_and_read(&File::open(folder("app").join("data")).unwrap(), index)), idle);
    assert_eq!(runs(|file, _| assert_eq!(read_at(file, 0) + 1, read_at(file, 1))), idle);
}
