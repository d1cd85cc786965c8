//! The messages between servers and clients.

use crate::balance::store::{Answer, Query};
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A message to or from a [`Queries`](super::Queries) server. `M` is the message type of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum QueryMessage<M> {
    /// Between servers.
    Log(M),
    /// To a server. A new query replaces the one that is waiting on the same connection.
    Ask(Connection, BlockingQuery),
    /// To a client.
    Reply(Connection, Reply),
    /// The connection is gone.
    Closed(Connection),
    /// From a server to itself: its incarnation number is durable.
    Born,
}

/// A query that waits until its answer changes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct BlockingQuery {
    /// What to read.
    pub question: Query,
    /// The index that the client already has. The server replies once the answer has a greater one; for 0, at
    /// once.
    pub after: u64,
    /// The timeout in milliseconds. `None` waits indefinitely.
    pub wait_ms: Option<u32>,
    /// The maximum staleness in milliseconds. With 0 the answer includes every command that was acknowledged
    /// before the query. `None` accepts any state.
    pub max_age_ms: Option<u32>,
}

/// The reply to a [`BlockingQuery`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// The answer has changed. All clients that waited for it share one allocation.
    Changed {
        /// The answer.
        answer: Arc<Answer>,
        /// The maximum staleness in milliseconds: the answer includes every command that was acknowledged
        /// earlier than that. `None` if the server cannot tell.
        age_ms: Option<u64>,
    },
    /// The query timed out, and the server has nothing newer than the client.
    Unchanged,
    /// The server could not confirm in time that its state is fresh enough. Try another server.
    Behind,
}

impl<M> QueryMessage<M> {
    /// The client connection that carries the message; `None` between servers.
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
