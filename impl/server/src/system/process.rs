//! Starts this program anew.

use std::os::unix::process::CommandExt;
use std::process::Command;

/// Replaces the process by a new start with the same arguments. To its files, that is a crash. Returns only if it fails.
pub(crate) fn restart() -> anyhow::Error {
    quorate_net::log::flush();
    let error = match std::env::current_exe() {
        Ok(program) => Command::new(program).args(std::env::args_os().skip(1)).exec(),
        Err(error) => error,
    };
    anyhow::anyhow!("cannot restart: {error}. Start this server again")
}
