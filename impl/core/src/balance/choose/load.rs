//! The counters of one host. They outlive snapshots, so that a new configuration forgets nothing.

use super::{Discipline, Sound};
use crate::balance::latency::{Decay, Latency};
use crate::balance::message::{Config, Outcome, Policy};
use crate::balance::snapshot::Snapshot;
use crate::sync::{Arc, AtomicU64, Ordering};
use std::hint::cold_path;
use std::marker::PhantomData;

/// A snapshot as pickers use it: each host with its counters.
pub(super) type Shown<D> = Snapshot<Arc<Load<D>>>;

/// The requests, failures and latency of one host.
///
/// The counters need no order among each other: a pick may use loads that are out of date, and the models say so.
#[derive(Debug)]
// A comparison reads the first two fields, which so share a line of the cache.
#[repr(C)]
pub struct Load<D = Sound> {
    /// The lower half counts the requests; the upper one may have [`IN_TOTAL`].
    in_flight: AtomicU64,
    latency: AtomicU64,
    /// The failures since the last answer.
    failures: AtomicU64,
    /// The [`Decay`] of [`Policy::PeakEwma`] as a word. 0 for other policies.
    decay: AtomicU64,
    /// The most requests at a time. 0: no limit.
    limit: AtomicU64,
    /// The requests to all hosts together.
    all: Arc<AtomicU64>,
    of: PhantomData<D>,
}

/// The cost of a host with requests and without a latency: more than any that is known.
const UNKNOWN: u64 = u64::MAX >> 1;

/// The host's requests are part of the total of all hosts. All threads write there, so it is kept only for a ring. Shards would not help:
/// the bound of a ring needs the exact total, so each pick would read every shard.
const IN_TOTAL: u64 = 1 << u32::BITS;

impl<D: Discipline> Load<D> {
    /// The counters of a new host. `all` counts the requests to all hosts, if the policy needs it.
    pub(super) fn new(config: &Config, all: Arc<AtomicU64>) -> Self {
        Load {
            failures: AtomicU64::new(0),
            latency: AtomicU64::new(Latency::default().to_word()),
            decay: AtomicU64::new(decay(config)),
            limit: AtomicU64::new(config.limit.into()),
            in_flight: AtomicU64::new(if needs_total(config) { IN_TOTAL } else { 0 }),
            all,
            of: PhantomData,
        }
    }

    /// Takes new settings and keeps the counters. The next snapshot makes the settings visible to all pickers.
    pub(super) fn reload(&self, config: &Config) {
        self.decay.store(decay(config), Ordering::Relaxed);
        self.limit.store(config.limit.into(), Ordering::Relaxed);
    }

    /// Adds the host's requests to the total, and all later ones. The mark and the count share a word, so a request that begins or ends
    /// at this moment is counted exactly once.
    pub(super) fn join_total(&self) {
        let before = self.in_flight.fetch_or(IN_TOTAL, Ordering::Relaxed);
        if before < IN_TOTAL {
            self.all.fetch_add(before, Ordering::Relaxed);
        }
    }

    /// Takes the host's requests out of the total.
    pub(super) fn leave_total(&self) {
        let before = self.in_flight.fetch_and(!IN_TOTAL, Ordering::Relaxed);
        self.all.fetch_sub(before.saturating_sub(IN_TOTAL), Ordering::Relaxed);
    }

    #[inline(always)]
    fn decay(&self) -> Option<Decay> {
        Decay::from_word(self.decay.load(Ordering::Relaxed))
    }

    /// The requests that the host has now.
    #[inline]
    pub fn in_flight(&self) -> u64 {
        // No host has 2^32 requests. A product of 32 bits needs no test for overflow.
        u64::from(self.in_flight.load(Ordering::Relaxed) as u32)
    }

    /// The requests that it failed since its last answer.
    pub fn failures(&self) -> u64 {
        self.failures.load(Ordering::Relaxed)
    }

    /// The cost by which policies compare hosts: the requests in flight. An idle host costs nothing, whatever its weight,
    /// so that every host has its turn.
    ///
    /// For [`Policy::PeakEwma`] it is the latency that the next request can expect: the requests with that one, times the
    /// latency of one.
    #[inline(always)]
    pub fn cost(&self, now_ms: u32) -> u64 {
        self.decay().map_or_else(|| self.in_flight(), |decay| self.expected(now_ms, decay))
    }

