//! The state of the requests and of their retry budget.

use serde::{Deserialize, Serialize};

/// The cost of one retry. The budget is counted in hundredths of a retry.
pub(super) const RETRY_COST: u16 = 100;

/// A host, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Host(pub u8);

/// The status or outcome of an attempt.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Fate {
    /// The attempt is in flight.
    Running,
    /// The host has answered.
    Answered,
    /// The host could not be reached, so it has not executed anything.
    Unreached,
    /// The host failed after the request was sent.
    Broken,
    /// The attempt timed out.
    Late,
    /// The client no longer waits for the response.
    Abandoned,
}

/// One attempt.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Attempt {
    /// The host.
    pub host: Host,
    /// The attempt's status or outcome.
    pub fate: Fate,
}

/// The state of a request's client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub enum Client {
    /// The client has not sent the request yet.
    #[default]
    Absent,
    /// The client waits for a reply.
    Waiting,
    /// The client has received a host's response.
    Served,
    /// The client has received an error.
    Failed,
    /// The client has disconnected.
    Gone,
}

/// A request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Request {
    /// The state of the request's client.
    pub client: Client,
    /// Whether the request is idempotent, so that it may be executed twice.
    pub is_safe: bool,
    /// The request's attempts so far.
    pub tries: Vec<Attempt>,
}

impl Request {
    /// The host of the attempt in flight, if there is one.
    pub fn running(&self) -> Option<Host> {
        self.tries.last().filter(|last| last.fate == Fate::Running).map(|last| last.host)
    }

    /// The number of attempts that may have reached their host.
    pub(super) fn reached(&self) -> usize {
        self.tries.iter().filter(|attempt| attempt.fate != Fate::Unreached).count()
    }

    /// Whether the last attempt did not reach its host.
    pub(super) fn is_unreached(&self) -> bool {
        self.tries.last().is_some_and(|last| last.fate == Fate::Unreached)
    }

    /// Whether the request has been sent to `host`.
    pub fn has_tried(&self, host: Host) -> bool {
        self.tries.iter().any(|attempt| attempt.host == host)
    }
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The requests.
    pub requests: Vec<Request>,
    /// The remaining retry budget, in hundredths of a retry.
    pub left: u16,
}

impl State {
    /// The total number of retries: attempts beyond the first of each request.
    pub fn retries(&self) -> usize {
        self.requests.iter().map(|request| request.tries.len().saturating_sub(1)).sum()
    }

    /// The number of requests that have been sent to a host.
    pub fn sent(&self) -> usize {
        self.requests.iter().filter(|request| !request.tries.is_empty()).count()
    }
}
