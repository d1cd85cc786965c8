//! The meaning of observations of the Paxos server.
//!
//! | the server | the model |
//! |---|---|
//! | announces a slot for the first time, and its command has an effect | `Order`, and `Apply` at this server |
//! | announces a slot that another server has announced | `Apply` |
//! | answers a command | `Answer` |
//!
//! A slot is part of the order once any server announces that it was chosen. It has a place there if it should have
//! an effect: a command of an open session, the first time that it is chosen, or a new session for which another has to go.
//! Whether a server executes a command again is not read here. It shows in the server's next answer, read or snapshot, and
//! `checks/src/paxos/server/property.rs` looks into its state. A server replies before it announces the slot whose command
//! it has executed, so such a reply counts from the announcement.

use crate::server::{
    core::Write,
    machine::{Observation, Wrapped},
};
use quorate_core::{
    paxos::server::clients::{ClientId, Refusal},
    paxos::{
        self, Slot, Value,
        server::{Command, Notice, Request, Response, ServerChunk},
    },
};
use quorate_flat::{Map, Set};
use quorate_machine::{NodeId, RequestId};
use quorate_model_checks::paxos::agreed::history::{CommandId, Entry, Fact, LogReader, Past, Snapshot};
use serde::Serialize;

/// Clients who are never evicted.
pub(super) const RESIDENTS: u32 = 1;
/// Sessions that are open at a time, besides those of residents.
pub(super) const SESSIONS: u32 = 1;

/// Notes on the log and on disks.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Notes {
    /// The values that were announced as chosen, each with its entry if it has an effect.
    log: Vec<(Value<Command<u32>>, Option<Entry>)>,
    /// The sessions that are open, residents apart.
    sessions: Set<ClientId>,
    /// Replies that came before their slot was announced.
    early: Vec<Fact>,
    /// The session that a server evicted while it executed what it has not announced yet.
    evicted: Option<ClientId>,
    /// A server has taken over a snapshot, whose last part is not on its disk yet.
    installs: bool,
    /// By server, the ledger of its newest snapshot, and the one that it receives or captures.
    disks: Map<NodeId, (Snapshot, Vec<u32>)>,
}

impl LogReader for Notes {
    type Log = Wrapped;

    fn facts(&mut self, at: NodeId, seen: &Observation, past: &Past) -> Vec<Fact> {
        match seen {
            Observation::Requested { id, request } => requested(*id, request),
            Observation::Replied { id, response } => {
                let fact = replied(*id, response, self);
                let is_early = |fact: &Fact| {
                    let (Fact::Answered(id, _) | Fact::Refused(id)) = fact else { return false };
                    past.command(*id).is_some_and(|stamp| !past.is_settled(at, stamp))
                };
                let (early, now): (Vec<_>, Vec<_>) = fact.into_iter().partition(is_early);
                self.early.extend(early);
                now
            }
            Observation::Published(Notice::Log(paxos::Notice::Chosen { first, values })) => {
                self.announced(*first, values, past)
            }
            Observation::Published(Notice::Log(paxos::Notice::Installed { .. })) => {
                self.installs = true;
                Vec::new()
            }
            Observation::Published(Notice::Evicted(client)) => {
                self.evicted = Some(*client);
                Vec::new()
            }
            Observation::Durable(write) => {
                let snapshot = self.written(at, write);
                let installed = snapshot.filter(|_| std::mem::take(&mut self.installs));
                installed.map(Fact::Installed).into_iter().collect()
            }
            Observation::Crashed => past.waiting_at(at).map(Fact::Lost).collect(),
            Observation::Restarted => {
                vec![Fact::Restarted(self.disks.get(&at).cloned().unwrap_or_default().0)]
            }
            Observation::Published(
                Notice::Log(
                    paxos::Notice::Role(_)
                    | paxos::Notice::StartedAnew { .. }
                    | paxos::Notice::Stopped
                    | paxos::Notice::Admitted
                    | paxos::Notice::Refused { .. },
                )
                | Notice::Changed { .. }
                | Notice::Capturing(_)
                | Notice::Unreadable(_),
            )
            | Observation::Sent { .. }
            | Observation::DiskLost(_) => Vec::new(),
        }
    }
}

fn requested(id: RequestId, request: &Request<u32, ()>) -> Vec<Fact> {
    match request {
        Request::Execute { stamp, .. } => vec![Fact::Asked(id, name(stamp))],
        Request::Read { .. } => vec![Fact::AskedRead(id)],
        // To open a session is no step, until another one has to go.
        Request::Open | Request::Transfer { .. } | Request::Stop => Vec::new(),
    }
}

