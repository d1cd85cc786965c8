//! Simulations in which each start of each host has its own statics.

#![cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod fresh;

// The tests with shared statics have these modules too.
mod checking;
mod drawn;
mod installed;
mod locks;
mod machine;
#[allow(dead_code, reason = "only the building blocks are used here")]
mod programs;
#[allow(unused_imports, reason = "likewise")]
mod system;
mod unreached;

use checking::{Seen, alone, assert_stops, caveats, in_a_new_process, results};

// SAFETY: the tests share only values on the heap with their hosts.
quorate_tokio::intercept_io!(unsafe fresh_statics);

const HAS_FRESH_STATICS: bool = true;
