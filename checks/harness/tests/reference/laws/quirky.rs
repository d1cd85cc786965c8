//! A drawn machine with the traits that reductions find hard: messages that grow, a count of all deliveries, and a `Hash`
//! that omits a field.

use super::Drawn;
use super::build::{Notices, call, role};
use super::calls::{Call, Claimed};
use crate::case::{
    CLOSED, Case, Cause, Flag, MAX_TRUNCATED, Op, PHASES, connection_of, on_connection, written,
};
use proptest::prelude::*;
use proptest::sample::select;
use quorate::prelude::*;
use quorate::world::{Clock, DiskFaults};
use quorate_machine::{Connected, Connection};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// No message makes more hops, so that a search which ignores its limits still ends.
pub(super) const FUSE: u32 = 3_000;

pub(super) type Subject = Scope<Quirky, History>;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Quirks {
    /// A request in a phase above 0 sends a message that its receivers return this often, each time with a higher number.
    /// They do not change.
    pub(super) hops: u32,
    /// Whether each node counts the messages that it gets.
    pub(super) counts: bool,
    pub(super) unhashed: Option<Part>,
}

/// The part of a world whose `Hash` omits a field.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Part {
    Machine,
    Message,
    Ghost,
}

pub(super) fn quirks() -> impl Strategy<Value = Quirks> {
    let hops = select(&[0, 0, 0, 0, 2, 20, u32::MAX][..]);
    let unhashed = prop::option::weighted(0.2, select(&[Part::Machine, Part::Message, Part::Ghost][..]));
    (hops, prop::bool::weighted(0.15), unhashed).prop_map(|(hops, counts, unhashed)| Quirks {
        hops,
        counts,
        unhashed,
    })
}

/// Counts the inputs of all nodes, and interrupts the search at one of them.
#[derive(Default)]
pub(super) struct Meter {
    pub(super) inputs: AtomicU64,
    /// The most hops that a message has made.
    pub(super) hops: AtomicU32,
    pub(super) interrupts_at: Option<u64>,
    pub(super) interrupt: Arc<AtomicBool>,
}

/// The configuration of every node. It is no part of a state.
#[derive(Clone)]
pub(super) struct Config {
    case: Arc<Case>,
    quirks: Quirks,
    pub(super) meter: Arc<Meter>,
}

impl PartialEq for Config {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Config {}

impl Hash for Config {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Config")
    }
}

/// A flag that `Eq` compares, and that `Hash` may omit.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
pub(super) enum Mark {
    #[default]
    Clear,
    Hashed,
    Unhashed,
}

