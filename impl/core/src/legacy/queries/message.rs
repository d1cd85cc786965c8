//! The messages between servers and clients.

use crate::legacy::store::{Answer, Query};
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A message to or from a [`Queries`](super::Queries) server. `M` is the message type of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum QueryMessage<M> {
    /// Between servers: a message of the replicated log.
    Log(M),
    /// From a client: a query. It replaces any query that is waiting on the same connection.
    Ask(Connection, BlockingQuery),
    /// To a client: the reply to its query.
    Reply(Connection, Reply),
    /// The connection is gone.
    Closed(Connection),
    /// From a server to itself: the server's new incarnation number is now on disk, so it may propose commands.
    Born,
}

/// A query that waits until its answer changes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct BlockingQuery {
    /// What to read.
    pub question: Query,
    /// The index of the answer that the client already has. The server replies as soon as the current answer
    /// has a greater index. With 0, it replies at once.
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
        /// The answer's maximum staleness: it includes every command that was acknowledged more than this
        /// many milliseconds ago. `None` if the server cannot tell.
        age_ms: Option<u64>,
    },
    /// The query timed out, and the server has no newer answer than the client.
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
