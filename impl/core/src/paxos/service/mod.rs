//! The machine that `quorate_runtime::Replica` runs. A [`Member`] forwards, retries and replaces lost disks. This machine
//! numbers the commands, and answers each query once a later read barrier has been applied.
//!
//! It serves only the runtime, so its interface may change. `checks/quick/tests/replica` checks it against the model `agreed`.

#![allow(missing_docs, reason = "only the runtime uses these items")]

pub mod defaults;
mod state;
mod status;

pub use state::{Entry, State};
pub use status::{PeerStatus, Status};

use crate::paxos::forwarder::{Execution, Propose};
use crate::paxos::member::{self, Member, Settings, Timer};
use crate::paxos::{ReplicaRole, Slot};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated, RequestId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::mem;
use std::time::Duration;

/// The limit on unanswered commands and queries. It includes those whose callers have given up.
pub const MAX_PENDING: usize = 4096;

/// The channel counts its ids from 0, and never reaches this one.
const READ_BARRIER: RequestId = RequestId(u64::MAX);

type Log<A> = Member<State<A>>;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Request<C, Q> {
    Execute(Entry<C>),
    Read(Read<Q>),
    Status,
    /// Is answered once this replica does not lead, and has nothing pending. Later commands and reads are refused.
    Drain,
    /// Is answered at once from this replica's own state, also during a drain.
    QueryLocal(Q),
    /// The disk can take this many more bytes. This request has no response.
    Room(u64),
}

