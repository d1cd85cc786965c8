//! A replicated log without a consensus protocol, which replaces Paxos when a service is model-checked.
//!
//! A service on three full Paxos replicas has too many states for any search, and nearly all of them concern
//! Paxos. A [`Sequencer`] gives the guarantees of a replicated log with minimal state: server 0 assigns each
//! command its index, and every server applies the commands in that order, at its own pace.
//!
//! | what a service on a replicated log must handle | how the sequencer produces it |
//! |---|---|
//! | its server lags | its entries are still in flight |
//! | its server applies several entries at once | [`Config::batch`] |
//! | its server is caught up by snapshot and never sees the entries in between | [`Timer::Snapshot`] |
//! | a response is lost, although the command may have taken effect | [`Timer::Lose`], or a crash |
//! | a retry gets the original response | the client table |
//! | a client is no longer in the client table | [`Timer::Evict`] |
//! | a read must see every acknowledged command | [`Request::Read`] |
//! | its server restarts with an earlier state | a crash: only server 0 has a disk |
//!
//! A server accepts only its next entry and ignores all others. On a monotone network a sent entry can always
//! arrive, so the messages in flight to a server amount to a single log position. On a lossy network a server
//! that misses an entry waits for a snapshot.
//!
//! Server 0 is always up to date and responds immediately, so only clients of other servers see commands in flight,
//! lost responses and lag. To check a single-server service, use two servers and send no requests to server 0.

mod agreed;
mod message;

pub use message::{CommandId, Config, Entry, Message, MessageOf, Notice, NoticeOf, Request, Response, Timer};

use quorate_flat::{Map, Set};
use quorate_machine::{Effects, Input, Machine, NodeId, Replicated, RequestId};
use serde::{Deserialize, Serialize};

/// The server that orders the commands.
const FIRST: NodeId = NodeId(0);

/// One server of the log, with its own copy of the state machine `A`.
///
/// It is a [`Machine`], so a world can run it directly. A service embeds one, forwards the log's inputs to it
/// and performs its effects, as it would with a Paxos server.
///
/// ```
/// use quorate::world::sequencer::{Config, Notice, Request, Response, Sequencer, CommandId};
/// use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated, RequestId};
/// use serde::{Deserialize, Serialize};
///
/// /// Tickets, numbered in the order in which they are issued.
/// #[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
/// struct Tickets(u64);
///
/// impl Replicated for Tickets {
///     type Command = ();
///     type Output = u64;
///     type Query = ();
///     type Answer = u64;
///     type View = u64;
///     type Chunk = u64;
///     type Change = ();
///
///     fn apply(&mut self, _index: u64, _draw: &()) -> u64 {
///         self.0 += 1;
///         self.0
///     }
///     fn query(&self, _query: &()) -> u64 {
///         self.0
///     }
///     fn view(&self) -> u64 {
///         self.0
///     }
///     fn chunks(_view: &u64) -> u32 {
///         1
///     }
///     fn chunk(view: &u64, _at: u32) -> u64 {
///         *view
///     }
///     fn restore(chunks: &[u64]) -> Option<Self> {
///         chunks.first().copied().map(Tickets)
///     }
/// }
///
/// let mut log = Sequencer::<Tickets>::recover(&Config::new(1), NodeId(0), &Vec::new());
/// let mut effects = Effects::default();
/// let stamp = CommandId { client: 7, sequence: 0 };
/// let request = Request::Propose { stamp, command: () };
/// log.handle(Input::Request { id: RequestId(0), request }, &mut effects);
///
/// // A service turns the log's replies into client replies, and its notices into watch events.
/// for effect in effects.drain() {
///     match effect {
///         Effect::Publish(Notice::Applied { index, output, .. }) => assert_eq!((index, output), (0, 1)),
///         Effect::Reply { response, .. } => assert_eq!(response, Response::Done { index: 0, output: 1 }),
///         // A service forwards these effects, wrapping messages and timers in its own types.
///         Effect::Persist(_) | Effect::Barrier | Effect::SetTimer(_) | Effect::CancelTimer(_) => {}
///         other => panic!("{other:?}"),
///     }
/// }
/// assert_eq!(log.state().query(&()), 1);
/// ```
///
/// A service that assigns its own request ids must never reuse the id of a read, not even after a crash.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Sequencer<A: Replicated> {
    config: Config,
    id: NodeId,
    /// The index of the next log entry to apply.
    applied: u64,
    state: A,
    /// The client table: the index and the output of each command, until its client is evicted.
    table: Map<CommandId, (u64, A::Output)>,
    evicted: Set<u64>,
    /// On server 0: the recent entries that may be batched with the next one.
    newest: Vec<Entry<A::Command>>,
    waiting: Map<RequestId, Waiting>,
    /// On server 0: the reads from other servers that already got a read index, so that duplicates are ignored.
    indexed: Set<(NodeId, RequestId)>,
}

