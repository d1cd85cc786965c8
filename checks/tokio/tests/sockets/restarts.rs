//! A server that does not come back after a crash is noticed, although its client tolerates errors.

use crate::programs::{SECOND, pause};
use crate::{assert_gap, outcome, simulation_of};
use quorate_tokio::{Simulation, folder, kill, partition, restart};
use std::fs;
use std::path::Path;
use std::process::exit;
use std::thread::{park, sleep};
use std::time::{Duration, Instant};

const NEVER_UP: &str = "db never stays up; db has exited";

fn in_place(path: &Path) {
    fs::write(path, [7]).unwrap();
}

fn by_rename(path: &Path) {
    fs::write(path.with_extension("new"), [7]).unwrap();
    fs::rename(path.with_extension("new"), path).unwrap();
}

/// The server saves its state after a second. If it finds an empty file at its start, it calls `give_up`.
fn service(save: fn(&Path), give_up: fn(&Path), client: Duration) -> Simulation {
    let simulation = simulation_of(move |sim| {
        let path = folder("db").join("state");
        sim.blocking_host("db", move || {
            if fs::read(&path).is_ok_and(|state| state.is_empty()) {
                return give_up(&path);
            }
            sleep(SECOND);
            save(&path);
            park();
        });
        sim.client("app", pause(client));
    });
    simulation.deviations(1).kills(1).max_delay(SECOND).time_limit(20 * SECOND)
}

#[test]
fn a_server_that_keeps_exiting_after_a_kill_fails_whether_or_not_a_client_waits() {
    let late_exit = |_: &Path| {
        sleep(3 * SECOND);
        exit(1)
    };
    // The client finishes before the restart, after some exits, and while the server is up.
    for (give_up, client) in
        [(|_| exit(1), 3 * SECOND / 2), (|_| exit(1), 10 * SECOND), (late_exit, 7 * SECOND)]
            as [(fn(&Path), _); _]
    {
        service(in_place, give_up, client).fails_with(NEVER_UP).check();
        service(by_rename, give_up, client).check();
    }
}

#[test]
fn a_server_that_recovers_at_its_second_start_passes() {
    let repair = |path: &Path| {
        fs::remove_file(path).unwrap();
        exit(1)
    };
    for client in [3 * SECOND / 2, 10 * SECOND] {
        service(in_place, repair, client).check();
    }
}

#[test]
fn so_does_one_that_exits_until_its_old_lease_is_over() {
    let simulation = simulation_of(|sim| {
        let mut lease: Option<Instant> = None;
        sim.blocking_host("db", move || {
            if lease.is_some_and(|taken| taken.elapsed() < 10 * SECOND) {
                exit(1);
            }
            lease = Some(Instant::now());
            sleep(3_600 * SECOND);
        });
        sim.client("app", pause(SECOND));
    });
    let simulation = simulation.deviations(1).kills(1).max_delay(SECOND);
    simulation.clone().check();
    assert!(!outcome(simulation.time_limit(5 * SECOND)).is_pass());
}

#[test]
fn a_server_that_ends_without_an_error_at_its_restart_is_a_gap() {
    for give_up in [|_| (), |_| exit(0)] as [fn(&Path); _] {
        let simulation = service(in_place, give_up, 5 * SECOND);
        assert_gap(simulation.clone(), "exit of db", "although it stays up in the default run");
        simulation.waive("exit of db", "an operator repairs the file").check();
    }
}

#[test]
fn so_is_an_async_server_whose_last_task_ends() {
    let simulation = |serves_again: bool| {
        let simulation = simulation_of(move |sim| {
            let mut starts = 0;
            sim.host("db", move || {
                starts += 1;
                let serves = starts == 1 || serves_again;
                async move {
                    if serves {
                        tokio::spawn(std::future::pending::<()>());
                    }
                    fs::write(folder("db").join("started"), "").unwrap();
                }
            });
            sim.client("app", pause(5 * SECOND));
        });
        simulation.deviations(1).kills(1)
    };
    assert_gap(simulation(false), "exit of db", "ends for good after a crash");
    simulation(true).check();
}

#[test]
fn a_server_that_ends_in_the_default_run_too_is_no_gap() {
    let simulation = simulation_of(|sim| {
        sim.blocking_host("db", || by_rename(&folder("db").join("state")));
        sim.client("app", pause(5 * SECOND));
    });
    simulation.deviations(1).kills(1).check();
}

/// The server exits at each start but its first. The client kills it, and then calls `deed`.
fn after_a_clients_kill(deed: fn()) -> Simulation {
    let simulation = simulation_of(move |sim| {
        let mut starts = 0;
        sim.blocking_host("db", move || {
            starts += 1;
            if starts > 1 {
                exit(1);
            }
            park();
        });
        sim.blocking_host("peer", park);
        sim.client("app", async move {
            kill("db");
            deed();
        });
    });
    simulation.deviations(0).time_limit(5 * SECOND)
}

#[test]
fn a_server_that_a_client_has_stopped_stays_down() {
    after_a_clients_kill(|| ()).check();
    after_a_clients_kill(|| restart("db")).fails_with(NEVER_UP).check();
}

#[test]
fn a_fault_that_a_client_leaves_in_force_excuses_the_exits() {
    let faults: [fn(); 2] = [
        || {
            kill("peer");
            restart("db");
        },
        || {
            partition("db", "peer");
            restart("db");
        },
    ];
    for fault in faults {
        after_a_clients_kill(fault).check();
    }
}
