//! Load balancing: which host serves the next request.
//!
//! One thread has the [`Publisher`], and tells it what is new: hosts, results of health checks, ticks of a clock. Every
//! other thread has a [`Picker`], and picks a host for each request. Addresses, connections and timers stay with the
//! user.
//!
//! ```
//! use quorate_core::balance::{self, Change, Config, Host, HostId, Outcome, Policy, Refused};
//!
//! fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let config = Config { policy: Policy::LeastRequests, panic_threshold: 0, ..Config::default() };
//!     let (mut publisher, mut picker) = balance::open(config)?;
//!     publisher.publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)])]);
//!
//!     // A request picks the less loaded host, and counts for it until it ends.
//!     let random = 0x5EED; // from any generator, anew for each pick
//!     let first = picker.pick(random)?;
//!     let second = picker.pick(random)?;
//!     assert_ne!(first.host(), second.host());
//!     first.end(Outcome::Answered);
//!     drop(second); // the client has gone away: this counts as a failure of the host
//!
//!     // A host whose checks fail gets no more requests.
//!     publisher.publish(&[Change::Health { host: HostId(1), is_healthy: false }]);
//!     assert_eq!(picker.peek(random)?, HostId(2));
//!     let why = picker.snapshot().explain(HostId(1)).expect_err("it is down");
//!     assert_eq!(why.to_string(), "its health checks fail");
//!
//!     publisher.publish(&[Change::Health { host: HostId(2), is_healthy: false }]);
//!     assert_eq!(picker.peek(random), Err(Refused::AllDown));
//!     Ok(())
//! }
//! ```
//!
//! # What it does about hosts in trouble
//!
//! * **Ejection.** A host that fails [`Ejection::failures`] requests in a row gets none for some ticks. Late answers
//!   and clients that give up count too: a host that accepts connections and never answers is found by them alone. At
//!   most a part of the hosts is ejected, and never the last one that is up.
//! * **Panic.** If too few hosts are up, the rest could not carry the load. [`Panic`] says what to do.
//! * **Slow start.** A host that joins or recovers gets a small share first, and a larger one with each tick.
//! * **Retries.** A request that fails on one host is tried on another one, within a budget that all requests share.
//! * **Limits.** A host has at most [`Config::limit`] requests at a time; others go elsewhere, or are refused.
//! * **Zones.** Requests stay in the zone of the balancer as long as enough of its hosts are up ([`ZonePreference`]).
//! * **Reload.** [`Publisher::reload`] changes the policy and all bounds, and forgets nothing about the hosts.
//! * **Draining.** A host gets no new requests, and [`Publisher::load`] says when the last one has ended.
//!
//! # Files
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | hosts, changes, outcomes, the configuration |
//! | `error.rs` | the reasons for refusals |
//! | `state.rs`, `step.rs` | what is known of the hosts, and what each change does to it |
//! | `snapshot.rs` | the hosts that may be picked, with what the policy has prepared |
//! | `turns.rs`, `ring.rs`, `latency.rs` | round robin, consistent hashing, peak EWMA |
//! | `policy.rs`, `why.rs` | the decision of a pick, and its reason |
//! | `health/` | the health check of one instance |
//! | `requests/` | the tries of one request |
//! | `registry/` | the instances of all services, kept by a replicated log |
//! | `reporter.rs` | connects a health check to the registry |
//! | `filter/` | which of these instances a client wants |
//! | `keys/` | keys with values, which sessions can hold |
//! | `graves.rs` | when something of either was removed |
//! | `store.rs` | both, on one log |
//! | `queries/`, `watch.rs` | a server of both, and a client that knows the latest answer |
//! | `choose/` | what threads share: the published snapshot, the pickers, the counters |
//!
//! All but the last are plain values and pure functions. Randomness and time are arguments, so a decision can be
//! repeated. A check ([`health`]) says when an instance is up, and the publisher is told with [`Change::Health`].
//! A request that fails is tried on another host ([`requests`]).
//!
//! Sources: Envoy's documentation of load balancing; nginx's smooth weighted round robin; Mitzenmacher, *The Power of
//! Two Choices in Randomized Load Balancing* (2001); Mirrokni et al., *Consistent Hashing with Bounded Loads*
//! (SODA'18).

pub mod choose;
mod error;
pub mod filter;
pub mod health;
pub mod keys;
mod latency;
mod message;
mod policy;
pub mod queries;
mod reason;
pub mod registry;
mod reporter;
pub mod requests;
mod ring;
mod schedule;
mod snapshot;
mod state;
mod step;
pub mod store;
mod tombstones;
pub mod watch;

pub use choose::{InFlight, Load, Pick, PickRequest, Picker, Publisher, open};
pub use error::{Invalid, Refused, SkipReason};
pub use latency::{Decay, Latency};
pub use message::{Change, Config, Ejection, Host, HostId, Outcome, Panic, Policy, Retries, ZonePreference};
pub use policy::{Decision, Draw, decide, decide_again};
pub use reason::PickReason;
pub use reporter::Reporter;
pub use ring::Ring;
pub use schedule::{Schedule, Shares, below};
pub use snapshot::{Candidate, Method, Snapshot};
pub use state::{Member, Members};

#[doc(hidden)]
pub use crate::renamed::balance::*;
