//! The words between a balancer and its user: hosts, changes, outcomes and the configuration.

use super::error::Invalid;
use serde::{Deserialize, Serialize};

/// The number of a host. The user knows its address.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct HostId(pub u64);

/// A configured host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Host {
    /// Its number.
    pub id: HostId,
    /// Its share of the requests, relative to the other hosts. 0: none.
    pub weight: u32,
    /// The place where it stands, such as a data centre: any number. Only [`Config::near`] uses it.
    pub zone: u32,
}

impl Host {
    /// A host with this number and weight, in zone 0.
    pub fn new(id: u64, weight: u32) -> Host {
        Host { id: HostId(id), weight, zone: 0 }
    }
}

/// Something new about the hosts.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Change {
    /// These hosts are configured, and no others. Hosts that were there before keep their health, their ejection, their
    /// slow start and their counters. New ones are healthy.
    Hosts(Vec<Host>),
    /// The health checks of a host have a new result.
    Health {
        /// The host.
        host: HostId,
        /// Its checks pass.
        is_healthy: bool,
    },
    /// A host gets no new requests, or gets them again. Requests in flight are not concerned.
    Drain {
        /// The host.
        host: HostId,
        /// It gets none.
        is_draining: bool,
    },
    /// One tick of the user's clock: slow starts go on, and ejected hosts come nearer to their return.
    Tick {
        /// The hosts that failed as many requests in a row as [`Ejection::failures`] says, in the order of their
        /// numbers.
        failing: Vec<HostId>,
    },
}

/// The end of a request, as far as it concerns the host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// The host answered in time.
    Answered,
    /// The host refused the connection, broke it, or answered with an error that is its own.
    Failed,
    /// The host did not answer within the request's deadline.
    Late,
    /// The client went away before the host answered: perhaps because the host was slow.
    Abandoned,
    /// The answer was no longer needed, for a reason that says nothing about the host.
    Cancelled,
}

/// How a request finds its host among the eligible ones. The example `policies` compares the times that clients wait.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Policy {
    /// By chance, in proportion to the weights. Reads no load.
    Random,
    /// Each in turn; weights do not count, except that 0 means never.
    RoundRobin,
    /// Each in turn, as often as its weight says, and spread over the cycle. Every cycle gives exactly the weights.
    /// Within a very long cycle a host may be a few requests ahead of its share: 5.3 for the weights 1 to 1,000.
    SmoothRoundRobin,
    /// The host with the fewest requests for its weight. It compares all hosts up to [`Policy::EXACT`] of them, and
    /// beyond that [`Policy::SAMPLE`] that are drawn by chance, and then says [`Why::Sampled`](super::PickReason::Sampled).
    LeastRequests,
    /// The one with fewer requests for its weight, of two that are drawn by chance.
    TwoChoices,
    /// As [`Policy::TwoChoices`], by requests times latency. A slow answer counts at once, and is forgotten slowly. A host of little
    /// weight gets less than its share while the others have little to do.
    PeakEwma {
        /// The milliseconds after which an old latency counts half.
        decay_ms: u32,
    },
    /// The same host for the same key, as long as it is not too busy; then the next one on a ring.
    Hash {
        /// The points of each host on the ring. More spread the keys more evenly, and cost 16 bytes each.
        points: u32,
        /// The most requests that a host may have, in percent of its share of all requests in flight: 100 or more.
        bound: u32,
    },
}

impl Policy {
    /// The most hosts of which [`Policy::LeastRequests`] finds the least loaded one.
    pub const EXACT: usize = 64;
    /// The hosts that it compares if there are more.
    pub const SAMPLE: usize = 5;
    /// The hosts of which a retry finds the least loaded one, if its policy gives one that has failed.
    pub const OTHERS: usize = 8;
    /// The most points of a host on the ring of [`Policy::Hash`].
    pub const MAX_POINTS: u32 = 4_096;
}

/// The reaction while too many hosts are down for the others to carry the load.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Panic {
    /// Requests go to all hosts, also to those that are down: a check may be wrong, an overload is certain.
    Spread,
    /// Requests are refused.
    Refuse,
}

/// When a host is ejected because of the requests that it failed.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Ejection {
    /// The failures in a row: errors, late answers and abandoned requests.
    pub failures: u32,
    /// The ticks until it returns.
    pub ticks: u32,
    /// The most hosts that may be ejected at a time, in percent of all, rounded down.
    pub percent: u32,
}

/// The budget of retries, which all requests share. When a whole service fails, retries without a bound multiply its load.
///
/// Each request earns a part of a retry, and a retry costs a whole one. So at any time there have been at most `burst` retries
/// since the start, and that part for each request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Retries {
    /// The retries that are there at the start, and the most that are kept. 0: one is kept.
    pub burst: u32,
    /// The part of a retry that each request earns, in percent.
    pub percent: u32,
}

