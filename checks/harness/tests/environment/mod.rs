//! The variables that steer the checks of a test. Each test here runs others in a process of their own.

mod seeds;
mod threads;

use std::process::Command;

/// Runs a test of this module with only these variables of Quorate. Returns whether it passed, and its output.
fn run(test: &str, variables: &[(&str, &str)]) -> (bool, String) {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "--nocapture", &format!("environment::{test}")]);
    command.env_remove("QUORATE_THREADS").env_remove("QUORATE_SEED").envs(variables.iter().copied());

    let output = command.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(text.contains("running 1 test"), "{text}");
    (output.status.success(), text)
}

/// The message with which `test` fails.
fn failure<T>(test: impl FnOnce() -> T) -> String {
    let panic =
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(test)).err().expect("expected a failure");
    *panic.downcast().unwrap()
}
