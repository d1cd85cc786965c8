//! Keys with values, which sessions can hold: leader election for services, as Consul has it.
//!
//! [`Keys`] is a function of a replicated log. A process opens a session and acquires a key; the one that has it leads, and the
//! others wait for the key to change. When the session ends, because its process or its health check has failed, the key is free
//! again.
//!
//! ```
//! use quorate_core::balance::keys::{Command, Keys, Output, Refused};
//! use quorate_machine::Replicated;
//!
//! let mut keys = Keys::default();
//! let mut next = 0..;
//! let mut apply = |keys: &mut Keys, command| keys.apply(next.next().expect("it has no end"), &command);
//! let open = || Command::Open { delay_ms: 15_000, deletes: false };
//! let (Output::Opened(one), Output::Opened(two)) = (apply(&mut keys, open()), apply(&mut keys, open())) else {
//!     panic!("there is room for two sessions")
//! };
//! let acquire = |session, at_ms| Command::Acquire {
//!     key: "leader".to_owned(),
//!     value: b"10.0.0.7".as_slice().into(),
//!     session,
//!     at_ms,
//! };
//! let Output::Done(first) = apply(&mut keys, acquire(one, 0)) else { panic!("it is free") };
//! assert_eq!(apply(&mut keys, acquire(two, 0)), Output::Refused(Refused::Taken(one)));
//!
//! // The holder may only be slow, and requests that it has sent may still be on their way. So the key rests for a while.
//! apply(&mut keys, Command::End { session: one, at_ms: 1_000 });
//! assert_eq!(apply(&mut keys, acquire(two, 2_000)), Output::Refused(Refused::Delayed));
//! let Output::Done(second) = apply(&mut keys, acquire(two, 16_000)) else { panic!("the delay is over") };
//! assert!(first < second);
//! ```
//!
//! # What its users may rely on
//!
//! * **One holder.** At most one session has a key, and it is open.
//! * **Tokens.** Each grant has a greater number than any before, even if the key was deleted in between. Whoever guards something
//!   refuses a smaller number than one that it has seen.
//! * **Lock-delay.** A key whose session has *ended* is free for nobody until the session's delay is over. A key that was
//!   released is free at once. Time is that of the server which proposed the end: a delay is shorter by the time that the command
//!   took, and by what another clock is ahead. So tokens are what to rely on.
//! * **Indices.** Every answer has an index, the entry of the log that changed it last. It never goes back.
//! * **Values are not guarded.** Anybody may write or delete a key that is held, as in Consul. [`Command::Set`] can say which
//!   version it replaces.
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | commands, outputs, questions |
//! | `state.rs` | entries, sessions, answers |
//! | `step.rs` | what each command does |
//! | `snapshot.rs` | the state in parts |
//!
//! Sources: Consul's documentation of sessions and of its key-value store; Burrows, *The Chubby lock service* (OSDI'06) §2.4.

mod message;
mod snapshot;
mod state;
mod step;

pub use message::{Command, Output, Query, Refused, SessionId};
pub use snapshot::Chunk;
pub use state::{Answer, Entry, Found, Holder, Keys, Session};
pub use step::MAX_DELAY_MS;

#[doc(hidden)]
pub use crate::renamed::balance_keys::*;
