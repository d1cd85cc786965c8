//! The state of the requests, and of the retries that are left to them.

use serde::{Deserialize, Serialize};

/// A host, from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Host(pub u8);

/// How a try is going, or how it has ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Fate {
    /// The host has it.
    Running,
    /// The host has answered.
    Answered,
    /// The host could not be reached, so it has not executed anything.
    Unreached,
    /// The host failed after the request was sent.
    Broken,
    /// The host took too long.
    Late,
    /// Nobody waits for the answer any more.
    Abandoned,
}

/// One try.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Attempt {
    /// The host.
    pub host: Host,
    /// How it went.
    pub fate: Fate,
}

/// The client of a request, with its answer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub enum Client {
    /// It has not asked yet.
    #[default]
    Absent,
    /// It waits.
    Waiting,
    /// It has the answer of a host.
    Served,
    /// It was told that the request has failed.
    Failed,
    /// It has gone away.
    Gone,
}

/// A request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Request {
    /// Its client.
    pub client: Client,
    /// It may be executed twice.
    pub is_safe: bool,
    /// Its tries so far.
    pub tries: Vec<Attempt>,
}

impl Request {
    /// The last try, if its host still has it.
    pub fn running(&self) -> Option<Host> {
        self.tries.last().filter(|last| last.fate == Fate::Running).map(|last| last.host)
    }

    /// Whether it has gone to this host.
    pub fn has_tried(&self, host: Host) -> bool {
        self.tries.iter().any(|one| one.host == host)
    }
}

/// Everything there is.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The requests.
    pub requests: Vec<Request>,
    /// The retries that are left to all of them, in hundredths.
    pub left: u16,
}

impl State {
    /// The tries beyond the first of each request.
    pub fn retries(&self) -> usize {
        self.requests.iter().map(|request| request.tries.len().saturating_sub(1)).sum()
    }

    /// The requests that have gone to a host.
    pub fn sent(&self) -> usize {
        self.requests.iter().filter(|request| !request.tries.is_empty()).count()
    }
}

#[doc(hidden)]
pub use crate::renamed::balance_requests_state::*;
