//! The counters of one host. They outlive snapshots, so that a new configuration forgets nothing.

use super::{Discipline, Sound};
use crate::balance::latency::{Decay, Latency};
use crate::balance::message::{Config, Outcome, Policy};
use crate::balance::snapshot::Snapshot;
use crate::sync::{Arc, AtomicU64, Ordering};
use std::marker::PhantomData;

/// A snapshot as pickers use it: each host with its counters.
pub(super) type Shown<D> = Snapshot<Arc<Load<D>>>;

/// The requests, failures and latency of one host.
///
/// The counters need no order among each other: a pick may use loads that are out of date, and the models say so.
#[derive(Debug)]
pub struct Load<D = Sound> {
    in_flight: AtomicU64,
    /// The failures since the last answer.
    failures: AtomicU64,
    latency: AtomicU64,
    /// For [`Policy::PeakEwma`].
    decay: Option<Decay>,
    /// The most requests at a time. 0: no limit.
    limit: u32,
    /// The requests to all hosts together. Only a ring needs them, because many threads write here.
    all: Option<Arc<AtomicU64>>,
    of: PhantomData<D>,
}

/// The cost of a host with requests and without a latency: more than any that is known.
const UNKNOWN: u64 = u64::MAX >> 1;

impl<D: Discipline> Load<D> {
    /// The counters of a new host. `all` counts the requests to all hosts, if the policy needs it.
    pub(super) fn new(config: &Config, all: Option<Arc<AtomicU64>>) -> Self {
        Load {
            failures: AtomicU64::new(0),
            latency: AtomicU64::new(Latency::default().to_word()),
            decay: if let Policy::PeakEwma { decay_ms } = config.policy {
                Decay::new(decay_ms)
            } else {
                None
            },
            limit: config.limit,
            in_flight: AtomicU64::new(0),
            all,
            of: PhantomData,
        }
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
        let in_flight = self.in_flight();
        let Some(decay) = self.decay else { return in_flight };
        let latency = Latency::from_word(self.latency.load(Ordering::Relaxed));
        // A host that has never answered may be tried, but by one request at a time: it may hang.
        if latency.us == 0 {
            return if in_flight == 0 { 1 } else { UNKNOWN + in_flight };
        }
        (in_flight + 1).saturating_mul(u64::from(latency.at(now_ms, decay)) + 1)
    }

    /// A request goes to the host, unless that has as many as it may have.
    #[inline]
    pub fn begin(self: &Arc<Self>) -> Option<Running<D>> {
        if self.limit == 0 {
            self.in_flight.fetch_add(1, Ordering::Relaxed);
        } else if !take_place::<D>(&self.in_flight, self.limit.into()) {
            return None;
        }
        if let Some(all) = &self.all {
            all.fetch_add(1, Ordering::Relaxed);
        }
        Some(Running(Arc::clone(self)))
    }

    /// The failures so far no longer count.
    pub fn forgive(&self) {
        self.failures.store(0, Ordering::Relaxed);
    }
}

impl<D: Discipline> Default for Load<D> {
    /// The counters of a new host that may have any number of requests.
    fn default() -> Self {
        Load::new(&Config::default(), None)
    }
}

/// Counts a request, if there are fewer than `limit`.
fn take_place<D: Discipline>(places: &AtomicU64, limit: u64) -> bool {
    let next = |taken: u64| (taken < limit).then(|| taken + 1);
    if D::IS_ATOMIC {
        return places.fetch_update(Ordering::Relaxed, Ordering::Relaxed, next).is_ok();
    }
    let next = next(places.load(Ordering::Relaxed));
    next.inspect(|next| places.store(*next, Ordering::Relaxed)).is_some()
}

/// A request in flight. It counts for its host until it is dropped.
#[derive(Debug)]
pub struct Running<D: Discipline = Sound>(Arc<Load<D>>);

impl<D: Discipline> Running<D> {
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
        let Load { latency, decay, .. } = &*self.0;
        if let Some(decay) = *decay {
            let after = |word| Some(Latency::from_word(word).after(us.max(1), now_ms, decay).to_word());
            // It always succeeds, because `after` returns a value for every word.
            let _ = latency.fetch_update(Ordering::Relaxed, Ordering::Relaxed, after);
        }
    }
}

impl<D: Discipline> Drop for Running<D> {
    #[inline]
    fn drop(&mut self) {
        let Load { in_flight, all, .. } = &*self.0;
        in_flight.fetch_sub(D::RETURNS, Ordering::Relaxed);
        if let Some(all) = all {
            all.fetch_sub(1, Ordering::Relaxed);
        }
    }
}
