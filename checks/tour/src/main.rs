//! `tour`: the `quorate` command line with a subset of the checks. Without arguments it runs `check --quick`.

use quorate_allocator as _;
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut registry = quorate_tour::registry();
    registry.set_version(quorate_version::version!());
    quorate::cli::main_or(registry, &["check", "--quick"])
}
