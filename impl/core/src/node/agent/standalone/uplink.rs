//! Which server a host's agent calls, and when.
//!
//! The agent judges whether a server is alive by its replies to heartbeats, which never wait for a disk. A
//! call with an *inventory* (the host's services and checks) goes through the log, and may take much longer.
//! While the server answers heartbeats, the agent waits up to `INVENTORY_TIMEOUT_MS` for the reply to the
//! inventory. An update, which carries only changes, counts as an inventory here.

use std::collections::BTreeSet;

/// The number of heartbeats that an agent sends in one `HostConfig::timeout_ms`.
const HEARTBEATS: u64 = 10;

/// After this many heartbeat periods without a successful call, the agent assumes that the host's sessions
/// may be about to expire. The cluster marks the host as failed only after `HEARTBEATS` periods. The
/// difference is a safety margin, because a server still acknowledges heartbeats for a short time after it is
/// partitioned from the leader.
const LAPSE_PERIODS: u64 = 6;

/// How long the agent and its server wait for an inventory (the host's services and checks) to be committed
/// to the log. One commit can take four disk syncs, each of which may be slow. If commits took longer than
/// this timeout, the agent would resend its inventory for ever.
pub const INVENTORY_TIMEOUT_MS: u64 = 15_000;

/// A host agent's view of the servers, based on the results of its own calls.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct Route {
    pub(in crate::node) servers: usize,
    /// The index of the server to which client requests are forwarded. It is the last server that handled a
    /// call successfully. If that server stops answering, any server that replies takes its place.
    pub preferred: usize,
    /// The time between two heartbeats.
    pub(in crate::node) period_ms: u64,
    /// The indexes of the unresponsive servers. A server is added when a call from this agent gets no reply,
    /// and removed when the server next replies.
    pub(in crate::node) silent: BTreeSet<usize>,
    /// Whether the agent has been out of contact with all servers for so long that the cluster may have
    /// marked the host as failed, without the agent knowing.
    pub(in crate::node) has_lapsed: bool,
}

impl Route {
    /// The initial view of the servers: server 0 is preferred, and no server has failed.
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
    /// The number of ticks between two heartbeats. A server that does not reply within two periods counts as
    /// failed.
    period: u64,
    /// The index of the server that the agent is calling, or will call next.
    pub(super) target: usize,
    /// The number of consecutive failed calls.
    failures: usize,
    /// The sequence number of the most recent call.
    number: u64,
    /// The sequence number of the heartbeat in flight.
    heartbeat: Option<u64>,
    /// The sequence number of the call in flight that carries an inventory, and that call's age in
    /// milliseconds.
    inventory: Option<(u64, u64)>,
    /// The ticks until the next heartbeat is due.
    pause: u64,
    /// How many ticks the agent has waited without getting a reply from the server; `None` if it is not
    /// waiting for one.
    silence: Option<u64>,
    /// The number of ticks until the agent must assume that the cluster may have marked the host as failed
    /// (`Route::has_lapsed`). It is `None` before the first contact with a server.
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

    pub(super) fn set_servers(&mut self, servers: usize) {
        let servers = servers.max(1);
        self.route.servers = servers;
        self.route.silent.retain(|server| *server < servers);
        self.route.preferred %= servers;
        self.target %= servers;
    }

    /// Whether a call to each of the servers has failed since the last successful call.
    pub(super) fn is_cut_off(&self) -> bool {
        self.failures >= self.route.servers
    }

    /// Whether the next heartbeat only tests the connection, without restarting the host's failure timer in
    /// the cluster.
    ///
    /// If an agent's requests arrive but the replies are lost, the agent cannot report failed checks, because
    /// each update needs a version number from an earlier reply. The cluster must then mark the host as
    /// failed, or the catalog would keep showing outdated results. So once calls to all servers have failed,
    /// the agent sends only test heartbeats to an unresponsive server, until that server replies.
    pub(super) fn must_test_connection(&self) -> bool {
        self.is_cut_off() && self.route.silent.contains(&self.target)
    }

    /// Records that the server has answered a heartbeat that only tested the connection. A real heartbeat
    /// follows at once.
    pub(super) fn pass_test(&mut self) {
        self.route.silent.remove(&self.target);
        self.heartbeat = None;
        self.silence = None;
        self.pause = 0;
    }

    /// Advances the timers by one tick. Returns the sequence number of a call that has timed out, if there is
    /// one.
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
        (*age_ms >= INVENTORY_TIMEOUT_MS).then_some(*number)
    }

    /// Begins a call that sends the host's services and checks, and returns the call's sequence number.
    /// Returns `None` if another call is in flight.
    pub(super) fn begin_inventory(&mut self) -> Option<u64> {
        if self.heartbeat.is_some() || self.inventory.is_some() {
            return None;
        }

        self.inventory = Some((self.begin(), 0));
        Some(self.number)
    }

    /// Begins a heartbeat if one is due, and returns its sequence number.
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

    /// Records that a call has succeeded. If the call updated the host's records, any heartbeat in flight is
    /// abandoned, because its reply could carry the records' version from before the update.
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

    /// Records that a server has replied, and restarts the countdown after which the agent fails its clients'
    /// forwarded reads (`Route::has_lapsed`). Failing those reads warns lock holders that their sessions may
    /// expire. No such warning is needed while the clients can ask a server.
    pub(super) fn note_contact(&mut self) {
        self.lease = Some(LAPSE_PERIODS * self.period);
        self.route.has_lapsed = false;
    }

    /// Records a failed call, and switches to the next server. The next call starts at once, or after one
    /// heartbeat period if every server has just been tried.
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
