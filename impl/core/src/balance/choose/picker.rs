//! A per-thread handle to the balancer, and the guard that tracks a request once its host is picked.
//!
//! `held` is this thread's current snapshot of the hosts. With a preferred zone, its `far` has the hosts of the
//! other zones. `all` counts the requests in flight on all hosts. A first attempt *earns* retry budget.
//! `load.begin()` counts a request for a host, and fails at that host's limit.

use super::budget::RetryBudget;
use super::cell::{Held, SnapshotCell};
use super::load::LiveSnapshot;
use super::{InFlight, Load};
use crate::balance::error::Refused;
use crate::balance::latency::Decay;
use crate::balance::message::{HostId, Outcome};
use crate::balance::policy::{Decision, Draw, Inputs, Scored, Timing, choose, decide_again, rotated};
use crate::balance::reason::{LazyReason, PickReason};
use crate::balance::schedule::below;
use crate::balance::snapshot::Candidate;
use crate::sync::{Arc, AtomicU64, Ordering};
use std::fmt;

/// Picks hosts for the requests of one thread.
pub struct Picker {
    cell: Arc<SnapshotCell<LiveSnapshot>>,
    held: Held<LiveSnapshot>,
    /// The position in the round-robin schedule. Each picker starts at a random position in each new
    /// snapshot. So pickers do not all hit the same host at once, and frequent snapshots favour no host.
    turn: Option<u64>,
    /// The total number of requests in flight, if the policy needs it.
    all: Arc<AtomicU64>,
    /// The retry budget that all pickers share.
    pub(super) budget: Arc<RetryBudget>,
}

/// The inputs of a pick. Most policies need only the random number, so a plain `u64` converts into this type.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct PickRequest {
    /// A random number. All its bits are used.
    pub random: u64,
    /// The hash key, such as a client or object id, for [`Policy::Hash`](crate::balance::Policy::Hash).
    pub key: u64,
    /// The caller's clock in milliseconds, for [`Policy::PeakEwma`](crate::balance::Policy::PeakEwma). It may
    /// wrap.
    pub now_ms: u32,
}

impl From<u64> for PickRequest {
    fn from(random: u64) -> PickRequest {
        PickRequest { random, ..PickRequest::default() }
    }
}

impl Picker {
    pub(super) fn new(
        cell: Arc<SnapshotCell<LiveSnapshot>>,
        all: Arc<AtomicU64>,
        budget: Arc<RetryBudget>,
    ) -> Self {
        Picker { held: cell.hold(), cell, turn: None, all, budget }
    }

    /// Picks a host for a request. The request counts as in flight on that host until the [`Pick`] ends.
    ///
    /// # Errors
    /// If no host takes new requests.
    // Inlining keeps the result in registers. Returning the result through memory doubles the time of a pick.
    #[inline(always)]
    pub fn pick(&mut self, request: impl Into<PickRequest>) -> Result<Pick, Refused> {
        let request = request.into();
        let Scored { index, score } = self.choose(request);
        let snapshot = &*self.held.value;
        let Some(host) = snapshot.hosts.get(index) else { return Err(self.refusal()) };

        // Do all reads before counting the request: on some processors a read waits for an earlier atomic
        // write.
        let id = host.id;
        let reason = LazyReason::new(snapshot.why, score, host.factor);
        let can_earn = self.budget.can_earn();
        let earn = || {
            if can_earn {
                self.budget.earn();
            }
        };
        let Some(running) = host.load.begin() else {
            // The chosen host is at its limit, so take any host with capacity.
            return self.find_capacity(request.random, &[]).inspect(|_| earn());
        };

        earn();
        Ok(Pick { host: id, reason, running: Some(running) })
    }

