//! Runs the quick checks that plain `cargo test` leaves out: those of the libraries, of the
//! calibration models and of third-party crates.

use std::process::ExitCode;

fn main() -> ExitCode {
    let mut registry = quorate_checks::registry();
    quorate_foreign::register(&mut registry);
    quorate::test::main_except(registry, quorate_workspace_checks::registry().checks())
}
