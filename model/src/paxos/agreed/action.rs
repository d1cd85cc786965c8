//! Everything that can happen.

use super::state::{Client, CommandId, Index, ReadId, Server};
use serde::{Deserialize, Serialize};

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// A client asks for a command, for the first time or again.
    Ask {
        /// The command.
        stamp: CommandId,
    },
    /// A command gets the next place in the order.
    Order {
        /// The command.
        stamp: CommandId,
    },
    /// A client leaves the client table, at the next place in the order.
    Evict {
        /// The client.
        client: Client,
    },
    /// A server applies the next entry.
    Apply {
        /// The server.
        server: Server,
    },
    /// A server replaces its state by a snapshot.
    Install {
        /// The server.
        server: Server,
        /// The point of the snapshot.
        upto: Index,
    },
    /// A server crashes and comes back with an earlier state.
    Restart {
        /// The server.
        server: Server,
        /// The point of that state.
        upto: Index,
    },
    /// A server that has applied a command answers its client.
    Answer {
        /// The command.
        stamp: CommandId,
        /// The server.
        server: Server,
    },
    /// An attempt ends without an answer: its server crashed, or leads no longer. The command may stand or not, and may
    /// yet come to.
    Lose {
        /// The command.
        stamp: CommandId,
    },
    /// A server tells a client that it is no longer in the client table.
    Refuse {
        /// The command that the client asked for.
        stamp: CommandId,
        /// The server.
        server: Server,
    },
    /// A client asks for a read.
    AskRead {
        /// The read.
        read: ReadId,
    },
    /// A read gets its index.
    ReadIndex {
        /// The read.
        read: ReadId,
        /// The index.
        index: Index,
    },
    /// A server that has applied everything before a read's index answers the read from its state.
    Read {
        /// The read.
        read: ReadId,
        /// The server.
        server: Server,
    },
}
