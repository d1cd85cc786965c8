//! The balancer's inputs: hosts, changes, outcomes and the configuration.

use super::error::Invalid;
use serde::{Deserialize, Serialize};

/// A host's id. The application maps it to an address.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct HostId(pub u64);

/// A configured host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Host {
    /// The host's id.
    pub id: HostId,
    /// The host's share of the requests, relative to the other hosts. With 0 it gets none.
    pub weight: u32,
    /// An arbitrary id for the host's zone, such as a data centre. Only [`Config::near`] uses it.
    pub zone: u32,
}

impl Host {
    /// A host with this id and weight, in zone 0.
    pub fn new(id: u64, weight: u32) -> Host {
        Host { id: HostId(id), weight, zone: 0 }
    }
}

/// A change to the set of hosts or to their state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Change {
    /// Replaces the set of hosts. Hosts that remain keep their health, ejection, slow start and counters. New
    /// hosts start healthy.
    Hosts(Vec<Host>),
    /// The health checks of a host have a new result.
    Health {
        /// The host.
        host: HostId,
        /// Whether the host's checks pass.
        is_healthy: bool,
    },
    /// Starts or stops draining a host. Requests in flight are not affected.
    Drain {
        /// The host.
        host: HostId,
        /// Whether the host stops getting new requests.
        is_draining: bool,
    },
    /// One tick of the application's clock, which advances slow starts and ejection times.
    Tick {
        /// The hosts that have reached [`Ejection::failures`] consecutive failures, sorted by id.
        failing: Vec<HostId>,
    },
}

/// How a request ended, which determines whether it counts as a failure of the host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// The host answered in time.
    Answered,
    /// The host refused or broke the connection, or answered with a server error.
    Failed,
    /// The host did not answer within the request's deadline.
    Late,
    /// The client went away before the host answered: perhaps because the host was slow.
    Abandoned,
    /// The answer was no longer needed, for a reason that says nothing about the host.
    Cancelled,
}

/// How a host is chosen among the eligible ones. `examples/policies.rs` compares the client latencies that
/// result from each policy.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Policy {
    /// Random choice in proportion to the weights. Ignores load.
    Random,
    /// Round robin. Weights are ignored, except that a host of weight 0 is never picked. A host in slow start
    /// skips turns.
    RoundRobin,
    /// Weighted round robin that spreads each host's picks evenly over the cycle. Each complete cycle matches
    /// the weights exactly. Partway through a very long cycle, a host may be a few requests ahead of its
    /// share: 5.3 requests if the hosts have the weights 1 to 1,000.
    SmoothRoundRobin,
    /// Picks the host with the fewest requests in flight relative to its weight. With up to [`Policy::EXACT`]
    /// hosts, all are compared. With more hosts, a random sample of [`Policy::SAMPLE`] is compared, and the
    /// pick reports [`PickReason::Sampled`](super::PickReason::Sampled).
    ///
    /// If the weights differ, a small difference in load only makes a host more likely to be picked. That keeps
    /// the shares near the weights when few requests are in flight. The next two policies do the same.
    /// A host is preferred for certain if, even with the new request, it has no more requests for its weight.
    LeastRequests,
    /// Power of two choices: of two random hosts, the one with fewer requests in flight relative to its weight.
    TwoChoices,
    /// Like [`Policy::TwoChoices`], but compares the number of requests in flight multiplied by the estimated
    /// latency. A slow response raises the estimate at once, and the estimate decays slowly.
    PeakEwma {
        /// The half-life of the latency estimate, in milliseconds.
        decay_ms: u32,
    },
    /// Consistent hashing with bounded loads: a key always maps to the same host. If that host is overloaded,
    /// the request goes to the next host on the ring. Hosts own keys in proportion to their weights.
    Hash {
        /// The number of ring points (virtual nodes) per host. More points spread keys more evenly, at 16 bytes each.
        points: u32,
        /// The maximum load of a host, in percent of its fair share of all requests in flight. At least 100.
        bound: u32,
    },
}

