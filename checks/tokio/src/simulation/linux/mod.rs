//! Executes one run.
//!
//! `kernel` is a safe model of the network, the disks and the clock. `calls` leads the C library's functions to
//! it, on the threads that `current` marks. `scheduler` takes the kernel's events one at a time, and lets each
//! host's `process` react. Only one thread of a run is awake at any moment.

pub mod calls;
mod current;
mod kernel;
mod process;
mod scheduler;
mod self_test;
#[cfg(tokio_unstable)]
mod tasks;

use super::run::{Choice, Detail, Failure, Run};
use super::setup::Subject;
use current::try_kernel;
use std::io;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::LazyLock;

pub(super) fn skips() -> bool {
    false
}

pub(super) fn execute(subject: &Subject, plan: &[Choice], detail: Detail) -> Run {
    static SELF_TEST: LazyLock<Result<(), String>> = LazyLock::new(self_test::run);
    match &*SELF_TEST {
        Ok(()) => scheduler::execute(subject, plan, detail),
        Err(why) => Run::failed(Failure::Unsupported(why.clone())),
    }
}

pub(super) fn address(host: &str) -> Option<IpAddr> {
    try_kernel(|kernel| kernel::addresses(kernel.host_named(host))[0])
}

pub(super) fn folder(host: &str) -> Option<io::Result<PathBuf>> {
    try_kernel(|kernel| {
        let host = kernel.host_named(host);
        kernel.disks.folder(host)
    })
}

pub(super) fn reached(goal: &str) {
    try_kernel(|kernel| {
        if kernel.alive().is_ok() {
            kernel.journal.run.reached.insert(goal.to_owned());
        }
    });
}

pub(super) fn note(text: &str) {
    try_kernel(|kernel| {
        if kernel.alive().is_ok() {
            kernel.journal.note(|| kernel.disks.without_root(text));
        }
    });
}
