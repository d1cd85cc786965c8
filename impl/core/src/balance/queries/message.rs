//! The messages between servers and clients.

use crate::balance::store::{Answer, Query};
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A message. `M` is one of the servers' log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum QueryMessage<M> {
    /// Between servers.
    Log(M),
    /// To a server. Another question on the same connection takes the place of one that waits.
    Ask(Connection, BlockingQuery),
    /// To a client.
    Reply(Connection, Reply),
    /// The connection is gone.
    Closed(Connection),
    /// From a server to itself: the number of its life is on disk.
    Born,
}

/// A question that waits for a change.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct BlockingQuery {
    /// The question.
    pub question: Query,
    /// The index that the client has. It is answered once the answer has a greater one; for 0, at once.
    pub after: u64,
    /// The time that it waits, in milliseconds. `None`: as long as it takes.
    pub wait_ms: Option<u32>,
    /// The oldest state that it accepts, in milliseconds before the question: 0 for one that has every command that was answered
    /// before, and `None` for any.
    pub max_age_ms: Option<u32>,
}

/// The end of a wait.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// The answer has changed. All who waited for it share it.
    Changed {
        /// The answer.
        answer: Arc<Answer>,
        /// Every command that was answered longer ago than this is in it, in milliseconds. `None`: the server cannot tell.
        age_ms: Option<u64>,
    },
    /// The time is over. The server knows of nothing newer than what the client has.
    Unchanged,
    /// The time is over, and the server could not find out whether its state is new enough. Another one may know.
    Behind,
}

impl<M> QueryMessage<M> {
    /// The connection over which it travels; `None` between servers.
    pub fn connection(&self) -> Option<Connection> {
        match self {
            QueryMessage::Log(_) | QueryMessage::Born => None,
            QueryMessage::Ask(on, _) | QueryMessage::Reply(on, _) | QueryMessage::Closed(on) => Some(*on),
        }
    }

    pub(super) fn is_for_clients(&self) -> bool {
        matches!(self, QueryMessage::Reply(..))
    }
}
