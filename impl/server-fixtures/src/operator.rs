//! Runs commands as an operator does.

use crate::cluster::{Server, program};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The standard output of a program that succeeds, or else its standard error. Arguments are separated by spaces.
pub fn run(program: &str, dir: &Path, args: &str) -> Result<String, String> {
    let output = Command::new(program).current_dir(dir).args(args.split_whitespace()).output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|it| String::from_utf8_lossy(&it).into_owned());
    if output.status.success() { Ok(stdout) } else { Err(stderr) }
}

pub fn quorated(dir: &Path, args: &str) -> Result<String, String> {
    run(&program(), dir, args)
}

#[track_caller]
pub fn assert_fails(result: Result<String, String>, message: &str) {
    assert!(
        result.as_ref().is_err_and(|error| error.contains(message)),
        "expected {message:?}, got {result:?}"
    );
}

/// Restores or imports on each server, and passes on the seed id that the first one prints. Returns the first output.
pub fn seed(servers: &[Server], command: &str) -> String {
    let run =
        |server: &Server, flag| quorated(server.dir(), &format!("{command} --config quorated.toml {flag}"));
    let output = run(&servers[0], "").unwrap();
    for server in &servers[1..] {
        run(server, &output[output.find("--seed-id").unwrap()..]).unwrap();
    }
    output
}

/// The contents of the files in a directory.
pub fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = dir.read_dir().unwrap().map(|entry| entry.unwrap().path());
    paths.map(|path| (path.clone(), std::fs::read(path).unwrap())).collect()
}

pub fn member(at: &Server, args: &str) -> Result<String, String> {
    quorated(at.dir(), &format!("member {args} --addr {}", at.http_addr()))
}
