//! A thread's own handle to the balancer, and a request with its host.

use super::cell::{Board, Held};
use super::load::Shown;
use super::reserve::Reserve;
use super::{Discipline, InFlight, Load, Sound};
use crate::balance::error::Refused;
use crate::balance::latency::Decay;
use crate::balance::message::{HostId, Outcome};
use crate::balance::policy::{Decision, Draw, Inputs, around, choose, decide_again};
use crate::balance::reason::{Grounds, PickReason};
use crate::balance::schedule::below;
use crate::balance::snapshot::Candidate;
use crate::sync::{Arc, AtomicU64, Ordering};
use std::fmt;

/// Picks hosts for the requests of one thread.
pub struct Picker<D: Discipline = Sound> {
    board: Arc<Board<Shown<D>, D>>,
    held: Held<Shown<D>>,
    /// The last turn. Each picker begins each snapshot at a random turn, so that they do not all go to one host at
    /// once, and so that frequent changes favour nobody.
    turn: Option<u64>,
    /// The requests to all hosts, if the policy needs to know.
    all: Arc<AtomicU64>,
    /// The retries that all pickers share.
    reserve: Arc<Reserve<D>>,
}

/// The inputs of a pick. A random number is enough for most policies, and `picker.pick(random)` takes one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct PickRequest {
    /// A random number. All its bits are used.
    pub random: u64,
    /// The number of the client or the object, for [`Policy::Hash`](crate::balance::Policy::Hash).
    pub key: u64,
    /// The caller's clock in milliseconds, for [`Policy::PeakEwma`](crate::balance::Policy::PeakEwma). It may wrap.
    pub now_ms: u32,
}

impl From<u64> for PickRequest {
    fn from(random: u64) -> PickRequest {
        PickRequest { random, ..PickRequest::default() }
    }
}

impl<D: Discipline> Picker<D> {
    pub(super) fn new(board: Arc<Board<Shown<D>, D>>, all: Arc<AtomicU64>, reserve: Arc<Reserve<D>>) -> Self {
        Picker { held: board.hold(), board, turn: None, all, reserve }
    }

    /// Picks a host for a request, which counts for the host from now on.
    ///
    /// # Errors
    /// If no host takes new requests.
    // Inlined, a pick stays in registers. Returned through memory, it takes twice as long.
    #[inline(always)]
    pub fn pick(&mut self, ask: impl Into<PickRequest>) -> Result<Pick<D>, Refused> {
        let ask = ask.into();
        let (index, number) = self.choose(ask);
        let from = &*self.held.value;
        let Some(host) = from.hosts.get(index) else { return Err(self.refusal()) };
        // All reads come before the request is counted: on some processors a read waits for an atomic write to end.
        let (id, grounds, can_earn) =
            (host.id, Grounds::new(from.why, number, host.factor), self.reserve.can_earn());
        let earn = || {
            if can_earn {
                self.reserve.earn();
            }
        };
        let Some(running) = host.load.begin() else {
            return self.find_room(ask.random, &[]).inspect(|_| earn());
        };
        earn();
        Ok(Pick { host: id, grounds, running: Some(running) })
    }

    /// Picks another host for a request that has failed on the hosts in `tried`; one of another zone, if it has failed on all that are
    /// near. This uses up a part of the budget, see
    /// [`Retries`](crate::balance::Retries).
    ///
    /// # Errors
    /// If the request has failed on every host that takes new requests, or if the budget is spent.
    pub fn retry(&mut self, ask: impl Into<PickRequest>, tried: &[HostId]) -> Result<Pick<D>, Refused> {
        let ask = ask.into();
        self.refresh();
        let snapshot = &*self.held.value;
        // A retry leaves the next turn alone. Otherwise the neighbour of a failing host would get all its requests, or lose its own.
        let (turn, all) = (below(ask.random, snapshot.cycle()), self.all.load(Ordering::Relaxed));
        let draw = Draw { random: ask.random, turn, key: ask.key, all };
        let cost = |host: &Candidate<Arc<Load<D>>>| host.load.cost(ask.now_ms);
        let mut found = decide_again(snapshot, &draw, tried, cost).map(|decision| (snapshot, decision));
        if let (None, Some(far)) = (&found, snapshot.far.as_deref()) {
            let draw = Draw { turn: below(ask.random, far.cycle()), ..draw };
            found = decide_again(far, &draw, tried, cost).map(|decision| (far, decision));
        }
        let (from, decision) = found.ok_or_else(|| snapshot.refusal().unwrap_or(Refused::Tried))?;
        let pick = self.begin(from, decision, ask.random, tried)?;
        if !self.reserve.take() {
            pick.end(Outcome::Cancelled);
            return Err(Refused::Spent);
        }
        Ok(pick)
    }

    /// Counts the request for its host; or for another one, if that has as many as it may have.
    fn begin(
        &self,
        from: &Shown<D>,
        Decision { index, why }: Decision,
        random: u64,
        tried: &[HostId],
    ) -> Result<Pick<D>, Refused> {
        let host = &from.hosts[index];
        let Some(running) = host.load.begin() else { return self.find_room(random, tried) };
        Ok(Pick { host: host.id, grounds: why.into(), running: Some(running) })
    }

