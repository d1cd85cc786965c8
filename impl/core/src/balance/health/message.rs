//! The words between a health check, its instance, and the server that has it.

use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// The instance that is checked, as the other party of the probes.
pub const INSTANCE: NodeId = NodeId(1);

/// One registration of an instance. A later one has a greater number, for example its place in the log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Incarnation(pub u64);

/// The health of an instance, and the result of one probe.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Status {
    /// It is well.
    Passing,
    /// It works, and somebody should look at it.
    Warning,
    /// It does not work. It gets no requests.
    Critical,
}

/// The way in which a check learns about its instance.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Source {
    /// It probes the instance, by HTTP, TCP or gRPC: the shell knows how.
    Probes,
    /// The instance reports by itself, before a time is over. A report is taken at its word: thresholds do not apply.
    Reports,
}

/// The settings of a check. A threshold of 0 counts as 1.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// Where results come from.
    pub source: Source,
    /// Failures in a row after which an instance is critical.
    pub failures: u8,
    /// Failures in a row after which an instance that was passing is in warning. Not less than `failures`: never.
    pub warnings: u8,
    /// Good results in a row after which an instance is no longer critical.
    pub successes: u8,
    /// An instance that has become critical so often is held there until it has not failed for `calm_ms`. 0: never.
    pub falls: u8,
    /// The time between two probes.
    pub interval_ms: u32,
    /// The time that a probe may take; with [`Source::Reports`], the time in which the next report must come.
    pub timeout_ms: u32,
    /// The time without a failure after which earlier falls are forgotten.
    pub calm_ms: u32,
    /// The time after which an instance that stays critical is to be removed. 0: it stays.
    pub reap_ms: u32,
}

impl Default for Config {
    /// A probe every 10 seconds, which may take 5. Two failures, or two good results, decide, and a single failure changes nothing.
    fn default() -> Config {
        Config {
            source: Source::Probes,
            failures: 2,
            warnings: 2,
            successes: 2,
            falls: 3,
            interval_ms: 10_000,
            timeout_ms: 5_000,
            calm_ms: 60_000,
            reap_ms: 0,
        }
    }
}

/// Names a probe. A later one has a greater number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Probe(pub u64);

/// A message between the check and its instance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ProbeMessage {
    /// To the instance.
    Probe(Probe),
    /// The result of this probe. The shell makes one of whatever it got: a response, or a refused connection.
    Answer(Probe, Status),
}

/// News for the check.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum HealthRequest {
    /// The registry has the instance. A check is told so when it begins, also after a restart of its server, at every later
    /// registration, and whenever the registry has another status. If that is not what the check knows, it says again what it
    /// knows: a report of an earlier life may have arrived late. Otherwise, to be told twice changes nothing.
    ///
    /// A check that begins knows of no registration that has ended. So its first order has to say what the registry has now, and
    /// no earlier order may follow it.
    Registered {
        /// The registration.
        incarnation: Incarnation,
        /// The status that the registry has.
        status: Status,
        /// Greater than the number of any probe in an earlier life of this server: the time in milliseconds will do.
        probe: u64,
    },
    /// The registry no longer has the instance.
    Removed(Incarnation),
    /// The instance has reported. This is answered.
    Report(Incarnation, Status),
}

/// The answer to a report.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ReportReply {
    /// It counts.
    Counted,
    /// There is no such registration, or its check does not wait for reports.
    Unknown,
}

/// An announcement of the check.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice {
    /// A result has counted. `None`: the instance was silent for too long.
    Counted(Option<Status>),
    /// The instance has another status now, which the registry should have.
    Became {
        /// The registration.
        incarnation: Incarnation,
        /// The status.
        status: Status,
    },
    /// Earlier falls are forgotten.
    Calm,
    /// The instance was critical for the whole time: the registry should remove this registration.
    Reap(Incarnation),
}

/// The timers. [`Health::delay_ms`](super::Health::delay_ms) says how long each runs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// The next probe is due.
    Next,
    /// The probe has taken too long, or a report did not come in time.
    Deadline,
    /// The instance has not failed for a while.
    Calm,
    /// The instance was critical for too long.
    Reap,
}
