//! The evidence that a host's failures are its own, and not those of the requests or of an overload.
//!
//! A *run* is the attempts that a host has failed since its last answer. A failure is a *strike* if another host
//! has answered an attempt that began after the previous strike did. So a burst of errors is one strike.

use crate::balance::ending::Ending;
use crate::balance::message::{Ejection, HostId};
use crate::balance::state::Members;
use std::collections::{BTreeMap, BTreeSet};

/// A run is unusual if the other hosts would have one of its length with at most this probability.
const CHANCE: f64 = 1e-9;

/// The evidence against the hosts. A dispatcher numbers its attempts in the order in which they begin.
#[derive(Debug, Default)]
pub(super) struct Blame {
    runs: BTreeMap<HostId, Run>,
    /// The newest attempt that has succeeded on any host.
    newest_success: u64,
    /// The hosts for whose ejection there was no room in this tick.
    pub(super) passed_over: BTreeSet<HostId>,
}

#[derive(Debug)]
pub(super) struct Run {
    pub(super) last: Ending,
    length: u32,
    strikes: u32,
    /// The key of the latest strike, if keys determine the host.
    key: Option<u64>,
    /// Whether a client has given up in the host's queue.
    pub(super) is_backlogged: bool,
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
        self.strikes >= Ejection::FAILURES
    }
}

impl Blame {
    pub(super) fn run(&self, host: HostId) -> Option<&Run> {
        self.runs.get(&host)
    }

    /// Records that the attempt with this number has succeeded.
    pub(super) fn succeed(&mut self, number: u64) {
        self.newest_success = self.newest_success.max(number);
    }

    /// Extends a host's run by the attempt with this number. A `key` strikes only once in a row: no other host gets
    /// its requests, so they may fail anywhere.
    pub(super) fn fail(&mut self, host: HostId, last: Ending, key: Option<u64>, number: u64) -> &mut Run {
        let empty = Run { last, length: 0, strikes: 0, key: None, is_backlogged: false, next_attempt: 0 };
        let run = self.runs.entry(host).or_insert(empty);
        run.last = last;
        run.length = run.length.saturating_add(1);

        let is_separate = self.newest_success >= run.next_attempt;
        if is_separate && (key.is_none() || key != run.key) && !run.has_all_strikes() {
            *run = Run { strikes: run.strikes + 1, key, next_attempt: number + 1, ..*run };
        }
        run
    }

    /// Ends a host's run.
    pub(super) fn forget(&mut self, host: HostId) {
        self.runs.remove(&host);
        self.passed_over.remove(&host);
    }

    /// Forgets the hosts that were removed.
    pub(super) fn retain(&mut self, members: &Members) {
        self.runs.retain(|host, _| members.get(*host).is_some());
        self.passed_over.retain(|host| members.get(*host).is_some());
    }

    /// The hosts in use whose latest attempt has not failed.
    pub(super) fn answering(&self, members: &Members) -> impl Iterator<Item = HostId> {
        let in_use = members.iter().filter(|(_, member)| member.is_up() && member.takes_requests());
        in_use.map(|(host, _)| host).filter(|host| !self.runs.contains_key(host))
    }
}
