//! One server of the registry and the keys, with the clients that wait for a change.
//!
//! A [`Queries`] contains the server's log and stands between it and the connections. Commands go to the log. Questions are answered
//! from the state that this server has, so they cost no message between servers.
//!
//! # What a client may rely on
//!
//! * It is answered when the services or keys that it asked for have changed, and not for a change of any other. With a filter, it is
//!   answered for a change of the whole list, as in Consul.
//! * It misses no change. If its server is brought forward by a snapshot, all who wait are looked at again.
//! * It never sees an earlier answer than before, not even from a server that lags: that one waits until it knows more.
//! * A command takes effect once. The server proposes it again, under the same name, until it knows its output.
//!
//! # How new an answer is
//!
//! | Consul | here | what it has |
//! |---|---|---|
//! | `consistent` | `max_age_ms: Some(0)` | every command that was answered before the question |
//! | `default` | `max_age_ms: Some(0)` | the same, which is more than Consul promises |
//! | `max_stale` | `max_age_ms: Some(n)` | every command that was answered more than `n` ms before the question |
//! | `stale` | `max_age_ms: None` | anything; the answer says how old it may be |
//!
//! Consul's `default` is answered by the leader under a lease, and may be stale for a moment after a change of leader. There are no
//! leases here. A consistent answer costs an entry of the log, which all who ask at the same time share. A small bound on the age avoids
//! most of these entries.
//!
//! Whatever the age, `after` keeps a client from going back: with the index of its last answer less one, it is told the same answer
//! or a later one, by any server. An age may be too low by the time between two notes of [`ServerRequest::Time`].
//!
//! The memory for a client that waits is its question. [`crate::balance::watch`] is a client.
//!
//! | file | what it holds |
//! |---|---|
//! | `line.rs` | the messages |
//! | `given.rs` | the answers that many share |
//! | `freshness.rs` | the age of the state, and the clients that accept no older one |
//! | `waits.rs` | the clients that wait |
//!
//! Sources: Consul's documentation of blocking queries; consul#3890, consul#5358 and consul#7939.

mod freshness;
mod given;
mod message;
mod waits;

use crate::incarnation::name;
pub use crate::incarnation::{Disk, Write};
pub use message::{BlockingQuery, QueryMessage, Reply};

use super::{
    keys,
    store::{Answer, Command, Output, Query, Store},
};
use freshness::{Asked, Freshness};
use given::Given;
use quorate_machine::{
    Agreed, Connected, Connection, Effect, Effects, Input, LogEvent, Machine, NodeId, Outcome, Replicated,
    RequestId, Weigh, release,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};
use waits::Waits;

/// The most commands under way at a server, and the weight at which it takes no more.
const MOST_UNDER_WAY: usize = 10_000;
const HEAVIEST: u64 = 64 << 20;

/// A request of the process around the server.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ServerRequest {
    /// To execute a command, once. The response is its output. It is `None` if nobody can say whether the command took effect, because the
    /// log has forgotten this server, or if 10,000 others or 64 MiB are under way, as may happen while there is no leader.
    Execute(Command),
    /// To note the time, in milliseconds since any moment. Clients that have waited for long enough are answered. There is no response.
    /// Ages of answers are as exact as these notes are frequent; before the first, a server knows none.
    Time(u64),
}

/// A command under way.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Pending {
    /// The request that waits for its output; `None` if clients want to know how new the state is.
    id: Option<RequestId>,
    command: Command,
    /// The time at which it was first proposed.
    at_ms: u64,
}

