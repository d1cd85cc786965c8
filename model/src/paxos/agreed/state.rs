//! The state of the agreed log: the order, what each server has of it, and what clients were answered.

use quorate_flat::{Map, Set};
use serde::{Deserialize, Serialize};

/// A client of the log, from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Client(pub u64);

/// Names one command of one client. It is the same in every attempt.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct CommandId {
    /// The client.
    pub client: Client,
    /// The client's number for the command, from 0.
    pub sequence: u64,
}

/// A server, from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Server(pub u8);

/// A read, from 0. A read that is asked again is another one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ReadId(pub u64);

/// A point in the order: the number of entries before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Index(pub u64);

/// One place in the order. No-ops, and commands that are chosen a second time, have no place.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Entry {
    /// A command takes effect.
    Command(CommandId),
    /// A client leaves the client table.
    Evict(Client),
}

/// Everything there is.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State {
    /// The agreed entries, in order.
    pub order: Vec<Entry>,
    /// The part of the order that each server has applied, by server.
    pub servers: Vec<Applied>,
    /// The commands that clients asked for.
    pub calls: Map<CommandId, Call>,
    /// The reads that clients asked for.
    pub reads: Map<ReadId, Read>,
}

/// The state of one server.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Applied {
    /// The server says that its state is the one at this point.
    pub upto: Index,
    /// The entries that its state holds, in the order in which they took effect there.
    pub entries: Vec<Entry>,
    /// The point of the snapshot from which the state comes, if it comes from one: the server never saw the entries
    /// before it one by one.
    pub installed: Index,
}

/// One command, as its client sees it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Call {
    /// Attempts that wait for an answer.
    pub open: u64,
    /// An attempt was given up without an answer. What became of the command is then unknown to the client.
    pub lost: bool,
    /// Every answer. An answer is the output of the command, and so says at which point the command took effect.
    #[serde(with = "quorate_spec::set")]
    pub answers: Set<Index>,
    /// The client was told that it is no longer in the client table.
    pub refused: bool,
}

/// One read, as its client sees it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Read {
    /// The highest point that any answer had shown when the read was asked. The read must see all before it.
    pub covers: Index,
    /// The read index: a server answers once it has applied everything before it.
    pub index: Option<Index>,
    /// The point from which the read was answered.
    pub answer: Option<Index>,
}

impl State {
    /// Nothing has happened yet among this many servers.
    pub fn new(servers: u8) -> Self {
        State { servers: vec![Applied::default(); servers.into()], ..State::default() }
    }

    /// The point after the last entry.
    pub fn end(&self) -> Index {
        Index(self.order.len() as u64)
    }

    /// The point at which a command took effect first, if it did.
    pub fn place(&self, stamp: CommandId) -> Option<Index> {
        place(&self.order, stamp)
    }

    /// The highest point that an answer has shown to any client.
    pub fn shown(&self) -> Index {
        let commands = self.calls.values().flat_map(|call| &call.answers).map(|place| Index(place.0 + 1));
        let reads = self.reads.values().filter_map(|read| read.answer);
        commands.chain(reads).max().unwrap_or_default()
    }

    /// The state of `server`, if there is such a server.
    pub fn applied(&self, server: Server) -> Option<&Applied> {
        self.servers.get(usize::from(server.0))
    }
}

impl Applied {
    /// The answer that this server's client table has for a command.
    pub fn knows(&self, stamp: CommandId) -> Option<Index> {
        if self.has_evicted(stamp.client) { None } else { place(&self.entries, stamp) }
    }

    /// Is the client no longer in this server's client table?
    pub fn has_evicted(&self, client: Client) -> bool {
        self.entries.contains(&Entry::Evict(client))
    }
}

fn place(entries: &[Entry], stamp: CommandId) -> Option<Index> {
    let place = entries.iter().position(|entry| *entry == Entry::Command(stamp))?;
    Some(Index(place as u64))
}

#[doc(hidden)]
pub use crate::renamed::paxos_agreed_state::*;
