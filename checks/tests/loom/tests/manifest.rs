//! Checks that this package compiles the core with the core's own dependencies, so that loom sees the code that ships.

use std::collections::BTreeSet;

fn dependencies(manifest: &str) -> BTreeSet<String> {
    let text = std::fs::read_to_string(format!("{}/{manifest}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let lines = text.lines().skip_while(|line| *line != "[dependencies]").skip(1);
    lines
        .take_while(|line| !line.starts_with('['))
        .filter(|line| line.contains('='))
        .map(String::from)
        .collect()
}

#[test]
fn the_dependencies_are_those_of_the_core_and_loom() {
    // This build leaves out some modules of the core, and so the dependencies that only those use.
    let core = dependencies("../../../impl/core/Cargo.toml");
    let own = dependencies("Cargo.toml");
    assert_eq!(Vec::from_iter(own.difference(&core)), ["loom.workspace = true"]);
}
