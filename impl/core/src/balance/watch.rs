//! A client that always knows the latest answer to one question: who serves now, or what a key holds.
//!
//! It asks a server, waits there for a change, and publishes each new [`Answer`]. If there is none for the whole time, it asks the
//! next server: the first one may be cut off from the others, and never hear of a change.
//!
//! It never goes back. If the servers do, because they begin anew with a backup or without their disks, make another client: this
//! one waits until the log is as long again.
//!
//! A balancer needs the list of all instances, also of those that do not pass. Only then does it know when too many are down, and
//! how many requests an instance still has that returns:
//!
//! ```
//! use quorate_core::balance::{Change, Config, open, watch};
//!
//! let (mut publisher, _picker) = open(Config::default())?;
//! let instances = [];
//! publisher.publish(&watch::changes(publisher.members(), &instances));
//! # Ok::<(), quorate_core::balance::Invalid>(())
//! ```

use super::{
    health::Status,
    message::{Change, Host},
    queries::{BlockingQuery, QueryMessage, Reply},
    registry::Record,
    state::Members,
    store::{Answer, Query},
};
use quorate_machine::{Connection, Effects, Input, Machine, NodeId, Plain};
use serde::{Deserialize, Serialize};
use std::{marker::PhantomData, sync::Arc};

/// The settings of a client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// The servers, in the order in which it tries them. After the last it begins anew.
    pub servers: Vec<NodeId>,
    /// What it wants to know.
    pub question: Query,
    /// The time after which a server says that nothing has changed, in milliseconds. [`Timer::Silence`] should take
    /// an eighth longer: servers spread the answers over a sixteenth.
    pub wait_ms: u32,
    /// The oldest state that it accepts when it asks, as in [`BlockingQuery::max_age_ms`].
    pub max_age_ms: Option<u32>,
    /// The answers in a row after which it asks again at once. Further questions wait for [`Timer::Refill`], so an answer that changes
    /// all the time does not keep a server busy. Consul's documentation of blocking queries suggests 2. `None`: it never waits.
    pub burst: Option<u32>,
}

/// The timers of a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// To try the next server, after a pause.
    Connect,
    /// The server should have answered by now.
    Silence,
    /// One more question is allowed, up to [`Config::burst`]. The length of this timer sets the rate.
    Refill,
}

/// A client. `M` is a message of the servers' log, which a client never sees.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Watch<M> {
    config: Config,
    on: Connection,
    /// The index of the answer that it has; 0 if it has none.
    known: u64,
    /// The server of this connection has told of a change.
    is_heard: bool,
    /// The questions that no refill has made up for yet. One more than the burst: the last of them waits.
    owed: u32,
    line: PhantomData<fn() -> M>,
}

impl<M: Plain + Ord> Machine for Watch<M> {
    type Config = Config;
    type Message = QueryMessage<M>;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = Arc<Answer>;
    type TimerKind = Timer;

