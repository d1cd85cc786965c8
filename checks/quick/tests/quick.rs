//! Model-checks the code that `quorated` runs, and its models, at the quick tier.

use quorate_allocator as _;
use std::process::ExitCode;

fn main() -> ExitCode {
    quorate_runner::run(quorate_checks_quick::registry(), &[], env!("CARGO_TARGET_TMPDIR").as_ref())
}
