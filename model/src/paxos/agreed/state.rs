//! The state of the agreed log: the entries, the prefix that each server has applied, and the replies to
//! clients.

use quorate_flat::{Map, Set};
use serde::{Deserialize, Serialize};

/// A client of the log, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Client(pub u64);

/// Identifies one command of one client. Every attempt uses the same id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct CommandId {
    /// The client.
    pub client: Client,
    /// The client's sequence number for the command, from 0.
    pub sequence: u64,
}

/// A server, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Server(pub u8);

/// The id of a read, from 0. A retried read gets a new id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ReadId(pub u64);

/// A position in the log: the number of entries before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Index(pub u64);

/// One entry of the agreed log. No-ops and duplicate commands have no entry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Entry {
    /// A command takes effect.
    Command(CommandId),
    /// A client is evicted from the client table.
    Evict(Client),
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State {
    /// The agreed entries, in order.
    pub order: Vec<Entry>,
    /// The prefix of the log that each server has applied, indexed by server.
    pub servers: Vec<Applied>,
    /// The commands that clients have submitted.
    pub calls: Map<CommandId, Call>,
    /// The reads that clients have begun.
    pub reads: Map<ReadId, Read>,
}

/// The state of one server.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Applied {
    /// The index up to which the server claims to have applied the log.
    pub upto: Index,
    /// The entries that the server's state contains, in the order in which they took effect on this server.
    pub entries: Vec<Entry>,
    /// The index of the snapshot that the server's state is based on; 0 for none. The server received the
    /// entries before this index in the snapshot, instead of applying them one by one.
    pub installed: Index,
}

/// One command, as its client sees it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Call {
    /// The number of attempts that are waiting for a reply.
    pub open: u64,
    /// Whether an attempt ended without a reply, which leaves the command's outcome unknown to the client.
    pub lost: bool,
    /// Every reply received. A reply is the command's output, modelled as the index at which the command took
    /// effect.
    #[serde(with = "quorate_spec::set")]
    pub answers: Set<Index>,
    /// Whether the client was refused because it had been evicted from the client table.
    pub refused: bool,
}

/// One read, as its client sees it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Read {
    /// The highest log index that any reply had revealed when the read began. The read must see all entries
    /// before this index.
    pub covers: Index,
    /// The read index: a server answers once it has applied everything before it.
    pub index: Option<Index>,
    /// The index of the state from which the read was answered.
    pub answer: Option<Index>,
}

impl State {
    /// The initial state, with this many servers.
    pub fn new(servers: u8) -> Self {
        State { servers: vec![Applied::default(); servers.into()], ..State::default() }
    }

    /// The index after the last entry.
    pub fn end(&self) -> Index {
        Index(self.order.len() as u64)
    }

    /// The index at which a command first took effect, if it did.
    pub fn place(&self, id: CommandId) -> Option<Index> {
        first_index(&self.order, id)
    }

    /// The highest index that a reply has revealed to any client.
    pub fn shown(&self) -> Index {
        let commands = self.calls.values().flat_map(|call| &call.answers).map(|index| Index(index.0 + 1));
        let reads = self.reads.values().filter_map(|read| read.answer);
        commands.chain(reads).max().unwrap_or_default()
    }

    /// The state of `server`, if there is such a server.
    pub fn applied(&self, server: Server) -> Option<&Applied> {
        self.servers.get(usize::from(server.0))
    }
}

impl Applied {
    /// The reply that this server's client table holds for a command.
    pub fn knows(&self, id: CommandId) -> Option<Index> {
        if self.has_evicted(id.client) { None } else { first_index(&self.entries, id) }
    }

    /// Whether the client has been evicted from this server's client table.
    pub fn has_evicted(&self, client: Client) -> bool {
        self.entries.contains(&Entry::Evict(client))
    }
}

fn first_index(entries: &[Entry], id: CommandId) -> Option<Index> {
    let index = entries.iter().position(|entry| *entry == Entry::Command(id))?;
    Some(Index(index as u64))
}
