//! A replicated state machine on the log: commands take effect once, and reads are linearizable.
//!
//! Sources: Chandra, Griesemer & Redstone, *Paxos Made Live* (2007), sections 5.4 and 5.5 (the replicated log and the
//! state machine above it, and snapshots that do not stop it); van Renesse & Altinbuken, *Paxos Made Moderately Complex*
//! (2015), section 2.1.
//!
//! A [`Server`] embeds a [`Replica`]. It passes inputs to the replica, forwards the replica's effects in order, and
//! executes the values that the replica announces as chosen.
//!
//! | file | what it holds |
//! |---|---|
//! | `clients.rs` | the client table, which deduplicates commands |
//! | `command.rs` | log entries, and the server's requests, responses and notices |
//! | `executor.rs` | the replicated state, and the capture of a snapshot of it |
//! | `snapshots.rs` | when a snapshot is taken |
//! | `succession.rs` | halting at a stop entry, and continuing in the next instance of Paxos |
//! | `terms.rs` | the entries that begin a term, and what the hash of the log covers |
//! | `waiters.rs` | which request waits for which slot |
//!
//! # What a server guarantees
//!
//! * A command takes effect at most once, and every retry gets the first response. This holds across leader
//!   changes, restarts and snapshots, because the client table is replicated state and part of each snapshot. This is
//!   claim PX-S14, and [`clients::Table::execute`] enforces it. Exhaustive searches cover a retry across a leader
//!   change (`agreed-retry`), and after a snapshot or a restart (`agreed-late-retry`).
//! * Losing leadership never causes a wrong response. Every waiting client gets [`Response::NotLeader`], and retries
//!   with the same [`CommandId`].
//! * A read sees every command that completed before the read was requested. The replica confirms a read index
//!   with a quorum, and the server answers from a state that has executed all slots before it.
//! * Snapshots block nothing. The first step takes a copy-on-write view of the state, and each expiry of
//!   [`TimerKind::Capture`] produces one chunk. All replicas take a snapshot after every `compact_every` slots. So a
//!   replica can resume its capture after a crash, and can complete a snapshot that another replica began to send.
//!   Large commands trigger a snapshot sooner, and then neither is guaranteed.
//!
//! # Running a server without the runtime
//!
//! The documentation of quorate-machine states what a shell must do. A shell of this machine has three more
//! duties:
//!
//! * Store a random `Write::Epoch` first on each empty disk, or a lost disk goes undetected.
//! * Give the timer `Election` jitter, and several `Heartbeat` periods.
//! * Call `Config::validate`, since the server does not.
//!
//! A client first opens a session with `Request::Open`. It then retries each command with the same
//! `CommandId`, at any replica, until the response is neither `NotLeader` nor `Full`. At the limit of
//! sessions, a new one evicts a session that has never sent a command, or the least recently active one. An
//! evicted client gets `NoSession`, and cannot find out whether its pending commands were executed.
//!
//! `Request::Transfer` hands leadership to another replica, and `Request::Stop` finishes the commands in
//! flight before a shutdown.

pub mod clients;
mod command;
mod executor;
mod snapshots;
mod succession;
mod terms;
mod waiters;

pub use super::history::LogHash;
pub use command::{Command, Config, Notice, Request, Response, ServerChunk};
pub(super) use terms::term_stamp;

use super::history::RunningHash;
use super::message::{self, ReplicaRole, Slot, TimerKind, Value};
use super::state::Replica;
use clients::{CommandId, CommandStatus, Opened, Refusal, Table};
use executor::{Capture, ChunkOf, Executor, Listener};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated, RequestId, Weigh};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use waiters::Waiters;

/// The type of the replica inside a `Server<A>`.
pub type LogOf<A> = Replica<Command<<A as Replicated>::Command>, ChunkOf<A>>;
type RequestOf<A> = Request<<A as Replicated>::Command, <A as Replicated>::Query>;
type ResponseOf<A> = Response<<A as Replicated>::Output, <A as Replicated>::Answer>;
type ValueOf<A> = Value<Command<<A as Replicated>::Command>>;

/// A replica and the state machine that runs on its log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Server<A: Replicated> {
    config: Config,
    replica: LogOf<A>,
    executor: Executor<A>,
    /// On a leader: the requests whose commands are in flight.
    waiters: Waiters,
    /// Reads that wait for their read index.
    reads: BTreeMap<RequestId, A::Query>,
    capture: Option<Capture<A>>,
    /// The weight of the commands executed since the last snapshot. Only tracked if `log_bytes` is set.
    weight: u64,
    /// A reused buffer for the effects that the embedded replica emits in one step. It is empty between steps.
    #[serde(skip)]
    effects: Effects<LogOf<A>>,
}

