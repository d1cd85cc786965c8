//! The budgets of a scope at the start of a run, and the budget that each timer uses.

use super::remaining::{Crashes, MAX_PROPHECY_REPLICAS, MAX_TIMER_BUDGETS, RemainingBudgets};
use super::{Links, NetworkKind, Scope};
use quorate_flat::Map;
use quorate_machine::{Machine, NodeId};

impl<M: Machine, G> Scope<M, G> {
    /// The index in [`RemainingBudgets::timers`] of the budget for this timer of node `id`: that of its role, or else the common one.
    pub(super) fn timer_budget(&self, id: NodeId, kind: M::TimerKind) -> Option<usize> {
        for (at, (of, role)) in self.role_timers.keys().enumerate() {
            if *of == kind && *role == self.role_of(id).name {
                return Some(self.timers.len() + at);
            }
        }
        place_of(&self.timers, kind)
    }

    /// The budgets of timers, in the order of [`RemainingBudgets::timers`].
    pub(super) fn timer_budgets(&self) -> Vec<u8> {
        in_order(&self.timers, &self.role_timers)
    }

    /// How often each kind of timer may fire at all nodes together. The local graph uses these sums: it may allow more steps
    /// than the search takes, but never fewer.
    pub(super) fn timer_totals(&self) -> Map<M::TimerKind, u32> {
        totals(&self.timers, &self.role_timers)
    }
}

// These three need only the kinds of timers, which many machines and all ghosts share.
fn place_of<K: Copy + Ord>(timers: &Map<K, u8>, kind: K) -> Option<usize> {
    timers.keys().position(|known| *known == kind)
}

fn in_order<K>(timers: &Map<K, u8>, of_roles: &Map<(K, &'static str), u8>) -> Vec<u8> {
    let mut budgets = Vec::new();
    for budget in timers.values().chain(of_roles.values()) {
        budgets.push(*budget);
    }
    budgets
}

fn totals<K: Copy + Ord>(timers: &Map<K, u8>, of_roles: &Map<(K, &'static str), u8>) -> Map<K, u32> {
    let mut totals = Map::new();
    for (kind, budget) in timers.iter().chain(of_roles.iter().map(|((kind, _), budget)| (kind, budget))) {
        *totals.entry(*kind).or_default() += u32::from(*budget);
    }
    totals
}

impl RemainingBudgets {
    /// The full budgets of `scope`: one value, or one for each way to foretell its crashes.
    ///
    /// # Panics
    /// If the scope has more budgets of timers than [`MAX_TIMER_BUDGETS`], one for a role that no node has, more than 255 requests,
    /// foretold crashes of more than [`MAX_PROPHECY_REPLICAS`] replicas, or failing links of more than [`Links::REPLICAS`].
    pub fn of<M: Machine, G>(scope: &Scope<M, G>) -> Vec<RemainingBudgets> {
        let budgets = scope.timer_budgets();
        assert!(
            budgets.len() <= MAX_TIMER_BUDGETS,
            "{}: over {MAX_TIMER_BUDGETS} budgets of timers",
            scope.name
        );
        for (_, role) in scope.role_timers.keys() {
            let exists = (0..scope.replicas).any(|id| scope.role_of(NodeId(id)).name == *role);
            assert!(exists, "{}: a timer has a budget for the role {role}, which no node has", scope.name);
        }
        assert!(scope.requests.len() <= 255, "{}: over 255 requests", scope.name);
        let mut timers = [0; MAX_TIMER_BUDGETS];
        timers[..budgets.len()].copy_from_slice(&budgets);
        let (drops, duplicates) = match scope.network {
            NetworkKind::Monotone => (0, 0),
            NetworkKind::Lossy { drops, duplicates } => (drops, duplicates),
        };
        let many = Links::REPLICAS;
        assert!(scope.links == 0 || scope.replicas <= many, "{}: links of over {many} replicas", scope.name);
        let (partitions, links) = (scope.partitions, scope.links);
        let cuts = scope.cuts;
        let crashes = Crashes::Any(scope.crashes);
        let left =
            RemainingBudgets { timers, crashes, drops, duplicates, partitions, links, cuts, next_request: 0 };
        if !scope.foretold {
            return vec![left];
        }
        let is_few = usize::from(scope.replicas) <= MAX_PROPHECY_REPLICAS;
        assert!(is_few, "{}: over {MAX_PROPHECY_REPLICAS} replicas with foretold crashes", scope.name);
        left.foretold(scope.crashes, scope.replicas, &|id| scope.may_crash(id))
    }

    /// These budgets, once for each way to divide `crashes` among the replicas that may crash.
    fn foretold(
        self,
        crashes: u8,
        replicas: u16,
        may_crash: &dyn Fn(NodeId) -> bool,
    ) -> Vec<RemainingBudgets> {
        let ids: Vec<_> = (0..replicas).filter(|id| may_crash(NodeId(*id))).map(usize::from).collect();
        let mut ways = vec![[0; MAX_PROPHECY_REPLICAS]];
        for _ in 0..crashes {
            ways = ways.into_iter().flat_map(|way| ids.iter().map(move |id| one_more(way, *id))).collect();
        }
        ways.sort_unstable();
        ways.dedup();
        let mut all = vec![self; ways.len()];
        all.iter_mut().zip(ways).for_each(|(left, way)| left.crashes = Crashes::Foretold(way));
        all
    }
}

fn one_more(mut way: [u8; MAX_PROPHECY_REPLICAS], id: usize) -> [u8; MAX_PROPHECY_REPLICAS] {
    way[id] += 1;
    way
}
