//! The `quorate` program: checks our protocols and published third-party crates.

use std::process::ExitCode;

fn main() -> ExitCode {
    let mut registry = quorate_checks::registry();
    quorate_foreign::register(&mut registry);
    quorate_distributed::enable(&mut registry);
    registry.set_version(quorate_version::version!());
    quorate::cli::main(registry)
}