/// The event that a request waits for.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Waiting {
    /// Waits for this command to take effect.
    Command(CommandId),
    /// Waits for a read index, and then until every entry before it is applied.
    Read(Option<u64>),
}

// Accessors.
impl<A: Replicated> Sequencer<A> {
    /// The state machine, with all entries below index [`Sequencer::applied`] applied.
    pub fn state(&self) -> &A {
        &self.state
    }

    /// The index of the next log entry to apply.
    pub fn applied(&self) -> u64 {
        self.applied
    }

    /// The number of requests that are waiting for a response.
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Whether this server will ignore `message` from server `from` from now on, unless it crashes. A service
    /// can use this in its dead-message predicate ([`Scope::dead`](crate::world::Scope::dead)).
    pub fn ignores(&self, from: NodeId, message: &MessageOf<A>) -> bool {
        match message {
            Message::Propose { stamp, .. } => self.id != FIRST || self.is_settled(stamp),
            Message::Entries { first, .. } => *first < self.applied,
            Message::Snapshot { index, .. } => *index <= self.applied,
            Message::AskIndex { id } => self.id != FIRST || self.indexed.contains(&(from, *id)),
            Message::Index { id, .. } => self.waiting.get(id) != Some(&Waiting::Read(None)),
        }
    }

    /// Whether the command has taken effect, or never will because its client was evicted.
    fn is_settled(&self, stamp: &CommandId) -> bool {
        self.table.contains_key(stamp) || self.evicted.contains(&stamp.client)
    }
}

impl<A: Replicated> Machine for Sequencer<A> {
    type Config = Config;
    type Message = MessageOf<A>;
    type Write = Entry<A::Command>;
    type Durable = Vec<Entry<A::Command>>;
    type Request = Request<A::Command>;
    type Response = Response<A::Output>;
    type Notice = NoticeOf<A>;
    type TimerKind = Timer;

    /// Replays the durable log. Only server 0 writes one, so the others start empty.
    fn recover(config: &Config, id: NodeId, durable: &Self::Durable) -> Self {
        let mut server = Sequencer {
            config: *config,
            id,
            applied: 0,
            state: A::default(),
            table: Map::new(),
            evicted: Set::new(),
            newest: if id == FIRST { config.batchable(durable) } else { Vec::new() },
            waiting: Map::new(),
            indexed: Set::new(),
        };

        for entry in durable {
            server.apply(entry);
        }
        server
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if self.id == FIRST {
            // Sync first: any later output may reveal the earlier entries, so those must be durable.
            effects.barrier();
        }

        match input {
            Input::Start => self.arm_timers(effects),
            Input::Message { from, message } => self.receive(from, message, effects),
            Input::Timer(Timer::Lose) => self.fail_pending(effects),
            Input::Timer(Timer::Snapshot) => self.send_snapshot(effects),
            Input::Timer(Timer::Evict(client)) => self.append(Entry::Evict { client }, effects),
            Input::Request { id, request: Request::Propose { stamp, command } } => {
                self.propose(id, stamp, command, effects);
            }
            Input::Request { id, request: Request::Read } => self.read(id, effects),
        }
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        durable.push(write.clone());
    }

