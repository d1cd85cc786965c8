//! `quorated`: a coordination server for ZooKeeper and Consul clients.

use quorate_allocator as _;
use std::process::ExitCode;

/// Runs the proxy for `quorated proxy`, and otherwise the server or one of its commands.
#[cfg(unix)]
fn main() -> ExitCode {
    let version = quorate_version::version!();
    let mut arguments = std::env::args_os().skip(1);
    let first = arguments.next().unwrap_or_default();
    if first == "proxy" {
        return quorate_proxy::main_with_version("quorated proxy", version, arguments);
    }

    // The allocator asks for huge pages, which a small server or agent would leave mostly empty. The program that
    // `lock` runs must not inherit this setting.
    #[cfg(target_os = "linux")]
    if first != "lock" {
        let _ = nix::sys::prctl::set_thp_disable(true);
    }
    quorate_server::main_with_version(version)
}

#[cfg(not(unix))]
fn main() -> ExitCode {
    eprintln!("error: quorated needs a Unix system");
    ExitCode::FAILURE
}
