//! `quorated proxy`: an HTTP reverse proxy around [`quorate_tower::HttpBalance`], which chooses hosts and retries.
//!
//! ```text
//! clients ◄─► listener ◄─► forward ◄─► routes (a balancer each) ◄─► upstream ◄─► instances
//!                 └─► admin (/ui, /metrics) ◄──┘ ▲
//!                                                └── the registry, or a static list
//! ```
#![cfg(unix)]

mod access;
mod admin;
mod backend;
mod body;
mod client;
mod config;
mod forward;
mod headers;
mod listener;
mod metrics;
mod process;
mod routes;
mod tls;
mod ui;
mod upload;
mod upstream;

pub use process::{main, main_with_version};

const UNPOISONED: &str = "no thread panics while it holds the lock";
