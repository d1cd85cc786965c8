//! `quorated proxy`: an HTTP reverse proxy around [`quorate_tower::HttpBalance`], which chooses hosts and retries.
//!
//! ```text
//! listener ─► connection ◄─► forward ◄─► routes (a balancer each) ◄─► upstream (the pools)
//!                 └─► admin (/ui, /metrics) ◄──┘ ▲       ▲
//!                                                │       └── checks
//!                                                └── instances ◄── registry, a static list, DNS
//! ```
//!
//! To test this crate, run `cargo test --workspace --test cluster --test server proxy::` in the repository.
#![cfg(unix)]

mod access;
mod admin;
mod backend;
mod body;
mod checks;
mod client;
mod config;
mod connection;
mod errors;
mod forward;
mod grpc;
mod headers;
mod instances;
mod listener;
mod metrics;
mod ports;
mod process;
mod registry;
mod router;
mod routes;
mod stream;
mod tls;
mod trailers;
mod ui;
mod upload;
mod upstream;

pub use process::{command, main, main_with_version};

const UNPOISONED: &str = "no thread panics while it holds the lock";