impl Hash for Mark {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (*self == Mark::Hashed).hash(hasher);
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Message {
    /// A message of the table. It is marked if its sender is in an odd phase.
    Plain(u8, Mark),
    Forward(u32),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Quirky {
    config: Config,
    id: NodeId,
    pub(super) phase: u8,
    pub(super) received: u32,
    /// Set by a marked message.
    pub(super) mark: Mark,
}

impl Quirky {
    fn mark_of(&self, part: Part, is_set: bool) -> Mark {
        match (is_set, self.config.quirks.unhashed == Some(part)) {
            (false, _) => Mark::Clear,
            (true, false) => Mark::Hashed,
            (true, true) => Mark::Unhashed,
        }
    }

    fn follow_table(&mut self, cause: Cause, effects: &mut Effects<Self>) {
        let case = Arc::clone(&self.config.case);
        let now = if case.has(Flag::Clock) { effects.now().as_secs() as u8 } else { 0 };
        let is_odd = self.phase % 2 == 1;

        for op in case.react(self.id.0.into(), &mut self.phase, cause, now, &mut || effects.choose(2) as u8) {
            match op {
                Op::Send { to, message } => {
                    effects.send(
                        NodeId(to as u16),
                        Message::Plain(message, self.mark_of(Part::Message, is_odd)),
                    );
                }
                Op::Write(write) => effects.persist(write),
                Op::Barrier => effects.barrier(),
                Op::Set(kind) => effects.set_timer(kind),
                Op::Cancel(kind) => effects.cancel_timer(kind),
                Op::Publish(notice) => effects.publish((notice, self.mark_of(Part::Ghost, is_odd))),
            }
        }
    }
}

impl Machine for Quirky {
    type Config = Config;
    type Message = Message;
    type Write = u8;
    type Durable = u8;
    type Request = ();
    type Response = ();
    type Notice = (u8, Mark);
    type TimerKind = u8;

    fn recover(config: &Config, id: NodeId, disk: &u8) -> Self {
        Quirky { config: config.clone(), id, phase: *disk, received: 0, mark: Mark::Clear }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Config { case, quirks, meter } = &self.config;
        let inputs = meter.inputs.fetch_add(1, Relaxed);
        if meter.interrupts_at == Some(inputs) {
            meter.interrupt.store(true, Relaxed);
        }

        let cause = match input {
            Input::Start => Cause::Start,
            Input::Timer(kind) => Cause::Timer(kind),
            Input::Request { .. } => {
                if self.phase > 0 && quirks.hops > 0 && case.nodes() > 1 {
                    effects.send(NodeId((self.id.0 + 1) % case.nodes() as u16), Message::Forward(0));
                }
                Cause::Request
            }
            Input::Message { from, message: Message::Forward(hops) } => {
                meter.hops.fetch_max(hops, Relaxed);
                if hops < quirks.hops.min(FUSE) {
                    effects.send(from, Message::Forward(hops + 1));
                }
                return;
            }
            Input::Message { from, message: Message::Plain(message, mark) } => {
                self.received += u32::from(quirks.counts);
                self.mark = self.mark.max(self.mark_of(Part::Machine, mark != Mark::Clear));
                Cause::Message { from: from.0.into(), message }
            }
        };
        self.follow_table(cause, effects);
    }

    fn persist(disk: &mut u8, write: &u8) {
        *disk = written(*disk, *write);
    }
}

impl Connected for Quirky {
    fn connection(message: &Message) -> Option<Connection> {
        let Message::Plain(message, _) = message else { return None };
        connection_of(*message).map(|number| Connection { client: NodeId(1), number: number.into() })
    }

    fn closed(connection: Connection) -> Message {
        Message::Plain(on_connection(CLOSED, connection.number as u8), Mark::Clear)
    }
}

/// The latest notice.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct History(pub(super) Option<(u8, Mark)>);

impl Ghost<Quirky> for History {
    fn observe(&mut self, _: NodeId, seen: &Observation<Quirky>) {
        if let Observation::Published(notice) = seen {
            self.0 = Some(*notice);
        }
    }
}

impl Describes<Quirky> for Notices {
    fn action(&self, _: NodeId, seen: &Observation<Quirky>) -> Option<u8> {
        let Observation::Published((notice, _)) = seen else { return None };
        Some(*notice)
    }
}

/// The scope of `drawn` with this machine. The caller follows a model, if the scope has that call.
pub(super) fn scope(drawn: &Drawn, quirks: Quirks, meter: Meter) -> Subject {
    let config = Config { case: Arc::new(drawn.machine()), quirks, meter: Arc::new(meter) };
    let mut scope = Subject::new("drawn", drawn.tables.len() as u16, config).repeats(0);
    for &call in &drawn.calls {
        if !matches!(call, Call::Config | Call::Ghost | Call::Following) {
            scope = call!(scope, call, drawn);
        }
    }
    scope
}

// The macro `call` uses the items below.

struct Setup;

impl Setup {
    fn of(_: &Case) -> Config {
        unreachable!("the scope has its configuration from the start")
    }
}

fn phase(world: &World<Quirky, History>, id: NodeId) -> Option<u8> {
    world.machine(id).map(|machine| machine.phase)
}

fn add_claim(claims: &mut Claims<Subject>, claimed: Claimed, forbidden: u8) {
    let is_reached = move |scope: &Subject, world: &World<Quirky, History>| {
        phase(world, NodeId(scope.replicas - 1)) == Some(forbidden)
    };

    match claimed {
        Claimed::Invariant => claims
            .named("state", "the forbidden phase is not reached")
            .always(move |scope, world| !is_reached(scope, world)),
        Claimed::Step => claims.named("step", "notice 1 is never published").every_step(|step| {
            !step.seen().iter().any(|seen| matches!(seen, Observation::Published((1, _))))
        }),
        Claimed::End => claims.named("end", "runs end in the forbidden phase").at_end(is_reached),
        Claimed::Liveness => claims.named("live", "the forbidden phase is reached").eventually(is_reached),
    };
}
