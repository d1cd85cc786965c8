//! The hosts, and the requests in flight.

use serde::Serialize;

/// What the registry says about a host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
#[non_exhaustive]
pub enum Listing {
    /// Its checks pass.
    #[default]
    Passing,
    /// Its agent is gone.
    AgentGone,
    /// Its own check fails.
    Failing,
}

/// The result of the balancer's own check.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Probe {
    /// No probe has finished yet.
    Pending,
    /// The host is well.
    Passing,
    /// The host refuses the probe, or answers with an error.
    Failing,
    /// The probe times out.
    Hung,
}

/// What the balancer knows about a host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Host {
    /// What the registry says.
    pub listing: Listing,
    /// The latest probe; `None` without active checks.
    pub probe: Option<Probe>,
    /// Whether it passes, or is a reserve while no host passes.
    pub is_healthy: bool,
    /// Whether its failures keep it out.
    pub is_ejected: bool,
    /// Its consecutive failures while it is up, capped at the threshold.
    pub failures: u8,
    /// Its latest attempt without an answer, unless it has succeeded or recovered since.
    pub last_failure: Option<Outcome>,
    /// Whether there was no room for its ejection in this tick.
    pub is_passed_over: bool,
    /// Always false. Stored traces have this field, and a replay compares whole states.
    pub is_only_slow: bool,
    /// Whether a probe has reported a failure, and none has passed since.
    pub is_sick: bool,
    /// The timeouts of probes for which its last answer keeps it a reserve.
    pub grace: u8,
}

impl Host {
    pub(super) fn has_failed_probe(&self) -> bool {
        matches!(self.probe, Some(Probe::Failing | Probe::Hung))
    }

    pub(super) fn has_failed_check(&self) -> bool {
        self.listing == Listing::Failing || self.has_failed_probe()
    }

    pub(super) fn is_passing(&self) -> bool {
        match self.probe {
            Some(probe) => probe == Probe::Passing && self.listing != Listing::Failing,
            None => self.listing == Listing::Passing,
        }
    }

    pub(super) fn is_up(&self) -> bool {
        self.is_healthy && !self.is_ejected
    }

    pub(super) fn is_answering(&self) -> bool {
        self.is_up() && self.last_failure.is_none()
    }

    pub(super) fn is_reserve(&self) -> bool {
        !self.has_failed_check() || (self.grace > 0 && self.listing != Listing::Failing)
    }

    pub(super) fn is_erring(&self) -> bool {
        self.is_up() && self.last_failure.is_some_and(Outcome::is_error_response)
    }

    pub(super) fn forgive(&mut self) {
        *self = Host { failures: 0, last_failure: None, is_passed_over: false, ..*self };
    }
}

/// The method of a request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Method {
    /// A read.
    Get,
    /// An idempotent write.
    Put,
    /// Any other write.
    Post,
}

/// How an attempt ends.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Outcome {
    /// The host answers 200.
    Answered,
    /// The host answers 500, which is final.
    Error,
    /// The host answers 503.
    Unavailable,
    /// The host answers 504.
    GatewayTimeout,
    /// The host refuses the connection.
    Refused,
    /// The host closes the connection.
    Closed,
    /// The network fails.
    Lost,
    /// The balancer stops waiting.
    TimedOut,
    /// The host declines the stream.
    Unprocessed,
    /// The proxy has no port left for a connection.
    ProxyFault,
    /// The client's body breaks.
    ClientFault,
    /// The client leaves after a long wait.
    ClientLeft,
}

impl Outcome {
    pub(super) fn is_error_response(self) -> bool {
        matches!(self, Outcome::Error | Outcome::Unavailable | Outcome::GatewayTimeout)
    }

    pub(super) fn is_unsent(self) -> bool {
        matches!(self, Outcome::Refused | Outcome::Unprocessed | Outcome::ProxyFault)
    }
}

/// A request with an attempt in flight.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub struct Request {
    /// Its method.
    pub method: Method,
    /// The host of the attempt.
    pub host: usize,
    /// The earlier attempts, in order.
    pub failed: Vec<(usize, Outcome)>,
    /// Whether the request had tried every host that was up.
    pub is_last_resort: bool,
    /// Whether the attempt is due for a copy, because its host is hung.
    pub is_recalled: bool,
}

impl Request {
    pub(super) fn last_outcome_on(&self, host: usize) -> Option<Outcome> {
        self.failed.iter().rfind(|(tried, _)| *tried == host).map(|(_, outcome)| *outcome)
    }

    pub(super) fn has_tried(&self, host: usize) -> bool {
        !matches!(self.last_outcome_on(host), None | Some(Outcome::Unprocessed))
    }

    /// The number of earlier attempts that a host may have executed.
    pub(super) fn executions(&self) -> usize {
        self.failed.iter().filter(|(_, outcome)| !outcome.is_unsent()).count()
    }
}

/// The state of the balancer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub struct State {
    /// The hosts, numbered from 0.
    pub hosts: Vec<Host>,
    /// The requests, in the order in which their current attempts began.
    pub running: Vec<Request>,
    /// The number of steps so far.
    pub steps: u8,
}

impl State {
    pub(super) fn hosts_where(&self, condition: impl Fn(usize, &Host) -> bool) -> Vec<usize> {
        (0..self.hosts.len()).filter(|id| condition(*id, &self.hosts[*id])).collect()
    }

    pub(super) fn ejected(&self) -> Option<usize> {
        self.hosts.iter().position(|host| host.is_ejected)
    }

    pub(super) fn up(&self) -> usize {
        self.hosts.iter().filter(|host| host.is_up()).count()
    }
}
