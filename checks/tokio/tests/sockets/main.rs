//! Simulations of programs with their own sockets and files, whose hosts share their statics. Most of those with
//! crashes are in `fresh_main.rs`.
//!
//! `checks/tokio/crates` runs these tests again with `--cfg tokio_unstable`, which adds those of tasks and `select!`.

#![cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod checking;
mod drawn;
mod election;
mod explanations;
mod guards;
mod installed;
#[cfg(tokio_unstable)]
mod lazy;
mod locks;
mod long_runs;
mod loopback;
mod machine;
mod outsiders;
mod parallel;
mod pools;
mod processes;
#[allow(dead_code, reason = "the common defects are checked with fresh statics")]
mod programs;
mod released;
mod runtimes;
mod seeds;
mod statics;
mod switches;
mod system;
mod threads;
mod unreached;
mod verdicts;

use checking::{
    Seen, alone, assert_gap, assert_stops, caveats, in_a_new_process, outcome, results, simulation_of,
};

quorate_tokio::intercept_io!();

const HAS_FRESH_STATICS: bool = false;
