//! Simulations in which each start of each host has its own statics.

#![cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod cases;
mod faults;
mod files;
mod fresh;
mod laws;
mod maps;
mod network;
mod oracle;
mod raw;
mod recovery;
mod requests;
mod restarts;
mod sharers;
mod signals;
mod tasks;
mod temporary;
mod timeouts;

// The tests with shared statics have these modules too.
mod checking;
mod drawn;
mod installed;
mod locks;
mod machine;
mod programs;
#[allow(unused_imports, reason = "only the election needs datagrams")]
mod system;
mod unreached;

use checking::{
    Seen, alone, assert_gap, assert_stops, caveats, in_a_new_process, outcome, results, simulation_of,
};

// SAFETY: the tests share only values on the heap with their hosts.
quorate_tokio::intercept_io!(unsafe fresh_statics);

const HAS_FRESH_STATICS: bool = true;