/// A request that is answered from a state with every command that completed before it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Read<Q> {
    Query(Q),
    View,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Response<O, R, V> {
    Output(O),
    Answer(R),
    /// The state after the entries before this index.
    View(u64, V),
    Status(Status),
    Drained,
    Full,
    Stopping,
    Evicted,
    LocalAnswer(R),
    NotCaughtUp,
    NoRoom,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Notice<A: Replicated> {
    Member(<Log<A> as Machine>::Notice),
    /// The leader that is heard has changed, or whether this replica votes.
    LeaderOrRole,
    /// This peer has begun to show another history.
    Differs(NodeId),
    /// The replica has stopped for good, with this status. It stands for the member's notice of that name.
    Diverged(Status),
}

/// What was last heard from a peer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Contact {
    time: Option<Duration>,
    /// The end of the entries that it had applied, and of those that this replica knew to be committed then.
    progress: Option<(Slot, Slot)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Service<A: Replicated> {
    pub log: Log<A>,
    /// Identifies this incarnation: 48 random bits, and the node id.
    name: u64,
    next_sequence: u64,
    /// The queries that arrived before the read barrier in flight was proposed. Empty if none is in flight.
    covered: Vec<(RequestId, Read<A::Query>)>,
    /// The queries that wait for the next read barrier.
    queued: Vec<(RequestId, Read<A::Query>)>,
    /// Whether the next read barrier waits for a tick, because the session of the last one was evicted. In a small
    /// client table, two replicas that opened new sessions at once would evict each other's without end.
    awaits_tick: bool,
    contacts: BTreeMap<NodeId, Contact>,
    /// The leader, and whether this replica votes, as last published.
    published: (Option<NodeId>, bool),
    is_stopping: bool,
    draining: Vec<RequestId>,
    /// A reused buffer, which is empty between steps.
    log_effects: Effects<Log<A>>,
}

impl<A: Replicated> Machine for Service<A> {
    type Config = Settings;
    type Message = <Log<A> as Machine>::Message;
    type Write = <Log<A> as Machine>::Write;
    type Durable = <Log<A> as Machine>::Durable;
    type Request = Request<A::Command, A::Query>;
    type Response = Response<A::Output, A::Answer, A::View>;
    type Notice = Notice<A>;
    type TimerKind = Timer;

    fn recover(settings: &Settings, id: NodeId, durable: &Self::Durable) -> Self {
        let members = settings.server.log.members();
        let peers = members.voters().chain(members.observers()).filter(|peer| *peer != id);
        Service {
            log: Member::recover(settings, id, durable),
            name: id.0.into(),
            next_sequence: 0,
            covered: Vec::new(),
            queued: Vec::new(),
            awaits_tick: false,
            contacts: peers.map(|peer| (peer, Contact::default())).collect(),
            published: (None, false),
            is_stopping: false,
            draining: Vec::new(),
            log_effects: Effects::default(),
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let ballot = self.log.server().replica().promised();
        match input {
            Input::Start => {
                for shift in [16, 40] {
                    self.name |= (effects.choose(1 << 24) as u64) << shift;
                }
                // The hash of the log covers only the ids of commands. After a disk is reverted, two incarnations can
                // have the same session, so their sequence numbers must tell their commands apart.
                self.next_sequence = self.name >> 40;
                self.drive(Input::Start, effects);
            }
            Input::Message { from, message } => {
                let may_report = matches!(
                    message,
                    member::Message::Statement(_)
                        | member::Message::Report(_)
                        | member::Message::Opened { .. }
                );
                let differed = self.log.differs_from(from);
                self.drive(Input::Message { from, message }, effects);
                self.note_contact(from, may_report, effects.now());
                if !differed && self.log.differs_from(from) {
                    effects.publish(Notice::Differs(from));
                }
            }
            Input::Timer(kind) => {
                self.awaits_tick &= kind != Timer::Tick;
                self.drive(Input::Timer(kind), effects);
            }
            Input::Request { id, request } => self.request(id, request, effects),
        }

        if self.covered.is_empty() && !self.queued.is_empty() && !self.awaits_tick {
            mem::swap(&mut self.covered, &mut self.queued);
            self.propose(READ_BARRIER, Entry::ReadBarrier, effects);
        }

        let current = (self.log.heard_leader(), self.is_voter());
        if mem::replace(&mut self.published, current) != current {
            effects.publish(Notice::LeaderOrRole);
        }

        let is_idle = self.log.waiting() == 0 && self.queued.is_empty();
        if is_idle && self.log.server().replica().standing() != ReplicaRole::Leader {
            for id in self.draining.drain(..) {
                effects.reply(id, Response::Drained);
            }
        }

        // A request to a candidate must follow the promise, or the candidate would drop it before it leads.
        if self.log.server().replica().promised() == ballot {
            forward_ahead_of_barriers(effects);
        }
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        Log::<A>::persist(durable, write);
    }
}

impl<A: Replicated> Service<A> {
    fn request(
        &mut self,
        id: RequestId,
        request: Request<A::Command, A::Query>,
        effects: &mut Effects<Self>,
    ) {
        let pending = self.log.waiting() + self.covered.len() + self.queued.len();
        match request {
            Request::Execute(_) | Request::Read(_) | Request::QueryLocal(_) if self.log.has_diverged() => {
                effects.reply(id, Response::Stopping)
            }
            Request::Execute(_) | Request::Read(_) if self.is_stopping => {
                effects.reply(id, Response::Stopping)
            }
            Request::Execute(_) | Request::Read(_) if pending >= MAX_PENDING => {
                effects.reply(id, Response::Full)
            }
            Request::Execute(entry) => self.propose(id, entry, effects),
            Request::Read(read) => self.queued.push((id, read)),
            Request::Status => effects.reply(id, Response::Status(self.status(effects.now()))),
            Request::QueryLocal(query) if self.log.has_caught_up() => {
                effects.reply(id, Response::LocalAnswer(self.log.server().state().query(&query)))
            }
            Request::QueryLocal(_) => effects.reply(id, Response::NotCaughtUp),
            Request::Room(bytes) => {
                self.log.set_room(bytes, &mut self.log_effects);
                self.translate(effects);
            }
            Request::Drain => {
                self.is_stopping = true;
                self.draining.push(id);
                self.log.stop(&mut self.log_effects);
                self.translate(effects);
            }
        }
    }

    fn note_contact(&mut self, peer: NodeId, may_have_reported: bool, now: Duration) {
        let Some(contact) = self.contacts.get_mut(&peer) else { return };
        contact.time = Some(now);
        if may_have_reported && let Some(report) = self.log.report_of(peer) {
            contact.progress = Some((report.applied, self.log.server().replica().chosen()));
        }
    }

    fn is_voter(&self) -> bool {
        let replica = self.log.server().replica();
        replica.is_admitted() && !replica.is_observer() && !self.log.has_diverged()
    }

    /// The status, except for what only the shell knows.
    fn status(&self, now: Duration) -> Status {
        let server = self.log.server();
        let replica = server.replica();
        let peers = self.contacts.iter().map(|(peer, contact)| {
            let report = self.log.report_of(*peer);
            // A peer that keeps reporting has also applied entries since its last report.
            let lag = |(applied, committed_then): (Slot, Slot)| match report {
                Some(_) => committed_then.since(applied),
                None => replica.chosen().since(applied),
            };
            PeerStatus {
                id: peer.0,
                last_contact: contact.time.map(|time| now.saturating_sub(time)),
                lag: contact.progress.map(lag),
                is_voter: report.is_some_and(|report| report.votes),
                differs: self.log.differs_from(*peer),
            }
        });

        let log = &replica.durable().log;
        Status {
            leader: self.log.heard_leader().filter(|_| !self.log.has_diverged()).map(|leader| leader.0),
            applied: server.applied().0,
            is_voter: self.is_voter(),
            committed: replica.chosen().0,
            log_entries: log.end() - log.offset(),
            log_bytes: 0,
            peers: peers.collect(),
            has_diverged: self.log.has_diverged(),
        }
    }

    fn propose(&mut self, id: RequestId, command: Entry<A::Command>, effects: &mut Effects<Self>) {
        let request = Propose { name: self.name, sequence: self.next_sequence, command };
        self.next_sequence += 1;
        self.drive(Input::Request { id, request }, effects);
    }

    fn drive(&mut self, input: Input<Log<A>>, effects: &mut Effects<Self>) {
        self.log.handle(input, &mut self.log_effects);
        self.translate(effects);
    }

    fn translate(&mut self, effects: &mut Effects<Self>) {
        let mut taken = mem::take(&mut self.log_effects);
        for effect in taken.drain() {
            match effect {
                Effect::Send { to, message } => effects.push(Effect::Send { to, message }),
                Effect::Persist(write) => effects.push(Effect::Persist(write)),
                Effect::Barrier => effects.push(Effect::Barrier),
                Effect::Publish(member::Notice::Diverged) => {
                    effects.publish(Notice::Diverged(self.status(effects.now())))
                }
                Effect::Publish(member::Notice::NoRoom(id)) => effects.reply(id, Response::NoRoom),
                Effect::Publish(notice) => effects.push(Effect::Publish(Notice::Member(notice))),
                Effect::SetTimer(kind) => effects.push(Effect::SetTimer(kind)),
                Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(kind)),
                Effect::Reply { id, response } => match response {
                    Execution::Done { output: Some(output), .. } => {
                        effects.reply(id, Response::Output(output))
                    }
                    Execution::Done { output: None, .. } => {
                        let server = self.log.server();
                        for (id, read) in self.covered.drain(..) {
                            let response = match read {
                                Read::Query(query) => Response::Answer(server.state().query(&query)),
                                Read::View => Response::View(server.applied().0, server.state().view()),
                            };
                            effects.reply(id, response);
                        }
                    }
                    // Unlike a command, a query is safe to repeat in a new session.
                    Execution::Refused if id == READ_BARRIER => {
                        self.queued.append(&mut self.covered);
                        // A replica without peers has no rival.
                        self.awaits_tick = !self.contacts.is_empty();
                    }
                    Execution::Refused => effects.reply(id, Response::Evicted),
                },
            }
        }
        self.log_effects = taken;
    }
}

/// A step that votes may also complete a query, or make room for a command. The request that follows reveals nothing of
/// this disk, so it must not wait for the sync of that vote.
fn forward_ahead_of_barriers<A: Replicated>(effects: &mut Effects<Service<A>>) {
    let is_request = |effect: &Effect<Service<A>>| {
        matches!(
            effect,
            Effect::Send { message: member::Message::Forward { .. } | member::Message::Open(_), .. }
        )
    };
    let mut delayed = effects.as_slice().iter().skip_while(|effect| !matches!(effect, Effect::Barrier));
    if !delayed.any(is_request) {
        return;
    }

    let (requests, others): (Vec<_>, Vec<_>) = effects.drain().partition(is_request);
    for effect in requests.into_iter().chain(others) {
        effects.push(effect);
    }
}
