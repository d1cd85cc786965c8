//! A Consul-style key-value store whose keys can be locked by sessions, for leader election among services.
//!
//! **Superseded** by [`catalog`](crate::catalog).
//!
//! [`Keys`] is a state machine on a replicated log. A process opens a session and acquires a key. The holder
//! is the leader, and the others wait for the key to change. When the session ends, because its process or
//! its health check has failed, the key is released.
//!
//! ```
//! use quorate_core::balance::keys::{Command, Keys, Output, Refused};
//! use quorate_machine::Replicated;
//!
//! let mut keys = Keys::default();
//! let mut next = 0..;
//! let mut apply = |keys: &mut Keys, command| keys.apply(next.next().expect("the range is unbounded"), &command);
//! let open = || Command::Open { delay_ms: 15_000, deletes: false };
//! let (Output::Opened(one), Output::Opened(two)) = (apply(&mut keys, open()), apply(&mut keys, open())) else {
//!     panic!("expected two sessions")
//! };
//! let acquire = |session, at_ms| Command::Acquire {
//!     key: "leader".to_owned(),
//!     value: b"10.0.0.7".as_slice().into(),
//!     session,
//!     at_ms,
//! };
//! let Output::Done(first) = apply(&mut keys, acquire(one, 0)) else { panic!("the key is free") };
//! assert_eq!(apply(&mut keys, acquire(two, 0)), Output::Refused(Refused::Taken(one)));
//!
//! // The holder may only be slow, with requests still in flight. So the key is blocked for the lock-delay.
//! apply(&mut keys, Command::End { session: one, at_ms: 1_000 });
//! assert_eq!(apply(&mut keys, acquire(two, 2_000)), Output::Refused(Refused::Delayed));
//! let Output::Done(second) = apply(&mut keys, acquire(two, 16_000)) else { panic!("the delay is over") };
//! assert!(first < second);
//! ```
//!
//! # Guarantees
//!
//! * **One holder.** At most one session holds a key, and that session is open.
//! * **Fencing tokens.** Each grant has a greater token than any earlier one, even if the key was deleted in
//!   between. The protected resource must reject a token that is smaller than one it has seen.
//! * **Lock-delay.** After a holder's session *ends*, no session can acquire the key until the delay is over.
//!   A key that is released is free at once. The delay starts on the clock of the server that proposed the
//!   end, so it is shortened by the command's latency and by clock skew. Rely on tokens for safety.
//! * **Indices.** Every answer carries the index of the log entry that last changed it. The index never
//!   decreases.
//! * **Locks are advisory.** Any client may write or delete a held key, as in Consul. [`Command::Set`] supports
//!   check-and-set.
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | commands, outputs, queries |
//! | `state.rs` | entries, sessions, answers |
//! | `step.rs` | what each command does |
//! | `snapshot.rs` | snapshot chunks |
//!
//! Sources: Consul's documentation of sessions and of its key-value store; Burrows, *The Chubby lock service*
//! (OSDI'06) §2.4.

mod message;
mod snapshot;
mod state;
mod step;

pub use message::{Command, Output, Query, Refused, SessionId};
pub use snapshot::Chunk;
pub use state::{Answer, Entry, Found, Holder, Keys, Session};
pub use step::MAX_DELAY_MS;

#[doc(hidden)]
pub use crate::renamed::legacy_keys::*;
