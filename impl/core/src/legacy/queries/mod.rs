//! One server of the registry and the key-value store, with blocking queries.
//!
//! **Superseded** by the blocking queries of [`node`](crate::node).
//!
//! [`Queries`] wraps the server's log and sits between it and the client connections. Commands go to the log.
//! Queries are answered from the server's local state, so they cost no message between servers.
//!
//! # Guarantees to a client
//!
//! * A client is woken only when the services or keys that it queried change. With a filter, any change to the
//!   unfiltered list wakes it, as in Consul.
//! * A client misses no change. When its server installs a snapshot, all waiting queries are re-evaluated.
//! * A client never sees an older answer than before. A lagging server holds the query until it has caught up.
//! * A command takes effect once. The server retries it under the same request id until it has the output.
//!
//! # Consistency modes
//!
//! | Consul | here | the answer includes |
//! |---|---|---|
//! | `consistent` | `max_age_ms: Some(0)` | every command that was acknowledged before the query |
//! | `default` | `max_age_ms: Some(0)` | the same, which is more than Consul promises |
//! | `max_stale` | `max_age_ms: Some(n)` | every command that was acknowledged more than `n` ms before the query |
//! | `stale` | `max_age_ms: None` | any prefix of the log; the reply reports how stale it may be |
//!
//! Consul's leader answers `default` under a lease, and may be briefly stale after a leader change. There are
//! no leases here. A consistent read costs one log entry, which concurrent queries share. Allowing a small
//! staleness avoids most of these entries.
//!
//! In every mode, `after` gives monotonic reads: a client that passes its last index minus one gets the same
//! answer or a later one from any server. A reported staleness may be too low by the interval between two
//! [`ServerRequest::Time`] requests.
//!
//! A waiting client costs only the memory of its query. [`crate::legacy::watch`] implements a client.
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | the messages |
//! | `cache.rs` | answers that are shared between clients |
//! | `freshness.rs` | the staleness of the state, and the queries that wait for fresher state |
//! | `waits.rs` | the queries that wait for a change |
//!
//! Sources: Consul's documentation of blocking queries; consul#3890, consul#5358 and consul#7939.

mod cache;
mod freshness;
mod message;
mod waits;

use crate::incarnation::name;
pub use crate::incarnation::{Disk, Write};
pub use message::{BlockingQuery, QueryMessage, Reply};

use super::{
    keys,
    store::{Answer, Command, Output, Query, Store},
};
use cache::AnswerCache;
use freshness::{Freshness, PendingQuery};
use quorate_machine::{
    Agreed, Connected, Connection, Effect, Effects, Input, LogEvent, Machine, NodeId, Outcome, Replicated,
    RequestId, Weigh, release,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};
use waits::Waits;

/// The maximum number of commands that a server has in flight. `MAX_TOTAL_BYTES` limits their total size.
const MAX_IN_FLIGHT: usize = 10_000;
const MAX_TOTAL_BYTES: u64 = 64 << 20;

/// A request from the program that hosts the server.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ServerRequest {
    /// Executes a command once, and responds with its output. The response is `None` in two cases. Either the
    /// log has evicted this server from its client table, so the outcome is unknown. Or 10,000 commands or 64
    /// MiB are already in flight, which can happen while there is no leader.
    Execute(Command),
    /// Reports the time, in milliseconds since any epoch, and times out overdue queries. There is no response.
    /// Staleness is only as precise as the interval between these requests, and is unknown before the first.
    Time(u64),
}

/// An in-flight command.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Pending {
    /// The request that waits for the output; `None` for a no-op that confirms freshness.
    id: Option<RequestId>,
    command: Command,
    /// When the command was first proposed.
    at_ms: u64,
}

