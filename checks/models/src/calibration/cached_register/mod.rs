//! A register with clients that keep what they read, and that move to another server when their connection is cut.
//!
//! It stands here because it is the smallest protocol in which everything meets that a service with clients needs of a
//! world: [`Member`](quorate::world::Member)s of two roles, ordered connections that are cut at any moment, and servers on
//! an agreed log ([`Sequencer`](quorate::world::sequencer::Sequencer)).
//!
//! ```text
//!   client 0 ══ connection 0 ══► server 1 ◄── log ──► server 0 ◄══ connection 1 ══ client 0, after a cut
//! ```
//!
//! A client reads, and keeps the value until the server says that it changed or the connection is gone. It writes, and asks
//! again over its next connection if it got no answer. What it had sent over the old one may arrive much later.
//!
//! A server hands each write to the log under the name that its client gave it. So a write that was sent twice, over two
//! connections and by way of two servers, takes effect once, and one that is late does nothing.
//!
//! | id | claim | planted against it |
//! |---|---|---|
//! | CR-1 | no write takes effect twice | the register forgets which did ([`model::CachedRegister::forgets_writes`]) |
//! | CR-2 | no write takes effect after a later one of its client | servers name a write by its connection ([`scopes::renamed`]) |
//! | CR-3 | no client reads a value older than one that it knows | clients keep the value without a connection ([`scopes::hoarding`]) |
//! | CR-4 | a client can know a value that is no longer the newest | |

pub mod client;
pub mod message;
pub mod model;
pub mod refine;
pub mod register;
pub mod scopes;
pub mod server;

#[doc(hidden)]
pub use crate::renamed::calibration_cached_register::*;
