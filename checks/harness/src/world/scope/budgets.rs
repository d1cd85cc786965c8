//! Computes a scope's initial budgets, and finds the budget that each timer consumes.
//!
//! A *budget* is how often a timer or a fault may occur in one run. Crashes are *foretold* (a *prophecy*) if the initial
//! state assigns them to replicas; otherwise all replicas draw on one budget.

use crate::world::state::foretold_crashes::{ForetoldCrashes, MAX_PROPHECY_REPLICAS};
use crate::world::{
    Checkable, Crashes, Ghost, Links, NetworkKind, Partition, RemainingBudgets, Scope, TimerBudgets,
};
use quorate_flat::Map;
use quorate_machine::NodeId;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// The index in [`RemainingBudgets::timers`] of the budget for this timer of node `id`: its role's
    /// budget, or else the shared one.
    #[inline]
    pub(crate) fn timer_budget(&self, id: NodeId, kind: M::TimerKind) -> Option<usize> {
        for (index, (role_kind, role)) in self.role_timers.keys().enumerate() {
            if *role_kind == kind && *role == self.role_of(id).name {
                return Some(self.timers.len() + index);
            }
        }
        index_of(&self.timers, kind)
    }

    /// The budgets of timers, in the order of [`RemainingBudgets::timers`].
    pub(crate) fn timer_budgets(&self) -> Vec<u8> {
        in_order(&self.timers, &self.role_timers)
    }

    /// How often each kind of timer may fire, summed over all nodes. The dead-message reduction uses these
    /// sums, which is sound because they can only over-approximate the steps of the search.
    pub(crate) fn timer_totals(&self) -> Map<M::TimerKind, u32> {
        totals(&self.timers, &self.role_timers)
    }

    /// Panics if the scope exceeds a fixed limit. `docs/check/scopes.md` lists them.
    fn assert_within_limits(&self) {
        // The plan of a timed run names its partitions and failed links itself.
        let draws_faults = !self.settings.is_timed;
        let replicas = self.replicas;
        let max_crashes = ForetoldCrashes::none(replicas).capacity();
        let limits = [
            (draws_faults && self.partitions > 0, "`.partitions`", "replicas", replicas, Partition::REPLICAS),
            (draws_faults && self.links > 0, "`.links`", "replicas", replicas, Links::REPLICAS),
            (self.foretold, "`foretold`", "replicas", replicas, MAX_PROPHECY_REPLICAS as u16),
            (
                self.foretold,
                "`foretold`",
                "crashes among so many replicas",
                self.crashes.into(),
                max_crashes.into(),
            ),
        ];

        for (applies, setting, things, count, max) in limits {
            assert!(
                !applies || count <= max,
                "{}: {setting} allows at most {max} {things}, got {count}",
                self.name
            );
        }
    }
}

// The next three functions are generic only over the timer kind, so that their compiled code is shared between
// machine and ghost types.
fn index_of<K: Copy + Ord>(timers: &Map<K, u8>, kind: K) -> Option<usize> {
    timers.keys().position(|known| *known == kind)
}

fn in_order<K>(timers: &Map<K, u8>, role_timers: &Map<(K, &'static str), u8>) -> Vec<u8> {
    let mut budgets = Vec::new();
    for budget in timers.values().chain(role_timers.values()) {
        budgets.push(*budget);
    }
    budgets
}

/// For each kind of timer, the sum of its shared budget and its budgets for single roles.
fn totals<K: Copy + Ord>(timers: &Map<K, u8>, role_timers: &Map<(K, &'static str), u8>) -> Map<K, u32> {
    let mut totals = Map::new();
    let role_budgets = role_timers.iter().map(|((kind, _), budget)| (kind, budget));
    for (kind, budget) in timers.iter().chain(role_budgets) {
        *totals.entry(*kind).or_default() += u32::from(*budget);
    }
    totals
}

impl RemainingBudgets {
    /// The possible initial budgets of `scope`. Normally there is exactly one. With [`Scope::foretold`], there
    /// is one for each way to distribute the crashes among the replicas.
    ///
    /// # Panics
    /// If the scope has a timer budget for a role that no node has. Also if it has too many replicas for partitions
    /// ([`Partition::REPLICAS`]), link failures ([`Links::REPLICAS`]) or `foretold` ([`MAX_PROPHECY_REPLICAS`]), or
    /// foretells more than 15 crashes among more than 8 replicas.
    pub fn of<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>) -> Vec<RemainingBudgets> {
        scope.assert_within_limits();
        for (_, role) in scope.role_timers.keys() {
            let exists = (0..scope.replicas).any(|id| scope.role_of(NodeId(id)).name == *role);
            assert!(exists, "{}: a timer has a budget for the role {role}, which no node has", scope.name);
        }

        let (drops, duplicates) = match scope.network {
            NetworkKind::Monotone => (0, 0),
            NetworkKind::Lossy { drops, duplicates } => (drops, duplicates),
        };

        let left = RemainingBudgets {
            timers: TimerBudgets::new(&scope.timer_budgets()),
            crashes: Crashes::Any(scope.crashes),
            drops,
            duplicates,
            partitions: scope.partitions,
            links: scope.links,
            cuts: scope.cuts,
            next_request: 0,
        };
        if !scope.foretold {
            return vec![left];
        }
        left.foretold(scope.crashes, scope.replicas, &|id| scope.may_crash(id))
    }

    /// Returns one copy of these budgets for each way to distribute `crashes` among the replicas that may
    /// crash.
    fn foretold(
        self,
        crashes: u8,
        replicas: u16,
        may_crash: &dyn Fn(NodeId) -> bool,
    ) -> Vec<RemainingBudgets> {
        let ids: Vec<_> = (0..replicas).map(NodeId).filter(|id| may_crash(*id)).collect();
        let mut distributions = vec![ForetoldCrashes::none(replicas)];
        for _ in 0..crashes {
            // Each distribution so far gets one more crash, at each replica in turn.
            for distribution in std::mem::take(&mut distributions) {
                for id in &ids {
                    distributions.push(distribution.with(*id, distribution.of(*id) + 1));
                }
            }
            distributions.sort_unstable();
            distributions.dedup();
        }

        let mut budgets = Vec::new();
        for counts in distributions {
            budgets.push(RemainingBudgets { crashes: Crashes::Foretold(counts), ..self.clone() });
        }
        budgets
    }
}
