//! The load counters of one host. They outlive the snapshots that refer to them, so a reconfiguration keeps them.

use crate::balance::latency::{Decay, Latency};
use crate::balance::message::{Config, Outcome, Policy};
use crate::balance::policy::Timing;
use crate::balance::snapshot::Snapshot;
use crate::sync::{Arc, AtomicU64, Defect, Ordering, is_planted, try_update};
use std::hint::cold_path;

/// A snapshot of the hosts in which each host has its shared [`Load`] counters. Pickers use this type.
pub(super) type LiveSnapshot = Snapshot<Arc<Load>>;

/// The requests, failures and latency of one host.
///
/// The counters use relaxed ordering: a pick may read stale loads, and the models allow for that.
#[derive(Debug)]
// Comparing hosts reads the first two fields, so these fields should share a cache line.
#[repr(C)]
pub struct Load {
    /// The low 32 bits count the requests in flight. The high bits hold the [`IN_TOTAL`] flag.
    in_flight: AtomicU64,
    latency: AtomicU64,
    /// Consecutive failures since the last success.
    failures: AtomicU64,
    /// The [`Decay`] of [`Policy::PeakEwma`], packed into a `u64`. 0 for other policies.
    decay: AtomicU64,
    /// The maximum number of requests in flight. 0 means no limit.
    limit: AtomicU64,
    /// The total number of requests in flight over all hosts.
    all: Arc<AtomicU64>,
    /// The requests that a dispatcher adds to this host's load, for its errors and its latency.
    handicap: AtomicU64,
    /// The longest run of failures that a success has ended since the publisher last looked for failing hosts.
    ended_run: AtomicU64,
}

/// The latency that is assumed for a busy host which has never answered. No measured latency is higher.
const UNKNOWN: u64 = 1 << u32::BITS;

/// Flag: this host's requests count towards the total of all hosts.
///
/// The total is contended by all threads, so it is maintained only for the hash ring. Sharding would not
/// help: the ring's load bound needs the exact total, so each pick would read every shard.
const IN_TOTAL: u64 = 1 << u32::BITS;

impl Load {
    /// The counters of a new host. `all` is the total over all hosts, which only some policies maintain.
    pub(super) fn new(config: &Config, all: Arc<AtomicU64>) -> Self {
        Load {
            failures: AtomicU64::new(0),
            latency: AtomicU64::new(Latency::default().to_word()),
            decay: AtomicU64::new(decay(config)),
            limit: AtomicU64::new(config.limit.into()),
            in_flight: AtomicU64::new(if needs_total(config) { IN_TOTAL } else { 0 }),
            all,
            handicap: AtomicU64::new(0),
            ended_run: AtomicU64::new(0),
        }
    }

    /// Applies new settings and keeps the counters. The next snapshot makes the settings visible to all
    /// pickers.
    pub(super) fn reload(&self, config: &Config) {
        self.decay.store(decay(config), Ordering::Relaxed);
        self.limit.store(config.limit.into(), Ordering::Relaxed);
    }

    /// Starts counting this host's current and future requests in the total over all hosts. The `IN_TOTAL` flag and the
    /// request count share one atomic, so a request that starts or ends concurrently is counted exactly once.
    pub(super) fn join_total(&self) {
        let before = self.in_flight.fetch_or(IN_TOTAL, Ordering::Relaxed);
        let was_counted = before >= IN_TOTAL;
        if !was_counted {
            self.all.fetch_add(before, Ordering::Relaxed);
        }
    }

    /// Stops counting this host's requests in the total over all hosts.
    pub(super) fn leave_total(&self) {
        let before = self.in_flight.fetch_and(!IN_TOTAL, Ordering::Relaxed);
        // This is the request count if the flag was set, and otherwise 0.
        let counted = before.saturating_sub(IN_TOTAL);
        self.all.fetch_sub(counted, Ordering::Relaxed);
    }

    #[inline(always)]
    fn decay(&self) -> Option<Decay> {
        Decay::from_word(self.decay.load(Ordering::Relaxed))
    }

    /// The number of requests in flight on this host.
    #[inline]
    pub fn in_flight(&self) -> u64 {
        // No host has 2^32 requests. Truncating lets callers multiply without an overflow check.
        u64::from(self.in_flight.load(Ordering::Relaxed) as u32)
    }

    /// The number of consecutive failures since the host's last success.
    pub fn failures(&self) -> u64 {
        self.failures.load(Ordering::Relaxed)
    }

    /// The cost by which policies compare hosts: the number of requests in flight.
    ///
    /// For [`Policy::PeakEwma`] the cost is the expected latency of the next request: the requests in flight
    /// plus one, times the estimated latency. A [`Dispatcher`](super::Dispatcher) adds requests to a host that
    /// does worse than the others.
    #[inline(always)]
    pub fn cost(&self, now_ms: u32) -> u64 {
        let added = self.handicap();
        match self.decay() {
            Some(decay) => {
                let timing = self.timing(now_ms, decay);
                timing.cost + added * timing.latency
            }
            None => self.in_flight() + added,
        }
    }

    #[inline]
    pub(super) fn handicap(&self) -> u64 {
        self.handicap.load(Ordering::Relaxed)
    }

    pub(super) fn set_handicap(&self, requests: u64) {
        self.handicap.store(requests, Ordering::Relaxed);
    }

