//! `quorated`: a coordination server for ZooKeeper and Consul clients.

use std::process::ExitCode;

#[cfg(unix)]
fn main() -> ExitCode {
    let mut arguments = std::env::args_os().skip(1);
    if arguments.next().is_some_and(|first| first == "proxy") {
        return quorate_proxy::main("quorated proxy", arguments);
    }
    quorate_server::main()
}

#[cfg(not(unix))]
fn main() -> ExitCode {
    eprintln!("error: quorated needs a Unix system");
    ExitCode::FAILURE
}
