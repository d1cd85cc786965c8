//! Computes a scope's initial budgets, and finds the budget that each timer consumes.
//!
//! A *budget* is how often a timer or a fault may occur in one run. Crashes are *foretold* (a *prophecy*) if the initial
//! state assigns them to replicas; otherwise all replicas draw on one budget.

use crate::world::state::remaining_budgets::{
    Crashes, MAX_PROPHECY_REPLICAS, MAX_TIMER_BUDGETS, RemainingBudgets,
};
use crate::world::{Checkable, Ghost, Links, NetworkKind, Scope};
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
    /// If the scope has more than [`MAX_TIMER_BUDGETS`] timer budgets, a budget for a role that no node has,
    /// `foretold` with more than [`MAX_PROPHECY_REPLICAS`] replicas, or link failures
    /// with more than [`Links::REPLICAS`] replicas.
    pub fn of<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>) -> Vec<RemainingBudgets> {
        let budgets = scope.timer_budgets();
        assert!(
            budgets.len() <= MAX_TIMER_BUDGETS,
            "{}: more than {MAX_TIMER_BUDGETS} timer budgets",
            scope.name
        );
        for (_, role) in scope.role_timers.keys() {
            let exists = (0..scope.replicas).any(|id| scope.role_of(NodeId(id)).name == *role);
            assert!(exists, "{}: a timer has a budget for the role {role}, which no node has", scope.name);
        }
        assert!(
            scope.links == 0 || scope.replicas <= Links::REPLICAS,
            "{}: link failures need at most {} replicas",
            scope.name,
            Links::REPLICAS
        );

        let mut timers = [0; MAX_TIMER_BUDGETS];
        timers[..budgets.len()].copy_from_slice(&budgets);

        let (drops, duplicates) = match scope.network {
            NetworkKind::Monotone => (0, 0),
            NetworkKind::Lossy { drops, duplicates } => (drops, duplicates),
        };

        let left = RemainingBudgets {
            timers,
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

        let is_few = usize::from(scope.replicas) <= MAX_PROPHECY_REPLICAS;
        assert!(is_few, "{}: `foretold` needs at most {MAX_PROPHECY_REPLICAS} replicas", scope.name);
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
        let ids: Vec<_> = (0..replicas).filter(|id| may_crash(NodeId(*id))).map(usize::from).collect();
        let mut distributions = vec![[0; MAX_PROPHECY_REPLICAS]];
        for _ in 0..crashes {
            // Each distribution so far gets one more crash, at each replica in turn.
            for distribution in std::mem::take(&mut distributions) {
                for id in &ids {
                    let mut extended = distribution;
                    extended[*id] += 1;
                    distributions.push(extended);
                }
            }
            distributions.sort_unstable();
            distributions.dedup();
        }

        let mut budgets = Vec::new();
        for counts in distributions {
            budgets.push(RemainingBudgets { crashes: Crashes::Foretold(counts), ..self });
        }
        budgets
    }
}
