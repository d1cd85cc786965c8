//! Clients and surroundings that must not stall or end a server.

mod identities;
mod logging;
mod process;
mod replies;

use quorate_server_fixtures::cluster::{Server, program};
use std::process::Command;

/// The most memory that the process has had so far, in megabytes.
pub(crate) fn peak_memory(server: &Server) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{}/status", server.pid())).unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    line.split_whitespace().next().unwrap().parse::<u64>().unwrap() / 1024
}

/// Starts the server from a shell, after a command that prepares its process.
fn spawn_after(server: &mut Server, preparation: &str) {
    let mut command = Command::new("sh");
    command.args(["-c", &format!("{preparation} && exec \"$0\" \"$@\""), &program()]);
    server.spawn_with(command);
}
