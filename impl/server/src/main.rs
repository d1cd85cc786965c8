//! `quorated`: a coordination server for ZooKeeper and Consul clients.

use std::process::ExitCode;

#[cfg(unix)]
fn main() -> ExitCode {
    quorate_server::main()
}

#[cfg(not(unix))]
fn main() -> ExitCode {
    eprintln!("error: quorated needs a Unix system");
    ExitCode::FAILURE
}
