//! Which server a host's agent calls, and when. One call is in flight at a time.

/// What an agent's own calls have shown about the servers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct Route {
    pub(in crate::node) servers: usize,
    /// The server for the requests of clients: the last that was ready, or while that is silent, any that replies.
    pub preferred: usize,
}

impl Route {
    /// The route before the first call.
    pub fn new(servers: usize) -> Route {
        Route { servers: servers.max(1), preferred: 0 }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Uplink {
    pub(super) route: Route,
    /// The ticks between two heartbeats. A server has twice as long for its reply.
    period: u64,
    /// The server of the call in flight, or of the next one.
    pub(super) target: usize,
    is_preferred_silent: bool,
    /// The calls that have failed in a row.
    failures: usize,
    /// The number of the last call.
    number: u64,
    is_calling: bool,
    /// The ticks until the call in flight fails, or until the next is due.
    ticks_left: u64,
}

impl Uplink {
    pub(super) fn new(servers: usize, period: u64) -> Uplink {
        Uplink {
            route: Route::new(servers),
            period: period.max(1),
            target: 0,
            is_preferred_silent: false,
            failures: 0,
            number: 0,
            is_calling: false,
            ticks_left: 0,
        }
    }

    /// Whether every server has failed since the last success.
    pub(super) fn is_cut_off(&self) -> bool {
        self.failures >= self.route.servers
    }

    /// Returns the number of the call in flight, if its time is up.
    pub(super) fn tick(&mut self) -> Option<u64> {
        self.ticks_left = self.ticks_left.saturating_sub(1);
        (self.is_calling && self.ticks_left == 0).then_some(self.number)
    }

    /// Begins a call if one is due, and returns its number. A change does not wait for the next heartbeat.
    pub(super) fn begin(&mut self, has_change: bool) -> Option<u64> {
        if self.is_calling || (self.ticks_left > 0 && !has_change) {
            return None;
        }

        self.is_calling = true;
        self.ticks_left = 2 * self.period;
        self.number += 1;
        Some(self.number)
    }

    pub(super) fn awaits(&self, number: u64) -> bool {
        self.is_calling && number == self.number
    }

    pub(super) fn succeed(&mut self) {
        self.is_calling = false;
        self.ticks_left = self.period;
        self.failures = 0;
        self.route.preferred = self.target;
        self.is_preferred_silent = false;
    }

    /// Moves on to the next server: at once, or after a pause if all have had their turn.
    pub(super) fn fail(&mut self, has_replied: bool) {
        if self.target == self.route.preferred || (self.is_preferred_silent && has_replied) {
            self.route.preferred = self.target;
            self.is_preferred_silent = !has_replied;
        }

        self.is_calling = false;
        self.failures += 1;
        self.ticks_left = if self.failures.is_multiple_of(self.route.servers) { self.period } else { 0 };
        self.target = (self.target + 1) % self.route.servers;
    }
}
