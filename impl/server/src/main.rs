//! `quorated`: a coordination server for ZooKeeper and Consul clients.

use std::process::ExitCode;

/// Runs the proxy for `quorated proxy`, and otherwise the server or one of its commands.
#[cfg(unix)]
fn main() -> ExitCode {
    let version = quorate_version::version!();
    let mut arguments = std::env::args_os().skip(1);
    let command = arguments.next().unwrap_or_default();

    if command == "proxy" {
        return quorate_proxy::main_with_version("quorated proxy", version, arguments);
    }
    if command == "lock" {
        quorate_server_allocator::restore_huge_pages();
    }
    quorate_server::main_with_version(version)
}

#[cfg(not(unix))]
fn main() -> ExitCode {
    eprintln!("error: quorated needs a Unix system");
    ExitCode::FAILURE
}
