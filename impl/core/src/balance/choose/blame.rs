//! The evidence that a host's failures are its own, and not those of the requests or of an overload.
//!
//! A *run* is the attempts that a host has failed since its last answer. A failure is a *strike* if it is new
//! evidence: the host has answered no later attempt, and another host has answered one that began after the
//! previous strike did. If the request's key has struck before, that answer must have had the same key. So a burst
//! of fast errors is one strike, and so is a URL that always fails.

use crate::balance::ending::Ending;
use crate::balance::message::{Ejection, HostId};
use crate::balance::state::Members;
use std::collections::{BTreeMap, BTreeSet};

/// A run is unusual if the other hosts would have one of its length with at most this probability.
const CHANCE: f64 = 1e-9;

/// The most keys whose successes are remembered. With more in use, strikes have different keys anyway.
const KEYS: u64 = 61;

/// The evidence against the hosts. A dispatcher numbers its attempts in the order in which they begin.
#[derive(Debug, Default)]
pub(super) struct Blame {
    runs: BTreeMap<HostId, Run>,
    /// The newest attempt that has succeeded on each host.
    by_host: BTreeMap<HostId, u64>,
    /// The key and the attempt of the newest success, by the key's remainder.
    by_key: BTreeMap<u64, (u64, u64)>,
    /// The newest attempt that has succeeded on any host.
    newest_success: u64,
    /// The hosts for whose ejection there was no room in this tick.
    pub(super) passed_over: BTreeSet<HostId>,
}

#[derive(Debug)]
pub(super) struct Run {
    pub(super) last: Ending,
    length: u32,
    /// The key of each strike.
    strikes: Vec<u64>,
    /// The attempt after that of the latest strike.
    next_attempt: u64,
}

impl Run {
    pub(super) fn is_long(&self) -> bool {
        self.length >= Ejection::FAILURES
    }

    /// Whether chance does not explain the run, if the other hosts fail this share of their attempts.
    pub(super) fn is_unusual(&self, usual_share: f64) -> bool {
        self.is_long() && usual_share.powi(self.length.try_into().unwrap_or(i32::MAX)) <= CHANCE
    }

    pub(super) fn has_all_strikes(&self) -> bool {
        self.strikes.len() >= Ejection::FAILURES as usize
    }
}

impl Blame {
    pub(super) fn run(&self, host: HostId) -> Option<&Run> {
        self.runs.get(&host)
    }

    /// Records that the attempt with this key and number has succeeded.
    pub(super) fn succeed(&mut self, host: HostId, key: u64, number: u64) {
        self.newest_success = self.newest_success.max(number);
        let known = self.by_key.entry(key % KEYS).or_default();
        if known.1 < number {
            *known = (key, number);
        }

        let newest = self.by_host.entry(host).or_default();
        *newest = number.max(*newest);
    }

    /// Extends a host's run by the attempt with this key and number.
    pub(super) fn fail(&mut self, host: HostId, ending: Ending, key: u64, number: u64) {
        let empty = Run { last: ending, length: 0, strikes: Vec::new(), next_attempt: 0 };
        let run = self.runs.entry(host).or_insert(empty);
        run.last = ending;
        run.length = run.length.saturating_add(1);

        let is_separate = self.newest_success >= run.next_attempt;
        let is_overtaken = self.by_host.get(&host).is_some_and(|newest| *newest > number);
        let key_works = self
            .by_key
            .get(&(key % KEYS))
            .is_some_and(|&(known, success)| known == key && success >= run.next_attempt);
        let is_new = is_separate && (key_works || !run.strikes.contains(&key));
        if is_new && !is_overtaken && !run.has_all_strikes() {
            run.strikes.push(key);
            run.next_attempt = number + 1;
        }
    }

    /// Ends a host's run.
    pub(super) fn forget(&mut self, host: HostId) {
        self.runs.remove(&host);
        self.passed_over.remove(&host);
    }

    /// Forgets the hosts that were removed.
    pub(super) fn retain(&mut self, members: &Members) {
        self.runs.retain(|host, _| members.get(*host).is_some());
        self.by_host.retain(|host, _| members.get(*host).is_some());
        self.passed_over.retain(|host| members.get(*host).is_some());
    }

    /// The hosts in use whose latest attempt has not failed.
    pub(super) fn answering(&self, members: &Members) -> impl Iterator<Item = HostId> {
        let in_use = members.iter().filter(|(_, member)| member.is_up() && member.takes_requests());
        in_use.map(|(host, _)| host).filter(|host| !self.runs.contains_key(host))
    }
}
