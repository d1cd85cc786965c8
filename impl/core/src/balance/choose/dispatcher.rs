//! Assigns a host to each attempt of a request, and acts on the attempt's result at once.
//!
//! A host is *eligible* if the current snapshot lets it take new requests, and *ready* if the caller's `is_ready`
//! accepts it. It is *suspect* if it is down or removed, or has failed often enough to be ejected; otherwise it is
//! *sound*.

use super::load::LiveSnapshot;
use super::{InFlight, PickRequest, Picker, Publisher, Sound};
use crate::balance::error::{Invalid, Refused};
use crate::balance::message::{Config, HostId, Policy};
use crate::balance::state::Member;
use crate::sync::Ordering;

/// The number of failures for which a timeout counts if the host has answered no later attempt either. A
/// policy that compares loads gives a hanging host one request at a time, so five timeouts would take five deadlines.
const SILENCE: u64 = 5;

/// A [`Publisher`] and a [`Picker`] with one owner. Threads share it behind a mutex.
///
/// ```
/// use quorate_core::balance::{Change, Config, Dispatcher, Ending, Host};
///
/// let mut dispatcher = Dispatcher::new(Config::default())?;
/// dispatcher.publisher().publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)])]);
///
/// let first = dispatcher.assign(7.into(), &[], |_| true)?;
/// dispatcher.report(&first, Ending::Unreached);
/// let second = dispatcher.assign(8.into(), &[(first.host(), Ending::Unreached)], |_| true)?;
/// assert_ne!(first.host(), second.host());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// A host is *suspect* if it is down or removed, or has reached the ejection threshold.
///
/// * The failure that crosses the threshold ejects its host.
/// * A retry prefers an untried host that is not suspect. If no untried host is eligible, it returns to one that
///   only dropped the connection, or goes to an ejected one. An answer from the latter ends its ejection.
/// * A retry uses no budget if the last attempt did not reach its host, or if it moves from a suspect host to one
///   that is not. The requests in flight on a host that dies would otherwise exceed any fixed budget.
#[derive(Debug)]
pub struct Dispatcher {
    publisher: Publisher,
    picker: Picker,
    attempts: u64,
}

/// How an attempt ended. All but [`Ending::Answered`] count as failures of the host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Ending {
    /// The host answered.
    Answered,
    /// The host answered with a server error.
    ServerError,
    /// The request did not reach the host, for example because the connection was refused.
    Unreached,
    /// The connection broke before a response arrived.
    Disconnected,
    /// The attempt's timeout expired. It counts as five failures if the host has answered no later attempt.
    TimedOut,
    /// The client stopped waiting before the attempt's timeout.
    Abandoned,
}

/// The host of an attempt. The attempt counts towards that host's load and limit until this value is dropped,
/// so keep it until the response has been read.
#[derive(Debug)]
#[must_use]
pub struct Assignment {
    host: HostId,
    guard: InFlight,
    /// Later attempts have higher numbers.
    number: u64,
    is_last_resort: bool,
}

impl Assignment {
    /// The host.
    pub fn host(&self) -> HostId {
        self.host
    }

    /// Records a response time, like [`Pick::took`](super::Pick::took).
    pub fn took(&self, us: u32, now_ms: u32) {
        self.guard.took(us, now_ms);
    }
}

/// The hosts for a request that has tried every eligible one, best first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Fallback {
    Disconnected,
    Untried,
    DisconnectedAndSuspect,
}

type IsReady<'a> = &'a mut dyn FnMut(HostId) -> bool;

impl Dispatcher {
    /// A dispatcher without hosts.
    ///
    /// # Errors
    /// If the configuration is invalid.
    pub fn new(config: Config) -> Result<Dispatcher, Invalid> {
        config.validate()?;
        let publisher = Publisher::new(config);
        Ok(Dispatcher { picker: publisher.picker(), publisher, attempts: 0 })
    }

    /// The publisher, which takes hosts, health, ticks and reloads.
    pub fn publisher(&mut self) -> &mut Publisher {
        &mut self.publisher
    }

    /// Picks the host for a request's next attempt. `failed` lists its earlier attempts in order, and `is_ready`
    /// says whether a host can take a request now.
    ///
    /// # Errors
    /// [`Refused::Full`] if the request should wait until a host is ready and below its limit. Any other error
    /// says why there is no host for it.
    pub fn assign(
        &mut self,
        request: PickRequest,
        failed: &[(HostId, Ending)],
        mut is_ready: impl FnMut(HostId) -> bool,
    ) -> Result<Assignment, Refused> {
        self.attempts += 1;
        let Some(&(last, ending)) = failed.last() else { return self.first_attempt(request, &mut is_ready) };

        // A server error from a sound host may be the request's own fault, so it justifies no last resort.
        let is_outage = ending != Ending::ServerError || self.is_suspect(last);
        let next = match self.untried(request, failed, &mut is_ready) {
            Err(Refused::Tried) if is_outage => self.last_resort(failed, &mut is_ready),
            found => found,
        }?;

        // A retry uses no budget if it adds no load, or if it moves load away from a suspect host.
        let is_rescue = self.is_suspect(last) && !self.is_suspect(next.host);
        let is_free = ending == Ending::Unreached || is_rescue;
        if is_free || self.picker.budget.take() { Ok(next) } else { Err(Refused::Spent) }
    }

