//! The requests that the search sends to the key-value store.

use super::{Sequences, property};
use quorate::replicated::Applied;
use quorate_core::balance::keys::{Command, Keys, Query, SessionId};
use quorate_spec::Kind;
use std::sync::Arc;

/// The maximum number of requests in one run of the complete search.
pub const MAX_REQUESTS: u64 = 6;
/// The number of sessions. The last session deletes the keys that it holds when it ends.
pub const SESSIONS: u8 = 3;
/// The key that all requests address.
pub const KEY: &str = "leader";
/// The lock-delay: how long the key cannot be acquired after its holder's session ends.
const DELAY_MS: u32 = 1_000;
/// The timestamp of every session end. An acquire with this timestamp falls within the lock-delay.
const EARLY_MS: u64 = 1_000;
/// A timestamp at which every lock-delay has passed.
pub const LATE_MS: u64 = 3_000;

/// The id of session `number`. A session id is the index of the log entry that opened the session, and log
/// indices start at 2.
#[inline]
pub fn session(number: u8) -> SessionId {
    SessionId(u64::from(number) + 2)
}

/// Every sequence of up to `longest` requests to one key.
#[inline]
pub fn requests(longest: u64) -> Sequences {
    let open = |number| Command::Open { delay_ms: DELAY_MS, deletes: number + 1 == SESSIONS };
    Sequences {
        begin: (0..SESSIONS).map(open).collect(),
        offer,
        longest,
        kinds: ["Set", "Delete", "Acquire", "Release", "End"].map(Kind).to_vec(),
        kind,
        claims: property::claims,
        apply: None,
    }
}

#[inline]
pub(crate) fn kind(command: &Command) -> Kind {
    Kind(match command {
        Command::Open { .. } => "Open",
        Command::Set { .. } => "Set",
        Command::Delete { .. } => "Delete",
        Command::Acquire { .. } => "Acquire",
        Command::Release { .. } => "Release",
        Command::End { .. } => "End",
    })
}

#[inline]
fn offer(applied: &Applied<Keys>) -> Vec<Command> {
    let (key, value): (String, Arc<[u8]>) = (KEY.to_owned(), Arc::default());
    let known = applied.machine.index(&Query::Key(key.clone()));
    let mut commands = Vec::new();
    for seen in [None, Some(0), Some(known)] {
        for value in [Arc::clone(&value), [1].as_slice().into()] {
            commands.push(Command::Set { key: key.clone(), value, seen });
        }
        commands.push(Command::Delete { key: key.clone(), seen });
    }
    for session in (0..SESSIONS).map(session) {
        let (key, value) = (|| key.clone(), || Arc::clone(&value));
        let acquire = |at_ms| Command::Acquire { key: key(), value: value(), session, at_ms };
        commands.extend([EARLY_MS, LATE_MS].map(acquire));
        commands.push(Command::Release { key: key(), value: value(), session });
        commands.push(Command::End { session, at_ms: EARLY_MS });
    }
    commands
}

#[doc(hidden)]
pub use crate::renamed::keys_scopes::*;
