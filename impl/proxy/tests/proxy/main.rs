//! Real proxy processes between real clients and servers, on loopback.
#![cfg(target_os = "linux")]

mod faults;
mod forwarding;
mod operations;
mod process;
mod wire;
