//! The state and the actions of the model.

use quorate_flat::Map;
use serde::{Deserialize, Serialize};

/// A server, numbered from 0.
pub type Server = u16;

/// Names a timer, such as that of one session.
pub type Key = u64;

/// A position in the log, from 1. Positions may be skipped, and the parts of a transaction share one.
pub type Position = u64;

/// An entry of the log. An entry without effect is omitted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Entry {
    /// A timer starts or restarts, with this timeout in ticks: a session is opened or resumed.
    Start(Key, u64),
    /// A timer is cancelled: a client closes its session.
    Cancel(Key),
    /// A proposed expiry takes effect.
    Expire(Key),
    /// A server begins a term.
    Lead(Server),
    /// A change of the membership ends the term.
    Seal,
}

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Action {
    /// An entry is appended to the log.
    Order(Position, Entry),
    /// A server that has applied the log up to this position, its own `Lead` included, starts every timer anew.
    TakeOver(Server, Position),
    /// A leader applies the log up to this position.
    Apply(Server, Position),
    /// A leader crashes, or learns that its term is over.
    StepDown(Server),
    /// A leader's clock ticks.
    Tick(Server),
    /// A heartbeat reaches a leader.
    Hear(Server, Key),
    /// A leader proposes an expiry.
    Propose(Server, Key),
    /// A leader has no room for proposals, and leaves the expiries that are due to its next tick.
    Defer(Server),
    /// A leader answers a query: the timer has this many whole ticks left. Unlike a heartbeat, a query restarts nothing.
    Query(Server, Key, u64),
}

/// A running timer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Timer {
    /// The position of its newest `Start`.
    pub(super) since: Position,
    pub(super) timeout: u64,
    /// The ticks since the last heartbeat.
    pub(super) quiet: u64,
}

impl Timer {
    /// The first tick may come just after the heartbeat, so it does not count.
    pub(super) fn is_due(&self) -> bool {
        self.quiet > self.timeout
    }

    /// The ticks that pass before the one at which it is due.
    pub(super) fn remaining(&self) -> u64 {
        self.timeout.saturating_sub(self.quiet)
    }
}

/// A server that considers itself the leader.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Leader {
    /// The position of its `Lead`.
    pub(super) term: Position,
    pub(super) applied: Position,
    /// The timers whose expiry it has not proposed.
    pub(super) timers: Map<Key, Timer>,
}

/// A proposed expiry. A later term, or a later start of its timer, voids it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Proposal {
    pub(super) key: Key,
    pub(super) term: Position,
    pub(super) since: Position,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State {
    pub(super) log: Vec<(Position, Entry)>,
    /// The position of the newest `Lead` or `Seal`.
    pub(super) term: Position,
    /// The timers that run at the end of the log. Their ticks are those of the newest term, and only claims read them.
    pub(super) running: Map<Key, Timer>,
    pub(super) leaders: Map<Server, Leader>,
    /// Sorted.
    pub(super) proposed: Vec<Proposal>,
    /// Each timer as it was when it last expired.
    pub(super) expired: Map<Key, Timer>,
}

impl State {
    /// Whether the server has taken over, and not stepped down.
    pub fn leads(&self, server: Server) -> bool {
        self.leaders.contains_key(&server)
    }

    /// Whether the server leads, and has entries to apply up to this position.
    pub fn lags(&self, server: Server, upto: Position) -> bool {
        self.leaders.get(&server).is_some_and(|leader| self.between(leader.applied, upto).next().is_some())
    }

    /// Whether the server counts ticks for this timer, and has not proposed its expiry.
    pub fn is_timing(&self, server: Server, key: Key) -> bool {
        self.timer(server, key).is_some()
    }

    /// A timer whose expiry the server must propose or defer before its next tick.
    pub fn due(&self, server: Server) -> Option<Key> {
        let timers = &self.leaders.get(&server)?.timers;
        timers.iter().find(|(_, timer)| timer.is_due()).map(|(key, _)| *key)
    }

    pub(super) fn timer(&self, server: Server, key: Key) -> Option<&Timer> {
        self.leaders.get(&server)?.timers.get(&key)
    }

    pub(super) fn end(&self) -> Position {
        self.log.last().map_or(0, |(position, _)| *position)
    }

    /// The entries after the position `after`, up to and including `upto`.
    pub(super) fn between(&self, after: Position, upto: Position) -> impl Iterator<Item = (Position, Entry)> {
        self.log.iter().copied().filter(move |(position, _)| after < *position && *position <= upto)
    }

    /// The newest term of the server up to this position.
    pub(super) fn term_of(&self, server: Server, upto: Position) -> Option<Position> {
        let own = self.between(0, upto).filter(|(_, entry)| *entry == Entry::Lead(server));
        own.last().map(|(position, _)| position)
    }
}
