//! Runs checked sans-IO machines on real sockets, files and clocks.

#[cfg(unix)]
pub mod lock;
