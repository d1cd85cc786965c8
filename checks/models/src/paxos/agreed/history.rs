//! The history of a run on an agreed log. It has the same form for every log implementation.
//!
//! For each log, a [`LogReader`] translates observations into [`Fact`]s, and the history collects them.

use quorate::world::{Checkable, Ghost, Observation};
use quorate_flat::{Map, Set};
use quorate_machine::{NodeId, RequestId};
use serde::{Deserialize, Serialize};
use std::{fmt::Debug, hash::Hash};

/// Translates observations of a log implementation, which replicates a ledger, into [`Fact`]s. A reader may
/// keep state from earlier observations to interpret later ones.
pub trait LogReader: Clone + Eq + Hash + Debug + Default + Serialize + Send + Sync + 'static {
    /// The state machine that implements the log.
    type Log: Checkable;

    /// The facts that an observation at server `at` implies, in order.
    fn facts(&mut self, at: NodeId, seen: &Observation<Self::Log>, past: &Past) -> Vec<Fact>;
}

/// Identifies one command of one client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct CommandId {
    /// The client.
    pub client: u64,
    /// The client's sequence number for the command.
    pub sequence: u64,
}

/// An entry of the agreed log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Entry {
    /// A command that takes effect, and what it adds to the ledger.
    Command(CommandId, u32),
    /// The eviction of a client from the client table.
    Evict(u64),
}

/// A fact derived from an observation.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Fact {
    /// A client submits a command.
    Asked(RequestId, CommandId),
    /// A client begins a read.
    AskedRead(RequestId),
    /// An entry is appended to the log.
    Ordered(Entry),
    /// The server applied this entry.
    Applied(Entry),
    /// The server installed a snapshot.
    Installed(Snapshot),
    /// The server started with this state.
    Restarted(Snapshot),
    /// A command is answered with the ledger's sum before the command.
    Answered(RequestId, u64),
    /// A read is answered. The fields are the request, the number of log entries that the answer reflects,
    /// and the ledger's sum if the log reports it.
    Read(RequestId, u64, Option<u64>),
    /// A request is refused because its client was evicted.
    Refused(RequestId),
    /// A request ends without a reply.
    Lost(RequestId),
}

/// The state after the first `upto` entries, as a snapshot holds it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Snapshot {
    /// The number of log entries that the snapshot claims to cover.
    pub upto: u64,
    /// The amounts in the ledger.
    pub amounts: Vec<u32>,
}

/// The state of one server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Server {
    /// The entries that have taken effect on this server.
    pub entries: Vec<Entry>,
    /// How many of `entries` the server received in a snapshot.
    pub installed: u64,
}

/// One command, as its client sees it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Call {
    /// The number of attempts that are waiting for a reply.
    pub open: u64,
    /// Whether an attempt ended without a reply.
    pub lost: bool,
    /// The log indices that the replies correspond to.
    pub answers: Set<u64>,
    /// The client was refused because it had been evicted.
    pub refused: bool,
}

/// One read, as its client sees it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Read {
    /// The highest log index that any reply had revealed when the read began.
    pub covers: u64,
    /// The index of the state from which the read was answered.
    pub answer: Option<u64>,
}

/// The operation that a request belongs to.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum About {
    /// This command.
    Command(CommandId),
    /// The read with this id.
    Read(u64),
}

/// A sentinel index, recorded for a reply that matches no position in the log.
const NO_INDEX: u64 = u64::MAX >> 1;

/// The accumulated facts of a run.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Past {
    /// The agreed entries, in order.
    pub order: Vec<Entry>,
    /// The state of each server. A server that is missing from this map has applied nothing.
    pub servers: Map<NodeId, Server>,
    /// The commands that clients have submitted.
    pub calls: Map<CommandId, Call>,
    /// The reads that clients have begun.
    pub reads: Map<u64, Read>,
    /// The requests that are waiting for a reply, each with its server.
    pub waiting: Map<RequestId, (NodeId, About)>,
}

impl Past {
    /// The requests that wait at one server.
    pub fn waiting_at(&self, node: NodeId) -> impl Iterator<Item = RequestId> {
        self.waiting.iter().filter(move |(_, (at, _))| *at == node).map(|(id, _)| *id)
    }

    /// The command that request `id` submits, if it is a pending command.
    pub fn command(&self, id: RequestId) -> Option<CommandId> {
        match self.waiting.get(&id)?.1 {
            About::Command(stamp) => Some(stamp),
            About::Read(_) => None,
        }
    }

