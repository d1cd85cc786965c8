//! Guard and effect of every action.

use super::action::Action;
use super::planted::Defect;
use super::state::{Candidate, Host, HostStatus, Request, State};
use super::{Choose, Panic, Policy};

impl Choose {
    /// The actions that are enabled in `state`.
    pub(super) fn offer(&self, state: &State, actions: &mut Vec<Action>) {
        for (request, at) in (0..).zip(&state.requests) {
            match at {
                Request::Waiting => self.offer_looks(state, request, actions),
                Request::Comparing(candidates) if unread(candidates).is_some() => {
                    actions.push(Action::Read { request });
                }
                Request::Comparing(candidates) => {
                    actions.push(Action::Decide { request });
                    actions.extend(is_close(candidates).then_some(Action::Read { request }));
                }
                Request::Chosen(_) => actions.push(Action::Count { request }),
                Request::Running(_) => actions.extend([
                    Action::Finish { request },
                    Action::Fail { request },
                    Action::Abandon { request },
                    Action::Cancel { request },
                ]),
                Request::Refused | Request::Over | Request::Cancelled => {}
            }
        }

        if !state.is_announced {
            actions.push(Action::Announce);
            return;
        }

        if state.changes > 0 {
            actions.extend(self.hosts().map(|host| Action::Health { host }));
            let drained = self.hosts().filter(|host| !state.newest[at(*host)].is_draining);
            actions.extend(drained.map(|host| Action::Drain { host }));
        }
        actions.extend((state.ticks > 0).then_some(Action::Tick));
    }

    fn offer_looks(&self, state: &State, request: u8, actions: &mut Vec<Action>) {
        for is_behind in [false, true] {
            let Some(snapshot) = self.snapshot(state, is_behind) else { continue };
            let draws = self.draws(&self.eligible(snapshot));
            actions.extend(draws.into_iter().map(|hosts| Action::Look { request, is_behind, hosts }));
        }
    }

