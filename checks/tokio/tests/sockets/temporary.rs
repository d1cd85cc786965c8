//! A power cut reaches what a server has written outside its folder, and nothing that another host has.

use crate::programs::{SECOND, pause};
use crate::{caveats, simulation_of};
use quorate_tokio::{Simulation, cut_power, folder};
use std::fs::{self, File};
use std::future::pending;
use std::path::{Path, PathBuf};

fn sync(path: &Path) {
    File::open(path).unwrap().sync_all().unwrap();
}

/// Each server calls `work` with its name and the same temporary folder. The client cuts the power of `a` after a
/// second, and then calls `judge`.
fn two_servers(prepare: fn(&Path), work: fn(&str, &Path), judge: fn(&Path)) -> Simulation {
    let simulation = simulation_of(move |sim| {
        let root = tempfile::tempdir().unwrap().keep();
        prepare(&root);
        for name in ["a", "b"] {
            let root = root.clone();
            sim.host(name, move || {
                let root = root.clone();
                async move {
                    work(name, &root);
                    pending().await
                }
            });
        }
        sim.client("app", async move {
            pause(SECOND).await;
            cut_power("a");
            judge(&root);
        });
    });
    simulation.deviations(0)
}

#[test]
fn servers_in_one_temporary_folder_lose_power_one_by_one() {
    let work = |name: &str, root: &Path| {
        fs::create_dir_all(root.join("data").join(name)).unwrap();
        fs::write(root.join("data").join(name).join("log"), name).unwrap();
        fs::write(root.join(name), name).unwrap();
    };
    let judge = |root: &Path| {
        assert!(!root.join("a").exists() && !root.join("data/a").exists());
        assert_eq!(fs::read(root.join("b")).unwrap(), b"b");
        assert_eq!(fs::read(root.join("data/b/log")).unwrap(), b"b");

        cut_power("b");
        assert!(!root.join("b").exists());
    };
    two_servers(|_| (), work, judge).check();
}

#[test]
fn what_is_synced_or_was_prepared_survives() {
    let prepare = |root: &Path| {
        for name in ["old-a", "old-b", "gone-a", "gone-b"] {
            fs::write(root.join(name), "old").unwrap();
        }
    };
    let work = |name: &str, root: &Path| {
        fs::write(root.join(name), "synced").unwrap();
        sync(&root.join(name));
        if name == "a" {
            sync(root);
        }
        fs::write(root.join(format!("old-{name}")), "new").unwrap();
        fs::remove_file(root.join(format!("gone-{name}"))).unwrap();
    };
    let judge = |root: &Path| {
        let read = |name| fs::read_to_string(root.join(name)).unwrap_or_default();
        let names = ["a", "old-a", "gone-a", "b", "old-b", "gone-b"];
        assert_eq!(names.map(read), ["synced", "old", "old", "synced", "new", ""]);
    };
    two_servers(prepare, work, judge).check();
}

#[test]
fn a_server_loses_only_its_own_changes_of_a_clients_file() {
    let simulation = simulation_of(|sim| {
        let path = || folder("app").join("shared");
        sim.host("db", move || async move {
            pause(SECOND).await;
            fs::write(path(), "of the server").unwrap();
            pending().await
        });
        sim.client("app", async move {
            fs::write(path(), "of the client").unwrap();
            pause(2 * SECOND).await;
            cut_power("db");
            assert_eq!(fs::read_to_string(path()).unwrap(), "of the client");
        });
    });
    simulation.deviations(0).check();
}

#[test]
fn a_correct_server_that_drafts_its_file_in_the_temporary_folder_passes() {
    let simulation = |syncs_draft: bool| {
        let simulation = simulation_of(move |sim| {
            let path: PathBuf = folder("db").join("state");
            sim.blocking_host("db", move || {
                assert!(!fs::read(&path).is_ok_and(|state| state != [7]), "a torn file");
                let draft = tempfile::NamedTempFile::new().unwrap();
                fs::write(&draft, [7]).unwrap();
                if syncs_draft {
                    sync(draft.path());
                }
                draft.persist(&path).unwrap();
                sync(&folder("db"));
            });
            sim.client("app", pause(3 * SECOND));
        });
        simulation.deviations(1).faults(1)
    };
    assert!(!caveats(simulation(true)).contains("the loss of"));
    simulation(false).fails_with("a torn file").check();
}
