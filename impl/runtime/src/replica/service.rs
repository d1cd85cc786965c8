//! The sans-IO machine of a replica. The core's [`Forwarder`] opens the session, forwards and retries. This machine
//! numbers the commands, and answers each query once a later read barrier has been applied.

use super::state::{Entry, State};
use quorate_core::paxos::forwarder::{Execution, Forwarder, ForwarderMessage, Propose, Timer};
use quorate_core::paxos::{Message, ReplicaRole, TimerKind, server};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated, RequestId};
use serde::{Deserialize, Serialize};
use std::mem;

/// The limit on unanswered commands and queries. It includes those whose callers have given up.
pub(super) const MAX_PENDING: usize = 4096;

/// The channel counts its ids from 0, and never reaches this one.
const READ_BARRIER: RequestId = RequestId(u64::MAX);

pub(super) type Log<A> = Forwarder<State<A>>;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Request<C, Q> {
    Execute(Entry<C>),
    Read(Read<Q>),
    Status,
    /// Is answered once this replica does not lead, and has nothing pending. Later commands and reads are refused.
    Drain,
}

/// A request that is answered from a state with every command that completed before it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Read<Q> {
    Query(Q),
    View,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Response<O, R, V> {
    Output(O),
    Answer(R),
    /// The state after the entries before this index.
    View(u64, V),
    Status(Status),
    Drained,
    Full,
    Stopping,
    Evicted,
}

/// What one replica knows about itself and its cluster.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Status {
    /// The id of the last known leader. It may be out of date, so do not use it as a lock.
    pub leader: Option<u16>,
    /// The number of log entries that this replica has applied.
    pub applied: u64,
    /// Whether this replica votes. It does not before its peers have first met it, nor after it has lost its disk.
    pub is_voter: bool,
}

pub(super) struct Service<A: Replicated> {
    log: Log<A>,
    /// Identifies this incarnation: 48 random bits, and the node id.
    name: u64,
    next_sequence: u64,
    /// The queries that arrived before the read barrier in flight was proposed. Empty if none is in flight.
    covered: Vec<(RequestId, Read<A::Query>)>,
    /// The queries that wait for the next read barrier.
    queued: Vec<(RequestId, Read<A::Query>)>,
    is_stopping: bool,
    draining: Vec<RequestId>,
    /// A reused buffer, which is empty between steps.
    log_effects: Effects<Log<A>>,
}

impl<A: Replicated> Machine for Service<A> {
    type Config = server::Config;
    type Message = <Log<A> as Machine>::Message;
    type Write = <Log<A> as Machine>::Write;
    type Durable = <Log<A> as Machine>::Durable;
    type Request = Request<A::Command, A::Query>;
    type Response = Response<A::Output, A::Answer, A::View>;
    type Notice = <Log<A> as Machine>::Notice;
    type TimerKind = Timer;

    fn recover(config: &server::Config, id: NodeId, durable: &Self::Durable) -> Self {
        Service {
            log: Forwarder::recover(config, id, durable),
            name: id.0.into(),
            next_sequence: 0,
            covered: Vec::new(),
            queued: Vec::new(),
            is_stopping: false,
            draining: Vec::new(),
            log_effects: Effects::default(),
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {
                for shift in [16, 40] {
                    self.name |= (effects.choose(1 << 24) as u64) << shift;
                }
                self.drive(Input::Start, effects);
            }
            Input::Message { from, message } => self.receive(from, message, effects),
            Input::Timer(kind) => self.drive(Input::Timer(kind), effects),
            Input::Request { id, request } => self.request(id, request, effects),
        }

        if self.covered.is_empty() && !self.queued.is_empty() {
            mem::swap(&mut self.covered, &mut self.queued);
            self.propose(READ_BARRIER, Entry::ReadBarrier, effects);
        }

        if self.log.waiting() == 0 && self.log.server().replica().standing() != ReplicaRole::Leader {
            for id in self.draining.drain(..) {
                effects.reply(id, Response::Drained);
            }
        }
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        Log::<A>::persist(durable, write);
    }
}

impl<A: Replicated> Service<A> {
    fn receive(&mut self, from: NodeId, message: <Self as Machine>::Message, effects: &mut Effects<Self>) {
        let is_heartbeat = matches!(message, ForwarderMessage::Log(Message::Commit { .. }));
        self.drive(Input::Message { from, message }, effects);

        // A new disk repeats its request to vote when the election timer fires, but each heartbeat restarts that timer.
        if is_heartbeat && !self.log.server().replica().is_admitted() {
            self.drive(Input::Timer(Timer::Log(TimerKind::Election)), effects);
        }
    }

    fn request(
        &mut self,
        id: RequestId,
        request: Request<A::Command, A::Query>,
        effects: &mut Effects<Self>,
    ) {
        let pending = self.log.waiting() + self.covered.len() + self.queued.len();
        match request {
            Request::Execute(_) | Request::Read(_) if self.is_stopping => {
                effects.reply(id, Response::Stopping)
            }
            Request::Execute(_) | Request::Read(_) if pending >= MAX_PENDING => {
                effects.reply(id, Response::Full)
            }
            Request::Execute(entry) => self.propose(id, entry, effects),
            Request::Read(read) => self.queued.push((id, read)),
            Request::Status => effects.reply(id, Response::Status(self.status())),
            Request::Drain => {
                self.is_stopping = true;
                self.draining.push(id);
                self.log.stop(&mut self.log_effects);
                self.translate(effects);
            }
        }
    }

    fn status(&self) -> Status {
        let server = self.log.server();
        let replica = server.replica();
        Status {
            leader: replica.leader().map(|leader| leader.0),
            applied: server.applied().0,
            is_voter: replica.is_admitted() && !replica.is_observer(),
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
        for effect in self.log_effects.drain() {
            match effect {
                Effect::Send { to, message } => effects.send(to, message),
                Effect::Persist(write) => effects.persist(write),
                Effect::Barrier => effects.barrier(),
                Effect::Publish(notice) => effects.publish(notice),
                Effect::SetTimer(kind) => effects.set_timer(kind),
                Effect::CancelTimer(kind) => effects.cancel_timer(kind),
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
                    Execution::Refused if id == READ_BARRIER => self.queued.append(&mut self.covered),
                    Execution::Refused => effects.reply(id, Response::Evicted),
                },
            }
        }
    }
}