    /// The state after `action`, or `None` if the action is not enabled.
    pub(super) fn apply(&self, state: &State, action: &Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Look { request, is_behind, hosts } => {
                let snapshot = self.snapshot(state, *is_behind)?;
                let is_drawn = self.draws(&self.eligible(snapshot)).contains(hosts);
                let request = next.requests.get_mut(usize::from(*request))?;
                if *request != Request::Waiting || !is_drawn {
                    return None;
                }

                let snapshot = if self.planted == Some(Defect::Torn) { &state.previous } else { snapshot };
                let candidate =
                    |host: &Host| Candidate { host: *host, weight: self.share(snapshot, *host), load: None };
                *request = match hosts.is_empty() {
                    true => Request::Refused,
                    false => Request::Comparing(hosts.iter().map(candidate).collect()),
                };
            }
            Action::Read { request } => {
                let Request::Comparing(candidates) = &mut next.requests[usize::from(*request)] else {
                    return None;
                };
                match unread(candidates) {
                    Some(next) => candidates[next].load = Some(state.in_flight[at(candidates[next].host)]),
                    None if is_close(candidates) => candidates.truncate(1),
                    None => return None,
                }
            }
            Action::Decide { request } => {
                let request = &mut next.requests[usize::from(*request)];
                let Request::Comparing(candidates) = request else { return None };
                *request = Request::Chosen(self.least(candidates)?);
            }
            Action::Count { request } => {
                let Request::Chosen(host) = state.requests[usize::from(*request)] else { return None };
                next.requests[usize::from(*request)] = Request::Running(host);
                next.in_flight[at(host)] += i8::from(self.planted != Some(Defect::B13));
            }
            Action::Finish { request }
            | Action::Fail { request }
            | Action::Abandon { request }
            | Action::Cancel { request } => self.end(&mut next, *request, action)?,
            Action::Health { .. } | Action::Drain { .. } | Action::Tick => {
                self.publish(&mut next, action)?;
            }
            Action::Announce if state.is_announced => return None,
            Action::Announce => next.is_announced = true,
        }
        Some(next)
    }

    fn hosts(&self) -> impl Iterator<Item = Host> + use<> {
        (0..self.weights.len() as u8).map(Host)
    }

    /// The newest snapshot, or the previous one if `is_behind`. `None` if the previous one is requested after
    /// the newest was announced.
    fn snapshot<'s>(&self, state: &'s State, is_behind: bool) -> Option<&'s [HostStatus]> {
        let is_replaced = self.planted == Some(Defect::B03) && state.previous != state.newest;
        let may_be_behind = !state.is_announced || is_replaced;
        match is_behind {
            false if self.planted == Some(Defect::C01) => Some(&state.previous),
            false => Some(&state.newest),
            true => may_be_behind.then_some(&state.previous),
        }
    }

    /// Returns two lists: all members of the snapshot, and the members that are available.
    fn members(&self, snapshot: &[HostStatus]) -> (Vec<Host>, Vec<Host>) {
        let members: Vec<Host> = self.hosts().filter(|host| self.is_member(snapshot, *host)).collect();
        let is_used = |host: &Host| snapshot[at(*host)].is_up() || self.planted == Some(Defect::Blind);
        let available = members.iter().copied().filter(is_used).collect();
        (members, available)
    }

    /// Whether panic mode applies: too many hosts are down for the others to carry the load.
    fn is_panic(&self, snapshot: &[HostStatus]) -> bool {
        let (members, available) = self.members(snapshot);
        let part = available.len() * 100;
        let whole = members.len() * usize::from(self.threshold);
        match self.planted {
            Some(Defect::B09) => part <= whole,
            _ => part < whole,
        }
    }

    /// The hosts among which a pick chooses.
    fn eligible(&self, snapshot: &[HostStatus]) -> Vec<Host> {
        let (members, available) = self.members(snapshot);
        match (self.is_panic(snapshot), self.panic) {
            (false, _) => available,
            (true, Panic::Refuse) => Vec::new(),
            (true, Panic::Spread) if self.planted == Some(Defect::B05) => self.hosts().collect(),
            (true, Panic::Spread) => members,
        }
    }

    fn is_member(&self, snapshot: &[HostStatus], host: Host) -> bool {
        self.weights[at(host)] > 0 && !snapshot[at(host)].is_draining
    }

    /// Every list of candidates that a random choice can produce. A single host needs no comparison.
    fn draws(&self, eligible: &[Host]) -> Vec<Vec<Host>> {
        let count = eligible.len();
        let rotated = |start: usize, stride: usize, length: usize| {
            (0..length).map(|nth| eligible[(start + nth * stride) % count]).collect()
        };

        match self.policy {
            _ if count == 0 => vec![Vec::new()],
            Policy::TwoChoices if self.planted == Some(Defect::Lonely) && count == 1 => vec![Vec::new()],
            Policy::TwoChoices if self.planted == Some(Defect::Alike) => {
                eligible.iter().map(|host| vec![*host; 2]).collect()
            }
            Policy::TwoChoices if count > 1 => (0..count)
                .flat_map(|start| (1..count).map(move |stride| (start, stride)))
                .map(|(start, stride)| rotated(start, stride, 2))
                .collect(),
            Policy::LeastRequests => (0..count).map(|start| rotated(start, 1, count)).collect(),
            Policy::Random | Policy::TwoChoices => eligible.iter().map(|host| vec![*host]).collect(),
        }
    }

    /// The effective weight of a host, scaled by its progress in slow start. Panic mode ignores slow start.
    fn share(&self, snapshot: &[HostStatus], host: Host) -> u8 {
        let steps = if self.is_panic(snapshot) { 0 } else { snapshot[at(host)].warmth };
        self.weights[at(host)] * (steps + 1)
    }

    /// The first candidate, or its rival if that has a lower load relative to its weight.
    fn least(&self, candidates: &[Candidate]) -> Option<Host> {
        let first = candidates.first().filter(|_| unread(candidates).is_none())?;
        let rival = rival(candidates).unwrap_or(first);
        let (load, weight) = measures(first);
        let (other_load, other) = measures(rival);
        let is_less = match self.planted {
            Some(Defect::Unweighted) => other_load < load,
            _ => other_load * weight < load * other,
        };
        Some(if is_less { rival.host } else { first.host })
    }

    fn end(&self, next: &mut State, request: u8, action: &Action) -> Option<()> {
        let request = &mut next.requests[usize::from(request)];
        let Request::Running(host) = *request else { return None };
        let is_cancelled = matches!(action, Action::Cancel { .. });
        *request = if is_cancelled { Request::Cancelled } else { Request::Over };
        next.in_flight[at(host)] -= match self.planted {
            Some(Defect::B11) if is_cancelled => 0,
            Some(Defect::C05) => 2,
            _ => 1,
        };

        let failures = &mut next.failures[at(host)];
        match action {
            Action::Finish { .. } => *failures = 0,
            Action::Cancel { .. } => {}
            _ => *failures = (*failures + 1).min(self.failures),
        }
        Some(())
    }

    /// Applies a change, and installs a new snapshot if the result differs from the current one.
    fn publish(&self, next: &mut State, action: &Action) -> Option<()> {
        if !next.is_announced {
            return None;
        }

        let before = next.newest.clone();
        match action {
            Action::Tick => {
                next.ticks = next.ticks.checked_sub(1)?;
                for status in next.newest.iter_mut() {
                    self.age(status);
                }
                self.eject(next, &before);
            }
            Action::Health { host } => {
                next.changes = next.changes.checked_sub(1)?;
                let status = &mut next.newest[at(*host)];
                status.is_healthy = !status.is_healthy;
                if self.planted != Some(Defect::B25) {
                    status.warmth = 0;
                }
            }
            Action::Drain { host } => {
                next.changes = next.changes.checked_sub(1)?;
                next.newest[at(*host)].is_draining = true;
            }
            _ => return None,
        }

        self.readmit_if_none_left(&mut next.newest);
        self.reset_failures(next, &before);
        if next.newest != before {
            next.previous = before;
            next.is_announced = false;
        }
        Some(())
    }

    fn age(&self, status: &mut HostStatus) {
        if status.is_up() {
            status.warmth = (status.warmth + 1).min(self.slow_start);
        } else if self.planted != Some(Defect::B19) {
            status.ejected = status.ejected.saturating_sub(1);
        }
    }

    /// Resets the failure count of each host that is down or has just come back up. Its failures stem from
    /// requests that were sent before it went down.
    fn reset_failures(&self, next: &mut State, before: &[HostStatus]) {
        for (failures, (before, now)) in next.failures.iter_mut().zip(before.iter().zip(&next.newest)) {
            let was_up = before.is_up();
            let is_up = now.is_up();
            let is_reset = match self.planted {
                Some(Defect::Grudge) => was_up && !is_up,
                _ => !was_up || !is_up,
            };
            if is_reset {
                *failures = 0;
            }
        }
    }

    /// Readmits all ejected hosts at once if no other host is available.
    fn readmit_if_none_left(&self, newest: &mut [HostStatus]) {
        let is_available = |host: Host| self.is_member(newest, host) && newest[at(host)].is_up();
        if self.planted == Some(Defect::Last) || self.hosts().any(is_available) {
            return;
        }
        for status in newest.iter_mut() {
            status.ejected = 0;
        }
    }

    /// Ejects the hosts that have reached the failure threshold, up to the ejection limit. The last available
    /// host is never ejected.
    fn eject(&self, next: &mut State, before: &[HostStatus]) {
        let max_ejected = match self.planted {
            Some(Defect::Rounded) => (self.weights.len() * usize::from(self.ejected)).div_ceil(100),
            _ => self.weights.len() * usize::from(self.ejected) / 100,
        };

        for host in self.hosts() {
            // Do not eject a host that is readmitted in this tick: its failures date from before its
            // ejection.
            let is_returning = !before[at(host)].is_up() && self.planted != Some(Defect::Grudge);
            let is_failing = self.failures > 0 && next.failures[at(host)] >= self.failures && !is_returning;
            let ejected = next.newest.iter().filter(|status| status.ejected > 0).count();
            let is_available =
                |host: &Host| self.is_member(&next.newest, *host) && next.newest[at(*host)].is_up();
            let others = self.hosts().filter(|other| *other != host && is_available(other)).count();
            let is_last = others == 0 && self.planted != Some(Defect::Last);
            if is_failing && next.newest[at(host)].is_up() && ejected < max_ejected && !is_last {
                next.newest[at(host)].ejected = Choose::EJECTION;
                next.newest[at(host)].warmth = 0;
            }
        }
    }
}

