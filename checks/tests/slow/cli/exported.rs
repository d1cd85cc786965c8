//! Exported tests compile outside the packages that they name, and fail as long as the models have their defects.
//!
//! The modules below are exported tests with an added `#[should_panic]`. The test in this file compares them with the
//! exporter's current output. Compiling them in a separate package would take two minutes.

#[rustfmt::skip]
mod core;
#[rustfmt::skip]
mod naive;
#[rustfmt::skip]
mod planted;

use quorate::check::Goal;

/// A Rust test of the shortest run in which a registered model breaks a property.
fn exported(model: &str, property: &str) -> String {
    let registry = quorate_checks::registry();
    let live = registry.model_named(model).unwrap();
    let goal = Goal { properties: vec![property.to_owned()], depth: 20 };
    let found = live.find(&[], &goal, 1_000_000);
    live.to_rust(&found.trace.expect("expected the property to be broken")).unwrap()
}

/// The lines of a test without its comments and its `#[should_panic]`.
fn code(text: &str) -> Vec<&str> {
    let lines = text.lines().skip_while(|line| line.starts_with("//!"));
    lines
        .filter(|line| !line.trim_start().starts_with("// ") && !line.starts_with("#[should_panic"))
        .collect()
}

#[test]
fn the_checked_in_exports_match_the_exporters_output() {
    let tests = [
        ("paxos/planted/core/p05-crash", "refines", include_str!("exported/core.rs")),
        ("naive-n6", "PX-S2", include_str!("exported/naive.rs")),
        ("calibration/planted/two-phase-commit/7-managers", "2PC-1", include_str!("exported/planted.rs")),
    ];

    let mut outdated = String::new();
    for (model, property, compiled) in tests {
        let exported = exported(model, property);
        // An exported test must not use this package's other dependencies, which a user may not have.
        assert!(
            ["should_panic", "serde", "stateright"].iter().all(|word| !exported.contains(word)),
            "{exported}"
        );
        if code(&exported) != code(compiled) {
            outdated += &exported;
        }
    }
    assert!(outdated.is_empty(), "`exported/` differs from the exporter's output:\n{outdated}");
}
