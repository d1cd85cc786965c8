//! The sequencer's messages between servers, its client requests, and its notices to the service that embeds
//! it.

use quorate_machine::{Replicated, RequestId};
use serde::{Deserialize, Serialize};

/// The configuration, the same for every server.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// The number of servers. Their ids are `0..servers`, and server 0 orders the commands.
    pub servers: u16,
    /// Whether a server answers reads immediately from its local state, without a read index. This is a
    /// deliberate defect: turn it on to verify that the checks of a service detect stale reads.
    pub stale_reads: bool,
    /// The maximum number of entries in one message. A server applies them in one step, so a service is
    /// notified of the first entry when the state already includes the last.
    pub batch: u8,
}

impl Config {
    /// A correct log with this number of servers, without batching.
    pub fn new(servers: u16) -> Self {
        Config { servers, stale_reads: false, batch: 1 }
    }

    /// The most recent of `entries` that fit into one message together with the next entry.
    pub(super) fn batchable<C: Clone>(&self, entries: &[Entry<C>]) -> Vec<Entry<C>> {
        let max = usize::from(self.batch).saturating_sub(1);
        entries[entries.len().saturating_sub(max)..].to_vec()
    }
}

/// The request id of a command. It is unique to the command, and stays the same when the command is retried.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct CommandId {
    /// The client: either a server that proposes on behalf of its own clients, or one of those clients.
    pub client: u64,
    /// The client's sequence number for the command.
    pub sequence: u64,
}

/// An entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Entry<C> {
    /// A command takes effect.
    Command {
        /// The id of the command.
        stamp: CommandId,
        /// The command.
        command: C,
    },
    /// A client is evicted from the client table.
    Evict {
        /// The client.
        client: u64,
    },
}

/// A message between servers. `C` is a command, `O` its output, `K` a chunk of a snapshot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Message<C, O, K> {
    /// To server 0: append this command, unless it is a duplicate.
    Propose {
        /// The id of the command.
        stamp: CommandId,
        /// The command.
        command: C,
    },
    /// From server 0: consecutive log entries, starting at index `first`.
    Entries {
        /// The index of the first entry.
        first: u64,
        /// The entries, in order.
        entries: Vec<Entry<C>>,
    },
    /// From server 0: a snapshot of the state with all entries before `index` applied.
    Snapshot {
        /// The first index that the snapshot does not cover.
        index: u64,
        /// The state, in chunks.
        state: Vec<K>,
        /// The client table: command ids with their log indices and outputs.
        table: Vec<(CommandId, (u64, O))>,
        /// The clients that were evicted.
        evicted: Vec<u64>,
    },
    /// To server 0: requests a read index.
    AskIndex {
        /// The id of the read.
        id: RequestId,
    },
    /// From server 0: a read must see every entry before `index`.
    Index {
        /// The id of the read.
        id: RequestId,
        /// The read index.
        index: u64,
    },
}

/// A request to a server. `C` is a command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request<C> {
    /// Executes a command once. After [`Response::Lost`], retry on any server with the same `stamp`.
    Propose {
        /// The id of the command.
        stamp: CommandId,
        /// The command.
        command: C,
    },
    /// A read barrier. The response comes once [`Sequencer::state`](super::Sequencer::state) includes every
    /// command that any server acknowledged before this request.
    Read,
}

/// The response to a request. `O` is the output of a command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Response<O> {
    /// The command took effect, now or earlier.
    Done {
        /// The log index of the command.
        index: u64,
        /// The output that the command produced when it was applied.
        output: O,
    },
    /// The state is now fresh enough for the read.
    Read {
        /// All log entries below this index have been applied.
        index: u64,
    },
    /// The client was evicted, so the outcome of its command is unknown.
    Refused,
    /// No result will come. The command may have taken effect, or may still do so.
    Lost,
}

/// A notice to the service that embeds the log, delivered in log order. `C` is a command, `O` its output, `D` a
/// state change.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice<C, O, D> {
    /// A command was applied on this server. The notice precedes the response to the waiting client. When it
    /// arrives, [`Sequencer::state`](super::Sequencer::state) already includes the changes.
    Applied {
        /// The log index of the command.
        index: u64,
        /// The id of the command.
        stamp: CommandId,
        /// The command.
        command: C,
        /// Its output.
        output: O,
        /// Its changes, in order.
        changes: Vec<D>,
    },
    /// A client was evicted from the client table.
    Evicted {
        /// The log index of the eviction.
        index: u64,
        /// The client.
        client: u64,
    },
    /// The state was replaced by a snapshot. This server gets no notices for the entries that the snapshot
    /// skips over.
    Installed {
        /// The snapshot covers all log entries below this index.
        index: u64,
    },
}

/// A timer that simulates an event of a real replicated log, such as a leader change. The world's scope says
/// how often each kind may fire; a kind without a budget never fires.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// A server fails all its pending requests with [`Response::Lost`], as in a leader change.
    Lose,
    /// Server 0 sends the others a snapshot.
    Snapshot,
    /// Server 0 evicts this client, which has a command in the log.
    Evict(u64),
}

/// A message between servers of `A`.
pub type MessageOf<A> =
    Message<<A as Replicated>::Command, <A as Replicated>::Output, <A as Replicated>::Chunk>;
/// A notice from a server of `A`.
pub type NoticeOf<A> =
    Notice<<A as Replicated>::Command, <A as Replicated>::Output, <A as Replicated>::Change>;
