//! Runs a user's registry on real processes, on loopback.
#![cfg(unix)]

mod equal;
mod hosts;
mod losses;
mod program;
