//! The labels of a request's steps.

use super::{Step, name};
use crate::balance::choose::Policy;
use crate::balance::choose::state::{Candidate, Host, HostStatus, Request};
use quorate_spec::words::{list, plural};

impl Step<'_> {
    /// Names the candidates, and whatever speaks against them.
    pub(super) fn look(&self, request: u8, is_behind: bool, hosts: &[Host]) -> String {
        let Step { model, before, .. } = self;
        let which = if is_behind { "previous" } else { "newest" };
        let snapshot = if is_behind { &before.previous } else { &before.newest };

        let mut label = if hosts.is_empty() {
            format!("finds no host in the {which} snapshot")
        } else {
            let candidates = Vec::from_iter(hosts.iter().map(name)).join(", ");
            format!("will pick among {candidates} in the {which} snapshot")
        };

        let mut objections = self.objections(hosts, snapshot);
        if is_behind && before.is_announced {
            objections.push("a newer one is announced".to_owned());
        }
        if !objections.is_empty() {
            label += &format!(", although {}", list(objections));
        }

        let contents = model.snapshot(before, is_behind).unwrap_or(snapshot);
        if contents != snapshot {
            label += "; it sees the contents of the previous snapshot";
        }
        label.extend(self.foreign_weight(request, contents));
        if model.is_panic(contents) {
            let (members, available) = model.members(contents);
            label += &format!(
                "; panic mode is on, with {} of {} up and a threshold of {}%",
                available.len(),
                plural(members.len(), "host"),
                model.threshold
            );
        }
        label
    }

    /// The facts of `snapshot` that disagree with the draw of `hosts`.
    fn objections(&self, hosts: &[Host], snapshot: &[HostStatus]) -> Vec<String> {
        let model = self.model;
        let (_, available) = model.members(snapshot);
        if hosts.is_empty() && !available.is_empty() {
            let policy = match model.policy {
                Policy::Random => "random",
                Policy::TwoChoices => "two choices",
                Policy::LeastRequests => "least requests",
            };
            return vec![format!(
                "that has {} for the policy “{policy}”",
                plural(available.len(), "available host")
            )];
        }

        hosts.iter().filter_map(|host| self.objection(host, snapshot)).collect()
    }

    fn objection(&self, host: &Host, snapshot: &[HostStatus]) -> Option<String> {
        let status = snapshot.get(host.index())?;
        let mark = if status.is_draining {
            "draining"
        } else if !status.is_healthy {
            "unhealthy"
        } else if status.ejected > 0 {
            "ejected"
        } else {
            return (self.model.weights[host.index()] == 0).then(|| format!("{} has weight 0", name(host)));
        };
        Some(format!("that marks {} as {mark}", name(host)))
    }

    /// The clause for a candidate whose weight is not the one in `snapshot`.
    fn foreign_weight(&self, request: u8, snapshot: &[HostStatus]) -> Option<String> {
        let Request::Comparing(candidates) = &self.after.requests[usize::from(request)] else { return None };
        let weight_in = |snapshot: &[HostStatus], host: &Host| self.model.effective_weight(snapshot, *host);
        let Candidate { host, weight, .. } =
            candidates.iter().find(|candidate| candidate.weight != weight_in(snapshot, &candidate.host))?;

        let origin =
            if *weight == weight_in(&self.before.previous, host) { " of the previous snapshot" } else { "" };
        Some(format!(
            "; it gives {} the weight {weight}{origin}, not {}",
            name(host),
            weight_in(snapshot, host)
        ))
    }

    /// Names the load that was read last.
    pub(super) fn read(&self, request: u8) -> String {
        let Request::Comparing(candidates) = &self.after.requests[usize::from(request)] else {
            return "reads a load".to_owned();
        };
        // A lone candidate's load is never read, so this step must have dropped the others by a random draw.
        if let [first] = &candidates[..] {
            return format!("keeps {} by chance, because the loads are close", name(&first.host));
        }

        let earlier = self.candidates(request);
        let mut changed = candidates.iter().zip(earlier).filter(|(new, old)| new.load != old.load);
        match changed.next() {
            Some((Candidate { host, load: Some(load), .. }, _)) => {
                format!("reads that {} has {load} in flight", name(host))
            }
            _ => "reads a load".to_owned(),
        }
    }

    /// Names the chosen host, and what it was compared with.
    pub(super) fn decide(&self, request: u8) -> String {
        let Request::Chosen(host) = &self.after.requests[usize::from(request)] else {
            return "chooses nothing".to_owned();
        };

        let compared = Vec::from_iter(self.candidates(request).iter().filter_map(|candidate| {
            let load = candidate.load?;
            Some(format!("{} ({load} in flight, weight {})", name(&candidate.host), candidate.weight))
        }));
        if compared.len() < 2 {
            return format!("chooses {}", name(host));
        }
        format!("chooses {} among {}", name(host), list(compared))
    }

    pub(super) fn count(&self, request: u8) -> String {
        let Request::Running(host) = &self.after.requests[usize::from(request)] else {
            return "starts".to_owned();
        };
        format!("starts on {}, {}", name(host), self.counter(*host))
    }

    /// `outcome` says how the request ends.
    pub(super) fn end(&self, request: u8, outcome: &str) -> String {
        let Request::Running(host) = &self.before.requests[usize::from(request)] else {
            return outcome.to_owned();
        };
        let mut label = format!("{outcome} on {}, {}", name(host), self.counter(*host));

        let failures = self.after.failures[host.index()];
        if failures > self.before.failures[host.index()] {
            let standing = if self.after.newest[host.index()].ejected > 0 { " is ejected, and" } else { "" };
            label += &format!("; {}{standing} now has {}", name(host), plural(failures, "failure"));
        }
        label
    }

    /// The candidates that the request had before the step.
    fn candidates(&self, request: u8) -> &[Candidate] {
        match &self.before.requests[usize::from(request)] {
            Request::Comparing(candidates) => candidates,
            _ => &[],
        }
    }

    fn counter(&self, host: Host) -> String {
        let old = self.before.in_flight[host.index()];
        let new = self.after.in_flight[host.index()];
        if old == new {
            format!("whose in-flight counter stays at {old}")
        } else {
            format!("whose in-flight counter goes from {old} to {new}")
        }
    }
}
