//! `tour`: the command line of `quorate` over a few of its checks. Without arguments it runs `check --quick`.

use quorate_allocator as _;
use std::process::ExitCode;

fn main() -> ExitCode {
    quorate::cli::main_or(quorate_tour::registry(), &["check", "--quick"])
}