    /// Records how an attempt ended. Skip this call if the attempt says nothing about its host.
    pub fn report(&mut self, attempt: &Assignment, ending: Ending) {
        let InFlight(load) = &attempt.guard;
        let newest = load.newest_answered.load(Ordering::Relaxed);
        if matches!(ending, Ending::Answered | Ending::ServerError) {
            load.newest_answered.store(newest.max(attempt.number), Ordering::Relaxed);
        }

        match ending {
            // An answer resets the host's count of consecutive failures.
            Ending::Answered => load.forgive(),
            // The host has answered no later attempt either, so it is probably hanging.
            Ending::TimedOut if newest < attempt.number => load.add_failures(SILENCE),
            _ => load.add_failures(1),
        }

        // A host of last resort may be ejected, and its answer shows that it has recovered.
        if ending == Ending::Answered && attempt.is_last_resort {
            self.publisher.readmit(attempt.host);
        }
        if self.publisher.is_failing(load) {
            self.publisher.eject_failing();
        }
    }

    /// Whether a new request would have to wait: hosts are eligible, but each is unready or at its limit.
    pub fn is_full(&mut self, mut is_ready: impl FnMut(HostId) -> bool) -> bool {
        let limit = self.publisher.members().config().limit;
        let snapshot = self.picker.snapshot();
        // A limit of 0 means no limit.
        let has_room = |(host, requests)| (limit == 0 || requests < u64::from(limit)) && is_ready(host);
        !snapshot.hosts.is_empty() && !eligible(snapshot).any(has_room)
    }

    fn is_suspect(&self, host: HostId) -> bool {
        !self.publisher.members().get(host).is_some_and(Member::is_up)
            || self.publisher.load(host).is_some_and(|load| self.publisher.is_failing(load))
    }

    fn assignment(&self, host: HostId, guard: InFlight) -> Assignment {
        Assignment { host, guard, number: self.attempts, is_last_resort: false }
    }

    /// Assigns the attempt to this host, if it is ready and below its limit.
    fn begin(&self, host: HostId, is_ready: IsReady<'_>) -> Option<Assignment> {
        let guard = self.publisher.load(host)?.begin()?;
        is_ready(host).then(|| self.assignment(host, guard))
    }

    /// Assigns the host that the policy picks, or another one if that is busy. The request adds to the retry budget.
    fn first_attempt(&mut self, request: PickRequest, is_ready: IsReady<'_>) -> Result<Assignment, Refused> {
        let host = self.picker.peek(request)?;
        let found = match self.begin(host, is_ready) {
            Some(found) => found,
            None => self.untried(request, &[], is_ready)?,
        };

        if self.picker.budget.can_earn() {
            self.picker.budget.earn();
        }
        Ok(found)
    }

    /// Assigns a ready host that is not among the request's `failed` attempts, and prefers a sound one.
    ///
    /// Suspect hosts are set aside while the search goes on, and the first of them is used if the hosts run out. To
    /// bound the search, at most `Policy::OTHERS` (8) are set aside; the next ready host is then taken even if it
    /// is suspect.
    fn untried(
        &mut self,
        request: PickRequest,
        failed: &[(HostId, Ending)],
        is_ready: IsReady<'_>,
    ) -> Result<Assignment, Refused> {
        let mut excluded: Vec<HostId> = failed.iter().map(|(host, _)| *host).collect();
        let mut suspects = Vec::new();
        // Whether a host was skipped for being unready. If none is found, `Refused::Full` then tells the caller to
        // wait.
        let mut may_wait = false;

        loop {
            // `redirect` picks a host outside `excluded`, without using the retry budget.
            let found = match self.picker.redirect(request, &excluded) {
                Ok(pick) => self.assignment(pick.host(), pick.into_guard()),
                Err(why) => {
                    // No further host can be picked. A suspect one may still answer, which is better than a refusal.
                    let refusal = if may_wait { Refused::Full } else { why };
                    return suspects.into_iter().next().ok_or(refusal);
                }
            };

            excluded.push(found.host);
            if !is_ready(found.host) {
                // Exclude all unready hosts at once, because each pick scans the list.
                let hosts = eligible(self.picker.snapshot()).map(|(host, _)| host);
                excluded.extend(hosts.filter(|host| !is_ready(*host)));
                may_wait = true;
            } else if self.is_suspect(found.host) && suspects.len() < Policy::OTHERS {
                suspects.push(found);
            } else {
                return Ok(found);
            }
        }
    }

    /// A host for a request that has tried every eligible one. A host that dropped the connection may only have
    /// closed an idle one, and an ejected host may have recovered.
    fn last_resort(&self, failed: &[(HostId, Ending)], is_ready: IsReady<'_>) -> Result<Assignment, Refused> {
        let mut hosts = Vec::new();
        for (host, member) in self.publisher.members().iter() {
            if !member.is_healthy || !member.takes_requests() {
                continue;
            }

            let last_attempt = failed.iter().rfind(|(tried, _)| *tried == host);
            let fallback = match last_attempt {
                Some((_, Ending::Disconnected)) if self.is_suspect(host) => Fallback::DisconnectedAndSuspect,
                Some((_, Ending::Disconnected)) => Fallback::Disconnected,
                Some(_) => continue,
                None => Fallback::Untried,
            };
            hosts.push((fallback, host));
        }
        if hosts.is_empty() {
            return Err(Refused::Tried);
        }

        hosts.sort_unstable();
        let found = hosts.iter().find_map(|(_, host)| self.begin(*host, is_ready)).ok_or(Refused::Full)?;
        Ok(Assignment { is_last_resort: true, ..found })
    }
}

/// The hosts of all zones that take new requests, each with its number of requests in flight.
fn eligible(near: &LiveSnapshot<Sound>) -> impl Iterator<Item = (HostId, u64)> {
    let hosts = near.hosts.iter().chain(near.far.iter().flat_map(|far| &far.hosts));
    hosts.map(|host| (host.id, host.load.in_flight()))
}
