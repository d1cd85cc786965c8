//! Pauses, disk errors, and the faults that a client causes.

use crate::programs::{SECOND, call_once, echo, pause, serve};
use crate::{Seen, alone, assert_stops, caveats, results, simulation_of};
use quorate_tokio::{Setup, Simulation, address, cut_power, folder, heal, kill, partition, restart};
use std::cell::Cell;
use std::fs::{self, File};
use std::io::Write;
use std::rc::Rc;
use tokio::net::UdpSocket;
use tokio::time::{Instant, timeout};

#[test]
fn a_pause_makes_a_timer_late() {
    let simulation = |is_fixed: bool| {
        let simulation = simulation_of(move |sim| {
            let expiry = Instant::now() + 10 * SECOND;
            let is_taken = Rc::new(Cell::new(false));
            let taken = Rc::clone(&is_taken);
            sim.client("holder", async move {
                pause(9 * SECOND).await;
                if !is_fixed || Instant::now() < expiry {
                    assert!(!is_taken.get(), "two holders");
                }
            });
            sim.client("successor", async move {
                tokio::time::sleep_until(expiry).await;
                taken.set(true);
            });
        });
        simulation.deviations(1)
    };
    simulation(false).check();
    simulation(false).pauses(1).fails_with("two holders").check();
    simulation(true).pauses(1).check();
}

/// Appends records of four bytes. The corrected server removes what a failed append has left.
fn appender(is_fixed: bool) -> Simulation {
    let simulation = simulation_of(move |sim| {
        fs::write(folder("db").join("log"), "").unwrap();
        sim.host("db", move || {
            let mut log = File::options().append(true).open(folder("db").join("log")).unwrap();
            serve(move |value| {
                let length = log.metadata().unwrap().len();
                let result = log.write_all(&[value; 4]);
                if is_fixed && result.is_err() {
                    log.set_len(length).unwrap();
                }
                result.is_ok().into()
            })
        });
        sim.client("app", async {
            let mut expected = Vec::new();
            for value in [1, 2] {
                while call_once(value).await.unwrap() == 0 {
                    pause(20 * SECOND).await;
                }
                expected.extend([value; 4]);
            }
            assert_eq!(fs::read(folder("db").join("log")).unwrap(), expected, "a broken log");
        });
    });
    simulation.deviations(1)
}

#[test]
fn a_failed_append_leaves_bytes_behind() {
    appender(false).check();
    appender(false).disk_errors(1).fails_with("a broken log").check();
    appender(false).full_disks(1).fails_with("a broken log").check();
    appender(true).disk_errors(1).full_disks(1).check();
}

#[test]
fn a_second_sync_does_not_save_the_bytes_of_a_failed_one() {
    let simulation = |writes_again: bool| {
        let simulation = simulation_of(move |sim| {
            let path = folder("db").join("state");
            fs::write(&path, "old").unwrap();
            sim.host("db", move || {
                let path = path.clone();
                serve(move |_| {
                    let write = || while fs::write(&path, "new").is_err() {};
                    write();
                    while File::open(&path).unwrap().sync_all().is_err() {
                        if writes_again {
                            write();
                        }
                    }
                    0
                })
            });
            sim.client("app", async {
                call_once(0).await.unwrap();
                cut_power("db");
                assert_eq!(fs::read(folder("db").join("state")).unwrap(), b"new", "a lost write");
            });
        });
        simulation.deviations(1).disk_errors(1)
    };
    simulation(false).fails_with("a lost write").check();
    simulation(true).check();
}

#[test]
fn a_client_stops_and_starts_a_server_without_a_deviation() {
    for stop in [kill, cut_power] {
        let simulation = simulation_of(move |sim| {
            sim.host("db", echo);
            sim.client("app", async move {
                stop("db");
                pause(100 * SECOND).await;
                assert!(!matches!(timeout(SECOND, call_once(1)).await, Ok(Ok(_))));
                restart("db");
                assert_eq!(call_once(1).await.unwrap(), 1);
                stop("db");
            });
        });
        simulation.deviations(0).check();
    }
    assert_stops(alone(|| async { kill("app") }), "stops or starts the client app");
    assert_stops(alone(|| async { kill("typo") }), "the unknown host typo");
}

