//! Superseded modules, which `quorated` does not run. They get fixes but no features.
//!
//! Their commands and snapshot chunks are stored formats, so they cannot become adapters over their successors.
//!
//! | module | also exported from | successor |
//! |---|---|---|
//! | [`frontend`], and the items of [`expiry`] | `lock` | [`node`](crate::node) |
//! | [`registry`], [`keys`], [`store`], [`reaping`] | `balance` | [`catalog`](crate::catalog) |
//! | [`queries`], [`watch`], [`Reporter`] | `balance` | the agent of [`node`](crate::node) |

pub mod expiry;
pub mod frontend;
pub mod keys;
pub mod queries;
pub mod reaping;
pub mod registry;
mod reporter;
pub mod store;
mod tombstones;
pub mod watch;

pub use reporter::Reporter;