/// One server, with its log and its waiting queries.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Queries<L> {
    log: L,
    id: NodeId,
    /// This server's incarnation number, which is 1 at its first start and grows with each restart.
    life: u32,
    /// Whether the incarnation number is on disk. No command is proposed until then, to keep request ids unique.
    is_born: bool,
    /// The sequence number of the next command.
    next: u64,
    /// The in-flight commands, by sequence number.
    under_way: BTreeMap<u64, Pending>,
    /// The total size of the in-flight commands.
    weight: u64,
    freshness: Freshness,
    /// A monotonic clock: the sum of all forward steps of the reported time.
    now_ms: u64,
    /// The last reported time.
    clock_ms: u64,
    waits: Waits,
    #[serde(skip)]
    cache: AnswerCache,
}

impl<L: Agreed<State = Store>> Machine for Queries<L> {
    type Config = L::Config;
    type Message = QueryMessage<L::Message>;
    type Write = Write<L::Write>;
    type Durable = Disk<L::Durable>;
    type Request = ServerRequest;
    type Response = Option<Output>;
    type Notice = L::Notice;
    type TimerKind = L::TimerKind;

    fn recover(config: &Self::Config, id: NodeId, durable: &Self::Durable) -> Self {
        Queries {
            log: L::recover(config, id, &durable.log),
            id,
            life: durable.lives + 1,
            is_born: false,
            next: 0,
            under_way: BTreeMap::new(),
            weight: 0,
            freshness: Freshness::default(),
            now_ms: 0,
            clock_ms: 0,
            waits: Waits::default(),
            cache: AnswerCache::default(),
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let mut wanted = Effects::default();
        self.take(input, &mut wanted);
        release(wanted, self.log.is_safe_when_applied(), QueryMessage::is_for_clients, effects);
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        match write {
            Write::Log(write) => L::persist(&mut durable.log, write),
            Write::Life(life) => durable.lives = *life,
        }
    }

    fn check_invariants(&self) {
        self.log.check_invariants();
        self.waits.check_invariants();
    }
}

impl<L: Agreed<State = Store>> Connected for Queries<L> {
    fn connection(message: &Self::Message) -> Option<Connection> {
        message.connection()
    }

    fn closed(connection: Connection) -> Self::Message {
        QueryMessage::Closed(connection)
    }
}

// Accessors.
impl<L: Agreed<State = Store>> Queries<L> {
    /// The log, with this server's state.
    pub fn log(&self) -> &L {
        &self.log
    }

    /// The connections that wait for a change, each with its query and the index that its client already has.
    pub fn waiting(&self) -> impl Iterator<Item = (Connection, &Query, u64)> {
        self.waits.iter()
    }
}

// Driving the log.
impl<L: Agreed<State = Store>> Queries<L> {
    fn take(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {
                self.drive(Input::Start, effects);
                effects.persist(Write::Life(self.life));
                effects.barrier();
                effects.send(self.id, QueryMessage::Born);
            }
            Input::Message { from, message: QueryMessage::Born } if from == self.id => {
                self.is_born = true;
                self.under_way
                    .keys()
                    .copied()
                    .collect::<Vec<_>>()
                    .into_iter()
                    .for_each(|number| self.propose(number, effects));
            }
            Input::Timer(kind) => self.drive(Input::Timer(kind), effects),
            Input::Message { from, message: QueryMessage::Log(message) } => {
                self.drive(Input::Message { from, message }, effects);
            }
            Input::Message { message: QueryMessage::Ask(on, ask), .. } => self.on_query(on, ask, effects),
            Input::Message { message: QueryMessage::Closed(on), .. } => self.forget(on),
            // These messages are meant for clients, or are another server's `Born`.
            Input::Message { message: QueryMessage::Reply(..) | QueryMessage::Born, .. } => {}
            // Limit the commands in flight. While there is no leader, they would pile up without bound.
            Input::Request { id, request: ServerRequest::Execute(_) }
                if self.under_way.len() >= MAX_IN_FLIGHT || self.weight >= MAX_TOTAL_BYTES =>
            {
                effects.reply(id, None);
            }
            Input::Request { id, request: ServerRequest::Execute(command) } => {
                self.begin(Some(id), command, effects);
            }
            Input::Request { request: ServerRequest::Time(ms), .. } => self.elapse(ms, effects),
        }
    }

