//! Processes and clients for the tests of `quorated` in `impl/server` and `impl/server-tests`.
//!
//! Everything listens on loopback. Ports are reserved in a way that only Linux has.
#![cfg(unix)]
#![allow(missing_docs, reason = "only tests use this package")]

pub mod client;
pub mod cluster;
pub mod instances;
pub mod ledger;
pub mod log;
pub mod network;
pub mod operator;
pub mod proxy;
pub mod rest;
pub mod slow_disk;
pub mod wire;
