//! The steps of the publisher: changes of health, slow start and outlier ejection.

use crate::balance::choose::Choose;
use crate::balance::choose::action::Action;
use crate::balance::choose::planted::Defect;
use crate::balance::choose::state::{Host, HostStatus, State};
use crate::guard::require;

impl Choose {
    /// Applies a tick, a change of health or a drain, and installs a new snapshot if a host's status changes.
    /// Returns `None` if the last snapshot is not announced yet, or the search's budget for the action is
    /// spent.
    pub(super) fn publish(&self, next: &mut State, action: &Action) -> Option<()> {
        require(next.is_announced)?;

        let before = next.newest.clone();
        match action {
            Action::Tick => {
                next.ticks = next.ticks.checked_sub(1)?;
                for status in &mut next.newest {
                    self.age(status);
                }
                self.eject(next, &before);
            }
            Action::Health { host } => {
                next.changes = next.changes.checked_sub(1)?;
                let status = &mut next.newest[host.index()];
                status.is_healthy = !status.is_healthy;
                // Slow start begins again when the host recovers.
                if !self.has(Defect::SkipsSlowStart) {
                    status.warmth = 0;
                }
            }
            Action::Drain { host } => {
                next.changes = next.changes.checked_sub(1)?;
                next.newest[host.index()].is_draining = true;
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

    /// Advances a host's slow start, or its ejection, by one tick.
    pub(in crate::balance::choose) fn age(&self, status: &mut HostStatus) {
        if status.is_up() {
            status.warmth = (status.warmth + 1).min(self.slow_start);
        } else if !self.has(Defect::EjectsForever) {
            status.ejected = status.ejected.saturating_sub(1);
        }
    }

    /// Resets the failure count of each host that is down or has just come back up. Its failures stem from
    /// requests that were sent before it went down.
    fn reset_failures(&self, next: &mut State, before: &[HostStatus]) {
        for (failures, (before, now)) in next.failures.iter_mut().zip(before.iter().zip(&next.newest)) {
            let was_up = before.is_up();
            let is_up = now.is_up();
            let is_reset =
                if self.has(Defect::CountsOldFailures) { was_up && !is_up } else { !was_up || !is_up };
            if is_reset {
                *failures = 0;
            }
        }
    }

    /// Readmits all ejected hosts at once if no other host is available.
    fn readmit_if_none_left(&self, newest: &mut [HostStatus]) {
        let is_available = |host: Host| self.is_member(newest, host) && newest[host.index()].is_up();
        if self.has(Defect::EjectsLastHost) || self.hosts().any(is_available) {
            return;
        }
        for status in newest {
            status.ejected = 0;
        }
    }

    /// Ejects the hosts that have reached the failure threshold, up to the ejection limit. The last available
    /// host is never ejected.
    fn eject(&self, next: &mut State, before: &[HostStatus]) {
        let share = self.weights.len() * usize::from(self.ejected) / 100;
        let max_ejected = self.planted_ejection_limit().unwrap_or(share);

        for host in self.hosts() {
            // Do not eject a host that is readmitted in this tick: its failures date from before its
            // ejection.
            let is_returning = !before[host.index()].is_up() && !self.has(Defect::CountsOldFailures);
            let is_failing =
                self.failures > 0 && next.failures[host.index()] >= self.failures && !is_returning;

            let ejected = next.newest.iter().filter(|status| status.ejected > 0).count();
            let is_available =
                |host: &Host| self.is_member(&next.newest, *host) && next.newest[host.index()].is_up();
            let others = self.hosts().filter(|other| *other != host && is_available(other)).count();
            let is_last = others == 0 && !self.has(Defect::EjectsLastHost);

            if is_failing && next.newest[host.index()].is_up() && ejected < max_ejected && !is_last {
                next.newest[host.index()].ejected = Choose::EJECTION;
                next.newest[host.index()].warmth = 0;
            }
        }
    }
}