    /// Picks another host for a request that has failed on the hosts in `tried`. Falls back to other zones
    /// once every host of the preferred zone has been tried. Each retry uses up part of the
    /// [budget](crate::balance::Retries).
    ///
    /// # Errors
    /// If the request has failed on every host that takes new requests, or if the budget is spent.
    pub fn retry(&mut self, request: impl Into<PickRequest>, tried: &[HostId]) -> Result<Pick, Refused> {
        let pick = self.redirect(request, tried)?;
        if !self.budget.take() {
            pick.end(Outcome::Cancelled);
            return Err(Refused::Spent);
        }
        Ok(pick)
    }

    /// Like [`Picker::retry`], but uses no budget. It is for a request that did not reach its last host, and
    /// therefore adds no load.
    ///
    /// # Errors
    /// If no host outside `tried` takes the request.
    pub fn redirect(&mut self, request: impl Into<PickRequest>, tried: &[HostId]) -> Result<Pick, Refused> {
        let request = request.into();
        self.refresh();
        let snapshot = &*self.held.value;

        // A retry does not advance the round-robin schedule. Otherwise the host after a failing one would get
        // all of the failing host's requests, or would lose its own turn.
        let turn = below(request.random, snapshot.cycle());
        let all = self.all.load(Ordering::Relaxed);
        let draw = Draw { random: request.random, turn, key: request.key, all };
        let cost = |host: &Candidate<Arc<Load>>| host.load.cost(request.now_ms);
        if let Some(decision) = decide_again(snapshot, &draw, tried, cost) {
            return self.begin(snapshot, decision, request.random, tried);
        }

        // Every host of the preferred zone was tried, so go to the other zones.
        if let Some(far) = snapshot.far.as_deref() {
            let draw = Draw { turn: below(request.random, far.cycle()), ..draw };
            if let Some(decision) = decide_again(far, &draw, tried, cost) {
                return self.begin(far, decision, request.random, tried);
            }
        }
        Err(snapshot.refusal().unwrap_or(Refused::Tried))
    }

    /// Adds the request to the load of the chosen host, or of another host if the chosen one is at its request limit.
    fn begin(
        &self,
        snapshot: &LiveSnapshot,
        Decision { index, why }: Decision,
        random: u64,
        tried: &[HostId],
    ) -> Result<Pick, Refused> {
        let host = &snapshot.hosts[index];
        let Some(running) = host.load.begin() else { return self.find_capacity(random, tried) };
        Ok(Pick { host: host.id, reason: why.into(), running: Some(running) })
    }

    /// Adds the request to the load of an untried host that is below its request limit. Tries the preferred zone first.
    #[cold]
    fn find_capacity(&self, random: u64, tried: &[HostId]) -> Result<Pick, Refused> {
        let near = &*self.held.value;
        let zones = [Some(near), near.far.as_deref()];

        for zone in zones.into_iter().flatten() {
            for index in rotated(random, zone.hosts.len()) {
                let host = &zone.hosts[index];
                if tried.contains(&host.id) {
                    continue;
                }
                if let Some(running) = host.load.begin() {
                    return Ok(Pick {
                        host: host.id,
                        reason: PickReason::Room.into(),
                        running: Some(running),
                    });
                }
            }
        }
        Err(Refused::Full)
    }

    /// Returns the host that a request would get, without adding the request to that host's load.
    ///
    /// # Errors
    /// If no host takes new requests.
    #[inline(always)]
    pub fn peek(&mut self, request: impl Into<PickRequest>) -> Result<HostId, Refused> {
        let index = self.choose(request.into()).index;
        let host = self.held.value.hosts.get(index);
        host.map(|host| host.id).ok_or_else(|| self.refusal())
    }

    /// The newest snapshot. [`Snapshot::explain`](crate::balance::Snapshot::explain) says why a host gets no
    /// requests.
    pub fn snapshot(&mut self) -> &LiveSnapshot {
        self.refresh();
        &self.held.value
    }

    #[inline]
    fn refresh(&mut self) {
        if self.cell.refresh(&mut self.held) {
            self.turn = None;
        }
    }

