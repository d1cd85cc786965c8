//! The commands that enter the log, their outputs, and read-only queries.

use crate::pages::Key;
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A session's id: the index of the log entry that opened the session.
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
        /// The lock-delay: how long the session's keys cannot be acquired after it ends. Capped at
        /// [`MAX_DELAY_MS`](super::MAX_DELAY_MS).
        delay_ms: u32,
        /// Whether the session's keys are deleted when it ends, instead of only being released.
        deletes: bool,
    },
    /// Ends a session: on its client's request, after a timeout, or because its health check fails.
    End {
        /// The session.
        session: SessionId,
        /// The time.
        at_ms: u64,
    },
    /// Writes a value. If a session has locked the key, the session keeps the lock.
    Set {
        /// The key.
        key: String,
        /// The value.
        value: Arc<[u8]>,
        /// Check-and-set: write only if this equals the key's modification index. 0 requires that the key is absent.
        seen: Option<u64>,
    },
    /// Deletes a key, even if a session has locked it.
    Delete {
        /// The key.
        key: String,
        /// Check-and-set: delete only if this equals the key's modification index.
        seen: Option<u64>,
    },
    /// Locks a free key for a session, and writes a value. The current holder can repeat this to update the value.
    Acquire {
        /// The key.
        key: String,
        /// The value.
        value: Arc<[u8]>,
        /// The session that acquires the key.
        session: SessionId,
        /// The time.
        at_ms: u64,
    },
    /// Releases a key and writes a value.
    Release {
        /// The key.
        key: String,
        /// The value.
        value: Arc<[u8]>,
        /// The session that holds the key.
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
    /// The command succeeded. For [`Command::Acquire`] the number is the fencing token. For [`Command::End`]
    /// it is the log entry's index. For other commands it is the key's modification index.
    Done(u64),
    /// The command was refused, and changed nothing.
    Refused(Refused),
}

/// Why a command was refused.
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
    /// The check-and-set failed. The number is the key's current index.
    #[error("the key has changed; its index is now {0}")]
    Changed(u64),
    /// Another session, with this id, holds the key.
    #[error("the key is held by session {}", .0.0)]
    Taken(SessionId),
    /// The session of the last holder has ended, and its lock-delay is not over.
    #[error("the lock-delay of the last holder is not over")]
    Delayed,
    /// The session does not hold the key.
    #[error("the session does not hold the key")]
    NotHeld,
    /// The key is empty or longer than 512 bytes, or the value is longer than 512 KiB.
    #[error("the key must have 1 to 512 bytes, and the value at most 512 KiB")]
    Long,
    /// A limit on the number of keys or sessions, or on their total size, is reached.
    #[error("there are too many keys or sessions")]
    Full,
}

/// A read of the key-value store. It can also be used in a blocking query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Query {
    /// One key.
    Key(String),
    /// All keys with this prefix. If the prefix ends in `/`, the answer's index grows only when a matching
    /// key changes. For other prefixes, the index also grows when any key in the same folder is deleted.
    Below(String),
}
