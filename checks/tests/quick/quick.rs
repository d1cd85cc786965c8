//! Model-checks the code that ships, and its models, at the quick tier.

mod replica;

use quorate_allocator as _;
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut registry = quorate_checks_quick::registry();
    replica::register(&mut registry);
    quorate::test::main(registry)
}
