//! A register whose clients cache what they read, and move to another server when their connection is cut.
//!
//! It is the smallest protocol that uses every feature of a world with clients:
//! [`Member`](quorate::world::Member)s of two roles, ordered connections that may be cut at any moment, and
//! servers on an agreed log ([`Sequencer`](quorate::world::sequencer::Sequencer)).
//!
//! ```text
//!   client 0 ══ connection 0 ══► server 1 ◄── log ──► server 0 ◄══ connection 1 ══ client 0, after a cut
//! ```
//!
//! A client reads, and caches the value until the server invalidates it or the connection closes. It writes,
//! and retries over its next connection if it got no reply. A request sent over the old connection may arrive
//! much later.
//!
//! A server submits each write to the log under the id that its client gave it. So a write that was sent
//! twice, over two connections and through two servers, takes effect once, and a late duplicate does nothing.
//!
//! | id | claim | planted defect |
//! |---|---|---|
//! | CR-1 | no write takes effect twice | the register forgets which writes took effect ([`model::CachedRegister::forgets_writes`]) |
//! | CR-2 | no write takes effect after a later one of its client | servers identify a write by its connection ([`scopes::renamed`]) |
//! | CR-3 | no client reads a value older than one that it knows | clients keep the cached value without a connection ([`scopes::hoarding`]) |
//! | CR-4 | a client can know a value that is no longer the newest | |

pub mod client;
pub(super) mod diagram;
pub mod message;
pub mod model;
pub mod refine;
pub mod register;
pub mod scopes;
pub mod server;
