//! Opens specifications, and reads the results of checks.

use quorate::engine::{Options, Report, search};
use quorate::prelude::*;
use quorate_tla::{Mapped, State, Tla, step};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;

pub(crate) const PLAIN: &str = "INIT Init NEXT Next";

pub(crate) fn open(name: &str) -> Tla {
    configured(name, name)
}

pub(crate) fn configured(module: &str, config: &str) -> Tla {
    Tla::open_with(format!("tests/specs/{module}.tla"), format!("tests/specs/{config}.cfg")).unwrap()
}

/// A module `Test` with this body, which may import `Counter`.
pub(crate) fn module(body: &str, config: &str) -> Tla {
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
    write("Counter.tla", include_str!("../specs/Counter.tla"));
    write("Test.tla", &format!("---- MODULE Test ----\n{body}\n====\n"));
    write("Test.cfg", config);
    Tla::open(folder.path().join("Test.tla")).unwrap()
}

/// A module with the variable `x`, which starts at 0. The definitions begin in line 3.
pub(crate) fn over_x(definitions: &str, config: &str) -> Tla {
    module(
        &format!("EXTENDS Integers, Sequences, FiniteSets, TLC VARIABLE x Init == x = 0\n{definitions}"),
        config,
    )
}

pub(crate) fn searched(spec: &Tla) -> Report<Tla> {
    search(spec, &Options::single())
}

/// The length of the run that violates a claim.
pub(crate) fn violation<M: Model>(report: &Report<M>, claim: &str) -> Option<usize> {
    report.finding(claim).unwrap().verdict.run().map(|run| run.len())
}

/// The state after these steps, or the reason why one is refused.
pub(crate) fn after(model: &Mapped, formulas: &[&str]) -> Result<State, String> {
    let mut state = model.init_states().remove(0);
    for formula in formulas {
        let next = model.next_state(&state, step!("{formula}"));
        state = next.ok_or_else(|| model.refusal(&state, &step!("{formula}")).unwrap())?;
    }
    Ok(state)
}

#[track_caller]
pub(crate) fn failure<T>(check: impl FnOnce() -> T) -> String {
    let Err(panic) = catch_unwind(AssertUnwindSafe(check)) else { panic!("expected a failure") };
    *panic.downcast().unwrap()
}

#[track_caller]
pub(crate) fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "expected `{part}` in:\n{text}");
    }
}

/// The specification `Undo` with `Max = 2`, and these further lines of configuration.
pub(crate) fn undo(lines: &str) -> Tla {
    let config = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&config, format!("CONSTANT Max = 2 INIT Init {lines}")).unwrap();
    Tla::open_with("tests/specs/Undo.tla", &config).unwrap()
}

pub(crate) fn log(lines: &[&str]) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, lines.join("\n") + "\n").unwrap();
    file
}

/// A folder with a module `M` whose body begins in line 3, and a configuration with `Spec` and these further lines.
pub(crate) fn folder_with(body: &str, config: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    let extends = "EXTENDS Integers, Sequences, FiniteSets, TLC, Json, IOUtils, CSV";
    std::fs::write(folder.path().join("M.tla"), format!("---- MODULE M ----\n{extends}\n{body}\n====\n"))
        .unwrap();
    std::fs::write(folder.path().join("M.cfg"), format!("SPECIFICATION Spec {config}")).unwrap();
    folder
}

/// The exit code, and all that the program prints. It runs in a folder without Rust.
pub(crate) fn run(folder: &tempfile::TempDir, line: &str) -> (i32, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorate-tla"));
    let output = command.args(line.split_whitespace()).current_dir(folder).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[track_caller]
pub(crate) fn assert_ends(folder: &tempfile::TempDir, line: &str, code: i32, parts: &[&str]) -> String {
    let (found, output) = run(folder, line);
    assert_eq!(found, code, "{line}: {output}");
    assert_has(&output, parts);
    output
}
