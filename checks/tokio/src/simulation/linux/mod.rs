//! Executes one run.
//!
//! `kernel` is a safe model of the network, the disks and the clock. `calls` leads the C library's functions to
//! it, on the threads that `current` marks. These are real threads, which pass a `baton`, so only one is awake at any
//! moment. Whichever gives up its turn takes the kernel's events until one needs a thread. `scheduler` starts and
//! ends the run, and `process` is the main thread of a host.
//!
//! Runs share their process. `leaks`, `leftovers` and `lost` follow the memory, the files and the threads that they leave
//! behind, `libraries` resets global state, and `outsiders` deals with the other threads of the test program.
//! `hooks` keeps a host from replacing the panic hook. `statics` gives each host its own, if the program asks for that.
//! `signals` turns a host's bad access to memory into a failure of its run.

mod baton;
pub mod calls;
mod current;
mod hooks;
mod kernel;
mod leaks;
mod leftovers;
mod libraries;
mod lost;
mod outsiders;
mod process;
mod real;
mod scheduler;
mod self_test;
mod signals;
mod statics;
#[cfg(tokio_unstable)]
mod tasks;
mod wakes;

use super::features::has_fresh_statics;
use super::guide::Guide;
use super::run::{Choice, Command, Detail, Failure, Run};
use super::setup::Subject;
use current::try_kernel;
use std::collections::BTreeSet;
use std::io;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::LazyLock;

pub(super) fn execute(subject: &Subject, plan: &[Choice], detail: Detail) -> Run {
    after_self_test(|| scheduler::execute(subject, plan, detail, None))
}

/// Executes `plan`, and then lets `guide` choose.
pub(super) fn execute_guided(subject: &Subject, plan: &[Choice], guide: &Guide) -> Run {
    after_self_test(|| scheduler::execute(subject, plan, Detail::Verdict, Some(guide)))
}

fn after_self_test(execute: impl FnOnce() -> Run) -> Run {
    static SELF_TEST: LazyLock<Result<(), String>> = LazyLock::new(self_test::run);
    let _exclusion = match has_fresh_statics().then(statics::exclusion::exclude).transpose() {
        Ok(exclusion) => exclusion,
        Err(why) => return Run::failed(Failure::Unsupported(why)),
    };
    match &*SELF_TEST {
        Ok(()) => execute(),
        Err(why) => Run::failed(Failure::Unsupported(why.clone())),
    }
}

/// The names of the threads outside all simulations. With fresh statics, a run refuses to begin beside one.
pub(super) fn foreign_threads() -> BTreeSet<String> {
    if has_fresh_statics() { BTreeSet::new() } else { outsiders::foreign_threads() }
}

pub(super) fn has_leaked_too_much() -> bool {
    leaks::is_too_much()
}

pub(super) fn command(command: Command<&str>) -> Option<()> {
    match try_kernel(|kernel| kernel.command(command))? {
        Err(kernel::WAIT) => current::switch(),
        Err(_) if !current::kernel(|kernel| kernel.may_pretend()) => current::stop(),
        _ => {}
    }
    Some(())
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
