//! Runs commands as an operator does.

use crate::cluster::PROGRAM;
use std::path::Path;
use std::process::Command;

/// The standard output of a program that succeeds, or else its standard error. Arguments are separated by spaces.
pub(crate) fn run(program: &str, dir: &Path, args: &str) -> Result<String, String> {
    let output = Command::new(program).current_dir(dir).args(args.split_whitespace()).output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|it| String::from_utf8_lossy(&it).into_owned());
    if output.status.success() { Ok(stdout) } else { Err(stderr) }
}

pub(crate) fn quorated(dir: &Path, args: &str) -> Result<String, String> {
    run(PROGRAM, dir, args)
}

#[track_caller]
pub(crate) fn assert_fails(result: Result<String, String>, message: &str) {
    assert!(
        result.as_ref().is_err_and(|error| error.contains(message)),
        "expected {message:?}, got {result:?}"
    );
}
