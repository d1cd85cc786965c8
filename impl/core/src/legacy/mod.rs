//! Superseded modules, which `quorated` does not run. They get fixes but no features.
//!
//! Their commands and snapshot chunks are stored formats, so they cannot become adapters over their successors.
//!
//! | module | also exported from | successor |
//! |---|---|---|
//! | [`frontend`], and the items of [`expiry`] | `lock` | [`node`](crate::node) |
//! | [`registry`], [`keys`], [`store`], [`reaping`] | `balance` | [`catalog`](crate::catalog) |
//! | [`queries`], [`watch`], [`Reporter`] | `balance` | the agent of [`node`](crate::node) |

#![allow(deprecated, reason = "the superseded modules use each other")]

#[deprecated(note = "use `quorate_core::node`")]
pub mod expiry;
#[deprecated(note = "use `quorate_core::node`")]
pub mod frontend;
#[deprecated(note = "use `quorate_core::catalog`")]
pub mod keys;
#[deprecated(note = "use the blocking queries of `quorate_core::node`")]
pub mod queries;
#[deprecated(note = "use `quorate_core::catalog`")]
pub mod reaping;
#[deprecated(note = "use `quorate_core::catalog`")]
pub mod registry;
#[deprecated(note = "use the health checks of `quorate_core::node`")]
mod reporter;
#[deprecated(note = "use `quorate_core::catalog`")]
pub mod store;
mod tombstones;
#[deprecated(note = "use `quorate_tower::consul::Watch`, or any Consul client")]
pub mod watch;

pub use reporter::Reporter;
