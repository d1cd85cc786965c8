//! A server that accepts proposals whether or not it leads, and forwards them to the leader.
//!
//! A [`Server`] that does not lead redirects its clients. A [`Forwarder`] is itself a client of the leader: it opens
//! a session in the client table, sends each command to the leader, and retries with the same [`CommandId`] until
//! the command appears in its own log. So a service on top of it can propose at any server, and a leader change
//! delays responses but loses none.
//!
//! In the code, a `name` identifies one incarnation of a server, and a `stamp` is a command's id. `pending` has the
//! unanswered commands by sequence number, and `sent` records what the current leader was already sent.
//!
//! ```text
//!   service ── Propose ──► forwarder ── Forward ──► the leader's server ──► the log
//!   service ◄── Done ───── forwarder ◄── its own server applies the entry ◄────┘
//! ```
//!
//! A command gets its response only after the local server has applied it. Each incarnation of a server opens its
//! own session, so commands of different incarnations cannot be confused.
//!
//! Sources: Ongaro, *Consensus: Bridging Theory and Practice* (2014), section 6.3; Hunt et al., *ZooKeeper*
//! (ATC'10) §4.1, where followers forward writes.

use super::{
    message::{self, Slot, TimerKind, Value},
    server::{
        Command, Config, Notice, Request, Response, Server,
        clients::{ClientId, CommandId, CommandStatus, Sequence},
    },
};
use quorate_machine::{
    Agreed, Effect, Effects, Input, LogEvent, Machine, NodeId, Outcome, Replicated, RequestId,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A message between forwarders. `M` is a message of the log, and `C` is a command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ForwarderMessage<M, C> {
    /// A message of the replicated log.
    Log(M),
    /// To the leader: open a session for the server incarnation with this id ([`Propose::name`]).
    Open(u64),
    /// From the leader: the session is open.
    Opened {
        /// The incarnation's id, from [`ForwarderMessage::Open`].
        name: u64,
        /// The session.
        session: ClientId,
    },
    /// To the leader: execute this command once.
    Forward {
        /// The command's id.
        stamp: CommandId,
        /// The command.
        command: C,
    },
}

/// A service's request to execute a command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Propose<C> {
    /// The id of the proposing server's current incarnation. Its lowest 16 bits are the server's node id.
    pub name: u64,
    /// The command's sequence number, counted from 0 in each incarnation.
    pub sequence: u64,
    /// The command.
    pub command: C,
}

/// The response to a [`Propose`]. `O` is the command's output.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Execution<O> {
    /// The command took effect, and this server has applied it.
    Done {
        /// A log index that this server has applied. It is the command's index, or a later one if the command
        /// arrived in a snapshot.
        index: u64,
        /// The output.
        output: O,
    },
    /// This server's session was evicted from the client table, so the command's outcome will never be known.
    Refused,
}

/// A timer of a [`Forwarder`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// A timer of the replicated log.
    Log(TimerKind),
    /// Triggers a retry of requests to the leader. Its duration should be a few round-trip times.
    Retry,
}

/// A command that has no response yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Pending<C> {
    id: RequestId,
    command: C,
}

/// A [`Server`] that forwards proposals to the leader. It acts as a client of the leader, with its own session.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Forwarder<A: Replicated> {
    server: Server<A>,
    /// The id of this server's current incarnation, taken from the first [`Propose`] request.
    name: Option<u64>,
    /// This incarnation's session, once it is open.
    session: Option<ClientId>,
    /// The commands that have no response yet, by sequence number.
    pending: BTreeMap<u64, Pending<A::Command>>,
    /// Tracks the requests sent to the leader. They are all sent again after a leader change, or on a retry.
    #[serde(rename = "asked")]
    sent: Asked,
}

/// The requests that were sent to the current leader, and the state of the retry timer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Asked {
    leader: Option<NodeId>,
    /// Whether a session was requested.
    session: bool,
    /// Every command below this sequence number was sent.
    commands: u64,
    /// Whether the retry timer is armed.
    #[serde(rename = "is_timed")]
    is_timer_armed: bool,
    /// The oldest pending command when the timer was armed.
    oldest: Option<u64>,
    /// How many times in a row the timer expired without progress.
    #[serde(rename = "fruitless")]
    timeouts: u8,
}

type MessageOf<A> = ForwarderMessage<<Server<A> as Machine>::Message, <A as Replicated>::Command>;

/// The request id for requests whose responses the forwarder ignores, because it reads their outcome from its own log.
pub(super) const IGNORED: RequestId = RequestId(u64::MAX);

/// While the log makes no progress, requests are sent again after at most this many expiries of the retry timer.
const MAX_BACKOFF: u8 = 8;

