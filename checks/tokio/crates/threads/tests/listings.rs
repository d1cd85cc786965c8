//! walkdir lists a directory by the number of its system call, and gets the same orders as `read_dir`.

use quorate_tokio::{Simulation, folder};
use std::ffi::OsString;
use std::fs;
use std::path::Path;

fn by_walkdir(directory: &Path) -> Vec<OsString> {
    let entries = walkdir::WalkDir::new(directory).min_depth(1).into_iter();
    entries.map(|entry| entry.unwrap().file_name().to_owned()).collect()
}

fn by_read_dir(directory: &Path) -> Vec<OsString> {
    fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().file_name()).collect()
}

#[test]
fn the_first_entry_need_not_be_the_newest() {
    for list in [by_walkdir, by_read_dir] {
        let simulation = |newest: fn(&[OsString]) -> Option<&OsString>| {
            Simulation::new(move |sim| {
                sim.blocking_client("app", move || {
                    for name in ["1", "2"] {
                        fs::write(folder("app").join(name), "").unwrap();
                    }
                    assert_eq!(newest(&list(&folder("app"))).unwrap(), "2", "an old file");
                });
            })
        };
        simulation(|names| names.first()).fails_with("an old file").check();
        simulation(|names| names.iter().max()).check();
    }
}