    fn recover(config: &Config, client: NodeId, (): &()) -> Self {
        let on = Connection { client, number: 0 };
        Watch { config: config.clone(), on, known: 0, is_heard: false, owed: 0, line: PhantomData }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start | Input::Timer(Timer::Connect) => self.ask(effects),
            Input::Timer(Timer::Refill) => self.refill(effects),
            Input::Timer(Timer::Silence) => {
                self.send(QueryMessage::Closed(self.on), effects);
                self.leave(effects);
            }
            Input::Message { message, .. } if message.connection() == Some(self.on) => match message {
                QueryMessage::Reply(_, Reply::Changed { answer, .. }) => {
                    self.is_heard = true;
                    if answer.index() > self.known {
                        self.known = answer.index();
                        effects.publish(answer);
                    }
                    self.ask_again(effects);
                }
                QueryMessage::Reply(_, Reply::Unchanged | Reply::Behind) => {
                    self.send(QueryMessage::Closed(self.on), effects);
                    self.leave(effects);
                }
                QueryMessage::Closed(_) => self.leave(effects),
                QueryMessage::Log(_) | QueryMessage::Ask(..) | QueryMessage::Born => {}
            },
            // Of a connection that it has given up.
            Input::Message { .. } | Input::Request { .. } => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl<M> Watch<M> {
    /// The question whose answer it wants to know.
    pub fn question(&self) -> &Query {
        &self.config.question
    }

    /// The index of the answer that it has; 0 if it has none.
    pub fn known(&self) -> u64 {
        self.known
    }

    /// Whether its next question waits for [`Timer::Refill`].
    pub fn is_paused(&self) -> bool {
        self.config.burst.is_some_and(|burst| self.owed > burst)
    }

    /// Its connection.
    pub fn connection(&self) -> Connection {
        self.on
    }
}

impl<M: Plain + Ord> Watch<M> {
    fn ask(&self, effects: &mut Effects<Self>) {
        let Config { question, wait_ms, max_age_ms, .. } = &self.config;
        let (question, wait_ms) = (question.clone(), Some(*wait_ms));
        let ask = BlockingQuery { question, after: self.known, wait_ms, max_age_ms: *max_age_ms };
        self.send(QueryMessage::Ask(self.on, ask), effects);
        effects.set_timer(Timer::Silence);
    }

    /// Asks after an answer, as soon as the rate allows.
    fn ask_again(&mut self, effects: &mut Effects<Self>) {
        if self.config.burst.is_some() && !self.is_paused() {
            if self.owed == 0 {
                effects.set_timer(Timer::Refill);
            }
            self.owed = self.owed.saturating_add(1);
        }
        if self.is_paused() {
            effects.cancel_timer(Timer::Silence);
        } else {
            self.ask(effects);
        }
    }

    fn refill(&mut self, effects: &mut Effects<Self>) {
        if self.is_paused() {
            self.ask(effects);
        }
        self.owed = self.owed.saturating_sub(1);
        if self.owed > 0 {
            effects.set_timer(Timer::Refill);
        }
    }

    /// To the server of this connection.
    fn send(&self, line: QueryMessage<M>, effects: &mut Effects<Self>) {
        let servers = &self.config.servers;
        if let Some(server) = servers.get(self.on.number as usize % servers.len().max(1)) {
            effects.send(*server, line);
        }
    }

    /// The connection is over. The next server is asked at once if this one has told of a change, and otherwise after a pause.
    fn leave(&mut self, effects: &mut Effects<Self>) {
        self.on = self.on.next();
        effects.cancel_timer(Timer::Silence);
        match (std::mem::take(&mut self.is_heard), self.is_paused()) {
            // The next refill asks.
            (_, true) => {}
            (true, false) => self.ask(effects),
            (false, false) => effects.set_timer(Timer::Connect),
        }
    }
}

/// The changes for [`Publisher::publish`](super::Publisher::publish), if these are all instances of the service now.
///
/// Each registration is a host of its own, so nothing is left of an earlier one. An instance that is critical or out of service is
/// down.
pub fn changes(members: &Members, instances: &[Record]) -> Vec<Change> {
    let host = |record: &Record| Host::new(record.incarnation.0, record.instance.weight);
    let hosts: Vec<Host> = instances.iter().map(host).collect();
    let health = hosts.iter().zip(instances).filter_map(|(host, record)| {
        let is_healthy = record.status() != Status::Critical;
        let was_healthy = members.get(host.id).is_none_or(|member| member.is_healthy);
        (is_healthy != was_healthy).then_some((host.id, is_healthy))
    });
    // Those that are well again come first: for a moment, all hosts would seem to be down.
    let (well, ill): (Vec<_>, Vec<_>) = health.partition(|(_, is_healthy)| *is_healthy);
    let health = well.into_iter().chain(ill).map(|(host, is_healthy)| Change::Health { host, is_healthy });
    [Change::Hosts(hosts)].into_iter().chain(health).collect()
}
