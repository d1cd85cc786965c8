//! `quorated`: the sockets, files and clocks around a [`quorate_core::node::Node`], which makes every protocol decision.
//!
//! ```text
//! clients ◄─► zookeeper ◄────┐            ┌─► storage (on a thread of its own)
//!         ◄─► http, consul ◄─┼─► engine ◄─┼─► peers ◄─► other servers
//!         ◄─► dns ◄──────────┘            └─► probes ─► checked services
//! ```
//!
//! Everything but storage and the encoding of large replies runs on one thread. The server needs a Unix system.
#![cfg(unix)]

mod admin;
mod agent;
mod backup;
mod commands;
mod config;
mod consul;
mod dns;
mod engine;
mod files;
mod founding;
mod http;
mod import;
mod listeners;
mod lock;
mod origin;
mod peers;
mod probes;
mod recorder;
mod replies;
mod seeding;
mod server;
mod startup;
mod storage;
mod text;
mod tls;
mod uplink;
mod usage;
mod zookeeper;

use quorate_net::address;

#[doc(hidden)]
pub use peers::decode_peer_frames;
pub use server::{main, main_with_version};
#[doc(hidden)]
pub use storage::replay_untrusted;
#[doc(hidden)]
pub use zookeeper::decode_client_frame;