impl<A: Replicated> Machine for Server<A> {
    type Config = Config;
    type Message = <LogOf<A> as Machine>::Message;
    type Write = <LogOf<A> as Machine>::Write;
    type Durable = <LogOf<A> as Machine>::Durable;
    type Request = RequestOf<A>;
    type Response = ResponseOf<A>;
    type Notice = Notice<A::Command, A::Change>;
    type TimerKind = TimerKind;

    /// Rebuilds a server from its disk. An unreadable snapshot leaves the initial state, which `Input::Start` reports.
    fn recover(config: &Config, id: NodeId, durable: &Self::Durable) -> Self {
        let snapshot = durable.snapshot.as_ref();
        let restored = snapshot.and_then(|snapshot| Executor::restore(config.clients, snapshot));
        Server {
            config: *config,
            replica: Replica::recover(&config.log, id, durable),
            executor: restored.unwrap_or_else(|| Executor::new(config.clients)),
            waiters: Waiters::default(),
            reads: BTreeMap::new(),
            capture: None,
            weight: 0,
            effects: Effects::default(),
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        self.dispatch(input, effects);
        self.perform(effects);
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        durable.apply(write);
    }

    /// Panics if execution is ahead of the chosen prefix, a snapshot is ahead of execution, or a request or effect
    /// was left behind.
    fn check_invariants(&self) {
        self.replica.check_invariants();

        let id = self.replica.id();
        let applied = self.executor.applied;
        let chosen = self.replica.chosen();
        assert!(applied <= chosen, "server {id} executed up to {applied}, chosen is {chosen}");

        let waiting = self.waiters.len();
        let first = self.waiters.first();
        let is_leader = self.replica.standing() == ReplicaRole::Leader;
        assert!(
            is_leader || waiting == 0,
            "server {id} is not the leader, but {waiting} requests wait for it"
        );
        assert!(
            first.is_none_or(|first| first >= applied),
            "server {id} executed slot {first:?} without replying"
        );

        let captured = self.capture.as_ref().map_or(Slot(0), |capture| capture.upto);
        assert!(captured <= applied, "server {id} captures up to {captured}, but executed up to {applied}");
        assert!(self.effects.as_slice().is_empty(), "server {id} left effects of its replica unprocessed");
    }
}

// Accessors.
impl<A: Replicated> Server<A> {
    /// The embedded replica.
    pub fn replica(&self) -> &LogOf<A> {
        &self.replica
    }

    /// The state machine, after executing every slot before [`Server::applied`].
    pub fn state(&self) -> &A {
        &self.executor.state
    }

    /// The client table, after executing every slot before [`Server::applied`].
    pub fn clients(&self) -> &Table<A::Output> {
        &self.executor.clients
    }

    /// The first slot that is not yet executed.
    pub fn applied(&self) -> Slot {
        self.executor.applied
    }

    /// The hash of the executed log; `None` until an entry has begun a term.
    pub(super) fn running_hash(&self) -> Option<&RunningHash> {
        self.executor.hash.as_deref()
    }

    /// The snapshot that is being captured: its end slot, the number of chunks done, and the total number.
    pub fn capturing(&self) -> Option<(Slot, u32, u32)> {
        self.capture.as_ref().map(|capture| (capture.upto, capture.at, capture.chunks()))
    }

    /// The number of commands and reads that wait for a response.
    pub fn waiting(&self) -> usize {
        self.waiters.len() + self.reads.len()
    }

    /// Whether the server cannot execute its log, because its snapshot is unreadable. It still votes.
    pub fn is_blind(&self) -> bool {
        self.executor.applied < self.replica.chosen()
    }
}

// Input handling.
impl<A: Replicated> Server<A> {
    /// Handles an input, but leaves the replica's effects for `perform`.
    #[inline(always)]
    pub(super) fn dispatch(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {
                self.note_unreadable(effects);
                self.drive(Input::Start);
            }
            // A server that could not restore its snapshot must not become leader, because it cannot serve clients.
            Input::Message { message, .. } if self.is_blind() && message.makes_leader() => {}
            Input::Message { from, message } => self.drive(Input::Message { from, message }),
            Input::Timer(TimerKind::Capture) => self.capture(effects),
            Input::Timer(TimerKind::Election) if self.is_blind() => self.replica.abstain(&mut self.effects),
            Input::Timer(kind) => self.drive(Input::Timer(kind)),
            Input::Request { id, request } => self.handle_request(id, request, effects),
        }
    }