impl Policy {
    /// Like [`Policy::LeastRequests`], but a [`Dispatcher`](super::Dispatcher) adds up to four requests to the
    /// load of a host that is clearly slower than the others.
    ///
    /// This enum is exhaustive, so the policy is encoded as a reserved half-life of 49 days. Match it before
    /// [`Policy::PeakEwma`].
    pub const ADAPTIVE: Policy = Policy::PeakEwma { decay_ms: u32::MAX - 1 };
    /// The maximum number of hosts for which [`Policy::LeastRequests`] compares all of them.
    pub const EXACT: usize = 64;
    /// The number of hosts that [`Policy::LeastRequests`] samples when there are more than [`Policy::EXACT`].
    pub const SAMPLE: usize = 5;
    /// The number of untried hosts whose loads a retry compares, if the policy's own choice was already tried.
    pub const OTHERS: usize = 8;
    /// The maximum number of points per host on the ring of [`Policy::Hash`].
    pub const MAX_POINTS: u32 = 4_096;
}

/// A [`Policy`] in which [`Policy::ADAPTIVE`] has a variant of its own.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Strategy {
    Random,
    RoundRobin,
    SmoothRoundRobin,
    LeastRequests,
    Adaptive,
    TwoChoices,
    PeakEwma { decay_ms: u32 },
    Hash { points: u32, bound: u32 },
}

impl Strategy {
    pub(super) fn of(policy: Policy) -> Strategy {
        match policy {
            Policy::Random => Strategy::Random,
            Policy::RoundRobin => Strategy::RoundRobin,
            Policy::SmoothRoundRobin => Strategy::SmoothRoundRobin,
            Policy::LeastRequests => Strategy::LeastRequests,
            Policy::ADAPTIVE => Strategy::Adaptive,
            Policy::TwoChoices => Strategy::TwoChoices,
            Policy::PeakEwma { decay_ms } => Strategy::PeakEwma { decay_ms },
            Policy::Hash { points, bound } => Strategy::Hash { points, bound },
        }
    }

    pub(super) fn compares_loads(self) -> bool {
        matches!(self, Self::LeastRequests | Self::Adaptive | Self::TwoChoices | Self::PeakEwma { .. })
    }
}

/// What the balancer does in panic mode, when so many hosts are down that the rest cannot carry the load.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Panic {
    /// Requests go to all hosts, including those marked as down. The health checks may be wrong, whereas
    /// using only the healthy hosts would certainly overload them.
    Spread,
    /// Requests are refused.
    Refuse,
}

/// The settings of outlier ejection, which takes a host out of rotation after failed requests.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Ejection {
    /// The number of consecutive failures that ejects a host, or [`Ejection::OUTLIERS`]. See [`Outcome`] and
    /// [`Ending`](super::Ending).
    pub failures: u32,
    /// The number of ticks for which a host stays ejected. A [`Publisher`](super::Publisher) multiplies it by the
    /// number of the host's ejections, up to 10, and forgets those once the host has been up for 10 times `ticks`.
    /// [`Ejection::AUTOMATIC`] leaves the duration to the balancer.
    pub ticks: u32,
    /// The maximum share of hosts that may be ejected at a time, in percent, rounded down.
    pub percent: u32,
}

impl Ejection {
    /// The value of [`Ejection::failures`] with which a [`Dispatcher`](super::Dispatcher) ejects only hosts that
    /// refuse connections, or clearly fail where others succeed. A bare [`Publisher`](super::Publisher) cannot
    /// compare hosts, and ejects after five failures.
    pub const OUTLIERS: u32 = u32::MAX - 1;

    /// The value of [`Ejection::ticks`] that stands for 1 with [`Ejection::OUTLIERS`], and otherwise for 30. Under a
    /// policy that compares loads, a [`Dispatcher`](super::Dispatcher) does not lengthen that one tick, because the
    /// cost of a host's errors already keeps requests away.
    pub const AUTOMATIC: u32 = u32::MAX - 1;

    const TICKS: u32 = 30;

    /// The default number of consecutive failures, which is also the least that makes an outlier.
    pub(super) const FAILURES: u32 = 5;

    pub(super) fn is_brief(self) -> bool {
        self.failures == Ejection::OUTLIERS && self.ticks == Ejection::AUTOMATIC
    }

    /// The duration of a host's first ejection.
    pub(super) fn first_ticks(self) -> u32 {
        match self.ticks {
            _ if self.is_brief() => 1,
            Ejection::AUTOMATIC => Ejection::TICKS,
            ticks => ticks,
        }
    }

