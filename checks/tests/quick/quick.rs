//! Model-checks the code that `quorated` runs, and its models, at the quick tier.

use quorate_allocator as _;
use std::process::ExitCode;

fn main() -> ExitCode {
    quorate::test::main(quorate_checks_quick::registry())
}