    /// Publishes [`Notice::Unreadable`] if the state machine could not be restored from the snapshot on disk.
    fn note_unreadable(&mut self, effects: &mut Effects<Self>) {
        let snapshot = self.replica.durable().snapshot_upto();
        if self.executor.applied < snapshot {
            effects.publish(Notice::Unreadable(snapshot));
        }
    }

    /// Answers a retried command from the client table, and passes every other request to the replica.
    #[inline(always)]
    fn handle_request(&mut self, id: RequestId, request: RequestOf<A>, effects: &mut Effects<Self>) {
        match request {
            Request::Transfer { to } => self.ask_replica(id, message::Request::Transfer { to }),
            Request::Stop => self.ask_replica(id, message::Request::Stop),
            // The snapshot is unreadable, so the state is outdated. Send the client to another server.
            _ if self.is_blind() => effects.reply(id, Response::NotLeader { leader: None }),
            Request::Execute { stamp, command } => match self.known(&stamp) {
                // The client table already decides this command id (`stamp`), so the log is not needed.
                Some(response) => effects.reply(id, response),
                None => self.submit(id, Command::Execute { stamp, command }, effects),
            },
            Request::Open => self.submit(id, Command::Open, effects),
            Request::Read { query } => {
                self.reads.insert(id, query);
                self.ask_replica(id, message::Request::Confirm);
            }
        }
    }

    /// Passes an input to the replica.
    #[inline(always)]
    fn drive(&mut self, input: Input<LogOf<A>>) {
        self.replica.handle(input, &mut self.effects);
    }

    /// Passes a request to the replica.
    fn ask_replica(&mut self, id: RequestId, request: message::Request<Command<A::Command>>) {
        self.drive(Input::Request { id, request });
    }

    /// Proposes a command. The request is registered as waiting first, so that it cannot miss the command's outcome.
    #[inline(always)]
    fn submit(&mut self, id: RequestId, command: Command<A::Command>, effects: &mut Effects<Self>) {
        match self.replica.admit(command.weight()) {
            Ok(slot) => {
                self.waiters.add(slot, id);
                self.replica.enqueue(command, &mut self.effects);
            }
            Err(response) => self.respond(id, response, effects),
        }
    }

    /// The response to a retried command, if this replica's client table has it. This is only a shortcut. It misses a
    /// duplicate whose first copy is chosen but not yet executed; such a duplicate is detected on execution.
    #[inline(always)]
    fn known(&self, stamp: &CommandId) -> Option<ResponseOf<A>> {
        match self.executor.known(stamp) {
            CommandStatus::New => None,
            CommandStatus::Executed(output) => Some(Response::Done { output: output.clone() }),
            CommandStatus::Stale => Some(Response::Refused(Refusal::Stale)),
        }
    }

    /// Writes the next chunk of the snapshot that is being captured, and arms the timer for the following chunk.
    fn capture(&mut self, effects: &mut Effects<Self>) {
        let Some(mut capture) = self.capture.take() else { return };
        let upto = capture.upto;
        // The snapshot covers the slots before `upto`. `at` is a chunk's index, and `of` the number of chunks.
        let at = capture.at;
        let of = capture.chunks();
        let is_stored = self.replica.capture(upto, at, of, capture.next_chunk(), &mut self.effects);

        capture.at += 1;
        if is_stored && capture.at < of {
            self.capture = Some(capture);
            effects.set_timer(TimerKind::Capture);
        }
    }
}

// Effect handling.
impl<A: Replicated> Server<A> {
    /// Processes the replica's effects in order.
    #[inline]
    fn perform(&mut self, effects: &mut Effects<Self>) {
        if self.effects.as_slice().is_empty() {
            return;
        }

        let mut buffer = std::mem::take(&mut self.effects);
        for effect in buffer.drain() {
            match effect {
                Effect::Send { to, message } => effects.push(Effect::Send { to, message }),
                Effect::Persist(write) => effects.push(Effect::Persist(write)),
                Effect::Barrier => effects.push(Effect::Barrier),
                Effect::SetTimer(kind) => effects.push(Effect::SetTimer(kind)),
                Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(kind)),
                Effect::Reply { id, response } => self.respond(id, response, effects),
                Effect::Publish(notice) => self.announce(notice, effects),
            }
        }

