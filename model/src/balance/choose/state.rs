//! The state of a balancer: the hosts' status in its snapshots, and the progress of each request.

use serde::{Deserialize, Serialize};

/// A host, from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Host(pub u8);

/// One host in a snapshot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct HostStatus {
    /// Its health checks pass.
    pub is_healthy: bool,
    /// It finishes its requests and gets no new ones.
    pub is_draining: bool,
    /// The ticks until an ejected host is admitted again; 0 if it is not ejected.
    pub ejected: u8,
    /// The ticks since it was last admitted, up to the length of the slow start; 0 while it is down.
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
    /// Its weight in the snapshot, smaller during its slow start.
    pub weight: u8,
    /// Its requests in flight, once they were read.
    pub load: Option<i8>,
}

/// The progress of a request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request {
    /// It has not begun.
    Waiting,
    /// It compares hosts.
    Comparing(Vec<Candidate>),
    /// There was no host for it.
    Refused,
    /// It has chosen a host, but is not counted as in flight yet.
    Chosen(Host),
    /// Its host serves it.
    Running(Host),
    /// Its host has answered or failed, or its client has gone away.
    Over,
    /// It was cancelled while its host served it.
    Cancelled,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The snapshot that was published last.
    pub newest: Vec<HostStatus>,
    /// The snapshot before `newest`.
    pub previous: Vec<HostStatus>,
    /// The version of the newest snapshot is published, so that no pick begins with the previous one.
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

#[doc(hidden)]
pub use crate::renamed::balance_choose_state::*;
