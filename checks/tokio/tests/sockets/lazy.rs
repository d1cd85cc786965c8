//! A random run repeats its beginning to vary the order of tasks. A lazy static may be initialised in between.

use crate::programs::{SECOND, pause};
use crate::{alone, assert_stops, caveats};
use quorate_tokio::{Simulation, address, folder};
use std::fs::{self, File};
use std::io::Write;
use std::net::UdpSocket;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use tokio::sync::mpsc;

const ROUNDS: usize = 8;

/// Calls `rare` with the number of each round in which a task overtakes another. The default run has no such round.
fn races(rare: fn(usize)) -> Simulation {
    let simulation = alone(move || async move {
        for round in 0..ROUNDS {
            let (sender, mut arrivals) = mpsc::channel(2);
            for task in 0..2 {
                let sender = sender.clone();
                tokio::spawn(async move { sender.send(task).await });
            }

            if arrivals.recv().await == Some(1) {
                rare(round);
            }
            pause(SECOND).await;
        }
    });
    simulation.deviations(0).random_runs(0..100)
}

#[test]
fn a_logger_may_open_its_file_in_any_run() {
    static LOGGERS: [OnceLock<File>; ROUNDS] = [const { OnceLock::new() }; ROUNDS];

    let caveats = caveats(races(|round| {
        let path = folder("app").join(char::from(b'a' + round as u8).to_string());
        let mut logger = LOGGERS[round].get_or_init(|| File::create(path).unwrap());
        writeln!(logger, "a line").unwrap();
    }));
    assert!(caveats.contains("a file that a static has kept from an earlier run"), "{caveats}");
}

#[test]
fn a_static_may_take_a_random_number_in_any_run() {
    static KEYS: [OnceLock<u64>; ROUNDS] = [const { OnceLock::new() }; ROUNDS];

    let simulation = races(|round| {
        KEYS[round].get_or_init(|| fastrand::u64(..));
        let socket = UdpSocket::bind("0.0.0.0:0").unwrap();
        socket.send_to(&fastrand::u64(..).to_le_bytes(), (address("app"), 80)).unwrap();
    });
    simulation.check();
    assert!(KEYS.iter().any(|key| key.get().is_some()));
}

#[test]
fn a_static_that_changes_in_every_replay_stops_the_check() {
    static CALLS: AtomicUsize = AtomicUsize::new(0);

    let simulation = races(|_| {
        for _ in 0..CALLS.fetch_add(1, SeqCst) {
            fs::write(folder("app").join("data"), "").unwrap();
        }
    });
    assert_stops(simulation, "a replay differs");
}

#[test]
fn a_panic_in_a_single_replay_stops_the_check() {
    static CALLS_LEFT: AtomicUsize = AtomicUsize::new(0);

    for calls in 1..10 {
        CALLS_LEFT.store(calls, SeqCst);
        let simulation = races(|_| assert_ne!(CALLS_LEFT.fetch_sub(1, SeqCst), 0));
        assert_stops(simulation, "a replay differs");
    }
}