impl Retries {
    /// The retries at the start, in hundredths.
    pub fn first(self) -> u64 {
        u64::from(self.burst) * 100
    }

    /// Adds what so many requests have earned to what is `left`, in hundredths.
    pub fn earn(self, left: u64, requests: u64) -> u64 {
        let earned = requests.saturating_mul(self.percent.into());
        left.saturating_add(earned).min(u64::from(self.burst.max(1)) * 100)
    }

    /// Adds what so many requests have earned to what is `left`, in hundredths, and takes a retry if there is a whole one.
    /// Returns what is left now, and whether a retry was taken.
    ///
    /// ```
    /// use quorate_core::balance::Retries;
    ///
    /// let retries = Retries { burst: 1, percent: 20 };
    /// assert_eq!(retries.take(retries.first(), 0), (0, true));
    /// assert_eq!(retries.take(0, 4), (80, false));
    /// assert_eq!(retries.take(80, 1), (0, true));
    /// ```
    pub fn take(self, left: u64, requests: u64) -> (u64, bool) {
        let left = self.earn(left, requests);
        left.checked_sub(100).map_or((left, false), |left| (left, true))
    }
}

/// A preference for the hosts of one zone.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ZonePreference {
    /// The zone, mostly that of the balancer.
    pub zone: u32,
    /// Requests stay there as long as so many percent of its hosts are up, and one at least. A new or returned host counts once it is
    /// half as warm as the warmest. With fewer, they go everywhere.
    pub threshold: u32,
}

/// The configuration of a balancer.
///
/// ```
/// use quorate_core::balance::{Config, Policy};
///
/// let config = Config { policy: Policy::LeastRequests, slow_start: 30, ..Config::default() };
/// assert_eq!(config.validate(), Ok(()));
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// How a request finds its host.
    pub policy: Policy,
    /// The percentage of available hosts below which there is a panic. 0: never.
    pub panic_threshold: u32,
    /// The reaction to a panic.
    pub panic: Panic,
    /// The ticks until a host that joined or recovered has its whole weight. 0: it has it at once.
    pub slow_start: u32,
    /// When failed requests eject a host. `None`: never.
    pub ejection: Option<Ejection>,
    /// How often requests that have failed may be tried again.
    pub retries: Retries,
    /// The most requests that a host may have at a time. Others go elsewhere, or are refused. 0: no limit.
    pub limit: u32,
    /// The zone whose hosts are preferred. `None`: they are all alike.
    pub near: Option<ZonePreference>,
}

impl Default for Config {
    /// Two choices; a panic below half of the hosts, in which requests are spread; five failures eject a host for 30
    /// ticks, and half of the hosts at most; ten retries, and another one for every five requests.
    fn default() -> Self {
        Config {
            policy: Policy::TwoChoices,
            panic_threshold: 50,
            panic: Panic::Spread,
            slow_start: 0,
            ejection: Some(Ejection { failures: 5, ticks: 30, percent: 50 }),
            retries: Retries { burst: 10, percent: 20 },
            limit: 0,
            near: None,
        }
    }
}

impl Config {
    /// The longest slow start, in ticks. Weights are multiplied by its steps, and their sum must fit into 64 bits.
    pub const MAX_SLOW_START: u32 = 3_600;

    /// Checks the configuration.
    ///
    /// # Errors
    /// If a part of the hosts or requests is more than all, a slow start is too long, or a policy could find no host.
    pub fn validate(&self) -> Result<(), Invalid> {
        let percent = self.ejection.map_or(0, |ejection| ejection.percent);
        let parts = [
            ("panic_threshold", self.panic_threshold),
            ("ejection.percent", percent),
            ("retries.percent", self.retries.percent),
            ("near.threshold", self.near.map_or(0, |near| near.threshold)),
        ];
        if let Some((what, percent)) = parts.into_iter().find(|(_, percent)| *percent > 100) {
            return Err(Invalid::Percent { what, percent });
        }
        if self.slow_start > Config::MAX_SLOW_START {
            return Err(Invalid::SlowStart { ticks: self.slow_start, most: Config::MAX_SLOW_START });
        }
        match (self.policy, self.ejection) {
            (Policy::Hash { points, .. }, _) if !(1..=Policy::MAX_POINTS).contains(&points) => {
                Err(Invalid::Points { points, most: Policy::MAX_POINTS })
            }
            (Policy::PeakEwma { decay_ms: 0 }, _) => Err(Invalid::Decay),
            (Policy::Hash { bound, .. }, _) if bound < 100 => Err(Invalid::Bound { percent: bound }),
            (_, Some(Ejection { failures: 0, .. })) => Err(Invalid::Failures),
            (_, Some(Ejection { ticks: 0, .. })) => Err(Invalid::Ticks),
            _ => Ok(()),
        }
    }
}
