//! Commands, logs and traces of earlier releases, given to today's code.

mod commands;
mod logs;
mod traces;

use quorate::registry::Registry;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The checks of the program `quorate`.
static REGISTRY: LazyLock<Registry> = LazyLock::new(|| {
    let mut registry = quorate_checks::registry();
    quorate_foreign::register(&mut registry);
    registry
});

/// Runs the program within this process. Returns its exit code and its standard output.
fn quorate<'a>(arguments: impl IntoIterator<Item = &'a str>) -> (u8, String) {
    let mut output = Vec::new();
    let code = quorate::cli::run(&REGISTRY, ["quorate"].into_iter().chain(arguments), &mut output, false);
    (code, String::from_utf8(output).unwrap())
}

fn data(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("data").join(file)
}