/// A client that is turned away, or has given up the reply, learns nothing of its command.
fn replied(id: RequestId, response: &Response<u64, u64>, notes: &Notes) -> Option<Fact> {
    match response {
        Response::Done { output } => Some(Fact::Answered(id, *output)),
        Response::Answer { answer, index } => Some(Fact::Read(id, notes.place(*index), Some(*answer))),
        Response::Refused(Refusal::NoSession) => Some(Fact::Refused(id)),
        Response::NotLeader { .. } | Response::Full | Response::Refused(Refusal::Stale | Refusal::TooFar) => {
            Some(Fact::Lost(id))
        }
        Response::Opened { .. }
        | Response::Transferred { .. }
        | Response::NotTransferred
        | Response::Stopping => None,
    }
}

fn name(stamp: &paxos::server::clients::CommandId) -> CommandId {
    CommandId { client: stamp.client.0, sequence: stamp.sequence.0 }
}

impl Notes {
    /// The first session that was ever opened, whether it is still open or not.
    pub(super) fn first_session(&self) -> Option<ClientId> {
        let is_open = |(value, _): &(Value<_>, _)| *value == Value::Command(Command::Open);
        self.log.iter().position(is_open).map(session)
    }

    /// How many entries the slots before this one hold.
    fn place(&self, slot: Slot) -> u64 {
        self.log.iter().take(slot.0 as usize).filter(|(_, entry)| entry.is_some()).count() as u64
    }

    /// A server has executed these slots. Replies that waited for one of them count from it on.
    fn announced(&mut self, first: Slot, values: &[Value<Command<u32>>], past: &Past) -> Vec<Fact> {
        let mut facts = Vec::new();
        for (slot, value) in (first.0 as usize..).zip(values) {
            let known = self.log.get(slot).cloned();
            let is_new = known.is_none();
            // Where another server announced another value, the two have applied different entries.
            let same = known.filter(|(known, _)| known == value);
            let entry = same.map_or_else(|| self.meaning(value), |(_, entry)| entry);
            if is_new {
                self.log.push((value.clone(), entry));
                facts.extend(entry.map(Fact::Ordered));
            }
            facts.extend(entry.map(Fact::Applied));
            let settles = |fact: &mut Fact| is_about(fact, entry, past);
            facts.extend(self.early.extract_if(.., settles));
        }
        // The other replies are about no slot that this server executed.
        facts.append(&mut self.early);
        self.evicted = None;
        facts
    }

    /// The entry that a value is, if it takes effect in the next slot.
    fn meaning(&mut self, value: &Value<Command<u32>>) -> Option<Entry> {
        match value {
            Value::Noop => None,
            Value::Command(Command::Execute { stamp, command }) => {
                let stands =
                    |entry: &Entry| matches!(entry, Entry::Command(other, _) if *other == name(stamp));
                let is_new = !self.log.iter().filter_map(|(_, entry)| entry.as_ref()).any(stands);
                let is_known = stamp.client.0 < u64::from(RESIDENTS) || self.sessions.contains(&stamp.client);
                (is_new && is_known).then_some(Entry::Command(name(stamp), *command))
            }
            Value::Command(Command::Open) => {
                let client = session(self.log.len());
                let is_full = self.sessions.len() == SESSIONS as usize;
                let evicted = self.evicted.take().filter(|_| is_full);
                self.sessions.retain(|session| Some(*session) != evicted);
                self.sessions.insert(client);
                evicted.map(|evicted| Entry::Evict(evicted.0))
            }
        }
    }

    /// Notes what a disk has, and says which snapshot it completes.
    fn written(&mut self, at: NodeId, write: &Write) -> Option<Snapshot> {
        match write {
            paxos::Write::Chunk { at: place, chunk, .. } => {
                let partial = &mut self.disks.entry(at).or_default().1;
                if *place == 0 {
                    partial.clear();
                }
                if let ServerChunk::State(amounts) = chunk {
                    partial.extend(amounts);
                }
                None
            }
            paxos::Write::Snapshot { upto, .. } => {
                let upto = self.place(*upto);
                let (snapshot, partial) = self.disks.entry(at).or_default();
                *snapshot = Snapshot { upto, amounts: std::mem::take(partial) };
                Some(snapshot.clone())
            }
            paxos::Write::Promise(_)
            | paxos::Write::Accept { .. }
            | paxos::Write::Incarnation(_)
            | paxos::Write::Epoch(_)
            | paxos::Write::Known { .. }
            | paxos::Write::Admitted(_)
            | paxos::Write::Chosen(_)
            | paxos::Write::Learned { .. } => None,
        }
    }
}

/// The session that is opened at this slot.
fn session(slot: usize) -> ClientId {
    ClientId(slot as u64 + u64::from(RESIDENTS))
}

/// Is this the reply to the command, or to the eviction, that stands there?
fn is_about(fact: &Fact, entry: Option<Entry>, past: &Past) -> bool {
    let (Fact::Answered(id, _) | Fact::Refused(id)) = fact else { return false };
    let Some(stamp) = past.command(*id) else { return false };
    match entry {
        Some(Entry::Command(done, _)) => done == stamp,
        Some(Entry::Evict(client)) => client == stamp.client,
        None => false,
    }
}
