//! Messages between servers, requests of clients, and notices to the service above.

use quorate_machine::{Replicated, RequestId};
use serde::{Deserialize, Serialize};

/// The configuration, the same for every server.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// How many servers there are. Their ids are `0..servers`, and server 0 orders.
    pub servers: u16,
    /// Whether a server answers reads at once from the state that it has, without an index. No reliable log does that:
    /// switch it on to see that the checks of a service notice.
    pub stale_reads: bool,
    /// The most entries that arrive together. A server applies them in one step, so a service is told of the first when the state has
    /// the last already.
    pub batch: u8,
}

impl Config {
    /// A log that keeps its promises, for this number of servers. Entries arrive one by one.
    pub fn new(servers: u16) -> Self {
        Config { servers, stale_reads: false, batch: 1 }
    }

    /// The last of these entries, as many as may travel together with the next one.
    pub(super) fn before<C: Clone>(&self, entries: &[Entry<C>]) -> Vec<Entry<C>> {
        let most = usize::from(self.batch).saturating_sub(1);
        entries[entries.len().saturating_sub(most)..].to_vec()
    }
}

/// Names one command of one client. The same in every attempt, and never the same for two commands.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct CommandId {
    /// The client: a server that proposes for its own clients, or one of these.
    pub client: u64,
    /// The client's number for the command.
    pub sequence: u64,
}

/// An entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Entry<C> {
    /// A command takes effect.
    Command {
        /// Its name.
        stamp: CommandId,
        /// The command.
        command: C,
    },
    /// A client leaves the client table.
    Evict {
        /// The client.
        client: u64,
    },
}

/// A message between servers. `C` is a command, `O` its output, `K` a chunk of a snapshot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Message<C, O, K> {
    /// To server 0: this command is to be ordered, unless it was.
    Propose {
        /// Its name.
        stamp: CommandId,
        /// The command.
        command: C,
    },
    /// From server 0: these are the entries from `first`.
    Entries {
        /// The place of the first.
        first: u64,
        /// The entries, in order.
        entries: Vec<Entry<C>>,
    },
    /// From server 0: this is the state after every entry before `index`.
    Snapshot {
        /// The first place that is not in it.
        index: u64,
        /// The state, in chunks.
        state: Vec<K>,
        /// The client table: commands with their places and outputs.
        table: Vec<(CommandId, (u64, O))>,
        /// The clients that were evicted.
        evicted: Vec<u64>,
    },
    /// To server 0: a read wants its index.
    AskIndex {
        /// The read.
        id: RequestId,
    },
    /// From server 0: a read must see every entry before `index`.
    Index {
        /// The read.
        id: RequestId,
        /// The index.
        index: u64,
    },
}

/// A request to a server. `C` is a command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request<C> {
    /// Execute a command once. After [`Response::Lost`] ask again, any server, under the same stamp.
    Propose {
        /// Its name.
        stamp: CommandId,
        /// The command.
        command: C,
    },
    /// Say when [`Sequencer::state`](super::Sequencer::state) has seen every command that any server answered before this
    /// was asked.
    Read,
}

/// The answer to a request. `O` is the output of a command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Response<O> {
    /// The command took effect, now or earlier.
    Done {
        /// Its place.
        index: u64,
        /// The output that it had when it took effect.
        output: O,
    },
    /// Now is the time to read: the state has seen enough.
    Read {
        /// Every entry before this one is applied.
        index: u64,
    },
    /// The client was evicted. Nobody can tell it what became of its command.
    Refused,
    /// No answer will come. The command may have taken effect, and may yet.
    Lost,
}

/// An announcement to the service above, in the order of the log. `C` is a command, `O` its output, `D` a change.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice<C, O, D> {
    /// A command took effect on this server. The notice comes before the response to the client that waits for it, and
    /// [`Sequencer::state`](super::Sequencer::state) holds the changes by then.
    Applied {
        /// Its place.
        index: u64,
        /// Its name.
        stamp: CommandId,
        /// The command.
        command: C,
        /// Its output.
        output: O,
        /// Its changes, in order.
        changes: Vec<D>,
    },
    /// A client left the client table.
    Evicted {
        /// The place of its eviction.
        index: u64,
        /// The client.
        client: u64,
    },
    /// The state was replaced by a snapshot. The entries that it covers, and that this server had not applied, are never
    /// announced here.
    Installed {
        /// Every entry before this one is in the state.
        index: u64,
    },
}

/// A timer, which stands for something that can happen to a log. The scope of a world says how often each may fire; one that
/// it does not name never fires.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// A server loses the answers to everything that waits there, as by a change of leader.
    Lose,
    /// Server 0 sends the others a snapshot.
    Snapshot,
    /// Server 0 evicts this client, which has had a command ordered.
    Evict(u64),
}

/// A message between servers of `A`.
pub type MessageOf<A> =
    Message<<A as Replicated>::Command, <A as Replicated>::Output, <A as Replicated>::Chunk>;
/// An announcement of a server of `A`.
pub type NoticeOf<A> =
    Notice<<A as Replicated>::Command, <A as Replicated>::Output, <A as Replicated>::Change>;