    /// No request may still wait when it could be answered.
    fn check_invariants(&self) {
        for (id, waiting) in &self.waiting {
            let is_over = match waiting {
                Waiting::Command(stamp) => self.is_settled(stamp),
                Waiting::Read(index) => index.is_some_and(|index| index <= self.applied),
            };
            assert!(!is_over, "request {id:?} waits for {waiting:?}, applied up to {}", self.applied);
        }
    }
}

// Inputs.
impl<A: Replicated> Sequencer<A> {
    /// Answers at once if the command was already applied or its client evicted. Otherwise the
    /// request waits while server 0 appends the command.
    fn propose(&mut self, id: RequestId, stamp: CommandId, command: A::Command, effects: &mut Effects<Self>) {
        if self.is_settled(&stamp) {
            effects.reply(id, self.outcome(&stamp));
            return;
        }

        self.wait(id, Waiting::Command(stamp), effects);
        if self.id == FIRST {
            self.append(Entry::Command { stamp, command }, effects);
        } else {
            effects.send(FIRST, Message::Propose { stamp, command });
        }
    }

    /// Starts a read. Server 0 responds immediately, because it has applied every acknowledged entry.
    fn read(&mut self, id: RequestId, effects: &mut Effects<Self>) {
        if self.id == FIRST || self.config.stale_reads {
            effects.reply(id, Response::Read { index: self.applied });
            return;
        }

        self.wait(id, Waiting::Read(None), effects);
        effects.send(FIRST, Message::AskIndex { id });
    }

    fn wait(&mut self, id: RequestId, waiting: Waiting, effects: &mut Effects<Self>) {
        self.waiting.insert(id, waiting);
        effects.set_timer(Timer::Lose);
    }

    /// Handles a message from another server. Duplicates, and entries that do not continue the
    /// local log, are ignored.
    fn receive(&mut self, from: NodeId, message: MessageOf<A>, effects: &mut Effects<Self>) {
        match message {
            Message::Propose { stamp, command } => {
                if self.id == FIRST && !self.is_settled(&stamp) {
                    self.append(Entry::Command { stamp, command }, effects);
                }
            }
            Message::Entries { first, entries } => {
                if first == self.applied {
                    for entry in &entries {
                        effects.publish(self.apply(entry));
                    }
                    self.reply_to_ready(effects);
                }
            }
            Message::Snapshot { index, state, table, evicted } => {
                if index > self.applied {
                    self.install(index, &state, table, evicted, effects);
                }
            }
            Message::AskIndex { id } => {
                if self.id == FIRST && self.indexed.insert((from, id)) {
                    effects.send(from, Message::Index { id, index: self.applied });
                }
            }
            Message::Index { id, index } => {
                if let Some(Waiting::Read(known @ None)) = self.waiting.get_mut(&id) {
                    *known = Some(index);
                    self.reply_to_ready(effects);
                }
            }
        }
    }

    /// Fails every pending request with [`Response::Lost`].
    fn fail_pending(&mut self, effects: &mut Effects<Self>) {
        for id in std::mem::take(&mut self.waiting).into_keys() {
            effects.reply(id, Response::Lost);
        }
    }

    /// Replaces the state by a snapshot, unless its chunks are invalid.
    fn install(
        &mut self,
        index: u64,
        state: &[A::Chunk],
        table: Vec<(CommandId, (u64, A::Output))>,
        evicted: Vec<u64>,
        effects: &mut Effects<Self>,
    ) {
        let Some(state) = A::restore(state) else { return };
        self.applied = index;
        self.state = state;
        self.table = table.into_iter().collect();
        self.evicted = evicted.into_iter().collect();

        effects.publish(Notice::Installed { index });
        self.reply_to_ready(effects);
    }
}