    /// Refreshes the snapshot, and picks a host from it with [`choose`].
    #[inline(always)]
    fn choose(&mut self, request: PickRequest) -> Scored {
        self.refresh();
        choose(&self.held.value, request.random, Live { request, turn: &mut self.turn, all: &self.all })
    }

    /// The error to return when the snapshot has no eligible host.
    #[cold]
    fn refusal(&self) -> Refused {
        self.held.value.refusal().unwrap_or(Refused::NoHosts)
    }
}

/// The inputs of a picker's decision: its position in the schedule, and the counters that all threads share.
struct Live<'a> {
    request: PickRequest,
    turn: &'a mut Option<u64>,
    all: &'a Arc<AtomicU64>,
}

impl Inputs<Arc<Load>> for Live<'_> {
    /// Advances the picker's position in the round-robin schedule. The first position in a snapshot is random.
    #[inline(always)]
    fn turn(self, snapshot: &LiveSnapshot) -> u64 {
        let turn = match *self.turn {
            Some(previous) => snapshot.after(previous),
            None => below(self.request.random, snapshot.cycle()),
        };
        *self.turn = Some(turn);
        turn
    }

    #[inline(always)]
    fn key(&self) -> u64 {
        self.request.key
    }

    #[inline(always)]
    fn total_requests(&self) -> u64 {
        self.all.load(Ordering::Relaxed)
    }

    #[inline(always)]
    fn requests(self) -> impl FnMut(&Candidate<Arc<Load>>) -> u64 {
        |host| host.load.in_flight()
    }

    #[inline(always)]
    fn latencies(self, decay: Decay) -> impl FnMut(&Candidate<Arc<Load>>) -> Timing {
        let now_ms = self.request.now_ms;
        #[inline(always)]
        move |host| host.load.timing(now_ms, decay)
    }
}

impl Clone for Picker {
    /// A picker for another thread, with its own position in the round-robin schedule.
    fn clone(&self) -> Self {
        Picker {
            cell: Arc::clone(&self.cell),
            held: self.held.clone(),
            turn: None,
            all: Arc::clone(&self.all),
            budget: Arc::clone(&self.budget),
        }
    }
}

impl fmt::Debug for Picker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Picker").field("turn", &self.turn).finish_non_exhaustive()
    }
}

/// A request that has been assigned a host. It counts as in flight on that host until it ends.
///
/// Report the outcome with [`Pick::end`]. A dropped pick counts as [`Outcome::Abandoned`], because a client
/// that times out drops its request. A pick that is dropped during a panic counts as [`Outcome::Cancelled`].
#[must_use = "a pick that is dropped at once counts as an abandoned request"]
pub struct Pick {
    host: HostId,
    reason: LazyReason,
    running: Option<InFlight>,
}

impl Pick {
    /// The host.
    pub fn host(&self) -> HostId {
        self.host
    }

    /// The request's guard, which records no outcome when it is dropped.
    pub(super) fn into_guard(mut self) -> InFlight {
        self.running.take().expect("a pick has its guard until it ends")
    }

    /// Why this host was picked.
    pub fn why(&self) -> PickReason {
        self.reason.why()
    }

    /// Records a response time of `us` microseconds, at `now_ms` on the caller's clock. Only
    /// [`Policy::PeakEwma`](crate::balance::Policy::PeakEwma) uses it.
    pub fn took(&self, us: u32, now_ms: u32) {
        if let Some(running) = &self.running {
            running.took(us, now_ms);
        }
    }

    /// Ends the request and records its outcome.
    #[inline]
    pub fn end(mut self, outcome: Outcome) {
        if let Some(running) = self.running.take() {
            running.end(outcome);
        }
    }
}

impl Drop for Pick {
    #[inline]
    fn drop(&mut self) {
        if let Some(running) = self.running.take() {
            running.abandon();
        }
    }
}

impl fmt::Debug for Pick {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pick").field("host", &self.host).field("why", &self.why()).finish_non_exhaustive()
    }
}