/// The load and the weight of a candidate whose load has been read.
fn measures(candidate: &Candidate) -> (i64, i64) {
    (candidate.load.unwrap_or(0).into(), candidate.weight.into())
}

/// The first candidate's rival: the other one with the lowest load per weight, including the new request.
fn rival(candidates: &[Candidate]) -> Option<&Candidate> {
    let times = |one: &Candidate, other: &Candidate| (measures(one).0 + 1) * measures(other).1;
    candidates.iter().skip(1).min_by(|one, other| times(one, other).cmp(&times(other, one)))
}

/// Whether the rival's lead is so small that chance decides. That cannot happen with equal weights.
fn is_close(candidates: &[Candidate]) -> bool {
    let Some(rival) = rival(candidates) else { return false };
    let (load, weight) = measures(&candidates[0]);
    let (other_load, other) = measures(rival);
    let lead = load * other - other_load * weight;
    lead > 0 && lead * weight.min(other).pow(2) < weight * weight * other
}

/// The index of a host in every per-host vector.
fn at(host: Host) -> usize {
    host.0.into()
}

/// The index of the next candidate whose load must be read. A single candidate is chosen without reading its
/// load. Two candidates are read in list order. Three or more are read in order of host number, and their
/// list order only breaks ties.
fn unread(candidates: &[Candidate]) -> Option<usize> {
    let mut unread = (0..candidates.len()).filter(|at| candidates[*at].load.is_none());
    match candidates.len() {
        0 | 1 => None,
        2 => unread.next(),
        _ => unread.min_by_key(|at| candidates[*at].host.0),
    }
}