    /// Halves the estimate of [`Policy::PeakEwma`]. It stays above 0, which stands for no estimate.
    pub(super) fn fade_latency(&self) {
        let mut estimate = Latency::from_word(self.latency.load(Ordering::Relaxed));
        estimate.us = estimate.us.div_ceil(2);
        self.latency.store(estimate.to_word(), Ordering::Relaxed);
    }

    /// The requests and the latency estimate, with the expected latency of the next request.
    #[inline(always)]
    pub(super) fn timing(&self, now_ms: u32, decay: Decay) -> Timing {
        let requests = self.in_flight();
        let estimate = Latency::from_word(self.latency.load(Ordering::Relaxed));

        // A host that has never answered may be hanging, so it should get one request at a time.
        let latency = if estimate.us == 0 {
            cold_path();
            if requests == 0 { 1 } else { UNKNOWN }
        } else {
            // Adding 1 keeps the request count relevant once the estimate has decayed to 0.
            u64::from(estimate.at(now_ms, decay)) + 1
        };
        Timing { requests, latency, cost: (requests + 1) * latency }
    }

    /// Counts a new request for the host. Returns `None` if the host is at its limit.
    #[inline]
    pub fn begin(self: &Arc<Self>) -> Option<InFlight> {
        let all = &*self.all;
        let before = match self.limit.load(Ordering::Relaxed) {
            // A limit of 0 means no limit.
            0 => self.in_flight.fetch_add(1, Ordering::Relaxed),
            limit => try_increment(&self.in_flight, limit)?,
        };
        // The flag `IN_TOTAL` lies above the count, and says that the request also counts in the total of all hosts.
        if before >= IN_TOTAL {
            all.fetch_add(1, Ordering::Relaxed);
        }
        Some(InFlight(Arc::clone(self)))
    }

    /// Adds to the count of consecutive failures.
    pub(super) fn add_failure(&self) {
        self.failures.fetch_add(1, Ordering::Relaxed);
    }

    /// Resets the count of consecutive failures.
    pub fn forgive(&self) {
        self.failures.store(0, Ordering::Relaxed);
        self.ended_run.store(0, Ordering::Relaxed);
    }

    /// Ends a run of failures, and keeps its length for the publisher.
    #[cold]
    fn end_run(&self) {
        self.ended_run.fetch_max(self.failures.swap(0, Ordering::Relaxed), Ordering::Relaxed);
    }

    /// The longest run of consecutive failures since the last call, including the current run.
    pub(super) fn take_longest_run(&self) -> u64 {
        self.ended_run.swap(0, Ordering::Relaxed).max(self.failures())
    }
}

impl Default for Load {
    /// The counters of a new host without a request limit.
    fn default() -> Self {
        Load::new(&Config::default(), Arc::default())
    }
}

pub(super) fn needs_total(config: &Config) -> bool {
    matches!(config.policy, Policy::Hash { .. })
}

/// The value of the field `Load::decay` for this configuration.
fn decay(config: &Config) -> u64 {
    Decay::of(config.policy).map_or(0, Decay::to_word)
}

/// Increments the request count if it is below `limit`, and returns the previous value of the atomic.
fn try_increment(counter: &AtomicU64, limit: u64) -> Option<u64> {
    // The remainder strips the flag `IN_TOTAL` from the count.
    let next = |taken: u64| (taken % IN_TOTAL < limit).then(|| taken + 1);
    try_update(counter, next)
}

/// A guard for a request in flight. The request counts towards its host's load until the guard is dropped.
#[derive(Debug)]
pub struct InFlight(pub(super) Arc<Load>);

impl InFlight {
    /// Ends the request and records its outcome.
    #[inline]
    pub fn end(self, outcome: Outcome) {
        let failures = &self.0.failures;
        match outcome {
            // The common case: there are no failures to reset. Reading a shared cache line is cheaper than writing it.
            Outcome::Answered if failures.load(Ordering::Relaxed) == 0 => {}
            Outcome::Answered => self.0.end_run(),
            Outcome::Failed | Outcome::Late | Outcome::Abandoned => {
                failures.fetch_add(1, Ordering::Relaxed);
            }
            Outcome::Cancelled => {}
        }
    }

    /// Ends a request that was dropped without an outcome.
    #[cold]
    pub(super) fn abandon(self) {
        if is_planted(Defect::DroppedStaysCounted) {
            std::mem::forget(self);
        } else if std::thread::panicking() {
            self.end(Outcome::Cancelled);
        } else {
            self.end(Outcome::Abandoned);
        }
    }

    /// Records a response time of `us` microseconds.
    pub(super) fn took(&self, us: u32, now_ms: u32) {
        if let Some(decay) = self.0.decay() {
            // An estimate of 0 stands for a host that has never answered, so a sample is at least 1.
            let after = |word| Some(Latency::from_word(word).after(us.max(1), now_ms, decay).to_word());
            // This cannot fail, because `after` always returns `Some`.
            let _ = self.0.latency.try_update(Ordering::Relaxed, Ordering::Relaxed, after);
        }
    }
}

impl Drop for InFlight {
    /// Takes the request out of its host's count, and out of the total if the host has the flag `IN_TOTAL`.
    #[inline]
    fn drop(&mut self) {
        let in_flight = &self.0.in_flight;
        let all = &*self.0.all;
        let ended = if is_planted(Defect::ReleasesTwice) { 2 } else { 1 };
        let before = in_flight.fetch_sub(ended, Ordering::Relaxed);
        if before >= IN_TOTAL {
            all.fetch_sub(1, Ordering::Relaxed);
        }
    }
}
