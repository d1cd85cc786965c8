//! `quorated`: the sockets, files and clocks around a [`quorate_core::node::Node`], which makes every protocol decision.
//!
//! ```text
//! clients ◄─► zookeeper ◄────┐            ┌─► storage (on a thread of its own)
//!         ◄─► http, consul ◄─┼─► engine ◄─┼─► peers ◄─► other servers
//!         ◄─► dns ◄──────────┘            └─► probes ─► checked services
//! ```
//!
//! Everything but storage and the encoding of large replies runs on one thread. The server needs a Unix system.
//!
//! A module imports only those in the rows below it, and gets its settings as plain values.
//!
//! | layer | what it holds |
//! |---|---|
//! | `commands` | what the command line starts; it wires the rest together |
//! | `config` | flags, TOML and `zoo.cfg` |
//! | `console` | the page `/ui` |
//! | `zookeeper`, `consul`, `dns`, `admin` | the protocol front ends |
//! | `access`, `http` | tokens; both ends of the HTTP port |
//! | `engine` | the task that owns the node, its health, probes and the recorder |
//! | `cluster` | peers, founding and joining |
//! | `storage` | the log, snapshots and backups |
//! | `system` | TLS, text files and file descriptors |
#![cfg(unix)]

mod access;
mod admin;
mod cluster;
mod commands;
mod config;
mod console;
mod consul;
mod dns;
mod engine;
mod http;
mod storage;
mod system;
mod zookeeper;

#[doc(hidden)]
pub use cluster::peers::decode_peer_frames;
#[doc(hidden)]
pub use commands::run_with_arguments;
pub use commands::{main, main_with_version};
#[doc(hidden)]
pub use storage::replay_untrusted;
#[doc(hidden)]
pub use zookeeper::decode_client_frame;
