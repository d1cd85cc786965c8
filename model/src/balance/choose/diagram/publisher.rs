//! The labels of the publisher's steps.

use super::{Step, name};
use crate::balance::choose::state::Host;
use quorate_spec::words::plural;

impl Step<'_> {
    pub(super) fn health(&self, host: Host) -> String {
        let status = self.after.newest[host.index()];
        let health = if status.is_healthy { "healthy" } else { "unhealthy" };
        let weight = if status.is_up() { self.with_weight(host) } else { String::new() };
        format!("marks {} as {health} in a new snapshot{weight}{}", name(&host), self.readmissions())
    }

    pub(super) fn drain(&self, host: Host) -> String {
        format!("marks {} as draining in a new snapshot{}", name(&host), self.readmissions())
    }

    /// Names what the tick does to each host.
    pub(super) fn tick(&self) -> String {
        let effects = Vec::from_iter(self.hosts().filter_map(|host| self.tick_at(host)));
        if effects.is_empty() {
            return "the clock ticks, and no host changes".to_owned();
        }
        format!("the clock ticks: {}", effects.join("; "))
    }

    fn tick_at(&self, host: Host) -> Option<String> {
        let old = self.before.newest[host.index()];
        let new = self.after.newest[host.index()];

        // One tick may end an ejection and begin another, which the two states alone do not show.
        let mut aged = old;
        self.model.age(&mut aged);

        let name = name(&host);
        Some(match (old.ejected, new.ejected) {
            (0, 0) if old.warmth == new.warmth => return None,
            (0, 0) => format!("{name} goes on in slow start{}", self.with_weight(host)),
            (0, _) => format!("{name} is ejected {}", self.ejection(host)),
            (_, 0) => format!("{name} is readmitted{}", self.with_weight(host)),
            _ if aged.ejected == 0 => {
                format!("{name} is readmitted, and at once ejected again {}", self.ejection(host))
            }
            (had, has) => {
                format!("{name} stays ejected: it had {} left, and now has {has}", plural(had, "tick"))
            }
        })
    }

    /// Why the host is ejected, and how that compares with the limit.
    fn ejection(&self, host: Host) -> String {
        let ejected = self.after.newest.iter().filter(|status| status.ejected > 0).count();
        format!(
            "for {}, so {ejected} of {} out, with a limit of {}%",
            plural(self.before.failures[host.index()], "failure"),
            plural(self.after.newest.len(), "host") + if ejected == 1 { " is" } else { " are" },
            self.model.ejected
        )
    }

    /// The clauses for the ejected hosts that return because no other host is available.
    fn readmissions(&self) -> String {
        let returns = |host: &Host| {
            self.before.newest[host.index()].ejected > 0 && self.after.newest[host.index()].ejected == 0
        };
        let clauses = Vec::from_iter(
            self.hosts().filter(returns).map(|host| format!("; {} is readmitted", name(&host))),
        );
        clauses.concat()
    }

    /// The host's share of its weight; empty without slow start.
    fn with_weight(&self, host: Host) -> String {
        if self.model.slow_start == 0 {
            return String::new();
        }
        let warmth = self.after.newest[host.index()].warmth;
        format!(", with {}/{} of its weight", warmth + 1, self.model.slow_start + 1)
    }

    fn hosts(&self) -> impl Iterator<Item = Host> + use<> {
        (0..self.after.newest.len() as u8).map(Host)
    }
}
