//! Stands in for `linux` on other platforms, where a simulation compiles and fails.

use super::guide::Guide;
use super::run::{Choice, Command, Detail, Failure, Run};
use super::setup::Subject;
use std::collections::BTreeSet;
use std::io;
use std::net::IpAddr;
use std::path::PathBuf;

const REASON: &str = "a simulation needs Linux with glibc, on x86-64 or AArch64. To leave the test out elsewhere, begin its \
                      file with `#![cfg(all(target_os = \"linux\", target_env = \"gnu\"))]`";

/// No function is replaced.
pub mod calls {}

#[doc(hidden)]
#[macro_export]
macro_rules! define_c_functions {
    () => {};
}

#[doc(hidden)]
#[macro_export]
macro_rules! define_fresh_statics {
    () => {};
}

pub(super) fn execute(_: &Subject, _: &[Choice], _: Detail) -> Run {
    Run::failed(Failure::Unsupported(REASON.to_owned()))
}

pub(super) fn execute_guided(subject: &Subject, plan: &[Choice], _: &Guide) -> Run {
    execute(subject, plan, Detail::Verdict)
}

pub(super) fn foreign_threads() -> BTreeSet<String> {
    BTreeSet::new()
}

pub(super) fn has_leaked_too_much() -> bool {
    false
}

pub(super) fn command(_: Command<&str>) -> Option<()> {
    None
}

pub(super) fn address(_: &str) -> Option<IpAddr> {
    None
}

pub(super) fn folder(_: &str) -> Option<io::Result<PathBuf>> {
    None
}

pub(super) fn reached(_: &str) {}

pub(super) fn note(_: &str) {}