    /// The next host that has room, and counts the request: one that is near, or else any.
    #[cold]
    fn find_room(&self, random: u64, tried: &[HostId]) -> Result<Pick<D>, Refused> {
        let near = &*self.held.value;
        let hosts = [Some(near), near.far.as_deref()]
            .into_iter()
            .flatten()
            .flat_map(|from| around(random, from.hosts.len()).map(move |index| &from.hosts[index]));
        let mut others = hosts.filter(|host| !tried.contains(&host.id));
        let begin = |host: &Candidate<Arc<Load<D>>>| {
            host.load.begin().map(|running| Pick {
                host: host.id,
                grounds: PickReason::Room.into(),
                running: Some(running),
            })
        };
        others.find_map(begin).ok_or(Refused::Full)
    }

    /// Names the host that a request would get, without counting the request.
    ///
    /// # Errors
    /// If no host takes new requests.
    #[inline(always)]
    pub fn peek(&mut self, ask: impl Into<PickRequest>) -> Result<HostId, Refused> {
        let (index, _) = self.choose(ask.into());
        let host = self.held.value.hosts.get(index);
        host.map(|host| host.id).ok_or_else(|| self.refusal())
    }

    /// The newest snapshot. [`Snapshot::explain`](crate::balance::Snapshot::explain) says why a host gets no requests.
    pub fn snapshot(&mut self) -> &Shown<D> {
        self.refresh();
        &self.held.value
    }

    #[inline]
    fn refresh(&mut self) {
        if self.board.refresh(&mut self.held) {
            self.turn = None;
        }
    }

    /// Decides as [`choose`] does, from the newest snapshot.
    #[inline(always)]
    fn choose(&mut self, ask: PickRequest) -> (usize, u64) {
        self.refresh();
        choose(&self.held.value, ask.random, Live { ask, turn: &mut self.turn, all: &self.all })
    }

    /// Why there is no host.
    #[cold]
    fn refusal(&self) -> Refused {
        self.held.value.refusal().unwrap_or(Refused::NoHosts)
    }
}

/// The inputs of a picker's decision: its own turn, and the counters that all threads share.
struct Live<'a> {
    ask: PickRequest,
    turn: &'a mut Option<u64>,
    all: &'a Arc<AtomicU64>,
}

impl<D: Discipline> Inputs<Arc<Load<D>>> for Live<'_> {
    #[inline(always)]
    fn turn(self, snapshot: &Shown<D>) -> u64 {
        let first = || below(self.ask.random, snapshot.cycle());
        *self.turn.insert(self.turn.map_or_else(first, |turn| snapshot.after(turn)))
    }

    #[inline(always)]
    fn key(&self) -> (u64, u64) {
        (self.ask.key, self.all.load(Ordering::Relaxed))
    }

    #[inline(always)]
    fn requests(self) -> impl FnMut(&Candidate<Arc<Load<D>>>) -> u64 {
        |host| host.load.in_flight()
    }

    #[inline(always)]
    fn latencies(self, decay: Decay) -> impl FnMut(&Candidate<Arc<Load<D>>>) -> u64 {
        let now_ms = self.ask.now_ms;
        #[inline(always)]
        move |host| host.load.expected(now_ms, decay)
    }
}

impl<D: Discipline> Clone for Picker<D> {
    /// A picker for another thread. It takes turns of its own.
    fn clone(&self) -> Self {
        let (board, held, reserve) = (Arc::clone(&self.board), self.held.clone(), Arc::clone(&self.reserve));
        Picker { board, held, turn: None, all: Arc::clone(&self.all), reserve }
    }
}

impl<D: Discipline> fmt::Debug for Picker<D> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Picker").field("turn", &self.turn).finish_non_exhaustive()
    }
}

/// A request with its host. It counts for the host until it ends.
///
/// Say how it ended with [`Pick::end`]. A pick that is dropped counts as [`Outcome::Abandoned`], because this is what
/// happens to the request of a client that has waited too long. While its thread panics it counts as
/// [`Outcome::Cancelled`].
#[must_use = "a pick that is dropped at once counts as an abandoned request"]
pub struct Pick<D: Discipline = Sound> {
    host: HostId,
    grounds: Grounds,
    running: Option<InFlight<D>>,
}

impl<D: Discipline> Pick<D> {
    /// The host.
    pub fn host(&self) -> HostId {
        self.host
    }

    /// The reason why it was picked.
    pub fn why(&self) -> PickReason {
        self.grounds.why()
    }

    /// The host took so many microseconds to answer, and the caller's clock shows `now_ms`. Only
    /// [`Policy::PeakEwma`](crate::balance::Policy::PeakEwma) uses it.
    pub fn took(&self, us: u32, now_ms: u32) {
        if let Some(running) = &self.running {
            running.took(us, now_ms);
        }
    }

    /// The request has ended.
    #[inline]
    pub fn end(mut self, outcome: Outcome) {
        if let Some(running) = self.running.take() {
            running.end(outcome);
        }
    }
}

impl<D: Discipline> Drop for Pick<D> {
    #[inline]
    fn drop(&mut self) {
        if let Some(running) = self.running.take() {
            running.abandon();
        }
    }
}

impl<D: Discipline> fmt::Debug for Pick<D> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pick").field("host", &self.host).field("why", &self.why()).finish_non_exhaustive()
    }
}
