//! A client that follows one blocking query, such as a service's instances or a key's value.
//!
//! **Superseded** by the blocking queries of [`node`](crate::node), which any Consul client can follow.
//!
//! The client waits at a server for a change, and publishes each new [`Answer`]. If the wait times out, it
//! moves to the next server, because the first may be partitioned from the others and never see a change.
//!
//! The client ignores a lower index, since a server may lag. So after the servers are restored from a backup, it would
//! wait until the log has reached its previous length. The request `()` makes it start again: it publishes the result of
//! one linearizable read, whatever its index, and continues from there. That costs one log entry and never goes back
//! without a restore, so a program may do it whenever the client has published nothing for a while.
//!
//! A balancer should watch all instances, including those that are not passing. Only then can it tell that
//! too many are down, and keep counting the requests of an instance that later recovers:
//!
//! ```
//! use quorate_core::balance::{Change, Config, open, watch};
//!
//! let (mut publisher, _picker) = open(Config::default())?;
//! let instances = [];
//! publisher.publish(&watch::changes_by_name(publisher.members(), &instances));
//! # Ok::<(), quorate_core::balance::Invalid>(())
//! ```

use super::{
    queries::{BlockingQuery, QueryMessage, Reply},
    registry::Record,
    store::{Answer, Query},
};
use crate::balance::{Change, Host, HostId, Members, health::Status};
use quorate_machine::{Connection, Effects, Input, Machine, NodeId, Plain};
use serde::{Deserialize, Serialize};
use std::{marker::PhantomData, sync::Arc};

/// The value of `Watch::known` from a restart until the next answer. A new field would change the client's stored form.
const RESTARTED: u64 = u64::MAX;

/// The settings of a client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// The servers, in the order in which the client tries them. After the last one it starts over.
    pub servers: Vec<NodeId>,
    /// The query to follow.
    pub question: Query,
    /// The timeout of each blocking query, in milliseconds. Make [`Timer::Silence`] an eighth longer than
    /// this, because servers extend the timeout by a random jitter of up to a sixteenth.
    pub wait_ms: u32,
    /// The maximum staleness, as in [`BlockingQuery::max_age_ms`].
    pub max_age_ms: Option<u32>,
    /// The burst size of the token-bucket rate limit: how many queries in a row may follow an answer
    /// immediately. Further queries wait for [`Timer::Refill`], so that a rapidly changing answer does not
    /// keep a server busy. Consul's documentation of blocking queries suggests 2. `None` disables the limit.
    pub burst: Option<u32>,
}

/// The timers of a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// The pause before trying the next server.
    Connect,
    /// The timeout for the server's reply to a query.
    Silence,
    /// Adds one token to the rate limit, up to [`Config::burst`]. The duration of this timer sets the query rate.
    Refill,
}