impl<A: Replicated> Machine for Forwarder<A> {
    type Config = Config;
    type Message = MessageOf<A>;
    type Write = <Server<A> as Machine>::Write;
    type Durable = <Server<A> as Machine>::Durable;
    type Request = Propose<A::Command>;
    type Response = Execution<A::Output>;
    type Notice = <Server<A> as Machine>::Notice;
    type TimerKind = Timer;

    fn recover(config: &Config, id: NodeId, durable: &Self::Durable) -> Self {
        let server = Server::recover(config, id, durable);
        Forwarder { server, name: None, session: None, pending: BTreeMap::new(), sent: Asked::default() }
    }

    /// Dispatches the input, and then sends the leader every request that has become ready.
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => self.drive(Input::Start, effects),
            Input::Timer(Timer::Log(kind)) => self.drive(Input::Timer(kind), effects),
            Input::Timer(Timer::Retry) => self.retry_timeout(),
            Input::Message { from, message } => match message {
                ForwarderMessage::Log(message) => self.drive(Input::Message { from, message }, effects),
                ForwarderMessage::Open(name) => self.open(name, effects),
                ForwarderMessage::Opened { name, session } if Some(name) == self.name => {
                    self.session.get_or_insert(session);
                }
                // Ignore a response that is addressed to an earlier incarnation of this server.
                ForwarderMessage::Opened { .. } => {}
                ForwarderMessage::Forward { stamp, command } => self.execute(stamp, command, effects),
            },
            Input::Request { id, request: Propose { name, sequence, command } } => {
                self.name = Some(name);
                self.pending.insert(sequence, Pending { id, command });
            }
        }

        self.forward_all(effects);
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        Server::<A>::persist(durable, write);
    }

    fn check_invariants(&self) {
        self.server.check_invariants();
    }
}

impl<A: Replicated> Forwarder<A> {
    /// The embedded server.
    pub fn server(&self) -> &Server<A> {
        &self.server
    }

    /// The number of commands that have no response yet.
    pub fn waiting(&self) -> usize {
        self.pending.len()
    }

    /// Passes [`Request::Stop`] to the server, so that a leader hands over. A machine that embeds the forwarder
    /// calls this before a shutdown.
    pub fn stop(&mut self, effects: &mut Effects<Self>) {
        self.drive(Input::Request { id: IGNORED, request: Request::Stop }, effects);
    }

    pub(super) fn server_mut(&mut self) -> &mut Server<A> {
        &mut self.server
    }

    /// Continues in the next instance of Paxos, which knows nothing of what was sent to the last.
    pub(super) fn start_over(&mut self, effects: &mut Effects<Self>) {
        // A server that halts at a stop entry looks blind, so its last notices may have settled nothing.
        for (id, response) in self.settle_installed(self.server.applied()) {
            effects.reply(id, response);
        }
        self.sent = Asked::default();
    }

    /// Whether the current leader is known to have the oldest pending command, so that a retry would only repeat it.
    pub(super) fn is_oldest_proposed(&self) -> bool {
        let Some(&oldest) = self.pending.keys().next() else { return false };
        let is_oldest = |value: &Value<_>| match value {
            Value::Command(Command::Execute { stamp, .. }) => {
                Some(stamp.client) == self.session && stamp.sequence == Sequence(oldest)
            }
            _ => false,
        };

        let replica = self.server.replica();
        let mut unchosen = replica.durable().log.iter_from(replica.chosen().0).filter_map(|(_, held)| held);
        unchosen.any(|(ballot, value)| ballot == replica.follows() && is_oldest(value))
            || replica.leading().is_some_and(|leader| leader.queue.iter().any(is_oldest))
    }

    /// Sends the leader every request that has become ready.
    pub(super) fn forward_all(&mut self, effects: &mut Effects<Self>) {
        while self.forward_next(effects) {}
    }

    /// Handles the retry timer. A retry forgets what was sent, so that `forward_next` sends it again.
    fn retry_timeout(&mut self) {
        self.sent.is_timer_armed = false;

        // If the oldest command has completed, the log is making progress, so no command needs a retry.
        let oldest = self.pending.keys().next().copied();
        if self.session.is_some() && oldest != self.sent.oldest {
            self.sent.timeouts = 0;
            return;
        }

        // Back off exponentially, because resending everything in flight would further load a slow log.
        let timeouts = self.sent.timeouts.checked_add(1).unwrap_or(MAX_BACKOFF);
        if timeouts.is_power_of_two() || timeouts.is_multiple_of(MAX_BACKOFF) {
            self.sent = Asked { leader: self.sent.leader, ..Asked::default() };
        }
        self.sent.timeouts = timeouts;
    }