    pub(super) fn threshold(self) -> u64 {
        u64::from(if self.failures == Ejection::OUTLIERS { Ejection::FAILURES } else { self.failures })
    }
}

/// The retry budget that all requests share. Without one, retries multiply the load on a service that is
/// failing.
///
/// Each request earns a fraction of a retry, and each retry spends a whole one. So the number of retries
/// never exceeds `burst` plus `percent` percent of the requests. Retries that only move a request away from
/// a dead host are exempt: see [`Dispatcher`](super::Dispatcher).
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Retries {
    /// The initial budget and its maximum, in retries. With 0 the budget starts empty and holds at most one
    /// retry.
    pub burst: u32,
    /// The fraction of a retry that each request earns, in percent.
    pub percent: u32,
}

impl Retries {
    /// The initial budget, in hundredths of a retry.
    pub fn first(self) -> u64 {
        u64::from(self.burst) * 100
    }

    /// The new budget after `requests` more requests, starting from the budget `left`. Budgets are in
    /// hundredths of a retry.
    pub fn earn(self, left: u64, requests: u64) -> u64 {
        let earned = requests.saturating_mul(self.percent.into());
        left.saturating_add(earned).min(u64::from(self.burst.max(1)) * 100)
    }

    /// Like [`Retries::earn`], and then spends one retry if the budget allows it. Returns the remaining
    /// budget and whether a retry was spent.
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
        match left.checked_sub(100) {
            Some(rest) => (rest, true),
            None => (left, false),
        }
    }
}

/// A preference for the hosts of one zone.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ZonePreference {
    /// The preferred zone, usually the balancer's own.
    pub zone: u32,
    /// Requests stay in the preferred zone while at least this percentage of its hosts is up, and at least
    /// one host. Otherwise requests go to all zones. A host in slow start counts as up once its slow-start
    /// progress is at least half of the highest progress of any host.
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
    /// How hosts are chosen.
    pub policy: Policy,
    /// Panic mode starts when the percentage of hosts that are up falls below this. 0 disables panic mode.
    pub panic_threshold: u32,
    /// What to do in panic mode.
    pub panic: Panic,
    /// The number of ticks until a new or recovered host has its full weight. 0 disables slow start.
    pub slow_start: u32,
    /// When failed requests eject a host. `None` disables ejection.
    pub ejection: Option<Ejection>,
    /// The retry budget.
    pub retries: Retries,
    /// The maximum number of requests in flight per host. Further requests go elsewhere or are refused. 0
    /// means no limit.
    pub limit: u32,
    /// The preferred zone. With `None`, zones are ignored.
    pub near: Option<ZonePreference>,
}

impl Default for Config {
    /// The policy is power of two choices. Panic mode is off, so a host whose check fails gets no
    /// requests. Five failures eject a host for 30 ticks, and up to 50 % of the hosts may be ejected. The retry
    /// budget is ten retries, plus one for every five requests.
    fn default() -> Self {
        Config {
            policy: Policy::TwoChoices,
            panic_threshold: 0,
            panic: Panic::Spread,
            slow_start: 0,
            ejection: Some(Ejection { failures: Ejection::FAILURES, ticks: Ejection::TICKS, percent: 50 }),
            retries: Retries { burst: 10, percent: 20 },
            limit: 0,
            near: None,
        }
    }
}

impl Config {
    /// The maximum slow-start period, in ticks. Each weight is multiplied by up to this many ticks, and the
    /// sum of the products must fit into 64 bits.
    pub const MAX_SLOW_START: u32 = 3_600;

    /// The defaults of the tower layer and the proxy. They differ from [`Config::default`] in
    /// [`Policy::ADAPTIVE`], [`Ejection::OUTLIERS`] and [`Ejection::AUTOMATIC`], which need a
    /// [`Dispatcher`](super::Dispatcher).
    pub fn without_panic() -> Config {
        let ejection =
            Some(Ejection { failures: Ejection::OUTLIERS, ticks: Ejection::AUTOMATIC, percent: 50 });
        Config { policy: Policy::ADAPTIVE, ejection, ..Config::default() }
    }

    /// Checks the configuration.
    ///
    /// # Errors
    /// If a percentage is above 100, the slow start is too long, or a policy or ejection setting is out of
    /// range.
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
