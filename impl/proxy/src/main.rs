//! `quorated proxy` as a program of its own.

use std::process::ExitCode;

#[cfg(unix)]
fn main() -> ExitCode {
    quorate_proxy::main_with_version(
        "quorate-proxy",
        quorate_version::version!(),
        std::env::args_os().skip(1),
    )
}

#[cfg(not(unix))]
fn main() -> ExitCode {
    eprintln!("error: the proxy needs a Unix system");
    ExitCode::FAILURE
}