    /// Sends the leader the next unsent request: first the request to open a session, then commands up to the
    /// pipeline limit. Returns whether there may be more to send.
    fn forward_next(&mut self, effects: &mut Effects<Self>) -> bool {
        let leader = self.server.replica().leader();
        if leader != self.sent.leader {
            // The leader has changed, so every request must be sent again.
            let Asked { is_timer_armed, oldest, .. } = self.sent;
            self.sent = Asked { leader, is_timer_armed, oldest, ..Asked::default() };
        }

        let Some(leader) = leader else { return false };
        let Some(name) = self.name else { return false };
        let Some(&oldest) = self.pending.keys().next() else { return false };

        if !self.sent.is_timer_armed {
            self.sent.is_timer_armed = true;
            self.sent.oldest = Some(oldest);
            effects.set_timer(Timer::Retry);
        }

        match self.session {
            None => self.request_session(leader, name, effects),
            Some(client) => self.forward_command(leader, client, oldest, effects),
        }
    }

    /// Asks the leader for a session, once. Returns whether the request was handled locally, and so may be complete already.
    fn request_session(&mut self, leader: NodeId, name: u64, effects: &mut Effects<Self>) -> bool {
        if self.sent.session {
            return false;
        }
        self.sent.session = true;

        let is_local = leader == self.server.replica().id();
        if is_local {
            self.open(name, effects);
        } else {
            effects.send(leader, ForwarderMessage::Open(name));
        }
        is_local
    }

    /// Sends the next unsent command within the pipeline limit of the `oldest` pending one. Returns whether there was one.
    fn forward_command(
        &mut self,
        leader: NodeId,
        client: ClientId,
        oldest: u64,
        effects: &mut Effects<Self>,
    ) -> bool {
        let pipeline = self.server.clients().limits().pipeline;
        // `sent.commands` is one past the sequence number of the last command sent.
        let first = self.sent.commands.max(oldest);
        let next = self.pending.range(first..oldest + u64::from(pipeline)).next();
        let Some((number, Pending { command, .. })) = next else { return false };

        let stamp = CommandId { client, sequence: Sequence(*number), acknowledged: Sequence(oldest) };
        let command = command.clone();
        self.sent.commands = number + 1;

        if leader == self.server.replica().id() {
            self.execute(stamp, command, effects);
        } else {
            effects.send(leader, ForwarderMessage::Forward { stamp, command });
        }
        true
    }

    /// Opens a session on the embedded server. The incarnation's id serves as the request id, which routes the response.
    fn open(&mut self, name: u64, effects: &mut Effects<Self>) {
        self.drive(Input::Request { id: RequestId(name), request: Request::Open }, effects);
    }

    fn execute(&mut self, stamp: CommandId, command: A::Command, effects: &mut Effects<Self>) {
        let request = Request::Execute { stamp, command };
        self.drive(Input::Request { id: IGNORED, request }, effects);
    }

    /// Passes an input to the embedded server, and translates its effects.
    fn drive(&mut self, input: Input<Server<A>>, effects: &mut Effects<Self>) {
        let mut server_effects = Effects::default();
        self.server.handle(input, &mut server_effects);
        self.translate(&mut server_effects, effects);
    }

    pub(super) fn translate(&mut self, server_effects: &mut Effects<Server<A>>, effects: &mut Effects<Self>) {
        for effect in server_effects.drain() {
            match effect {
                Effect::Send { to, message } => {
                    effects.push(Effect::Send { to, message: ForwarderMessage::Log(message) })
                }
                Effect::Persist(write) => effects.push(Effect::Persist(write)),
                Effect::Barrier => effects.push(Effect::Barrier),
                Effect::SetTimer(kind) => effects.push(Effect::SetTimer(Timer::Log(kind))),
                Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(Timer::Log(kind))),
                Effect::Reply { id: RequestId(name), response: Response::Opened { client: session } } => {
                    if Some(name) == self.name {
                        self.session.get_or_insert(session);
                    } else {
                        // The lowest 16 bits of an incarnation's id are its node id.
                        effects.send(NodeId(name as u16), ForwarderMessage::Opened { name, session });
                    }
                }
                // Other replies are not needed: the local log will show the outcome.
                Effect::Reply { .. } => {}
                Effect::Publish(notice) => {
                    let settled = self.settled(&notice);
                    effects.push(Effect::Publish(notice));
                    for (id, response) in settled {
                        effects.reply(id, response);
                    }
                }
            }
        }

