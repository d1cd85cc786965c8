//! Decides to which server a host's agent forwards a client's request, and how long it waits for the reply.

use crate::node::agent::standalone::Route;

/// The time after which a request to a server is considered lost. It exceeds the 7 s within which a server
/// answers even without a quorum.
const RESPONSE_TIMEOUT_MS: u64 = 10_000;

/// Limits retries after a server replies that it has no quorum. The agent tries the next server only if that
/// reply arrives within this period. For a blocking query, the period begins when the query's `wait` ends.
/// For any other request, it begins with the first attempt.
const RETRY_PERIOD_MS: u64 = 5_000;

/// What an agent must know about a request to forward it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum RequestKind {
    /// A write, which must not take effect twice.
    Write,
    /// A read that needs a quorum.
    Read,
    /// Any other request that may be repeated, such as a stale read or the renewal of a session.
    Repeatable,
}

/// What to do with a forwarded request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Next {
    /// Keep waiting for the current attempt.
    Wait,
    /// Abandon the current attempt, and begin a new attempt at [`Forwarding::server`].
    Attempt,
    /// Give the client an error.
    Fail,
}

/// The forwarding state of one request. It tries the servers in round-robin order, starting with the
/// preferred server. A write is sent at most once.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Forwarding {
    kind: RequestKind,
    route: Route,
    started_at: u64,
    /// The time at which a blocking query's wait ends.
    blocks_until: u64,
    server: usize,
    /// The time at which the current attempt began. `sent_at` is the time at which that attempt got a
    /// connection.
    attempted_at: u64,
    sent_at: Option<u64>,
    failures: usize,
}

impl Forwarding {
    /// Begins the first attempt of a request that may block for `wait_ms`.
    pub fn new(kind: RequestKind, wait_ms: u64, route: &Route, now: u64) -> Forwarding {
        Forwarding {
            kind,
            route: route.clone(),
            started_at: now,
            blocks_until: now + wait_ms,
            server: route.preferred,
            attempted_at: now,
            sent_at: None,
            failures: 0,
        }
    }

    /// The index of the current attempt's server.
    pub fn server(&self) -> usize {
        self.server
    }

    /// The `wait` to send with the current attempt: what was left of the client's `wait` when the attempt
    /// began.
    pub fn wait_ms(&self) -> u64 {
        self.blocks_until.saturating_sub(self.attempted_at)
    }

    /// Records that the current attempt has a connection. From now on, the server may have received the
    /// request.
    pub fn sent(&mut self, now: u64) {
        self.sent_at = Some(now);
    }

    /// Whether the request is a write that a server may have received.
    pub fn may_take_effect(&self) -> bool {
        self.kind == RequestKind::Write && self.sent_at.is_some()
    }

    /// The time at which the current attempt times out, unless the agent's view of the servers (its `Route`)
    /// changes first.
    pub fn deadline(&self) -> u64 {
        self.attempt_deadline().min(self.lapse_deadline())
    }

    /// The time at which a read fails because the agent has lost contact with all servers. There is no such
    /// deadline until the outage has lasted so long that the host's sessions may expire. Reads must then
    /// fail, because a lock holder watches its key with a blocking read, and needs a warning before it loses
    /// the lock. Every read still gets one heartbeat period from its start, in case the servers have just
    /// come back.
    fn lapse_deadline(&self) -> u64 {
        if self.kind == RequestKind::Read && self.route.has_lapsed {
            self.started_at + self.route.period_ms
        } else {
            u64::MAX
        }
    }

    fn attempt_deadline(&self) -> u64 {
        // This server did not answer the agent's last call. Try it anyway, since it may have recovered, but
        // wait for at most two heartbeat periods.
        if self.route.silent.contains(&self.server) {
            return self.attempted_at + RESPONSE_TIMEOUT_MS.min(2 * self.route.period_ms);
        }

        // A server adds up to 6 % of jitter to the wait time.
        let wait_ms = self.wait_ms() + self.wait_ms() / 16;
        self.sent_at.unwrap_or(self.attempted_at) + wait_ms + RESPONSE_TIMEOUT_MS
    }

    /// Decides whether to keep waiting, try another server or fail. Call it whenever the agent's `Route`
    /// changes, and at the deadline.
    pub fn poll(&mut self, route: &Route, now: u64) -> Next {
        let has_moved = route.preferred != self.route.preferred;
        self.route.clone_from(route);

        let may_move =
            self.kind != RequestKind::Write && self.attempted_at < self.blocks_until + RESPONSE_TIMEOUT_MS;
        if now >= self.lapse_deadline() {
            Next::Fail
        } else if has_moved && may_move {
            self.failures = 0;
            self.attempt(route.preferred, now)
        } else if now >= self.attempt_deadline() {
            self.failed(false, now)
        } else {
            Next::Wait
        }
    }

    /// Ends a failed attempt, and decides whether to try the next server. `has_replied` is true if the server
    /// replied that it has no quorum, and false if the connection failed or timed out.
    pub fn failed(&mut self, has_replied: bool, now: u64) -> Next {
        self.failures += 1;

        let is_late = has_replied && now > self.blocks_until + RETRY_PERIOD_MS;
        if self.may_take_effect() || is_late || self.failures >= self.route.servers {
            return Next::Fail;
        }
        self.attempt((self.server + 1) % self.route.servers, now)
    }

    fn attempt(&mut self, server: usize, now: u64) -> Next {
        self.server = server;
        self.attempted_at = now;
        self.sent_at = None;
        Next::Attempt
    }
}