// Appending and applying entries.
impl<A: Replicated> Sequencer<A> {
    /// On server 0: appends an entry at the next index, applies it and sends it to the others.
    fn append(&mut self, entry: Entry<A::Command>, effects: &mut Effects<Self>) {
        effects.persist(entry.clone());
        effects.barrier();
        effects.publish(self.apply(&entry));

        // Each suffix of the recent entries is a batch, so that a server can take them in any grouping.
        self.newest.push(entry);
        for to in self.others() {
            for start in 0..self.newest.len() {
                let entries = self.newest[start..].to_vec();
                let first = self.applied - entries.len() as u64;
                effects.send(to, Message::Entries { first, entries });
            }
        }
        self.newest = self.config.batchable(&self.newest);

        self.reply_to_ready(effects);
        self.arm_timers(effects);
    }

    /// Applies the next entry.
    fn apply(&mut self, entry: &Entry<A::Command>) -> NoticeOf<A> {
        let index = self.applied;
        self.applied += 1;
        match entry {
            Entry::Command { stamp, command } => {
                let mut changes = Vec::new();
                let output = self.state.apply_noting(index, command, &mut changes);
                self.table.insert(*stamp, (index, output.clone()));
                Notice::Applied { index, stamp: *stamp, command: command.clone(), output, changes }
            }
            Entry::Evict { client } => {
                self.table.retain(|stamp, _| stamp.client != *client);
                self.evicted.insert(*client);
                Notice::Evicted { index, client: *client }
            }
        }
    }

    /// The response for a command that was applied, or whose client was evicted.
    fn outcome(&self, stamp: &CommandId) -> Response<A::Output> {
        match self.table.get(stamp) {
            Some((index, output)) => Response::Done { index: *index, output: output.clone() },
            None => Response::Refused,
        }
    }

    /// Responds to every pending request that can now complete.
    fn reply_to_ready(&mut self, effects: &mut Effects<Self>) {
        let mut waiting = std::mem::take(&mut self.waiting);
        waiting.retain(|id, waits| {
            let response = match waits {
                Waiting::Command(stamp) if self.is_settled(stamp) => self.outcome(stamp),
                Waiting::Read(Some(index)) if *index <= self.applied => {
                    Response::Read { index: self.applied }
                }
                Waiting::Command(_) | Waiting::Read(_) => return true,
            };
            effects.reply(*id, response);
            false
        });
        self.waiting = waiting;

        if self.waiting.is_empty() {
            effects.cancel_timer(Timer::Lose);
        }
    }

    /// On server 0: arms the snapshot and eviction timers.
    fn arm_timers(&mut self, effects: &mut Effects<Self>) {
        if self.id != FIRST || self.applied == 0 {
            return;
        }

        if self.config.servers > 1 {
            effects.set_timer(Timer::Snapshot);
        }
        let clients: Set<u64> = self.table.keys().map(|stamp| stamp.client).collect();
        for client in clients {
            effects.set_timer(Timer::Evict(client));
        }
    }

    /// On server 0: sends the state and the client table to every other server.
    fn send_snapshot(&mut self, effects: &mut Effects<Self>) {
        let view = self.state.view();
        let state: Vec<A::Chunk> = (0..A::chunks(&view)).map(|at| A::chunk(&view, at)).collect();
        let table: Vec<_> = self.table.iter().map(|(stamp, done)| (*stamp, done.clone())).collect();
        let evicted: Vec<u64> = self.evicted.iter().copied().collect();

        let snapshot = Message::Snapshot { index: self.applied, state, table, evicted };
        for to in self.others() {
            effects.send(to, snapshot.clone());
        }
    }

    fn others(&self) -> impl Iterator<Item = NodeId> + use<A> {
        (1..self.config.servers).map(NodeId)
    }
}
