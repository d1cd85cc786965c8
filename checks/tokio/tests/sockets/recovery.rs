//! Stores that must open again after a crash, and must not mistake a failed read for an empty disk.

use crate::programs::{SECOND, pause};
use crate::{assert_gap, caveats, simulation_of};
use quorate_tokio::{Simulation, cut_power, folder, kill, reached};
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::thread::sleep;

/// The recipe of `docs/check/start.md`.
fn recipe(open: fn(&Path)) -> Simulation {
    let simulation = simulation_of(move |sim| {
        let is_open = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&is_open);
        sim.blocking_host("db", move || {
            flag.store(false, SeqCst);
            open(&folder("db"));
            flag.store(true, SeqCst);
        });
        sim.blocking_client("app", move || {
            sleep(2 * SECOND);
            while !is_open.load(SeqCst) {
                sleep(SECOND);
            }
        });
    });
    simulation.deviations(1).kills(1)
}

#[test]
fn the_recipe_for_a_store_finds_one_that_never_opens_again() {
    let with_lock_file = |disk: &Path| {
        while File::create_new(disk.join("lock")).is_err() {
            sleep(10 * SECOND);
        }
        fs::remove_file(disk.join("lock")).unwrap();
    };
    recipe(with_lock_file).fails_with("app never finishes").check();

    let slow = |disk: &Path| {
        File::create(disk.join("lock")).unwrap().lock().unwrap();
        sleep(5 * SECOND);
    };
    recipe(slow).check();
}

/// A program that stores a byte at its first start, and then returns. The client reads it after `outage`.
fn short_lived(is_synced: bool, outage: fn()) -> Simulation {
    simulation_of(move |sim| {
        let path = folder("db").join("state");
        fs::write(&path, [0]).unwrap();
        let is_stored = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&is_stored);
        sim.blocking_host("db", move || {
            if !flag.load(SeqCst) {
                let file = File::options().write(true).open(&path).unwrap();
                file.write_at(&[7], 0).unwrap();
                if is_synced {
                    file.sync_data().unwrap();
                }
                flag.store(true, SeqCst);
            }
        });
        sim.blocking_client("app", move || {
            while !is_stored.load(SeqCst) {
                sleep(SECOND);
            }
            sleep(SECOND);
            outage();
            assert_eq!(fs::read(folder("db").join("state")).unwrap(), [7], "the byte is lost");
        });
    })
    .deviations(1)
}

#[test]
fn a_power_cut_takes_the_unsynced_data_of_a_process_that_has_ended() {
    short_lived(false, || {}).power_cuts(1).fails_with("the byte is lost").check();
    short_lived(true, || {}).power_cuts(1).check();
    short_lived(false, || {}).kills(1).check();

    let after_a_kill = || {
        kill("db");
        cut_power("db");
    };
    for outage in [|| cut_power("db"), after_a_kill] {
        short_lived(false, outage).fails_with("the byte is lost").check();
        short_lived(true, outage).check();
    }
    short_lived(false, || kill("db")).check();
}

/// A service that has stored one byte. `load` must return it, or panic.
fn service(load: fn(&Path) -> Vec<u8>) -> Simulation {
    let simulation = simulation_of(move |sim| {
        let path = folder("db").join("state");
        fs::write(&path, [7]).unwrap();
        sim.blocking_host("db", move || {
            fs::write(folder("db").join("loaded"), load(&path)).unwrap();
        });
        sim.client("app", pause(5 * SECOND));
        // The test's own reads never fail.
        sim.at_end(|| assert_eq!(fs::read(folder("db").join("loaded")).unwrap(), [7], "an empty state"));
    });
    simulation.deviations(1).fail_stop()
}

fn or_empty_if_new(state: io::Result<Vec<u8>>) -> Vec<u8> {
    match state {
        Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
        state => state.inspect_err(|_| reached("a failed read")).unwrap(),
    }
}

#[test]
fn a_failed_read_that_passes_for_an_empty_state_is_found() {
    let careless: [fn(&Path) -> Vec<u8>; 5] = [
        |path| fs::read(path).unwrap_or_default(),
        |path| File::open(path).map_or(Vec::new(), |_| vec![7]),
        |path| File::options().append(true).open(path).map_or(Vec::new(), |_| vec![7]),
        |path| File::open(path).unwrap().read_at(&mut [0], 0).map_or(Vec::new(), |_| vec![7]),
        |path| fs::read_dir(path.parent().unwrap()).map_or(Vec::new(), |_| vec![7]),
    ];
    for load in careless {
        assert!(caveats(service(load).disk_errors(1)).contains("other faults"));
        service(load).read_errors(1).fails_with("an empty state").check();
    }
    service(careless[0]).read_errors(1).deviations(0).random_runs(0..50).fails_with("an empty state").check();

    let careful = service(|path| or_empty_if_new(fs::read(path))).read_errors(1);
    careful.sometimes("a failed read").check();
}

#[test]
fn only_the_reads_of_a_server_in_the_folders_fail() {
    let simulation = simulation_of(|sim| {
        fs::write(folder("db").join("state"), [7]).unwrap();
        sim.blocking_host("db", || drop(fs::read("/proc/self/status").unwrap()));
        sim.blocking_client("app", || drop(fs::read(folder("db").join("state")).unwrap()));
    });
    assert_gap(simulation.read_errors(1), "read_errors", "`.read_errors(1)` strikes in no run");
}
