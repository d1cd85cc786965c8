//! The hosts, and the attempts in flight.

use serde::Serialize;

/// A kind of request. Each has one URL.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Request {
    /// Every host answers 200 at once.
    Quick,
    /// Every host answers 500 at once.
    Bad,
    /// A GET that needs a worker.
    Read,
    /// A POST that needs a worker.
    Write,
}

/// What the balancer knows about a host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Host {
    /// Whether its failures keep it out.
    pub is_ejected: bool,
    /// Whether a probe has timed out since its last answer.
    pub is_hung: bool,
    /// Its strikes since its last answer.
    pub strikes: u8,
    /// Whether no attempt that began after its last strike has succeeded.
    pub is_in_burst: bool,
    /// Always `None`. Stored traces have this field, and a replay compares whole states.
    pub failing_url: Option<Request>,
}

/// An attempt that has a worker, or waits for one.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub struct Attempt {
    /// Its request.
    pub request: Request,
    /// Its host.
    pub host: usize,
    /// Whether it is a copy, or has one.
    pub is_copied: bool,
}

/// The state of the balancer and its hosts.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct State {
    /// The hosts, numbered from 0.
    pub hosts: Vec<Host>,
    /// The attempts in flight, oldest first.
    pub running: Vec<Attempt>,
    /// The retries and copies so far.
    pub repeats: u8,
    /// Whether a request has failed or a probe has timed out.
    pub has_failed: bool,
    /// Whether the latest request was for the bad URL.
    pub was_last_bad: bool,
    /// The requests for the bad URL that did not directly follow another.
    pub bad_bursts: u8,
    /// The number of steps so far.
    pub steps: u8,
}

impl State {
    pub(super) fn ejected(&self) -> Option<usize> {
        self.hosts.iter().position(|host| host.is_ejected)
    }

    pub(super) fn is_busy(&self, host: usize) -> bool {
        self.running.iter().any(|attempt| attempt.host == host)
    }

    pub(super) fn is_up(&self, host: usize) -> bool {
        !self.hosts[host].is_ejected && !self.hosts[host].is_hung
    }
}
