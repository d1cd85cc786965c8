//! A power cut stops the servers that write in its folder, and takes nothing from a host that lives on.

use crate::maps::Map;
use crate::programs::SECOND;
use crate::{results, simulation_of};
use quorate_tokio::{Setup, cut_power, folder, reached, restart};
use std::fs::{self, File};
use std::thread::{park, sleep};

/// The owner of the folder, which has an unsynced file there.
fn add_owner(sim: &mut Setup) {
    sim.blocking_host("a", || {
        fs::write(folder("a").join("own"), "own").unwrap();
        park();
    });
}

fn write_and_read_back() {
    let path = folder("a").join("shared/data");
    fs::create_dir_all(path.parent().unwrap()).and(fs::write(&path, "text")).unwrap();
    sleep(2 * SECOND);
    assert_eq!(fs::read(&path).ok().as_deref(), Some(&b"text"[..]), "a living host's write vanishes");
}

#[test]
fn a_living_server_keeps_its_writes() {
    let simulation = simulation_of(|sim| {
        add_owner(sim);
        sim.blocking_host("b", || {
            write_and_read_back();
            reached("read back");
        });
        sim.blocking_client("app", || sleep(5 * SECOND));
    });
    simulation.deviations(1).power_cuts(1).sometimes("read back").check();
}

#[test]
fn a_client_keeps_its_writes() {
    let through_a_map = || {
        let path = folder("a").join("table");
        fs::write(&path, [0]).unwrap();
        let map = Map::new(&path, 0, 1);
        sleep(SECOND);
        map.set(0, 7);
        sleep(SECOND);
        assert_eq!(fs::read(path).unwrap(), [7]);
    };
    let removal = || {
        fs::remove_file(folder("a").join("old")).unwrap();
        sleep(2 * SECOND);
        assert!(!folder("a").join("old").exists());
    };

    for client in [write_and_read_back, through_a_map, removal] {
        let simulation = simulation_of(move |sim| {
            fs::write(folder("a").join("old"), "").unwrap();
            add_owner(sim);
            sim.blocking_client("app", client);
        });
        simulation.deviations(1).power_cuts(1).check();
    }
}

#[test]
fn a_clients_writes_save_nothing_of_the_server() {
    let simulation = simulation_of(|sim| {
        add_owner(sim);
        sim.blocking_client("app", || {
            fs::write(folder("a").join("mine"), "mine").unwrap();
            File::options().append(true).open(folder("a").join("own")).unwrap();
            cut_power("a");
            assert_eq!(["mine", "own"].map(|name| folder("a").join(name).exists()), [true, false]);
        });
    });
    simulation.deviations(0).check();
}

/// What happens to the server `b`, which calls `work`, if a client cuts the power of `a` and restarts it.
fn fate(work: fn()) -> Vec<String> {
    results(
        |it| it.deviations(0),
        move |sim, seen| {
            add_owner(sim);
            let start = std::time::Instant::now();
            sim.blocking_host("b", move || {
                seen.add(format!(
                    "starts at {:?}, data: {}",
                    start.elapsed(),
                    folder("a").join("data").exists()
                ));
                sleep(SECOND);
                work();
                park();
            });
            sim.blocking_client("app", || {
                sleep(2 * SECOND);
                cut_power("a");
                sleep(5 * SECOND);
                restart("a");
            });
        },
    )
}

#[test]
fn a_writer_stops_and_restarts_with_the_owner_and_a_reader_runs_on() {
    let writer = fate(|| fs::write(folder("a").join("data"), "text").unwrap());
    assert_eq!(writer, ["starts at 0ns, data: false", "starts at 7s, data: false"]);

    let reader = fate(|| drop(File::options().read(true).write(true).open(folder("a").join("own")).unwrap()));
    assert_eq!(reader, ["starts at 0ns, data: false"]);
}

#[test]
fn a_server_that_has_stopped_with_another_can_still_lose_its_own_files() {
    let simulation = simulation_of(|sim| {
        add_owner(sim);
        sim.blocking_host("b", || {
            fs::write(folder("a").join("data"), "").and(fs::write(folder("b").join("data"), "")).unwrap();
            park();
        });
        sim.blocking_client("app", || {
            cut_power("a");
            assert!(folder("b").join("data").exists());
            cut_power("b");
            assert!(!folder("b").join("data").exists());
        });
    });
    simulation.deviations(0).check();
}
