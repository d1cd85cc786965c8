//! Short tests of `quorated` as real processes on loopback. They need Linux, and no other program. `impl/server/tests` has the rest.
#![cfg(target_os = "linux")]

mod failover;
mod lock;
mod proxy;
mod usage;
