//! Model-checks the code that ships, and its models, at the quick tier.
//!
//! With `QUORATE_COMMAND_LINE` set, this program takes the arguments of `quorate` instead of those of a test. The gate
//! pins the checks of the runtime's replica that way, since only this program has them.

mod replica;

use quorate_allocator as _;
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut registry = quorate_workspace_checks::registry();
    replica::register(&mut registry);

    if std::env::var_os("QUORATE_COMMAND_LINE").is_some() {
        return quorate::cli::main(registry);
    }
    quorate::test::main(registry)
}