    /// Whether server `node` has applied the command, or the eviction of the command's client.
    pub fn is_settled(&self, node: NodeId, stamp: CommandId) -> bool {
        let settles = |entry: &Entry| match entry {
            Entry::Command(done, _) => *done == stamp,
            Entry::Evict(client) => *client == stamp.client,
        };
        self.servers.get(&node).is_some_and(|server| server.entries.iter().any(settles))
    }

    fn note(&mut self, at: NodeId, fact: Fact) {
        match fact {
            Fact::Asked(id, stamp) => {
                self.calls.entry(stamp).or_default().open += 1;
                self.waiting.insert(id, (at, About::Command(stamp)));
            }
            Fact::AskedRead(id) => {
                self.reads.insert(id.0, Read { covers: self.shown(), answer: None });
                self.waiting.insert(id, (at, About::Read(id.0)));
            }
            Fact::Ordered(entry) => self.order.push(entry),
            Fact::Applied(entry) => self.servers.entry(at).or_default().entries.push(entry),
            Fact::Installed(snapshot) | Fact::Restarted(snapshot) => {
                let server = Server { entries: self.held(&snapshot), installed: snapshot.upto };
                self.servers.insert(at, server);
            }
            Fact::Answered(id, sum) => {
                let index = self.command(id).map_or(NO_INDEX, |stamp| self.index_of(stamp, sum));
                self.end(id, |call| call.answers.extend([index]));
            }
            Fact::Read(id, upto, sum) => {
                let is_right = sum.is_none_or(|sum| sum == self.sum(upto));
                let read = self.reads.get_mut(&id.0);
                read.into_iter().for_each(|read| read.answer = Some(if is_right { upto } else { NO_INDEX }));
                self.waiting.remove(&id);
            }
            Fact::Refused(id) => self.end(id, |call| call.refused = true),
            Fact::Lost(id) => self.end(id, |call| call.lost = true),
        }
    }

    /// Ends the pending request `id`. For a command, `how` updates its record. A read is only removed from
    /// `waiting`.
    fn end(&mut self, id: RequestId, how: impl FnOnce(&mut Call)) {
        let Some((_, About::Command(stamp))) = self.waiting.remove(&id) else { return };
        let call = self.calls.entry(stamp).or_default();
        call.open -= 1;
        how(call);
    }

    /// The log index of a command that was answered with `sum`. [`NO_INDEX`] if the command is not in the
    /// log, or the ledger's sum before it differs.
    fn index_of(&self, stamp: CommandId, sum: u64) -> u64 {
        let is_it = |entry: &Entry| matches!(entry, Entry::Command(other, _) if *other == stamp);
        let index = self.order.iter().position(is_it).map(|index| index as u64);
        index.filter(|index| self.sum(*index) == sum).unwrap_or(NO_INDEX)
    }

    /// The ledger's sum after the first `upto` entries.
    fn sum(&self, upto: u64) -> u64 {
        amounts(self.order.iter().take(upto as usize)).map(u64::from).sum()
    }

    /// The log entries that a snapshot contains. These are the first `upto` entries if the snapshot's ledger
    /// matches them. Otherwise they are placeholder entries built from that ledger.
    fn held(&self, Snapshot { upto, amounts: held }: &Snapshot) -> Vec<Entry> {
        let claimed = self.order.get(..*upto as usize).unwrap_or_default();
        if amounts(claimed.iter()).eq(held.iter().copied()) {
            return claimed.to_vec();
        }
        let unknown = CommandId { client: NO_INDEX, sequence: 0 };
        held.iter().map(|amount| Entry::Command(unknown, *amount)).collect()
    }

    fn shown(&self) -> u64 {
        let commands = self.calls.values().flat_map(|call| &call.answers).map(|index| index + 1);
        commands.chain(self.reads.values().filter_map(|read| read.answer)).max().unwrap_or(0)
    }
}

fn amounts<'a>(entries: impl Iterator<Item = &'a Entry>) -> impl Iterator<Item = u32> {
    entries.filter_map(|entry| match entry {
        Entry::Command(_, amount) => Some(*amount),
        Entry::Evict(_) => None,
    })
}

/// The history of a run, collected through the log reader `R`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct History<R> {
    /// The reader, with its state.
    pub reader: R,
    /// The facts so far.
    pub past: Past,
}

impl<R: LogReader> History<R> {
    /// The facts that an observation at server `at` implies.
    pub fn facts(&self, at: NodeId, seen: &Observation<R::Log>) -> Vec<Fact> {
        self.reader.clone().facts(at, seen, &self.past)
    }
}

impl<R: LogReader> Ghost<R::Log> for History<R> {
    fn observe(&mut self, at: NodeId, seen: &Observation<R::Log>) {
        for fact in self.reader.facts(at, seen, &self.past) {
            self.past.note(at, fact);
        }
    }
}
