//! Superseded modules, which `quorated` does not run. They get fixes but no features.
//!
//! Their commands and snapshot chunks are stored formats, so they cannot become adapters over their successors.
//!
//! | module | also exported from | successor |
//! |---|---|---|
//! | [`registry`], [`keys`], [`store`], [`reaping`] | `balance` | [`catalog`](crate::catalog) |
//! | [`queries`], [`watch`], [`Reporter`] | `balance` | the agent of [`node`](crate::node) |
//!
//! # Limits of the registry
//!
//! The registry and the key store hold at most a million instances, keys and sessions each. Names, tags and
//! keys are limited to 512 bytes, and values to 512 KiB. An instance has at most 64 tags, 64 metadata entries
//! and 64 checks, and a session holds at most 1,000 keys. The registry and the key store differ from Consul
//! in these ways:
//!
//! * There are no nodes, so an instance is identified by its service and id. Names are case-sensitive, tags
//!   are a sorted set, and an instance has one weight.
//! * Registering an instance again drops the checks that the new registration omits. After many instances
//!   have been removed, the registration of a new instance can be mistaken for a delayed message and refused.
//! * By default, an instance that often turns critical stays critical for a while (flap damping). Failing
//!   instances are probed less often.
//! * Sessions have no TTL or health checks, so your code must end each session. Keys have no flags,
//!   transactions or recursive deletion. Deleting a missing key is an error.
//! * A blocking query that times out returns no data. After a restore from a backup, the indexes are lower
//!   than before. A `Watch` ignores results with these lower indexes until you reset it by sending it `()` as
//!   a request.
//! * Filters have no `Node` selectors, and refuse a regular expression with a large `{n}` count.
//! * Blocking queries (`queries`) do not support `ReapingStore`, the store that removes an instance only if
//!   it is still unhealthy.
//!
//! Use `watch::changes_by_name` to update a balancer's hosts. The older `watch::changes` gives a host a new
//! id whenever a health check is added, so consistent hashing reassigns the host's keys.
//!
//! # What is checked
//!
//! | code | refines the model | largest bounds of that model |
//! |---|---|---|
//! | `registry` | `registry` | 2 instances, 7 requests (6 for the code) |
//! | `keys` | `keys` | 1 key, 3 sessions, 7 requests (6 for the code) |
//! | `queries` | `watchers` | 2 replicas, 2 watchers, 5 entries |
//!
//! The searches replace Paxos with a simple sequencer, so only random runs exercise these modules on real
//! Paxos.

#![allow(deprecated, reason = "the superseded modules use each other")]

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
