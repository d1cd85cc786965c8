//! The state of a balancer: the hosts' status in its snapshots, and the progress of each request.

use serde::{Deserialize, Serialize};

/// A host, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Host(pub u8);

impl Host {
    /// The host's index in every per-host vector.
    pub(super) fn index(self) -> usize {
        self.0.into()
    }
}

/// One host in a snapshot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct HostStatus {
    /// Whether the host's health checks pass.
    pub is_healthy: bool,
    /// Whether the host is draining: it finishes its requests and gets no new ones.
    pub is_draining: bool,
    /// The ticks until an ejected host is admitted again; 0 if it is not ejected.
    pub ejected: u8,
    /// The host's progress in slow start: the ticks since its last admission, capped at the length of slow
    /// start. 0 while the host is down.
    pub warmth: u8,
}

impl HostStatus {
    /// Whether the host is healthy and not ejected.
    pub fn is_up(&self) -> bool {
        self.is_healthy && self.ejected == 0
    }
}

/// A host that a pick considers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Candidate {
    /// The host.
    pub host: Host,
    /// The host's weight in the snapshot, reduced during slow start.
    pub weight: u8,
    /// The host's number of requests in flight; `None` until the pick has read it.
    pub load: Option<i8>,
}

/// The progress of a request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request {
    /// The request has not begun.
    Waiting,
    /// The request is comparing these hosts.
    Comparing(Vec<Candidate>),
    /// The request was refused, because no host was eligible.
    Refused,
    /// The request has chosen this host, but is not counted as in flight yet.
    Chosen(Host),
    /// The request is in flight at this host.
    Running(Host),
    /// The request has ended: its host answered or failed, or its client disconnected.
    Over,
    /// The request was cancelled while it was in flight.
    Cancelled,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The snapshot that was published last.
    pub newest: Vec<HostStatus>,
    /// The snapshot before `newest`.
    pub previous: Vec<HostStatus>,
    /// Whether the newest snapshot's version number is published. If so, no new pick takes the previous
    /// snapshot.
    pub is_announced: bool,
    /// Each host's in-flight counter.
    pub in_flight: Vec<i8>,
    /// Each host's consecutive failures, capped at the ejection threshold.
    pub failures: Vec<u8>,
    /// The requests.
    pub requests: Vec<Request>,
    /// How often the health of a host may still change.
    pub changes: u8,
    /// How often the clock may still tick.
    pub ticks: u8,
}