    /// Assigns a command its sequence number and proposes it.
    fn begin(&mut self, id: Option<RequestId>, command: Command, effects: &mut Effects<Self>) {
        let number = self.next;
        self.next += 1;
        self.weight += command.weight();
        self.under_way.insert(number, Pending { id, command, at_ms: self.now_ms });
        self.propose(number, effects);
    }

    /// Submits an in-flight command to the log, for the first time or as a retry.
    fn propose(&mut self, number: u64, effects: &mut Effects<Self>) {
        if let Some(Pending { command, .. }) = self.under_way.get(&number).filter(|_| self.is_born) {
            let name = name(self.log.disk(), self.life, self.id);
            let request = L::propose(name, number, command.clone());
            self.drive(Input::Request { id: RequestId(number), request }, effects);
        }
    }

    /// Feeds an input to the log and passes on the log's effects. Commands are completed only after that,
    /// because the log may have cancelled a timer, or written something that must be durable first.
    fn drive(&mut self, input: Input<L>, effects: &mut Effects<Self>) {
        let mut wanted = Effects::default();
        self.log.handle(input, &mut wanted);
        let mut settled = Vec::new();
        for effect in wanted.drain() {
            match effect {
                Effect::Send { to, message } => {
                    effects.push(Effect::Send { to, message: QueryMessage::Log(message) })
                }
                Effect::Persist(write) => effects.push(Effect::Persist(Write::Log(write))),
                Effect::Barrier => effects.push(Effect::Barrier),
                Effect::SetTimer(kind) => effects.push(Effect::SetTimer(kind)),
                Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(kind)),
                Effect::Publish(notice) => {
                    if let Some(event) = L::news(&notice) {
                        self.notify(event, effects);
                    }
                    effects.push(Effect::Publish(notice));
                }
                Effect::Reply { id: RequestId(number), response } => {
                    settled.push((number, L::outcome(response)));
                }
            }
        }
        for (number, outcome) in settled {
            match outcome {
                Outcome::Done { output, .. } => self.settle(number, Some(output), effects),
                Outcome::Refused => self.settle(number, None, effects),
                Outcome::Lost => self.propose(number, effects),
            }
        }
    }

    /// Completes an in-flight command. An `output` of `None` means that the outcome will never be known.
    fn settle(&mut self, number: u64, output: Option<Output>, effects: &mut Effects<Self>) {
        let Some(Pending { id, at_ms, command }) = self.under_way.remove(&number) else { return };
        self.weight -= command.weight();
        // A command proposed before the first `Time` request has no timestamp, so it proves no freshness.
        if output.is_some() && at_ms > 0 {
            self.freshness.has_all_before(at_ms);
        }
        if let Some(id) = id {
            return effects.reply(id, output);
        }
        for (on, pending) in self.freshness.end() {
            match output {
                Some(_) => self.answer_or_wait(on, pending, effects),
                None => effects.send(on.client, QueryMessage::Reply(on, Reply::Behind)),
            }
        }
        self.confirm_freshness(effects);
    }
}

// Serving clients.
impl<L: Agreed<State = Store>> Queries<L> {
    /// Handles a client's query, which replaces any that is waiting on the same connection.
    fn on_query(&mut self, on: Connection, ask: BlockingQuery, effects: &mut Effects<Self>) {
        self.forget(on);
        // Up to a sixteenth of jitter keeps clients that were woken together from timing out together.
        let spread = |wait: u32| u64::from(wait) + u64::from(wait / 16) * u64::from(on.client.0 % 64) / 64;
        let until_ms = ask.wait_ms.map(|wait| self.now_ms.saturating_add(spread(wait)));
        // A server with an empty log, such as one with a new disk, must not report that nothing exists.
        let is_enough = self.log.applied() > 0 && self.freshness.is_enough(&ask, self.now_ms);
        let pending = PendingQuery { ask, until_ms };
        if is_enough {
            self.answer_or_wait(on, pending, effects);
        } else {
            self.freshness.add(on, pending);
            self.confirm_freshness(effects);
        }
    }

