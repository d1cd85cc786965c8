//! The steps that must pass before a change is merged. Each prints one line, and on failure its output and the command
//! that reproduces it.

mod explorer;
mod kills;
mod output;
mod package;
mod programs;
mod step;

use crate::{tidy, tree::Tree};
use std::{panic::resume_unwind, path::Path, thread};
use step::{Done, Gate, Step};

pub use step::say;

/// If this is set to `1`, a missing tool fails a step. Otherwise the step is skipped.
pub const REQUIRE_ALL: &str = "QUORATE_REQUIRE_ALL";

/// The results of `quorate check` in `fast`, below the root.
pub const CHECK_JSON: &str = "target/quorate/check.json";

/// Every bench. [`fast`] runs one of them once, another one each day.
pub const BENCHES: [&str; 4] = ["balance", "engine", "lock", "paxos"];

/// The beginnings of the names of tests that run nothing but checks of the registry. The step `check` runs the same ones, so
/// [`fast`] runs them once.
pub const LEFT_TO_CHECK: [&str; 6] = [
    "refinement::the_core_refines_the_model_in_every_small_scope",
    "refinement::the_production_code_does_what_the_models_say",
    "refinement::servers_",
    "planted::every_planted_defect_is_",
    "agreed::both_logs_refine_the_model",
    "server::the_small_scopes_are_complete",
];

/// The steps of [`fast`], in order.
pub const STEPS: [&str; 13] = [
    "format",
    "tidy",
    "explorer-build",
    "lint",
    "docs",
    "test",
    "explorer-types",
    "explorer-test",
    "explorer-browser",
    "check",
    "kills",
    "bench-smoke",
    "package",
];

/// Runs everything that must pass, or only the named steps. Returns whether it passed.
pub fn fast(root: &Path, only: &[String]) -> bool {
    let mut gate = Gate::new(root, only);
    gate.run(&Step::new("format", "cargo fmt --all -- --check -l --color never"));
    if gate.wants("tidy") {
        gate.record(run_tidy(root));
    }
    explorer::build(&mut gate);
    gate.run(&Step::new(
        "lint",
        "cargo clippy --workspace --all-targets --locked --message-format short -- -D warnings",
    ));
    gate.run(
        &Step::new("docs", "cargo doc --workspace --no-deps --locked").env("RUSTDOCFLAGS", "-D warnings"),
    );
    let skipped: &[&str] = if gate.wants("check") { &LEFT_TO_CHECK } else { &[] };
    // The browser waits for itself most of the time, and cargo often has work for one core alone.
    let (tests, pages) = thread::scope(|scope| {
        let pages = scope.spawn(|| explorer::tests(&gate));
        (programs::run(&gate, skipped), pages.join().unwrap_or_else(|panic| resume_unwind(panic)))
    });
    for done in tests.into_iter().chain(pages) {
        gate.record(done);
    }
    check_as_tested(&mut gate);
    kills::some(&mut gate);
    gate.run(&benches(&[BENCHES[kills::today() as usize % BENCHES.len()]]));
    package::libraries(&mut gate);
    gate.finish()
}

/// Runs `quorate check` with wider bounds, every defect in the source of the core, and every bench once.
pub fn deep(root: &Path) -> bool {
    let mut gate = Gate::new(root, &[]);
    gate.run(&check("--deep --json target/quorate/deep.json"));
    kills::all(&mut gate);
    gate.run(&benches(&BENCHES));
    gate.finish_without_tests()
}

/// Runs every bench once, without measuring.
pub fn bench_smoke(root: &Path) -> bool {
    let mut gate = Gate::new(root, &[]);
    gate.run(&benches(&BENCHES));
    gate.finish_without_tests()
}

/// Runs `quorate check` and the benches, and writes the results of the benches into `folder`.
pub(crate) fn measure(root: &Path, folder: &Path) -> bool {
    let mut gate = Gate::new(root, &[]);
    if let Err(error) = std::fs::create_dir_all(folder) {
        say(&format!("{}: {error}", folder.display()));
        return false;
    }
    let folder = folder.display();
    let engine =
        format!("cargo run --release --locked -p quorate-benches --bin engine_peers {folder}/engine.json");
    let log =
        format!("cargo bench --locked -p quorate-benches --bench paxos -- --summary {folder}/paxos.json");
    gate.run(&check(&format!("--json {CHECK_JSON}")));
    gate.run(&Step::new("engine bench", &engine));
    gate.run(&Step::new("log bench", &log));
    gate.finish_without_tests()
}

fn check(arguments: &str) -> Step {
    let line = format!("cargo run --release --locked --bin quorate -- check --progress never {arguments}");
    Step::new("check", &line)
}

/// Runs `quorate check` with the program that was built for the tests. With other features, cargo would build
/// everything again. The build for tests also detects overflow.
fn check_as_tested(gate: &mut Gate<'_>) {
    let own = std::env::current_exe().unwrap_or_default().with_file_name("quorate");
    let program = own.strip_prefix(gate.root).unwrap_or(&own).display().to_string();
    if gate.prepare(&Step::new("check", "cargo test --workspace --locked --no-run")) {
        let line = format!("{program} check --progress never --json {CHECK_JSON}");
        gate.run(&Step::new("check", &line).most_lines(60));
    }
}

/// Built with the profile of the tests: that of the benches would compile every package once more, for nothing measured.
fn benches(names: &[&str]) -> Step {
    let names: String = names.iter().map(|name| format!(" --bench {name}")).collect();
    Step::new("bench-smoke", &format!("cargo test --workspace --locked{names}"))
}

fn run_tidy(root: &Path) -> Done {
    let clock = std::time::Instant::now();
    let mut done = Done::new("tidy");
    match Tree::read(root) {
        Ok(tree) => done.complaints = tidy::check(&tree).iter().map(ToString::to_string).collect(),
        Err(error) => done.complaints.push(error.to_string()),
    }
    done.ok = done.complaints.is_empty();
    done.reproduce = vec!["cargo run -p quorate-ci -- tidy".into()];
    done.seconds = clock.elapsed().as_secs_f64();
    done
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_test_that_is_left_to_the_check_is_there() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("ci/ stands in the repository");
        let tree = Tree::read(root).expect("it is readable");
        for name in LEFT_TO_CHECK {
            let (file, test) = name.split_once("::").expect("a module and a test");
            let is_there = |path: &str, text: &str| {
                path.starts_with("checks/tests/")
                    && path.ends_with(&format!("/{file}.rs"))
                    && text.contains(&format!("fn {test}"))
            };
            assert!(tree.rust().any(|file| is_there(&file.path, &file.text)), "{name}");
        }
    }
}