#[test]
fn what_survives_a_clients_power_cut_is_a_deviation() {
    let program = |sim: &mut Setup, seen: Seen| {
        let path = folder("db").join("state");
        fs::write(&path, "old").unwrap();
        let state = path.clone();
        sim.host("db", move || {
            fs::write(&state, "new").unwrap();
            async {}
        });
        sim.client("app", async move {
            cut_power("db");
            seen.add(fs::read_to_string(path).unwrap());
        });
    };
    assert_eq!(results(|it| it.deviations(0), program), ["old"]);
    assert_eq!(results(|it| it, program), ["new", "old"]);
}

#[test]
fn a_clients_partition_holds_packets_until_it_is_healed() {
    let simulation = simulation_of(|sim| {
        sim.host("db", echo);
        sim.client("other", async { assert_eq!(call_once(2).await.unwrap(), 2) });
        sim.client("app", async {
            partition("db", "app");
            let mut call = Box::pin(call_once(1));
            assert!(timeout(100 * SECOND, &mut call).await.is_err());
            heal("app", "db");
            assert_eq!(call.await.unwrap(), 1);
        });
    });
    simulation.deviations(1).check();
}

#[test]
fn a_deviation_keeps_its_packet_when_a_partition_drops_another() {
    let program = |sim: &mut Setup, seen: Seen| {
        for name in ["first", "second"] {
            let seen = seen.clone();
            sim.host(name, move || {
                let seen = seen.clone();
                async move {
                    let socket = UdpSocket::bind("0.0.0.0:80").await.unwrap();
                    socket.recv(&mut [0]).await.unwrap();
                    seen.add(name);
                }
            });
        }
        sim.client("app", async {
            let socket = UdpSocket::bind("0.0.0.0:0").await.unwrap();
            for name in ["first", "second"] {
                socket.send_to(b"x", (address(name), 80)).await.unwrap();
            }
            pause(SECOND / 2).await;
            partition("app", "first");
            pause(SECOND).await;
        });
    };
    assert_eq!(results(|it| it.deviations(3).duplicates(1).max_delay(SECOND), program), ["first", "second"]);
}

/// A server that calls `stop` if a sync fails, and `then` once it has answered. Its client repeats the request.
fn stopping_server(stop: fn(), then: fn()) -> Simulation {
    let simulation = simulation_of(move |sim| {
        fs::write(folder("db").join("log"), "").unwrap();
        sim.host("db", move || {
            serve(move |request| {
                if request == 1 && File::open(folder("db").join("log")).unwrap().sync_all().is_err() {
                    stop();
                } else if request == 2 {
                    then();
                }
                request
            })
        });
        sim.client("app", async {
            for request in [1, 2] {
                while call_once(request).await.is_err() {
                    quorate_tokio::reached("a retry");
                    pause(SECOND).await;
                }
            }
        });
    });
    simulation.deviations(1).disk_errors(1)
}

#[test]
fn a_server_may_stop_on_purpose_after_a_disk_error() {
    let stops: [fn(); 4] = [
        || panic!("cannot sync"),
        || std::process::abort(),
        || std::thread::spawn(|| panic!("cannot sync")).join().unwrap(),
        || drop(tokio::task::spawn_blocking(|| panic!("cannot sync"))),
    ];
    for stop in stops {
        stopping_server(stop, || ()).fails_with("allow that with `fail_stop`").check();
        assert!(caveats(stopping_server(stop, || ()).fail_stop()).contains("`fail_stop` excuses them"));
    }
    stopping_server(stops[0], || ()).fail_stop().sometimes("a retry").check();
}

#[test]
fn fail_stop_excuses_no_panic_without_a_disk_error_in_that_process() {
    let without_error = stopping_server(|| (), || panic!("planted")).fail_stop();
    let sentence = without_error.fails_with("planted").check().results.remove(0).sentence.unwrap();
    assert!(!sentence.contains("fail_stop"), "{sentence}");

    let stop = || {
        fs::write(folder("db").join("dirty"), "").unwrap();
        panic!("cannot sync");
    };
    let after_restart = || assert!(!folder("db").join("dirty").exists(), "a failed recovery");
    stopping_server(stop, after_restart).fail_stop().fails_with("a failed recovery").check();
}
