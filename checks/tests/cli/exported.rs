//! Exported tests compile in a separate crate, and fail as long as the models have their defects.

use quorate::registry::Goal;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Our packages that are compiled for the exported tests.
const OWN: [&str; 7] = [
    "quorate",
    "quorate-core",
    "quorate-flat",
    "quorate-kills",
    "quorate-machine",
    "quorate-model",
    "quorate-spec",
];

/// Writes a package with these dependencies.
fn write(folder: &Path, name: &str, more: &str, dependencies: &[String]) {
    let manifest = format!(
        "[package]\nname = \"{name}\"\nversion = \"0.0.0\"\nedition = \"2024\"\n\n{more}[dependencies]\n{}\n",
        dependencies.join("\n")
    );
    std::fs::create_dir_all(folder.join("src")).unwrap();
    std::fs::write(folder.join("Cargo.toml"), manifest).unwrap();
}

/// A package that depends on the harness, the models and the checks, as a user's would.
fn package(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let workspace = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    // With the profile of the workspace, published crates are compiled only once for both. Our own packages are compiled
    // again in any case, because they have other names outside the workspace. They are not optimised, because each test
    // replays a single run.
    let manifest = std::fs::read_to_string(workspace.join("Cargo.toml")).unwrap();
    let sections = manifest.split("\n[").filter(|section| section.starts_with("profile.dev"));
    let profile: String = sections.map(|section| format!("[{section}\n")).collect();
    let profile: String = profile.split_inclusive('\n').filter(|line| !line.starts_with("quorate")).collect();
    let quick = OWN.map(|name| format!("[profile.dev.package.{name}]\nopt-level = 0\n\n")).concat();
    let at = |name: &str, path: &str| format!("{name} = {{ path = {:?} }}", workspace.join(path));
    let (harness, model) = (at("quorate", "checks/harness"), at("quorate-model", "model"));
    let checks = "quorate-checks = { path = \"checks\" }".to_owned();
    write(&folder, name, &format!("[workspace]\n\n{profile}\n{quick}"), &[harness.clone(), checks, model]);

    // To compile the registrations of the checks once more takes minutes. So the checks have their name here, and not those.
    let serde = "serde = { version = \"1\", features = [\"derive\"] }".to_owned();
    let kills = at("quorate-kills", "checks/kills");
    let (flat, spec) = (at("quorate-flat", "impl/flat"), at("quorate-spec", "checks/spec"));
    let dependencies = [harness, kills, flat, spec, serde, "stateright = \"0.31\"".to_owned()];
    write(&folder.join("checks"), "quorate-checks", "", &dependencies);
    let commit = workspace.join("checks/models/src/calibration/two_phase_commit/mod.rs");
    let library = format!(
        "pub use quorate_kills::paxos;\npub mod calibration {{\n    #[path = {commit:?}]\n    pub mod two_phase_commit;\n}}\n"
    );
    std::fs::write(folder.join("checks/src/lib.rs"), library).unwrap();
    std::fs::copy(workspace.join("Cargo.lock"), folder.join("Cargo.lock")).unwrap();
    folder
}

/// A Rust test of the shortest run in which a registered model breaks a property.
fn exported(model: &str, property: &str) -> String {
    let registry = quorate_checks::registry();
    let live = registry.model_named(model).unwrap();
    let goal = Goal { properties: vec![property.to_owned()], depth: 20 };
    let found = live.find(&[], &goal, 1_000_000);
    live.to_rust(&found.trace.expect("the property is broken")).unwrap()
}

#[test]
fn exported_tests_compile_and_fail_on_the_planted_models_and_the_planted_core() {
    let folder = package("exported-tests");
    let planted = exported("calibration/planted/two-phase-commit/7-managers", "2PC-1");
    let naive = exported("naive-n6", "PX-S2");
    let core = exported("paxos/planted/core/p05-crash", "refines");
    std::fs::write(folder.join("src/core.rs"), core).unwrap();
    std::fs::write(folder.join("src/planted.rs"), planted).unwrap();
    std::fs::write(folder.join("src/naive.rs"), naive).unwrap();
    std::fs::write(folder.join("src/lib.rs"), "mod core;\nmod naive;\nmod planted;\n").unwrap();
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().unwrap();
    let ran = Command::new(env!("CARGO"))
        .args(["test", "--offline", "--lib"])
        .current_dir(&folder)
        .env("CARGO_TARGET_DIR", target)
        .output()
        .unwrap();
    let (stdout, stderr) = (String::from_utf8_lossy(&ran.stdout), String::from_utf8_lossy(&ran.stderr));
    assert!(!ran.status.success(), "the defects are still there, so the tests fail:\n{stdout}{stderr}");
    let tests = [
        "core::core_does_not_break_refines",
        "planted::two_phase_commit_does_not_break_2pc_1",
        "naive::naive_n6_does_not_break_px_s2",
    ];
    for test in tests {
        assert!(stdout.contains(&format!("test {test} ... FAILED")), "{stdout}{stderr}");
    }
    assert!(
        stdout.contains("PX-S2 (validity: a learned value was proposed) is broken at step 3"),
        "{stdout}"
    );
}
