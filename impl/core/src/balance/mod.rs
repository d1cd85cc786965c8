//! Load balancing: which host serves the next request.
//!
//! One thread owns the [`Publisher`] and feeds it changes: hosts, health check results and clock ticks. Every
//! other thread has a [`Picker`] and picks a host for each request. The application keeps the addresses,
//! connections and timers.
//!
//! ```
//! use quorate_core::balance::{self, Change, Config, Host, HostId, Outcome, Policy, Refused};
//!
//! fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let config = Config { policy: Policy::LeastRequests, ..Config::default() };
//!     let (mut publisher, mut picker) = balance::open(config)?;
//!     publisher.publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)])]);
//!
//!     // A pick takes the less loaded host, and counts as in flight there until it ends.
//!     let random = 0x5EED; // in production, a fresh random number for each pick
//!     let first = picker.pick(random)?;
//!     let second = picker.pick(random)?;
//!     assert_ne!(first.host(), second.host());
//!     first.end(Outcome::Answered);
//!     drop(second); // the client has gone away: this counts as a failure of the host
//!
//!     // A host whose checks fail gets no more requests.
//!     publisher.publish(&[Change::Health { host: HostId(1), is_healthy: false }]);
//!     assert_eq!(picker.peek(random)?, HostId(2));
//!     let why = picker.snapshot().explain(HostId(1)).expect_err("the host is down");
//!     assert_eq!(why.to_string(), "its health checks fail");
//!
//!     publisher.publish(&[Change::Health { host: HostId(2), is_healthy: false }]);
//!     assert_eq!(picker.peek(random), Err(Refused::AllDown));
//!     Ok(())
//! }
//! ```
//!
//! # Handling failing hosts
//!
//! A [`Dispatcher`] joins a publisher and a picker, so that ejection, retries and their budget work together.
//!
//! * **Costs.** A host with more errors than the others gets fewer requests. Under [`Policy::ADAPTIVE`], so does a
//!   slower one.
//! * **Ejection.** A clear outlier, or a host that fails [`Ejection::failures`] requests in a row, gets none for some ticks.
//!   Timeouts count too, because nothing else reveals a host that accepts connections
//!   and never answers. Only a bounded share of the hosts is ejected, and never the last one that is up.
//! * **Panic mode.** If too few hosts are up, they could not carry the load. [`Panic`] selects what happens
//!   then.
//! * **Slow start.** A new or recovered host starts with a small share, which grows with each tick.
//! * **Retries.** A request that fails on one host is retried on another, within a budget that all requests
//!   share.
//! * **Limits.** A host has at most [`Config::limit`] requests in flight. Further requests go elsewhere or
//!   are refused.
//! * **Zones.** Requests stay in the balancer's zone as long as enough of its hosts are up
//!   ([`ZonePreference`]).
//! * **Reload.** [`Publisher::reload`] changes the policy and all limits, and keeps the state of the hosts.
//! * **Draining.** A draining host gets no new requests, and [`Publisher::load`] shows when its last one has
//!   ended.
//!
//! # Files
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | hosts, changes, outcomes, the configuration |
//! | `error.rs` | the reasons for refusals |
//! | `state.rs`, `step.rs` | the state of the hosts, and the effect of each change |
//! | `snapshot.rs` | the eligible hosts, with the policy's precomputed data |
//! | `schedule.rs`, `ring.rs`, `latency.rs` | round robin, consistent hashing, peak EWMA |
//! | `policy.rs`, `reason.rs` | choosing a host, and the reason for the choice |
//! | `ending.rs`, `retry.rs` | how an attempt ended, and whether its request is sent again |
//! | `condition.rs` | from the registry's checks and the balancer's probes to a host's health |
//! | `health/` | the health check of one instance |
//! | `requests/` | the attempts of one request |
//! | `choose/` | what threads share: the published snapshot, the pickers, the counters |
//!
//! Everything except `choose/` consists of plain values and pure functions. Randomness and time are
//! arguments, so every decision is reproducible. A [`health`] check decides whether an instance is up, and
//! [`Change::Health`] passes that to the publisher. [`requests`] retries a failed request on another host.
//!
//! Sources: Envoy's documentation of load balancing; nginx's smooth weighted round robin; Mitzenmacher, *The
//! Power of Two Choices in Randomized Load Balancing* (2001); Mirrokni et al., *Consistent Hashing with
//! Bounded Loads* (SODA'18).

pub mod choose;
mod condition;
mod ending;
mod error;
pub mod health;
mod latency;
mod message;
mod policy;
mod reason;
pub mod requests;
mod retry;
mod ring;
mod schedule;
mod snapshot;
mod state;
mod step;

pub use choose::{Assignment, Dispatcher, InFlight, Load, Pick, PickRequest, Picker, Publisher, open};
pub use condition::Condition;
pub use ending::Ending;
pub use error::{Invalid, Refused, SkipReason};
pub use latency::{Decay, Latency};
pub use message::{Change, Config, Ejection, Host, HostId, Outcome, Panic, Policy, Retries, ZonePreference};
pub use policy::{Decision, Draw, decide, decide_again};
pub use reason::PickReason;
pub use retry::{Retry, Safety};
pub use ring::Ring;
pub use schedule::{Schedule, Shares, below};
pub use snapshot::{Candidate, Method, Snapshot};
pub use state::{Member, Members};
