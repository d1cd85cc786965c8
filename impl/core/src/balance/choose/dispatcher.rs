//! Assigns a host to each attempt of a request, and acts on the attempt's result at once.
//!
//! A host is *eligible* if the current snapshot lets it take new requests, and *ready* if the caller's `is_ready`
//! accepts it. It is *suspect* if it is down or removed, or has an unusual run of failures; otherwise it is
//! *sound*.

use super::blame::Run;
use super::load::LiveSnapshot;
use super::{InFlight, PickRequest, Picker, Publisher};
use crate::balance::condition::{Condition, Conditions};
use crate::balance::ending::Ending;
use crate::balance::error::{Invalid, Refused};
use crate::balance::health::{self, Status};
use crate::balance::message::{Change, Config, Ejection, Host, HostId, Policy, Strategy};
use crate::balance::policy::{Draw, decide};
use crate::balance::retry::Retry;
use crate::balance::state::Member;
use crate::sync::Arc;
use std::collections::BTreeMap;
use std::time::Duration;

/// How often a host may leave a request unprocessed before the request stops returning to it.
const MAX_UNPROCESSED: usize = 16;

/// The latency for which an error counts while the usual one is unknown.
const ERROR_LATENCY_US: u32 = 1_000_000;

/// A [`Publisher`] and a [`Picker`] with one owner. Threads share it behind a mutex.
///
/// ```
/// use quorate_core::balance::{Change, Config, Dispatcher, Ending, Host};
///
/// let mut dispatcher = Dispatcher::new(Config::without_panic())?;
/// dispatcher.publisher().publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)])]);
///
/// let first = dispatcher.assign(7.into(), &[], |_| true)?;
/// dispatcher.report(&first, Ending::Unreached);
/// let second = dispatcher.assign(8.into(), &[(first.host(), Ending::Unreached)], |_| true)?;
/// assert_ne!(first.host(), second.host());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// A host is *suspect* if it is down or removed, or has an unusual run of failures.
///
/// * Under the policies that compare loads, a host that does worse than the others counts as more loaded.
/// * A host is ejected as a [clear outlier](Ejection::OUTLIERS), or by a number of consecutive
///   [failures](Ending::is_host_failure), and only while another host answers. If none does, all ejections end.
/// * While no host passes its check, one that answers requests is used even if its probes time out.
/// * A host whose check recovers returns at once, even if it was ejected.
/// * A retry prefers an untried host that is not suspect. If no untried host is eligible, it returns to one that
///   only dropped the connection, or goes to an ejected one. An answer from the latter ends its ejection.
/// * A retry uses no budget if the last attempt did not reach its host, or if it moves from a suspect host to one
///   that is not. The requests in flight on a host that dies would otherwise exceed any fixed budget.
#[derive(Debug)]
pub struct Dispatcher {
    publisher: Publisher,
    picker: Picker,
    conditions: Conditions,
    attempts: u64,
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
    key: u64,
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
        Ok(Dispatcher {
            picker: publisher.picker(),
            publisher,
            conditions: Conditions::default(),
            attempts: 0,
        })
    }

    /// The publisher, which takes hosts, health, ticks and reloads.
    pub fn publisher(&mut self) -> &mut Publisher {
        &mut self.publisher
    }

    /// Replaces the hosts, each with what the registry says about it. The dispatcher then derives their health, so
    /// do not publish that too. Call this again after a reload that changes the panic threshold.
    pub fn set_hosts(&mut self, hosts: &[(Host, Condition)]) {
        self.conditions.list(hosts.iter().map(|(host, condition)| (host.id, *condition)).collect());
        let weights: BTreeMap<_, _> = hosts.iter().map(|(host, _)| (host.id, host.weight)).collect();

        let mut changes = vec![Change::Hosts(hosts.iter().map(|(host, _)| *host).collect())];
        changes.extend(self.conditions.changes(self.panic_threshold(), |host| weights[&host] > 0));
        self.publish_health(&changes);
    }

    /// Sets the thresholds of an active check of the hosts of [`Dispatcher::set_hosts`], or ends that check. The
    /// caller sends the probes. There is no flap damping.
    pub fn set_check(&mut self, check: Option<health::Config>) {
        self.conditions.set_check(check);
        self.refresh_health();
    }

    /// Records the result of a probe. `None` is a timeout. A host's first result decides without thresholds.
    pub fn report_probe(&mut self, host: HostId, result: Option<Status>) {
        let before = (self.condition(host), self.conditions.is_busy(host));
        let was_down = self.conditions.has_failed_last_probe(host)
            || self.publisher.blame.run(host).is_some_and(|run| run.last == Ending::Unreached);

        self.conditions.record(host, result);
        if (self.condition(host), self.conditions.is_busy(host)) != before {
            self.refresh_health();
        }

        // A restart can eject a host without reaching the check's threshold. But a host that passes all its probes
        // while it fails its requests stays ejected.
        if was_down && result.is_some_and(|status| status != Status::Critical) {
            self.publisher.forget(host);
            self.publisher.readmit(host);
        }
    }

    /// What all checks together say about a host of [`Dispatcher::set_hosts`].
    pub fn condition(&self, host: HostId) -> Option<Condition> {
        self.conditions.get(host)
    }

    /// Whether the host's active check fails by timeouts, and it has answered no request during the latest probe.
    pub fn is_hung(&self, host: HostId) -> bool {
        self.conditions.is_hung(host)
    }

    /// Whether a request should not wait for this attempt alone: its host answers neither probes nor requests
    /// while another answers both, and it is a read that has had no copy. [`Dispatcher::assign_copy`] acts on that.
    pub fn should_recall(&self, attempt: &Assignment, request: &Retry) -> bool {
        self.is_hung(attempt.host)
            && request.with_copy(attempt.host).is_some()
            && self.responsive().any(|host| !is_tried(request.failed(), host))
    }

    /// Picks the host for a copy of a running attempt, if [that is due](Dispatcher::should_recall) and the retry
    /// budget allows it. Keep both attempts running, and take the first answer. If both fail, call
    /// [`Retry::after`] once, with the host of the copy. A host whose own probe has recently timed out gets none.
    pub fn assign_copy(
        &mut self,
        request: PickRequest,
        attempt: &Assignment,
        retry: &mut Retry,
        mut is_ready: impl FnMut(HostId) -> bool,
    ) -> Option<Assignment> {
        if !self.should_recall(attempt, retry) {
            return None;
        }

        self.attempts += 1;
        let copied = retry.with_copy(attempt.host)?;
        let responsive: Vec<_> = self.responsive().filter(|host| self.conditions.is_calm(*host)).collect();
        let mut is_fit = |host| responsive.binary_search(&host).is_ok() && is_ready(host);
        let copy = self.untried(request, copied.failed(), &mut is_fit).ok()?;
        if !self.picker.budget.take() {
            return None;
        }

        *retry = copied;
        Some(copy)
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
        let is_outage = !ending.is_error_response() || self.is_suspect(last);
        let next = match self.untried(request, failed, &mut is_ready) {
            Err(Refused::Tried) if is_outage => self.last_resort(request.key, failed, &mut is_ready),
            found => found,
        }?;

        // A retry uses no budget if it adds no load, or if it moves load away from a suspect host.
        let is_rescue = self.is_suspect(last) && !self.is_suspect(next.host);
        let is_free = ending.is_unsent() || is_rescue;
        if is_free || self.picker.budget.take() { Ok(next) } else { Err(Refused::Spent) }
    }

    /// Records how an attempt ended. If the body of an answer breaks later, report that too.
    pub fn report(&mut self, attempt: &Assignment, ending: Ending) {
        self.record(attempt, ending, false);
    }

    /// Like [`Dispatcher::report`], with the time that the attempt took until its response began or it failed.
    /// [`Policy::ADAPTIVE`] needs that. It replaces [`Assignment::took`].
    pub fn report_timed(&mut self, attempt: &Assignment, ending: Ending, took: Duration, now_ms: u32) {
        let us = took.as_micros().try_into().unwrap_or(u32::MAX);
        let usual_us = self.publisher.costs.usual_latency_us().unwrap_or(ERROR_LATENCY_US);
        if matches!(ending, Ending::Answered | Ending::TimedOut | Ending::Abandoned)
            && self.is_current(attempt)
        {
            attempt.took(us, now_ms);
            self.publisher.costs.record_latency(attempt.host, us);
        } else if ending.is_host_failure() || ending.is_answer() {
            // Failing fast must not make a host look fast.
            attempt.took(us.max(usual_us), now_ms);
        }

        // A quick refusal does its request no harm, so the host may be tried as soon as its ejection ends.
        self.record(attempt, ending, ending == Ending::Unreached && us < usual_us && self.ejects_outliers());
    }

    fn record(&mut self, attempt: &Assignment, ending: Ending, is_harmless: bool) {
        let &Assignment { host, key, guard: InFlight(ref load), .. } = attempt;
        let is_evidence = ending.is_answer() || ending.is_host_failure() || ending == Ending::Abandoned;
        if !is_evidence || !self.is_current(attempt) {
            return;
        }

        if ending == Ending::Abandoned && self.conditions.record_departure(host) {
            self.refresh_health();
        }

        // A backlog already counts as load. Pushing the host's share onto the others too could drown them in turn.
        let strategy = self.publisher.members().strategy();
        let is_backlog = ending == Ending::Abandoned && strategy.compares_loads() && load.in_flight() > 1;
        self.publisher.costs.traffic += load.in_flight() as f64;
        if !is_backlog && !is_harmless {
            self.publisher.costs.record(host, ending);
        }
        self.publisher.update_handicap(host);
        if ending.is_answer() {
            return self.accept_answer(attempt, ending);
        }

        let key = matches!(strategy, Strategy::Hash { .. }).then_some(key);
        self.publisher.blame.fail(host, ending, key, attempt.number).is_backlogged |= is_backlog;
        if ending.is_host_failure() && !(ending.is_error_response() && self.fails_everywhere()) {
            load.add_failure();
        }
        if ending.is_host_failure() || self.ejects_outliers() {
            self.judge(host);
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

    /// Whether the attempt's host was not removed in the meantime, even if it was added again.
    fn is_current(&self, attempt: &Assignment) -> bool {
        self.publisher.load(attempt.host).is_some_and(|load| Arc::ptr_eq(load, &attempt.guard.0))
    }

    fn accept_answer(&mut self, attempt: &Assignment, ending: Ending) {
        attempt.guard.0.forgive();
        self.publisher.blame.forget(attempt.host);
        if ending != Ending::Throttled {
            self.publisher.blame.succeed(attempt.number);
        }

        // A host of last resort may be ejected, and its answer shows that it has recovered.
        if attempt.is_last_resort {
            self.publisher.readmit(attempt.host);
        }
        if self.conditions.record_answer(attempt.host) {
            self.refresh_health();
        }
    }

    /// Decides on ejection after a host has failed.
    fn judge(&mut self, host: HostId) {
        let Publisher { members, blame, .. } = &self.publisher;
        let is_in_use = members.get(host).is_some_and(|member| member.is_up() && member.takes_requests());
        let Some(run) = blame.run(host).filter(|_| is_in_use) else { return };

        let is_long = if self.ejects_outliers() { run.is_long() } else { self.has_reached_threshold(host) };
        let is_due = if self.ejects_outliers() { self.is_outlier(run) } else { is_long };
        if is_due && self.is_any_answering() {
            self.publisher.take_out(host);
        } else if is_long && !self.is_any_answering() {
            // The hosts in use are no better than the ejected ones, which may have recovered.
            self.publisher.readmit_all();
        }
    }

    fn ejects_outliers(&self) -> bool {
        self.publisher.members().config().ejection.is_some_and(|it| it.failures == Ejection::OUTLIERS)
    }

    fn is_outlier(&self, run: &Run) -> bool {
        run.last == Ending::Unreached || (run.has_all_strikes() && !run.is_backlogged && self.is_unusual(run))
    }

    fn is_unusual(&self, run: &Run) -> bool {
        run.is_unusual(self.publisher.costs.usual_share()) && self.is_any_answering()
    }

    fn has_reached_threshold(&self, host: HostId) -> bool {
        self.publisher.load(host).is_some_and(|load| self.publisher.is_failing(load))
    }

    fn fails_everywhere(&self) -> bool {
        !self.is_any_answering() && self.publisher.members().ejected() == 0
    }

    fn is_any_answering(&self) -> bool {
        self.publisher.blame.answering(self.publisher.members()).next().is_some()
    }

    /// The hosts in use that have failed neither their latest attempt nor their latest probe, sorted by id.
    fn responsive(&self) -> impl Iterator<Item = HostId> {
        let answering = self.publisher.blame.answering(self.publisher.members());
        answering.filter(|host| !self.conditions.has_failed_last_probe(*host))
    }

    fn panic_threshold(&self) -> u32 {
        self.publisher.members().config().panic_threshold
    }

    fn refresh_health(&mut self) {
        let has_weight = |host| self.publisher.members().get(host).is_some_and(|member| member.weight > 0);
        let changes = self.conditions.changes(self.panic_threshold(), has_weight);
        self.publish_health(&changes);
    }

    /// Publishes the changes. A host whose health changes starts afresh: its check keeps it out while it is down,
    /// so it needs no ejection, and returns as soon as that check recovers.
    fn publish_health(&mut self, changes: &[Change]) {
        for change in changes {
            if let Change::Health { host, is_healthy } = *change
                && self.publisher.members().get(host).is_some_and(|member| member.is_healthy != is_healthy)
            {
                self.publisher.end_ejection(host);
                self.publisher.forget(host);
            }
        }
        self.publisher.publish(changes);
    }

    fn is_suspect(&self, host: HostId) -> bool {
        let is_failing = if self.ejects_outliers() {
            self.publisher.blame.run(host).is_some_and(|run| self.is_unusual(run))
        } else {
            self.has_reached_threshold(host)
        };
        is_failing
            || self.publisher.blame.passed_over.contains(&host)
            || !self.publisher.members().get(host).is_some_and(Member::is_up)
    }

    /// Whether a pick by load alone stands. A host on trial keeps those that it would get among idle hosts.
    fn keeps_pick(&mut self, host: HostId, random: u64) -> bool {
        let snapshot = self.picker.snapshot();
        let by_weight = || decide(snapshot, &Draw { random, ..Draw::default() }, |_| 0);
        let is_its_turn = || by_weight().is_some_and(|pick| snapshot.hosts[pick.index].id == host);
        let has_handicap = self.publisher.load(host).is_some_and(|load| load.handicap() > 0);

        !self.publisher.blame.passed_over.contains(&host)
            && (!has_handicap || (self.publisher.costs.is_on_trial(host) && is_its_turn()))
    }

    fn assignment(&self, host: HostId, key: u64, guard: InFlight) -> Assignment {
        Assignment { host, guard, number: self.attempts, key, is_last_resort: false }
    }

    /// Assigns the attempt to this host, if it is ready and below its limit.
    fn begin(&self, host: HostId, key: u64, is_ready: IsReady<'_>) -> Option<Assignment> {
        let guard = self.publisher.load(host)?.begin()?;
        is_ready(host).then(|| self.assignment(host, key, guard))
    }

    /// Assigns the host that the policy picks, or another one if that is busy. The request adds to the retry budget.
    fn first_attempt(&mut self, request: PickRequest, is_ready: IsReady<'_>) -> Result<Assignment, Refused> {
        let host = self.picker.peek(request)?;
        // `peek` compares only loads. `untried` repeats the pick with all costs.
        let is_kept = self.keeps_pick(host, request.random);
        let picked = if is_kept { self.begin(host, request.key, is_ready) } else { None };
        let found = match picked {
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
        excluded.retain(|host| is_tried(failed, *host));
        let mut suspects = Vec::new();
        // Whether a host was skipped for being unready. If none is found, `Refused::Full` then tells the caller to
        // wait.
        let mut may_wait = false;

        loop {
            // `redirect` picks a host outside `excluded`, without using the retry budget.
            let found = match self.picker.redirect(request, &excluded) {
                Ok(pick) => self.assignment(pick.host(), request.key, pick.into_guard()),
                Err(why) => {
                    // No further host can be picked. A suspect one may still answer, which is better than a refusal.
                    let refusal = if may_wait { Refused::Full } else { why };
                    return suspects.into_iter().next().ok_or(refusal);
                }
            };

            // Costs alone decide when a failing host gets a first attempt, and with it the chance to recover.
            let is_avoided = match failed {
                [] => self.publisher.blame.passed_over.contains(&found.host),
                _ => self.is_suspect(found.host),
            };
            excluded.push(found.host);
            if !is_ready(found.host) {
                // Exclude all unready hosts at once, because each pick scans the list.
                let hosts = eligible(self.picker.snapshot()).map(|(host, _)| host);
                excluded.extend(hosts.filter(|host| !is_ready(*host)));
                may_wait = true;
            } else if is_avoided && suspects.len() < Policy::OTHERS {
                suspects.push(found);
            } else {
                return Ok(found);
            }
        }
    }

    /// A host for a request that has tried every eligible one. A host that dropped the connection may only have
    /// closed an idle one, an ejected host may have recovered, and a host may outlive its agent.
    fn last_resort(
        &self,
        key: u64,
        failed: &[(HostId, Ending)],
        is_ready: IsReady<'_>,
    ) -> Result<Assignment, Refused> {
        let mut hosts = Vec::new();
        for (host, member) in self.publisher.members().iter() {
            let is_reserve = self.condition(host).is_some_and(|it| it.is_reserve(self.panic_threshold()));
            if !(member.is_healthy || is_reserve) || !member.takes_requests() {
                continue;
            }

            let last_attempt = failed.iter().rfind(|(tried, _)| *tried == host);
            let fallback = match last_attempt {
                Some((_, Ending::Disconnected)) if self.is_suspect(host) => Fallback::DisconnectedAndSuspect,
                Some((_, Ending::Disconnected | Ending::Starved)) => Fallback::Disconnected,
                _ if is_tried(failed, host) => continue,
                _ => Fallback::Untried,
            };
            hosts.push((fallback, host));
        }
        if hosts.is_empty() {
            return Err(Refused::Tried);
        }

        hosts.sort_unstable();
        let found =
            hosts.iter().find_map(|(_, host)| self.begin(*host, key, is_ready)).ok_or(Refused::Full)?;
        Ok(Assignment { is_last_resort: true, ..found })
    }
}

/// Whether a request has had its attempt on this host. One that the host left unprocessed does not count.
fn is_tried(failed: &[(HostId, Ending)], host: HostId) -> bool {
    let endings = || failed.iter().filter(|(tried, _)| *tried == host).map(|(_, ending)| *ending);
    endings().next_back().is_some_and(|last| last != Ending::Unprocessed)
        || endings().count() >= MAX_UNPROCESSED
}

/// The hosts of all zones that take new requests, each with its number of requests in flight.
fn eligible(near: &LiveSnapshot) -> impl Iterator<Item = (HostId, u64)> {
    let hosts = near.hosts.iter().chain(near.far.iter().flat_map(|far| &far.hosts));
    hosts.map(|host| (host.id, host.load.in_flight()))
}
