//! Preserves the TTL deadlines of checks when the agent restarts, is paused or reloads its files. If those
//! events extended the TTLs, a dead service instance could keep looking healthy. Stored expiry times are
//! milliseconds since 1970.

use super::HostAgent;
use crate::catalog::{Catalog, Name, Outcome, Timer, Transaction};
use std::collections::BTreeMap;

/// If a check's TTL runs out while the process is paused, the check expires this long after the process
/// resumes. The agent needs that time to read the check results that have queued up in its sockets.
const GRACE_MS: u64 = 500;

impl HostAgent {
    /// Returns the expiry time of each running TTL, by check id, for the calling program to store. Returns
    /// `None` if there is nothing new to store, because no TTL has restarted since the last call.
    #[doc(hidden)]
    pub fn take_expiries(&mut self, now_ms: u64) -> Option<BTreeMap<Name, u64>> {
        if !std::mem::take(&mut self.has_new_expiries) {
            return None;
        }

        let mut expiries = BTreeMap::new();
        self.local.run(|agent, host| {
            for timer in agent.timers.keys() {
                if let (Timer::Ttl(_, check), Some(deadline)) = (timer, agent.timers.get(timer)) {
                    let left_ms =
                        deadline.saturating_sub(agent.clock).saturating_mul(host.config.tick_ms.into());
                    expiries.insert(check.clone(), now_ms.saturating_add(left_ms));
                }
            }
        });
        Some(expiries)
    }

    /// Makes each check's TTL expire no later than the time that was saved for it before the restart
    /// (`stored`). Pass `None` if the saved times are damaged: all TTLs then expire at once. Call this after
    /// the first [`HostAgent::declare`], because `declare` restarts the TTLs of changed checks.
    #[doc(hidden)]
    pub fn restore_expiries(&mut self, stored: Option<&BTreeMap<Name, u64>>, now_ms: u64) {
        self.local.run(|agent, host| {
            let timers: Vec<Timer> = agent.timers.keys().cloned().collect();
            for timer in timers {
                let Timer::Ttl(_, check) = &timer else { continue };
                let Some(end_ms) = stored.map_or(Some(&0), |stored| stored.get(check)) else { continue };

                let deadline = agent.clock.saturating_add(host.ticks(end_ms.saturating_sub(now_ms)));
                if Some(deadline) < agent.timers.get(&timer) {
                    agent.timers.set(timer, deadline);
                }
            }
            agent.propose_elapsed(host);
        });
    }

    /// Advances the timers of the checks by the ticks that the process missed while it was paused. Call this
    /// before each [`HostAgent::tick`]. `elapsed_ms` is the time since the previous tick on a monotonic
    /// clock, because a jump of the wall clock must not expire a TTL.
    #[doc(hidden)]
    pub fn count_missed_ticks(&mut self, elapsed_ms: u64) {
        self.local.run(|agent, host| {
            let missed = (elapsed_ms / u64::from(host.config.tick_ms.max(1))).saturating_sub(1);
            agent.clock += missed;

            let end_of_grace = agent.clock + host.ticks(GRACE_MS);
            let due: Vec<Timer> = agent.timers.due_by(end_of_grace).cloned().collect();
            for timer in due {
                if let Some(deadline) = agent.timers.get(&timer) {
                    agent.timers.set(timer, end_of_grace.min(deadline + missed));
                }
            }
        });
    }

    /// Executes the registrations from the definition files. Registering a check normally restarts its TTL
    /// and its deregistration timer. Here, a check whose definition is unchanged keeps both deadlines.
    pub(super) fn execute_keeping_deadlines(&mut self, transaction: &Transaction) -> Outcome {
        let old_catalog = self.local.catalog().clone();
        let old_timers = self.local.agent.timers.clone();
        let records = self.local.execute(transaction)?;

        for timer in old_timers.keys() {
            if definition_version(self.local.catalog(), timer) == definition_version(&old_catalog, timer)
                && let Some(deadline) = old_timers.get(timer)
            {
                self.local.agent.timers.set(timer.clone(), deadline);
            }
        }
        Ok(records)
    }
}

/// The index at which the definition of the timer's check last changed; `None` if there is no such check.
fn definition_version(catalog: &Catalog, timer: &Timer) -> Option<u64> {
    let (Timer::Ttl(node, check) | Timer::Critical(node, check)) = timer else { return None };
    catalog.check(node, check)?.defined
}