        if self.pending.is_empty() && self.sent.is_timer_armed {
            self.sent.is_timer_armed = false;
            self.sent.timeouts = 0;
            effects.cancel_timer(Timer::Retry);
        }
    }

    /// Removes the pending commands that this notice completes, and returns their responses.
    fn settled(&mut self, notice: &<Self as Machine>::Notice) -> Vec<(RequestId, Execution<A::Output>)> {
        // If the server could not read its snapshot, its client table is outdated and cannot show any outcome.
        if self.server.is_blind() {
            return Vec::new();
        }

        match notice {
            Notice::Log(message::Notice::Chosen { first, values }) => self.settle_chosen(*first, values),
            Notice::Log(message::Notice::Installed { upto }) => self.settle_installed(*upto),
            Notice::Evicted(client) if Some(*client) == self.session => self.refuse(),
            _ => Vec::new(),
        }
    }

    /// Completes the pending commands that are among these chosen values.
    fn settle_chosen(
        &mut self,
        first: Slot,
        values: &[Value<Command<A::Command>>],
    ) -> Vec<(RequestId, Execution<A::Output>)> {
        let mut responses = Vec::new();
        let mut has_unexecuted = false;

        for (index, value) in (first.0..).zip(values) {
            let Value::Command(Command::Execute { stamp, .. }) = value else { continue };
            if Some(stamp.client) != self.session {
                continue;
            }

            let Sequence(number) = stamp.sequence;
            if let Some(response) = self.settle(number, index) {
                responses.push(response);
            } else if self.pending.contains_key(&number) {
                has_unexecuted = true;
            }
        }

        // If one of this server's commands was chosen but not executed, its session has been evicted.
        if has_unexecuted && !self.has_session_in_table() { self.refuse() } else { responses }
    }

    /// Completes the pending commands that an installed snapshot covers.
    fn settle_installed(&mut self, upto: Slot) -> Vec<(RequestId, Execution<A::Output>)> {
        // The commands' own slots are unknown, so report the last slot of the snapshot.
        let index = upto.0.saturating_sub(1);
        let numbers: Vec<u64> = self.pending.keys().copied().collect();
        let responses = numbers.into_iter().filter_map(|number| self.settle(number, index)).collect();

        // A session that was opened before the snapshot, and is not in it, has been evicted.
        let predates_snapshot = self.session.is_some_and(|session| session.0 < upto.0);
        if predates_snapshot && !self.has_session_in_table() { self.refuse() } else { responses }
    }

    /// Whether this server's session is in the client table.
    fn has_session_in_table(&self) -> bool {
        self.server.clients().clients().any(|client| Some(client) == self.session)
    }

    /// Removes a pending command if the client table has its output, and returns its response.
    fn settle(&mut self, number: u64, index: u64) -> Option<(RequestId, Execution<A::Output>)> {
        // The lookup ignores `acknowledged`.
        let stamp =
            CommandId { client: self.session?, sequence: Sequence(number), acknowledged: Sequence(0) };
        let id = self.pending.get(&number)?.id;
        let CommandStatus::Executed(output) = self.server.clients().known(&stamp) else { return None };

        let response = Execution::Done { index, output: output.clone() };
        self.pending.remove(&number);
        Some((id, response))
    }

    /// Fails all pending commands, because the session was evicted. The next command opens a new session.
    fn refuse(&mut self) -> Vec<(RequestId, Execution<A::Output>)> {
        self.session = None;
        self.sent.session = false;
        let pending = std::mem::take(&mut self.pending);
        pending.into_values().map(|pending| (pending.id, Execution::Refused)).collect()
    }
}

impl<A: Replicated> Agreed for Forwarder<A> {
    type State = A;

    fn propose(name: u64, sequence: u64, command: A::Command) -> Self::Request {
        Propose { name, sequence, command }
    }

    fn outcome(response: Self::Response) -> Outcome<A::Output> {
        match response {
            Execution::Done { index, output } => Outcome::Done { index, output },
            Execution::Refused => Outcome::Refused,
        }
    }

    fn news(notice: &Self::Notice) -> Option<LogEvent<'_, A::Change>> {
        match notice {
            Notice::Changed { at: Slot(index), changes } => {
                Some(LogEvent::Applied { index: *index, changes })
            }
            Notice::Log(message::Notice::Installed { upto: Slot(index) }) => {
                Some(LogEvent::Installed { index: *index })
            }
            _ => None,
        }
    }

    fn state(&self) -> &A {
        self.server.state()
    }

    fn applied(&self) -> u64 {
        self.server.applied().0
    }

    fn disk(&self) -> u64 {
        self.server.replica().durable().epoch
    }

    /// Always true: an applied entry was chosen, so a quorum has it on disk.
    fn is_safe_when_applied(&self) -> bool {
        true
    }
}