/// One server, with its log and the clients that wait.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Queries<L> {
    log: L,
    id: NodeId,
    /// The number of this life, from 1.
    life: u32,
    /// The life is on disk. Before that nothing is proposed, for the next life could use the same names.
    is_born: bool,
    /// The number of its next command.
    next: u64,
    /// The commands under way.
    under_way: BTreeMap<u64, Pending>,
    /// Their weight.
    weight: u64,
    freshness: Freshness,
    /// The sum of all steps forward of the clock. It never goes back.
    now_ms: u64,
    /// The last time that was noted.
    clock_ms: u64,
    waits: Waits,
    #[serde(skip)]
    given: Given,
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
            given: Given::default(),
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
    fn connection(line: &Self::Message) -> Option<Connection> {
        line.connection()
    }

    fn closed(connection: Connection) -> Self::Message {
        QueryMessage::Closed(connection)
    }
}

// To look at.
impl<L: Agreed<State = Store>> Queries<L> {
    /// The log, with the state that this server has.
    pub fn log(&self) -> &L {
        &self.log
    }

    /// The clients that wait for a change, each with its question and the index that it has.
    pub fn waiting(&self) -> impl Iterator<Item = (Connection, &Query, u64)> {
        self.waits.iter()
    }
}

// The log below.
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
            Input::Message { message: QueryMessage::Ask(on, ask), .. } => self.ask(on, ask, effects),
            Input::Message { message: QueryMessage::Closed(on), .. } => self.forget(on),
            // These are for clients, or from a stranger.
            Input::Message { message: QueryMessage::Reply(..) | QueryMessage::Born, .. } => {}
            // Without a leader they pile up, and are all executed once there is one.
            Input::Request { id, request: ServerRequest::Execute(_) }
                if self.under_way.len() >= MOST_UNDER_WAY || self.weight >= HEAVIEST =>
            {
                effects.reply(id, None);
            }
            Input::Request { id, request: ServerRequest::Execute(command) } => {
                self.begin(Some(id), command, effects);
            }
            Input::Request { request: ServerRequest::Time(ms), .. } => self.elapse(ms, effects),
        }
    }

    /// Names a command, and proposes it.
    fn begin(&mut self, id: Option<RequestId>, command: Command, effects: &mut Effects<Self>) {
        let number = self.next;
        self.next += 1;
        self.weight += command.weight();
        self.under_way.insert(number, Pending { id, command, at_ms: self.now_ms });
        self.propose(number, effects);
    }

    /// Proposes a command that is under way, for the first time or again.
    fn propose(&mut self, number: u64, effects: &mut Effects<Self>) {
        if let Some(Pending { command, .. }) = self.under_way.get(&number).filter(|_| self.is_born) {
            let name = name(self.log.disk(), self.life, self.id);
            let request = L::propose(name, number, command.clone());
            self.drive(Input::Request { id: RequestId(number), request }, effects);
        }
    }

    /// Gives the log an input, and does what it wants done. Whatever comes of a command that is settled begins when all of that is
    /// done: the log may have stopped a timer, or written something that has to be on disk first.
    fn drive(&mut self, input: Input<L>, effects: &mut Effects<Self>) {
        let mut wanted = Effects::default();
        self.log.handle(input, &mut wanted);
        let mut settled = Vec::new();
        for effect in wanted.drain() {
            match effect {
                Effect::Send { to, message } => effects.send(to, QueryMessage::Log(message)),
                Effect::Persist(write) => effects.persist(Write::Log(write)),
                Effect::Barrier => effects.barrier(),
                Effect::SetTimer(kind) => effects.set_timer(kind),
                Effect::CancelTimer(kind) => effects.cancel_timer(kind),
                Effect::Publish(notice) => {
                    if let Some(news) = L::news(&notice) {
                        self.tell(news, effects);
                    }
                    effects.publish(notice);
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

    /// A command is settled. `None`: nobody will ever know what became of it.
    fn settle(&mut self, number: u64, output: Option<Output>, effects: &mut Effects<Self>) {
        let Some(Pending { id, at_ms, command }) = self.under_way.remove(&number) else { return };
        self.weight -= command.weight();
        // Nobody knows how long ago the first note of the time was.
        if output.is_some() && at_ms > 0 {
            self.freshness.has_all_before(at_ms);
        }
        if let Some(id) = id {
            return effects.reply(id, output);
        }
        for (on, asked) in self.freshness.end() {
            match output {
                Some(_) => self.look(on, asked, effects),
                None => effects.send(on.client, QueryMessage::Reply(on, Reply::Behind)),
            }
        }
        self.find_out(effects);
    }
}

// The clients.
impl<L: Agreed<State = Store>> Queries<L> {
    /// A client asks. Another question on the same connection takes the place of one that waits.
    fn ask(&mut self, on: Connection, ask: BlockingQuery, effects: &mut Effects<Self>) {
        self.forget(on);
        // Clients that were told of one change at once wait up to a sixteenth longer, so that they do not all leave at once.
        let spread = |wait: u32| u64::from(wait) + u64::from(wait / 16) * u64::from(on.client.0 % 64) / 64;
        let until_ms = ask.wait_ms.map(|wait| self.now_ms.saturating_add(spread(wait)));
        // A server that has nothing yet, such as one with a new disk, must not say that there is nothing.
        let is_enough = self.log.applied() > 0 && self.freshness.is_enough(&ask, self.now_ms);
        let asked = Asked { ask, until_ms };
        if is_enough {
            self.look(on, asked, effects);
        } else {
            self.freshness.add(on, asked);
            self.find_out(effects);
        }
    }

    /// Nobody asks on this connection any more.
    fn forget(&mut self, on: Connection) {
        self.waits.remove(on);
        self.freshness.remove(on);
    }

    /// Proposes a command that changes nothing, if somebody has to know how new the state is.
    fn find_out(&mut self, effects: &mut Effects<Self>) {
        if self.freshness.begin(self.next) {
            self.begin(None, Command::Sync, effects);
        }
    }

    /// Answers a question if there is something new, and otherwise lets it wait.
    fn look(&mut self, on: Connection, Asked { ask, until_ms }: Asked, effects: &mut Effects<Self>) {
        if self.log.state().index(&ask.question) > ask.after {
            let answer = self.answer(&ask.question);
            effects.send(on.client, QueryMessage::Reply(on, self.changed(answer)));
        } else if until_ms == Some(self.now_ms) {
            effects.send(on.client, QueryMessage::Reply(on, Reply::Unchanged));
        } else {
            self.waits.add(on, ask, until_ms);
        }
    }

    /// The answer to a question now. All who ask the same before the next entry share it.
    fn answer(&mut self, question: &Query) -> Arc<Answer> {
        let query = || self.log.state().query(question);
        self.given.answer(self.log.applied(), question, query)
    }

    fn changed(&self, answer: Arc<Answer>) -> Reply {
        Reply::Changed { answer, age_ms: self.freshness.age_ms(self.now_ms) }
    }

    /// Answers those whom a change concerns.
    fn tell(&mut self, news: LogEvent<'_, Query>, effects: &mut Effects<Self>) {
        let (questions, entry): (Vec<Query>, _) = match news {
            LogEvent::Applied { index, changes } => (self.waits.concerned(changes), Some(index)),
            // The changes in between were never announced.
            LogEvent::Installed { .. } => (self.waits.questions(), None),
        };
        questions.iter().for_each(|question| self.wake(question, entry, effects));
    }

    /// Answers everybody who waits for this and has an earlier answer. `entry` has changed it, if that is known.
    fn wake(&mut self, question: &Query, entry: Option<u64>, effects: &mut Effects<Self>) {
        let index = || match (question, entry) {
            // To find the index of all keys below a start, the state looks at each of them.
            (Query::Keys(keys::Query::Below(_)), Some(entry)) => Store::stamp(entry),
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
        self.given.forget();
        // A clock that is put back, after it was ahead, delays nobody. The first note says nothing of how long anybody has waited.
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
pub use crate::renamed::balance_queries::*;
