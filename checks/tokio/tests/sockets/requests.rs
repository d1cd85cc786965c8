//! A fault that a check asks for strikes in some run, or the check has a gap.

use crate::programs::{SECOND, call_once, echo, pause, serve};
use crate::{alone, assert_gap, caveats, outcome, simulation_of};
use quorate_tokio::{Setup, Simulation, cut_power, folder};
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use tokio::time::timeout;

/// Writes a record to a file that exists, and syncs it only if asked to.
fn store(path: &Path, syncs: bool) -> u8 {
    let mut file = File::options().write(true).open(path).unwrap();
    file.write_all(&[7]).unwrap();
    if syncs {
        file.sync_data().unwrap();
    }
    1
}

/// The server keeps its store in `directory`. The client calls `outage` once its write is confirmed.
fn service(sim: &mut Setup, directory: PathBuf, syncs: bool, outage: fn()) {
    let path = directory.join("store");
    fs::write(&path, "").unwrap();
    let served = path.clone();
    sim.host("db", move || {
        let path = served.clone();
        serve(move |_| store(&path, syncs))
    });
    sim.client("app", async move {
        if let Ok(Ok(_)) = timeout(SECOND, call_once(0)).await {
            outage();
            pause(2 * SECOND).await;
            assert_eq!(fs::read(path).unwrap(), [7], "a lost write");
        }
    });
}

#[test]
fn a_store_in_its_servers_folder_is_judged() {
    let simulation = |syncs| simulation_of(move |sim| service(sim, folder("db"), syncs, || ())).deviations(1);
    simulation(false).power_cuts(1).fails_with("a lost write").check();

    let caveats = caveats(simulation(true).power_cuts(1));
    assert!(!caveats.contains("the loss of"), "{caveats}");
}

#[test]
fn a_store_inside_a_client_is_a_gap() {
    let write = |host: &'static str| async move { fs::write(folder(host).join("store"), [7]).unwrap() };
    let without_server = alone(move || write("app")).deviations(1).power_cuts(1);
    assert_gap(without_server.clone(), "files of app", "store in the folder of app");
    assert_gap(without_server, "power_cuts", "it needs a running server");

    for host in ["app", "db"] {
        let simulation = simulation_of(move |sim| {
            sim.host("db", echo);
            sim.client("app", write(host));
        });
        let simulation = simulation.deviations(1).power_cuts(1);
        let named = format!("store in the folder of {host} (written by app)");
        assert_gap(simulation.clone().scratch_files("db"), "files of app", &named);
        assert!(caveats(simulation.scratch_files("app")).contains(&named));
    }
}

#[test]
fn a_cut_of_another_server_does_not_reach_the_store() {
    let simulation = simulation_of(|sim| {
        sim.host("other", echo);
        service(sim, folder("db"), false, || cut_power("other"));
    });
    assert_gap(simulation.deviations(0), "files of db", "store in the folder of db (written by db)");
}

#[test]
fn beside_a_file_that_a_cut_reaches_the_verdict_names_the_others() {
    let simulation = simulation_of(|sim| {
        service(sim, folder("db"), true, || fs::write(folder("app").join("report"), "").unwrap());
    });
    let caveats = caveats(simulation.deviations(1).power_cuts(1));
    assert!(caveats.contains("the loss of report in the folder of app (written by app)"), "{caveats}");
}

/// A server that fails at its third start.
fn fragile() -> Simulation {
    simulation_of(|sim| {
        let mut starts = 0;
        sim.host("db", move || {
            starts += 1;
            assert!(starts < 3, "a third start");
            echo()
        });
        sim.client("app", pause(5 * SECOND));
    })
}

#[test]
fn a_budget_beyond_the_bound_is_a_gap() {
    assert_gap(
        fragile().deviations(1).kills(2),
        "kills",
        "`.kills(2)` cannot take effect within 1 deviation",
    );
    assert_gap(
        fragile().deviations(1).faults(2),
        "faults",
        "`.faults(2)` cannot take effect within 1 deviation",
    );
    assert_gap(
        fragile().deviations(0).kills(1),
        "kills",
        "`.kills(1)` cannot take effect within 0 deviations",
    );
    fragile().deviations(2).kills(2).fails_with("a third start").check();
    fragile().deviations(1).kills(1).check();
}

#[test]
fn a_single_random_run_uses_the_whole_budget_whatever_its_seed() {
    let first = u64::from(fastrand::u32(..));
    println!("seeds from {first}");
    for seed in first..first + 12 {
        fragile().deviations(0).kills(2).random_runs(seed..seed + 1).fails_with("a third start").check();
    }
}

#[test]
fn each_fault_that_cannot_strike_is_named() {
    type Allow = fn(Simulation, u8) -> Simulation;
    let faults: [(&str, Allow); 10] = [
        ("resets", Simulation::resets),
        ("losses", Simulation::losses),
        ("duplicates", Simulation::duplicates),
        ("partitions", Simulation::partitions),
        ("kills", Simulation::kills),
        ("power_cuts", Simulation::power_cuts),
        ("disk_errors", Simulation::disk_errors),
        ("read_errors", Simulation::read_errors),
        ("full_disks", Simulation::full_disks),
        ("faults", Simulation::faults),
    ];
    for (method, allow) in faults {
        let why = format!("`.{method}(1)` strikes in no run");
        assert_gap(allow(alone(|| pause(SECOND)).deviations(1), 1), method, &why);
        assert_gap(allow(alone(|| pause(SECOND)).random_runs(0..2), 1), method, &why);
        allow(alone(|| pause(SECOND)).deviations(1), 1).waive(method, "there is only a client").check();
        allow(alone(|| pause(SECOND)), 0).check();
    }
    assert_gap(alone(|| async {}).deviations(1).pauses(1), "pauses", "`.pauses(1)` strikes in no run");
}

#[test]
fn one_kind_is_enough_for_faults_and_the_verdict_names_the_others() {
    let caveats = caveats(fragile().deviations(1).faults(1));
    let unused = "resets, lost datagrams, duplicated datagrams, partitions (allowed, but in no run)";
    assert!(caveats.contains(unused), "{caveats}");
    assert_gap(fragile().deviations(1).faults(1).losses(1), "losses", "`.losses(1)` strikes in no run");
}

#[test]
fn the_method_of_one_kind_overrides_faults_in_either_order() {
    let runs = |simulation: Simulation| outcome(simulation.deviations(1)).results[0].triggers;
    assert_eq!(runs(fragile().kills(0).faults(1)), runs(fragile().faults(1).kills(0)));
    assert!(runs(fragile().kills(0).faults(1)) < runs(fragile().faults(1)));

    for simulation in [fragile().kills(2).faults(0), fragile().faults(0).kills(2)] {
        simulation.fails_with("a third start").check();
    }
}

#[test]
fn a_fault_that_never_strikes_hides_no_counterexample_and_stops_no_replay() {
    let simulation = |is_fixed: bool| {
        let simulation = simulation_of(move |sim| {
            sim.host("db", echo);
            sim.client("app", async move {
                if is_fixed {
                    pause(SECOND).await;
                } else {
                    assert!(timeout(SECOND, call_once(1)).await.is_ok(), "a timeout");
                }
            });
        });
        simulation.deviations(1).losses(1)
    };
    let trace = simulation(false).fails_with("a timeout").check().results.remove(0).trace.unwrap();
    simulation(true).replay(trace);
    assert_gap(simulation(true), "losses", "strikes in no run");
}