    /// The latency that the next request can expect.
    #[inline(always)]
    pub(super) fn expected(&self, now_ms: u32, decay: Decay) -> u64 {
        let in_flight = self.in_flight();
        let latency = Latency::from_word(self.latency.load(Ordering::Relaxed));
        // A host that has never answered may be tried, but by one request at a time: it may hang.
        if latency.us == 0 {
            cold_path();
            return if in_flight == 0 { 1 } else { UNKNOWN + in_flight };
        }
        (in_flight + 1) * (u64::from(latency.at(now_ms, decay)) + 1)
    }

    /// A request goes to the host, unless that has as many as it may have.
    #[inline]
    pub fn begin(self: &Arc<Self>) -> Option<InFlight<D>> {
        let all = &*self.all;
        let before = match self.limit.load(Ordering::Relaxed) {
            0 => self.in_flight.fetch_add(1, Ordering::Relaxed),
            limit => take_place::<D>(&self.in_flight, limit)?,
        };
        if before >= IN_TOTAL {
            all.fetch_add(1, Ordering::Relaxed);
        }
        Some(InFlight(Arc::clone(self)))
    }

    /// The failures so far no longer count.
    pub fn forgive(&self) {
        self.failures.store(0, Ordering::Relaxed);
    }
}

impl<D: Discipline> Default for Load<D> {
    /// The counters of a new host that may have any number of requests.
    fn default() -> Self {
        Load::new(&Config::default(), Arc::default())
    }
}

pub(super) fn needs_total(config: &Config) -> bool {
    matches!(config.policy, Policy::Hash { .. })
}

fn decay(config: &Config) -> u64 {
    Decay::of(config.policy).map_or(0, Decay::to_word)
}

/// Counts a request, if there are fewer than `limit`. Returns the word as it was before.
fn take_place<D: Discipline>(places: &AtomicU64, limit: u64) -> Option<u64> {
    let next = |taken: u64| (taken % IN_TOTAL < limit).then(|| taken + 1);
    if D::IS_ATOMIC {
        return places.fetch_update(Ordering::Relaxed, Ordering::Relaxed, next).ok();
    }
    let before = places.load(Ordering::Relaxed);
    places.store(next(before)?, Ordering::Relaxed);
    Some(before)
}

/// A request in flight. It counts for its host until it is dropped.
#[derive(Debug)]
pub struct InFlight<D: Discipline = Sound>(Arc<Load<D>>);

impl<D: Discipline> InFlight<D> {
    /// The request has ended.
    #[inline]
    pub fn end(self, outcome: Outcome) {
        let failures = &self.0.failures;
        match outcome {
            // Most requests are answered, and most hosts have no failures: reading is cheaper than writing.
            Outcome::Answered if failures.load(Ordering::Relaxed) == 0 => {}
            Outcome::Answered => failures.store(0, Ordering::Relaxed),
            Outcome::Failed | Outcome::Late | Outcome::Abandoned => {
                failures.fetch_add(1, Ordering::Relaxed);
            }
            Outcome::Cancelled => {}
        }
    }

    /// Nobody has said how the request has ended.
    #[cold]
    pub(super) fn abandon(self) {
        if !D::ENDS_WHEN_DROPPED {
            std::mem::forget(self);
        } else if std::thread::panicking() {
            self.end(Outcome::Cancelled);
        } else {
            self.end(Outcome::Abandoned);
        }
    }

    /// The host has answered within `us` microseconds.
    pub(super) fn took(&self, us: u32, now_ms: u32) {
        if let Some(decay) = self.0.decay() {
            let after = |word| Some(Latency::from_word(word).after(us.max(1), now_ms, decay).to_word());
            // It always succeeds, because `after` returns a value for every word.
            let _ = self.0.latency.fetch_update(Ordering::Relaxed, Ordering::Relaxed, after);
        }
    }
}

impl<D: Discipline> Drop for InFlight<D> {
    #[inline]
    fn drop(&mut self) {
        let (in_flight, all) = (&self.0.in_flight, &*self.0.all);
        if in_flight.fetch_sub(D::RETURNS, Ordering::Relaxed) >= IN_TOTAL {
            all.fetch_sub(1, Ordering::Relaxed);
        }
    }
}
