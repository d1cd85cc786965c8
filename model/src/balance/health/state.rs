//! The state of a check.

use serde::{Deserialize, Serialize};

/// The health of an instance, and the result of one probe.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Status {
    /// The instance is healthy.
    Passing,
    /// The instance works, but needs attention.
    Warning,
    /// The instance does not work.
    Critical,
}

/// A recorded result.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Counted {
    /// The result.
    pub result: Status,
    /// The status of the instance after this result.
    pub status: Status,
}

/// The whole state. It keeps every result of the current registration instead of counters, and both the steps
/// and the claims read those results.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State {
    /// The latest registration that the check was notified of; 0 if there was none since its server started.
    pub incarnation: u8,
    /// The status of the instance; `None` if the instance is not registered.
    pub status: Option<Status>,
    /// The number of probes sent so far, over all registrations.
    pub sent: u8,
    /// Whether the last probe still awaits its result.
    pub is_awaited: bool,
    /// The results since the registration.
    pub results: Vec<Counted>,
    /// The flap count: how often the instance became critical since the last `Calm`.
    pub falls: u8,
    /// While the instance is critical, the length that `results` had when the instance became critical.
    pub critical_since: Option<u8>,
    /// Whether the check has requested the removal of this registration.
    pub is_reaped: bool,
}

impl State {
    /// Whether the last `count` results are all failures (if `are_failures`) or all successes.
    pub fn ends_in(&self, count: u8, are_failures: bool) -> bool {
        let fits = |counted: &&Counted| (counted.result == Status::Critical) == are_failures;
        self.results.iter().rev().take_while(fits).count() >= usize::from(count)
    }

    /// Whether the last `count` results are all failures.
    pub(super) fn ends_in_failures(&self, count: u8) -> bool {
        self.ends_in(count, true)
    }

    /// Whether the last `count` results are all successes.
    pub(super) fn ends_in_successes(&self, count: u8) -> bool {
        self.ends_in(count, false)
    }
}