        self.effects = buffer;
    }

    /// Translates the replica's response for the client. A confirmed read is answered from the state machine.
    #[inline]
    fn respond(&mut self, id: RequestId, response: message::Response, effects: &mut Effects<Self>) {
        let query = if self.reads.is_empty() { None } else { self.reads.remove(&id) };
        let response = match response {
            message::Response::Queued { .. } => unreachable!("a server submits by `admit` and `enqueue`"),
            message::Response::Confirmed { index } => match query {
                Some(query) if self.executor.applied >= index => Response::Answer {
                    answer: self.executor.state.query(&query),
                    index: self.executor.applied,
                },
                // The state has not reached the read index, so the client must ask another server.
                _ => Response::NotLeader { leader: None },
            },
            message::Response::NotLeader { leader } => Response::NotLeader { leader },
            message::Response::Full => Response::Full,
            message::Response::Transferred { leader } => Response::Transferred { leader },
            message::Response::NotTransferred => Response::NotTransferred,
            message::Response::Stopping => Response::Stopping,
        };

        effects.push(Effect::Reply { id, response });
    }

    /// Acts on a notice of the replica, and passes it on to the program.
    fn announce(&mut self, notice: message::Notice<Command<A::Command>>, effects: &mut Effects<Self>) {
        match &notice {
            message::Notice::Chosen { first, values } => self.execute(*first, values, effects),
            message::Notice::Role(standing) if *standing != ReplicaRole::Leader => {
                let leader = self.replica.leader();
                for id in self.waiters.take_all() {
                    effects.reply(id, Response::NotLeader { leader });
                }
            }
            message::Notice::Installed { upto } => self.install(*upto, effects),
            message::Notice::Role(_) | message::Notice::StartedAnew { .. } | message::Notice::Stopped => {}
            message::Notice::Admitted | message::Notice::Refused { .. } => {}
        }

        effects.push(Effect::Publish(Notice::Log(notice)));
    }

    /// Executes chosen values, replies to waiting requests, and starts a snapshot when one is due.
    fn execute(&mut self, first: Slot, values: &[ValueOf<A>], effects: &mut Effects<Self>) {
        // After an unreadable snapshot, the state lacks the earlier slots.
        if first != self.executor.applied {
            return;
        }

        // A scheduled snapshot must see the state at exactly its slot, which may lie within these values.
        let boundary = self.boundary();
        let until_boundary = boundary.map_or(u64::MAX, |boundary| boundary.since(first));
        let split = until_boundary.min(values.len() as u64) as usize;
        let (before, after) = values.split_at(split);

        self.execute_all(before, effects);
        if boundary == Some(self.executor.applied) || self.add_log_weight(before) {
            self.begin_capture(effects);
        }
        self.execute_all(after, effects);
    }

    /// Executes the values of the next slots, and replies to the requests that wait for them.
    fn execute_all(&mut self, values: &[ValueOf<A>], effects: &mut Effects<Self>) {
        let Server { executor, waiters, .. } = self;
        executor.execute(values, &mut Answers { waiters, effects });
    }

    /// Replaces the state with that of a received snapshot, which covers every slot before `upto`.
    fn install(&mut self, upto: Slot, effects: &mut Effects<Self>) {
        let snapshot = self.replica.durable().snapshot.as_ref();
        let restored = snapshot.and_then(|snapshot| Executor::restore(self.config.clients, snapshot));
        match restored {
            Some(executor) => self.executor = executor,
            None => effects.publish(Notice::Unreadable(upto)),
        }

        self.weight = 0;
        if self.capture.take().is_some() {
            effects.cancel_timer(TimerKind::Capture);
        }

        // The outcomes of the skipped slots are unknown here, so their clients must retry.
        for id in self.waiters.take_before(upto) {
            effects.reply(id, Response::NotLeader { leader: None });
        }
    }
}

/// Turns the results of execution into replies to waiting requests, and into notices.
struct Answers<'a, A: Replicated> {
    waiters: &'a mut Waiters,
    effects: &'a mut Effects<Server<A>>,
}

impl<A: Replicated> Listener<A::Output, A::Change> for Answers<'_, A> {
    fn changed(&mut self, at: Slot, changes: Vec<A::Change>) {
        self.effects.publish(Notice::Changed { at, changes });
    }

    #[inline(always)]
    fn done(&mut self, slot: Slot, output: &A::Output) {
        if let Some(id) = self.waiters.take(slot) {
            self.effects.reply(id, Response::Done { output: output.clone() });
        }
    }

    fn opened(&mut self, slot: Slot, opened: Opened) {
        if let Some(client) = opened.evicted {
            self.effects.publish(Notice::Evicted(client));
        }
        if let Some(id) = self.waiters.take(slot) {
            self.effects.reply(id, Response::Opened { client: opened.client });
        }
    }

    fn refused(&mut self, slot: Slot, refusal: Refusal) {
        if let Some(id) = self.waiters.take(slot) {
            self.effects.reply(id, Response::Refused(refusal));
        }
    }
}