/// A client that follows one query. `M` is the message type of the servers' log, which a client never sees.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Watch<M> {
    config: Config,
    on: Connection,
    /// The index of the latest answer; 0 before the first.
    known: u64,
    /// Whether the current server has reported a change.
    is_heard: bool,
    /// The number of rate-limit tokens that are used and not yet refilled. At `burst + 1`, the next query waits.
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
                    if answer.index() > self.known() {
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
            // The message belongs to a connection that the client has abandoned.
            Input::Message { .. } => {}
            Input::Request { id, request: () } => {
                self.known = RESTARTED;
                self.send(QueryMessage::Closed(self.on), effects);
                self.leave(effects);
                effects.reply(id, ());
            }
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl<M> Watch<M> {
    /// The query that the client follows.
    pub fn question(&self) -> &Query {
        &self.config.question
    }

    /// The index of the latest answer; 0 before the first, and after a restart.
    pub fn known(&self) -> u64 {
        if self.known == RESTARTED { 0 } else { self.known }
    }

    /// Whether the next query is waiting for [`Timer::Refill`].
    pub fn is_paused(&self) -> bool {
        self.config.burst.is_some_and(|burst| self.owed > burst)
    }

    /// The client's current connection.
    pub fn connection(&self) -> Connection {
        self.on
    }
}

impl<M: Plain + Ord> Watch<M> {
    fn ask(&self, effects: &mut Effects<Self>) {
        let Config { question, wait_ms, max_age_ms, .. } = &self.config;
        let (question, wait_ms) = (question.clone(), Some(*wait_ms));
        let max_age_ms = if self.known == RESTARTED { Some(0) } else { *max_age_ms };
        let ask = BlockingQuery { question, after: self.known(), wait_ms, max_age_ms };
        self.send(QueryMessage::Ask(self.on, ask), effects);
        effects.set_timer(Timer::Silence);
    }

    /// Sends the next query as soon as the rate limit allows.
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

    /// Sends a message to the server of the current connection.
    #[track_caller]
    fn send(&self, message: QueryMessage<M>, effects: &mut Effects<Self>) {
        let servers = &self.config.servers;
        if let Some(server) = servers.get(self.on.number as usize % servers.len().max(1)) {
            effects.send(*server, message);
        }
    }

    /// Moves to the next server. Connects at once if the current server has reported a change, else after a pause.
    fn leave(&mut self, effects: &mut Effects<Self>) {
        self.on = self.on.next();
        effects.cancel_timer(Timer::Silence);
        match (std::mem::take(&mut self.is_heard), self.is_paused()) {
            // The client is rate-limited, so the query is sent when `Timer::Refill` fires.
            (_, true) => {}
            (true, false) => self.ask(effects),
            (false, false) => effects.set_timer(Timer::Connect),
        }
    }
}

/// The changes to pass to [`Publisher::publish`](crate::balance::Publisher::publish), given all current instances of a
/// service.
///
/// Each incarnation is a separate host, so no state carries over from an earlier one. An instance that is
/// critical or in maintenance is down. One that is in maintenance or awaits its first check also has weight 0,
/// so it neither causes panic mode nor gets requests in it.
///
/// Adding a check starts a new incarnation, which moves the instance on a hash ring. [`changes_by_name`] does not.
pub fn changes(members: &Members, instances: &[Record]) -> Vec<Change> {
    changes_with(members, instances, |record| HostId(record.incarnation.0))
}

/// Like [`changes`], but identifies each host by [`host_id`]. An instance keeps its hashed keys and its state for as
/// long as it keeps its name.
pub fn changes_by_name(members: &Members, instances: &[Record]) -> Vec<Change> {
    changes_with(members, instances, host_id)
}

/// The id that [`changes_by_name`] gives an instance: the FNV-1a hash of its name.
pub fn host_id(record: &Record) -> HostId {
    let name = &record.instance.name;
    // No UTF-8 text contains the separator.
    let bytes = name.service.bytes().chain([0xFF]).chain(name.id.bytes());
    HostId(
        bytes
            .fold(0xCBF2_9CE4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01B3)),
    )
}

fn changes_with(members: &Members, instances: &[Record], id: fn(&Record) -> HostId) -> Vec<Change> {
    let host = |record: &Record| {
        let is_unchecked =
            record.checks.iter().any(|check| check.number == 0 && check.status == Status::Critical);
        let is_withheld = record.is_maintained || is_unchecked;
        Host::new(id(record).0, if is_withheld { 0 } else { record.instance.weight })
    };
    let hosts: Vec<Host> = instances.iter().map(host).collect();
    let health = hosts.iter().zip(instances).filter_map(|(host, record)| {
        let is_healthy = record.status() != Status::Critical;
        let was_healthy = members.get(host.id).is_none_or(|member| member.is_healthy);
        (is_healthy != was_healthy).then_some((host.id, is_healthy))
    });
    // List recoveries before failures. Otherwise all hosts could briefly appear to be down.
    let (recovered, failed): (Vec<_>, Vec<_>) = health.partition(|(_, is_healthy)| *is_healthy);
    let health =
        recovered.into_iter().chain(failed).map(|(host, is_healthy)| Change::Health { host, is_healthy });
    [Change::Hosts(hosts)].into_iter().chain(health).collect()
}
