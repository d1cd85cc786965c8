//! The timing logic that `quorated` and its simulation share. This module is not a stable interface.
//!
//! Callers pass the time, in milliseconds on a monotonic clock of their own.
//!
//! | file | what it holds |
//! |---|---|
//! | `timers.rs` | when a server's timers fire |
//! | `peers.rs` | when a connection between servers is given up, and dialed again |
//! | `backlog.rs` | the records that wait for the disk, which a measurement of its space misses |
//! | `forwarding.rs` | where a host's agent sends a client's request, and how long it waits |
//! | `lock_session.rs` | the session of `quorated lock` |

mod backlog;
mod forwarding;
mod lock_session;
pub mod peers;
mod timers;

pub use super::agent::standalone::{INVENTORY_TIMEOUT_MS, Route};
pub use backlog::Backlog;
pub use forwarding::{Forwarding, Next, RequestKind};
pub use lock_session::{LockFailure, LockSession};
pub use timers::Timers;

use super::Config;

/// How long a request for the catalog waits for a quorum, as in Consul.
pub const QUORUM_TIMEOUT_MS: u64 = 7_000;

/// The default time without a heartbeat after which the catalog marks a server as failed.
pub const SERVER_TIMEOUT_MS: u32 = 10_000;

/// The default session timeout of `quorated lock`.
pub const LOCK_SESSION_MS: u32 = 15_000;

/// The disk space that a server keeps for deletes, sessions and elections.
pub const DISK_RESERVE_BYTES: u64 = 4 << 20;

/// The default settings of a server in a cluster. The caller must set `audit_nonce` to a new random number
/// each time the server starts.
pub fn server_config(voters: u16) -> Config {
    Config {
        lists_members: true,
        packs_listings: true,
        read_only: true,
        event_zxids: true,
        disk_reserve_bytes: DISK_RESERVE_BYTES,
        ..Config::new(voters)
    }
}