    /// Drops this connection's query.
    fn forget(&mut self, on: Connection) {
        self.waits.remove(on);
        self.freshness.remove(on);
    }

    /// Proposes a no-op if queries need fresher state. Once the no-op is applied, the state is fresh enough.
    fn confirm_freshness(&mut self, effects: &mut Effects<Self>) {
        if self.freshness.begin(self.next) {
            self.begin(None, Command::Sync, effects);
        }
    }

    /// Answers a query if the current answer has a greater index than the client's. Otherwise the query waits.
    fn answer_or_wait(&mut self, on: Connection, pending: PendingQuery, effects: &mut Effects<Self>) {
        let PendingQuery { ask, until_ms } = pending;
        if self.log.state().index(&ask.question) > ask.after {
            let answer = self.answer(&ask.question);
            effects.send(on.client, QueryMessage::Reply(on, self.changed(answer)));
        } else if until_ms == Some(self.now_ms) {
            effects.send(on.client, QueryMessage::Reply(on, Reply::Unchanged));
        } else {
            self.waits.add(on, ask, until_ms);
        }
    }

    /// The current answer to a query, cached until the next log entry.
    fn answer(&mut self, question: &Query) -> Arc<Answer> {
        let query = || self.log.state().query(question);
        self.cache.answer(self.log.applied(), question, query)
    }

    fn changed(&self, answer: Arc<Answer>) -> Reply {
        Reply::Changed { answer, age_ms: self.freshness.age_ms(self.now_ms) }
    }

    /// Answers the waiting queries that a log event affects.
    fn notify(&mut self, event: LogEvent<'_, Query>, effects: &mut Effects<Self>) {
        let (questions, entry): (Vec<Query>, _) = match event {
            LogEvent::Applied { index, changes } => (self.waits.concerned(changes), Some(index)),
            // A snapshot does not say what changed, so every waiting query is evaluated again.
            LogEvent::Installed { .. } => (self.waits.questions(), None),
        };
        questions.iter().for_each(|question| self.wake(question, entry, effects));
    }

    /// Answers this query's waiting clients whose index is outdated. `entry` is the log index of the change, if known.
    fn wake(&mut self, question: &Query, entry: Option<u64>, effects: &mut Effects<Self>) {
        let index = || match (question, entry) {
            // Use the entry's index directly, because computing a prefix's index scans all its keys.
            (Query::Keys(keys::Query::Below(_)), Some(entry)) => Store::index_of_entry(entry),
            _ => self.log.state().index(question),
        };
        let woken = self.waits.with_less(question, index);
        if woken.is_empty() {
            return;
        }
        let answer = self.answer(question);
        for on in woken {
            self.waits.remove(on);
            effects.send(on.client, QueryMessage::Reply(on, self.changed(Arc::clone(&answer))));
        }
    }

    fn elapse(&mut self, ms: u64, effects: &mut Effects<Self>) {
        self.cache.forget();
        // Only forward steps count, so a clock that is set back delays no timeout. The first report only
        // starts the clock.
        let passed = match std::mem::replace(&mut self.clock_ms, ms) {
            0 => ms.min(1),
            before => ms.saturating_sub(before),
        };
        self.now_ms = self.now_ms.saturating_add(passed);
        while let Some(on) = self.waits.overdue(self.now_ms) {
            self.waits.remove(on);
            effects.send(on.client, QueryMessage::Reply(on, Reply::Unchanged));
        }
        for on in self.freshness.overdue(self.now_ms) {
            effects.send(on.client, QueryMessage::Reply(on, Reply::Behind));
        }
    }
}

#[doc(hidden)]
pub use crate::renamed::legacy_queries::*;
