//! The steps of the balancer's model. Each action has a guard and an effect, and any enabled action may come next.
//!
//! A pick takes several steps, so that other picks and changes of health can come between them. It draws candidates
//! from a snapshot (`Look`), reads their loads (`Read`), chooses one (`Decide`), and counts itself as in flight
//! (`Count`). The first candidate wins, unless a rival has a lower load per weight. If that lead is small, a further
//! `Read` stands for the random draw that lets the first win anyway. `step/compare.rs` has those two steps.
//!
//! A `Defect` is a deliberate mistake, which a search must find. `self.require(condition, defect)` is a guard that the
//! defect waives. Without a defect, `self.has(..)` is false, and the calls named `plant…` do nothing. `mod.rs` explains
//! what is modelled.

mod compare;
mod possible;
mod publish;

use super::action::Action;
use super::planted::Defect;
use super::state::{Candidate, Host, HostStatus, Request, State};
use super::{Choose, Panic, Policy};
use crate::guard::require;
use compare::read_load;

/// This file, to which traces link.
pub(super) const FILE: &str = file!();

impl Choose {
    /// The state after `action`, or `None` if the action is not enabled.
    pub(super) fn apply(&self, state: &State, action: &Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Look { request, is_behind, hosts } => {
                self.begin_pick(&mut next, *request, *is_behind, hosts)?;
            }
            Action::Read { request } => read_load(&mut next, *request)?,
            Action::Decide { request } => self.decide(&mut next, *request)?,
            Action::Count { request } => self.count_in_flight(&mut next, *request)?,
            Action::Finish { request }
            | Action::Fail { request }
            | Action::Abandon { request }
            | Action::Cancel { request } => self.end(&mut next, *request, action)?,
            Action::Health { .. } | Action::Drain { .. } | Action::Tick => {
                self.publish(&mut next, action)?;
            }
            Action::Announce => {
                require(!state.is_announced)?;
                next.is_announced = true;
            }
        }
        Some(next)
    }

    /// A request takes a snapshot, and draws `hosts` from it as its candidates.
    fn begin_pick(&self, state: &mut State, request: u8, is_behind: bool, hosts: &[Host]) -> Option<()> {
        let request = usize::from(request);
        let snapshot = self.snapshot(state, is_behind)?;
        require(*state.requests.get(request)? == Request::Waiting)?;
        require(self.draws(&self.eligible(snapshot)).iter().any(|draw| draw == hosts))?;

        let weights_from = if self.has(Defect::MixesSnapshots) { &state.previous } else { snapshot };
        let candidate = |host: &Host| Candidate {
            host: *host,
            weight: self.effective_weight(weights_from, *host),
            load: None,
        };
        let candidates: Vec<Candidate> = hosts.iter().map(candidate).collect();

        state.requests[request] =
            if candidates.is_empty() { Request::Refused } else { Request::Comparing(candidates) };
        Some(())
    }

    /// The hosts among which a pick chooses.
    fn eligible(&self, snapshot: &[HostStatus]) -> Vec<Host> {
        let (members, available) = self.members(snapshot);
        match (self.is_panic(snapshot), self.panic) {
            (false, _) => available,
            (true, Panic::Refuse) => Vec::new(),
            (true, Panic::Spread) if self.has(Defect::PanicUsesWeightZero) => self.hosts().collect(),
            (true, Panic::Spread) => members,
        }
    }

    /// A request increments the counter of the host that it has chosen.
    fn count_in_flight(&self, state: &mut State, request: u8) -> Option<()> {
        let request = &mut state.requests[usize::from(request)];
        let Request::Chosen(host) = *request else { return None };

        *request = Request::Running(host);
        if !self.has(Defect::StartNotCounted) {
            state.in_flight[host.index()] += 1;
        }
        Some(())
    }

    fn hosts(&self) -> impl Iterator<Item = Host> + use<> {
        (0..self.weights.len() as u8).map(Host)
    }

    /// The newest snapshot, or the previous one if `is_behind`. `None` if the previous one is requested after
    /// the newest was announced.
    pub(super) fn snapshot<'s>(&self, state: &'s State, is_behind: bool) -> Option<&'s [HostStatus]> {
        if !is_behind {
            return Some(if self.has(Defect::NewestHasOldContents) {
                &state.previous
            } else {
                &state.newest
            });
        }

        // A defect that waives the second guard adds a step only where the two snapshots differ.
        require(!state.is_announced || state.previous != state.newest)?;
        self.require(!state.is_announced, Defect::UsesReplacedSnapshot)?;
        Some(&state.previous)
    }

    /// Returns two lists: all members of the snapshot, and the members that are available.
    pub(super) fn members(&self, snapshot: &[HostStatus]) -> (Vec<Host>, Vec<Host>) {
        let members: Vec<Host> = self.hosts().filter(|host| self.is_member(snapshot, *host)).collect();
        let is_used = |host: &Host| snapshot[host.index()].is_up() || self.has(Defect::IgnoresHealth);
        let available = members.iter().copied().filter(is_used).collect();
        (members, available)
    }

    /// Whether panic mode applies: too many hosts are down for the others to carry the load.
    pub(super) fn is_panic(&self, snapshot: &[HostStatus]) -> bool {
        let (members, available) = self.members(snapshot);

        // This compares `available / members` with `threshold / 100`, without a division.
        let scaled_available = available.len() * 100;
        let scaled_threshold = members.len() * usize::from(self.threshold);
        scaled_available < scaled_threshold
            || (scaled_available == scaled_threshold && self.has(Defect::PanicsAtThreshold))
    }

    fn is_member(&self, snapshot: &[HostStatus], host: Host) -> bool {
        self.weights[host.index()] > 0 && !snapshot[host.index()].is_draining
    }

    /// Every list of candidates that a random choice can produce. A single host needs no comparison.
    fn draws(&self, eligible: &[Host]) -> Vec<Vec<Host>> {
        let count = eligible.len();
        // The only outcome is an empty draw, which refuses the request.
        if count == 0 {
            return vec![Vec::new()];
        }

        if let Some(draws) = self.planted_draws(eligible) {
            return draws;
        }

        match self.policy {
            Policy::TwoChoices if count > 1 => ordered_pairs(eligible),
            Policy::LeastRequests => rotations(eligible),
            Policy::Random | Policy::TwoChoices => eligible.iter().map(|host| vec![*host]).collect(),
        }
    }

    /// The effective weight of a host, scaled by its progress in slow start. Panic mode ignores slow start.
    pub(super) fn effective_weight(&self, snapshot: &[HostStatus], host: Host) -> u8 {
        let steps = if self.is_panic(snapshot) { 0 } else { snapshot[host.index()].warmth };
        self.weights[host.index()] * (steps + 1)
    }

    /// Ends a request in flight, and updates its host's counter and consecutive failures.
    fn end(&self, next: &mut State, request: u8, action: &Action) -> Option<()> {
        let request = &mut next.requests[usize::from(request)];
        let Request::Running(host) = *request else { return None };

        let is_cancelled = matches!(action, Action::Cancel { .. });
        *request = if is_cancelled { Request::Cancelled } else { Request::Over };
        next.in_flight[host.index()] -= self.planted_decrement(is_cancelled).unwrap_or(1);

        // A client that gives up counts against the host, but a cancellation says nothing about it. The count
        // is capped at the ejection threshold.
        let threshold = self.failures;
        let failures = &mut next.failures[host.index()];
        match action {
            Action::Finish { .. } => *failures = 0,
            Action::Cancel { .. } => {}
            _ => *failures = (*failures + 1).min(threshold),
        }
        Some(())
    }
}

/// Every ordered pair of distinct hosts.
fn ordered_pairs(hosts: &[Host]) -> Vec<Vec<Host>> {
    let mut pairs = Vec::new();
    for first in 0..hosts.len() {
        for distance in 1..hosts.len() {
            let second = (first + distance) % hosts.len();
            pairs.push(vec![hosts[first], hosts[second]]);
        }
    }
    pairs
}

/// The whole list, once for each host at which it can begin.
fn rotations(hosts: &[Host]) -> Vec<Vec<Host>> {
    (0..hosts.len()).map(|start| [&hosts[start..], &hosts[..start]].concat()).collect()
}
