//! Which server a host's agent calls, and when.
//!
//! A heartbeat waits for no disk, so it shows whether a server works. Any other request may take long, while its server answers heartbeats.

use std::collections::BTreeSet;

/// An agent sends this many heartbeats within its timeout.
const HEARTBEATS: u64 = 10;

/// After this many periods without a successful call, the host's sessions may be about to end. The rest of the timeout is a margin: a
/// server acknowledges heartbeats for a short time after it is cut off.
const LAPSE_PERIODS: u64 = 6;

/// A server answers within 7 s even without a quorum. A request that takes this long is considered lost.
pub(in crate::node) const RESPONSE_TIMEOUT_MS: u64 = 10_000;

/// What an agent's own calls have shown about the servers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct Route {
    pub(in crate::node) servers: usize,
    /// The server for the requests of clients: the last that was ready, or while that is silent, any that replies.
    pub preferred: usize,
    /// The time between two heartbeats.
    pub(in crate::node) period_ms: u64,
    /// The servers that have not answered their last call.
    pub(in crate::node) silent: BTreeSet<usize>,
    /// Whether the cluster may be about to report the host as failed, with no server able to say so.
    pub(in crate::node) has_lapsed: bool,
}

impl Route {
    /// The route before the first call.
    pub fn new(servers: usize) -> Route {
        Route {
            servers: servers.max(1),
            preferred: 0,
            period_ms: 0,
            silent: BTreeSet::new(),
            has_lapsed: false,
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Uplink {
    pub(super) route: Route,
    tick_ms: u64,
    /// The ticks between two heartbeats. A server has twice as long for its reply.
    period: u64,
    /// The server of the calls in flight, or of the next one.
    pub(super) target: usize,
    /// The calls that have failed in a row.
    failures: usize,
    /// The number of the last call.
    number: u64,
    /// The number of the heartbeat in flight.
    heartbeat: Option<u64>,
    /// The number of the inventory in flight, and its age in milliseconds.
    inventory: Option<(u64, u64)>,
    /// The ticks until the next heartbeat is due.
    pause: u64,
    /// The ticks since the first call after the server's last reply.
    silence: Option<u64>,
    /// The ticks until the route lapses; `None` before the first contact.
    lease: Option<u64>,
}

impl Uplink {
    pub(super) fn new(servers: usize, tick_ms: u32, timeout_ms: u64) -> Uplink {
        let tick_ms = u64::from(tick_ms.max(1));
        let period = (timeout_ms / tick_ms / HEARTBEATS).max(1);
        Uplink {
            route: Route { period_ms: period * tick_ms, ..Route::new(servers) },
            tick_ms,
            period,
            target: 0,
            failures: 0,
            number: 0,
            heartbeat: None,
            inventory: None,
            pause: 0,
            silence: None,
            lease: None,
        }
    }

    /// Whether every server has failed since the last success.
    pub(super) fn is_cut_off(&self) -> bool {
        self.failures >= self.route.servers
    }

    /// Returns the number of a call whose time is up.
    pub(super) fn tick(&mut self) -> Option<u64> {
        self.lease = self.lease.map(|ticks| ticks.saturating_sub(1));
        self.route.has_lapsed = self.lease == Some(0);

        self.pause = self.pause.saturating_sub(1);
        self.silence = self.silence.map(|ticks| ticks + 1);
        if self.silence >= Some(2 * self.period) {
            return Some(self.number);
        }

        let (number, age_ms) = self.inventory.as_mut()?;
        *age_ms += self.tick_ms;
        (*age_ms >= RESPONSE_TIMEOUT_MS).then_some(*number)
    }

    /// Begins a call with an inventory, unless any call is in flight. Returns its number.
    pub(super) fn begin_inventory(&mut self) -> Option<u64> {
        if self.heartbeat.is_some() || self.inventory.is_some() {
            return None;
        }

        self.inventory = Some((self.begin(), 0));
        Some(self.number)
    }

    /// Begins a heartbeat if one is due, and returns its number.
    pub(super) fn begin_heartbeat(&mut self) -> Option<u64> {
        if self.heartbeat.is_some() || self.pause > 0 {
            return None;
        }

        self.heartbeat = Some(self.begin());
        self.heartbeat
    }

    fn begin(&mut self) -> u64 {
        self.pause = self.period;
        self.silence.get_or_insert(0);
        self.number += 1;
        self.number
    }

    pub(super) fn inventory(&self) -> Option<u64> {
        self.inventory.map(|(number, _)| number)
    }

    pub(super) fn awaits(&self, number: u64) -> bool {
        [self.heartbeat, self.inventory()].contains(&Some(number))
    }

    /// Ends a call. An inventory also ends the heartbeat beside it, whose reply could have the old stamp.
    pub(super) fn succeed(&mut self, number: u64) {
        self.inventory.take_if(|(awaited, _)| *awaited == number);
        self.heartbeat = None;
        self.silence = None;
        self.pause = self.period;

        self.note_contact();
        self.failures = 0;
        self.route.preferred = self.target;
        self.route.silent.remove(&self.target);
    }

    /// Records that a server can tell the agent's clients what becomes of their sessions.
    pub(super) fn note_contact(&mut self) {
        self.lease = Some(LAPSE_PERIODS * self.period);
        self.route.has_lapsed = false;
    }

    /// Moves on to the next server: at once, or after a pause if all have had their turn.
    pub(super) fn fail(&mut self, has_replied: bool) {
        let route = &mut self.route;
        if has_replied {
            route.silent.remove(&self.target);
            if route.silent.contains(&route.preferred) {
                route.preferred = self.target;
            }
        } else {
            route.silent.insert(self.target);
        }

        self.heartbeat = None;
        self.inventory = None;
        self.silence = None;

        self.failures += 1;
        self.pause = if self.failures.is_multiple_of(self.route.servers) { self.period } else { 0 };
        self.target = (self.target + 1) % self.route.servers;
    }
}
