//! The durable state of a server that proposes commands: its log's durable state, plus an incarnation counter.
//!
//! The log deduplicates commands by client id and sequence number. A restarted server would reuse the ids of its
//! previous incarnation, and mistake the old replies for new ones. So each incarnation has its own number, which
//! is on disk before anything is proposed.
//!
//! Nothing in this crate writes these records. They are a stored format of programs that put a front end of their own
//! before a [`Server`](crate::paxos::server::Server).

use serde::{Deserialize, Serialize};

/// A server's durable state. `D` is the durable state of its log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Disk<D> {
    /// The durable state of the log.
    pub log: D,
    /// How often the server has started from this disk. Each incarnation uses new command ids.
    pub lives: u32,
}

/// A record of the server's write-ahead log. `W` is a record of the replicated log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Write<W> {
    /// A record of the replicated log.
    Log(W),
    /// The number of times that the server has started.
    Life(u32),
}
