//! The commands that enter the log, their outputs, and the questions that change nothing.

use crate::pages::Key;
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Names a session: the entry that opened it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct SessionId(pub u64);

impl Key for SessionId {
    fn head(&self) -> u128 {
        self.0.into()
    }
}

impl Weigh for SessionId {}

/// One entry of the log. `at_ms` is the clock of the server that proposed it, in milliseconds since 1970.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    /// Opens a session.
    Open {
        /// How long its keys rest after its end; at most [`LONGEST_DELAY_MS`](super::MAX_DELAY_MS).
        delay_ms: u32,
        /// Its keys are deleted when it ends, and not only free.
        deletes: bool,
    },
    /// Ends a session: its client wishes so, or nothing was heard of it, or its health check fails.
    End {
        /// The session.
        session: SessionId,
        /// The time.
        at_ms: u64,
    },
    /// Writes a value. If the key is held, it stays so.
    Set {
        /// The key.
        key: String,
        /// The value.
        value: Arc<[u8]>,
        /// Only if this is the index of the key; 0 if there is no such key.
        seen: Option<u64>,
    },
    /// Deletes a key, held or not.
    Delete {
        /// The key.
        key: String,
        /// Only if this is the index of the key.
        seen: Option<u64>,
    },
    /// Takes a key that is free, and writes a value. The holder may write in this way as well.
    Acquire {
        /// The key.
        key: String,
        /// The value.
        value: Arc<[u8]>,
        /// The session that takes it.
        session: SessionId,
        /// The time.
        at_ms: u64,
    },
    /// Gives a key back, and writes a value.
    Release {
        /// The key.
        key: String,
        /// The value.
        value: Arc<[u8]>,
        /// Its holder.
        session: SessionId,
    },
}

impl Weigh for Command {
    fn weight(&self) -> u64 {
        match self {
            Command::Open { .. } | Command::End { .. } => 16,
            Command::Delete { key, .. } => 16 + key.weight(),
            Command::Set { key, value, .. }
            | Command::Acquire { key, value, .. }
            | Command::Release { key, value, .. } => 32 + key.weight() + value.weight(),
        }
    }
}

/// The output of a [`Command`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Output {
    /// The session is open.
    Opened(SessionId),
    /// It is done. The number is the token of the holder after [`Command::Acquire`], and the index of the key or the session's
    /// end after all others.
    Done(u64),
    /// Nothing has changed.
    Refused(Refused),
}

/// The reason why a command has changed nothing.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, thiserror::Error,
)]
pub enum Refused {
    /// There is no such session, or it has ended.
    #[error("there is no such session")]
    Ended,
    /// There is no such key.
    #[error("there is no such key")]
    Unknown,
    /// The key has changed since: this is its index.
    #[error("the key has index {0} now")]
    Changed(u64),
    /// This session has the key.
    #[error("session {} has the key", .0.0)]
    Taken(SessionId),
    /// The session of the last holder has ended, and its lock-delay is not over.
    #[error("the lock-delay of the last holder is not over")]
    Delayed,
    /// The session does not have the key.
    #[error("the session does not have the key")]
    NotHeld,
    /// The key is empty or longer than 512 bytes, or the value is longer than 512 KiB.
    #[error("the key must have 1 to 512 bytes, and the value at most 512 KiB")]
    Long,
    /// There are as many keys or sessions as there may be.
    #[error("there are too many keys or sessions")]
    Full,
}

/// Something that can be asked, and waited for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Query {
    /// One key.
    Key(String),
    /// All keys that begin so. If that is a folder, and so ends in `/`, its index grows with a change of one of them only. Otherwise
    /// it also grows when another key of the same folder is deleted.
    Below(String),
}
