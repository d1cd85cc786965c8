//! Exported tests compile outside the packages that they name, and fail as long as the models have their defects.
//!
//! The modules below are exported tests, each with a line that expects its failure. The test in this file compares them with today's
//! export. A package of their own would take two minutes to build.

#[rustfmt::skip]
mod core;
#[rustfmt::skip]
mod naive;
#[rustfmt::skip]
mod planted;

use quorate::registry::Goal;

/// A Rust test of the shortest run in which a registered model breaks a property.
fn exported(model: &str, property: &str) -> String {
    let registry = quorate_checks::registry();
    let live = registry.model_named(model).unwrap();
    let goal = Goal { properties: vec![property.to_owned()], depth: 20 };
    let found = live.find(&[], &goal, 1_000_000);
    live.to_rust(&found.trace.expect("the property is broken")).unwrap()
}

/// The lines that matter to the compiler. A module's documentation may stand only at its beginning.
fn code(text: &str) -> Vec<&str> {
    let lines = text.lines().skip_while(|line| line.starts_with("//!"));
    lines
        .filter(|line| !line.trim_start().starts_with("// ") && !line.starts_with("#[should_panic"))
        .collect()
}

#[test]
fn the_tests_that_are_compiled_here_are_those_that_are_exported() {
    let tests = [
        ("paxos/planted/core/p05-crash", "refines", include_str!("exported/core.rs")),
        ("naive-n6", "PX-S2", include_str!("exported/naive.rs")),
        ("calibration/planted/two-phase-commit/7-managers", "2PC-1", include_str!("exported/planted.rs")),
    ];
    for (model, property, compiled) in tests {
        let exported = exported(model, property);
        // This package has further dependencies, which a user need not have.
        assert!(
            ["should_panic", "serde", "stateright"].iter().all(|word| !exported.contains(word)),
            "{exported}"
        );
        assert!(
            code(&exported) == code(compiled),
            "`exported/` has another test of {model} than this:\n{exported}"
        );
    }
}
