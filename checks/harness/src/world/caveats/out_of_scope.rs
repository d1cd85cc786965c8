//! Detects effects that the scope does not model. The model ignores them, so a search alone would not reveal
//! them:
//!
//! * a message to a node that the scope does not have;
//! * a reply to a request that was never sent;
//! * a timer without a budget;
//! * a message sent before a write is synced, if writes are atomic;
//! * a timer that waits for a shorter one whose budget is used up.
//!
//! A send or reply before the sync is *early*. A timer waits for the shorter ones that the scope says it *outlasts*.
//! `note_evidence` makes the coordinator of a distributed search repeat the current step, so that it records it too.

use super::fired_timers::timer_name;
use crate::distributed::note_evidence;
use crate::world::state::event::Observation;
use crate::world::state::node::Transition;
use crate::world::state::timer_order::Clocks;
use crate::world::{Checkable, Ghost, RemainingBudgets, Scope};
use quorate_flat::{Map, Set};
use quorate_machine::{Machine, NodeId, RequestId};
use quorate_spec::{Bound, Demand, Gap, Need, Remarks, short};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The out-of-scope effects seen in any step so far. They do not depend on the number of threads.
pub(crate) struct OutOfScope<M: Machine> {
    found: Mutex<Found>,
    /// For each nonexistent node that was sent a message: the smallest (sender, message) pair, as an example.
    messages: Mutex<Map<NodeId, (NodeId, M::Message)>>,
    /// Timers that were set but have no budget.
    timers: Mutex<Set<Timer<M>>>,
    /// Pairs (longer, shorter) of timer kinds in which the longer timer still has budget, but is blocked by a
    /// shorter timer that has none left.
    stuck: Mutex<Set<(M::TimerKind, M::TimerKind)>>,
    /// The kinds of timer that a liveness check found armed with their budget used up.
    used_up: Mutex<Set<M::TimerKind>>,
    /// The pairs among the first eight budgets that are already in `stuck`, so that each takes the lock only once.
    stuck_budgets: AtomicU64,
}

/// A kind of timer that lacks a budget. Includes the node's role if another role does have a budget for this
/// kind.
type Timer<M> = (<M as Machine>::TimerKind, Option<&'static str>);

/// The out-of-scope effects whose types do not depend on the machine, so that their code is compiled once.
#[derive(Default)]
struct Found {
    /// For each replica: the lowest request id that it replied to before that request was sent.
    replies: Map<NodeId, RequestId>,
    /// The lowest node id that sends or replies before a write is synced, in a scope where crashes never lose
    /// writes.
    early: Option<NodeId>,
    /// The caveats of replayed machines, and whether a state has refuted each.
    caveats: Map<&'static str, bool>,
}

impl<M: Machine> Default for OutOfScope<M> {
    fn default() -> Self {
        OutOfScope {
            found: Mutex::default(),
            messages: Mutex::new(Map::new()),
            timers: Mutex::new(Set::new()),
            stuck: Mutex::new(Set::new()),
            used_up: Mutex::new(Set::new()),
            stuck_budgets: AtomicU64::new(0),
        }
    }
}

impl<M: Checkable> OutOfScope<M> {
    /// Records the out-of-scope effects of a step of node `id`. `sent_requests` is the number of
    /// requests sent, including this step. The least example of each effect is kept, so that the
    /// report does not depend on thread timing.
    pub(crate) fn note<G: Ghost<M>>(
        &self,
        scope: &Scope<M, G>,
        id: NodeId,
        step: &Transition<M>,
        sent_requests: u16,
    ) {
        if step.replies {
            for seen in &step.seen {
                if let Observation::Replied { id: request, .. } = seen
                    && request.0 >= u64::from(sent_requests)
                {
                    keep_least(&mut lock(&self.found).replies, id, *request);
                }
            }
        }

        if M::IS_REPLAYED
            && let Some(driver) = step.node.driver()
        {
            for (caveat, is_refuted) in driver.machine().replay_caveats() {
                let caveats = &mut lock(&self.found).caveats;
                if caveats.get(&caveat).is_none_or(|was_refuted| is_refuted && !was_refuted) {
                    caveats.insert(caveat, is_refuted);
                    note_evidence();
                }
            }
        }

        // A cached step is taken many times. Clear its flag, so that it is recorded only once.
        if !step.out_of_scope.load(Relaxed) || !step.out_of_scope.swap(false, Relaxed) {
            return;
        }

        if step.is_early {
            let mut found = lock(&self.found);
            if found.early.is_none_or(|least| id < least) {
                found.early = Some(id);
                note_evidence();
            }
        }

        for sent in &step.sends {
            if sent.to.0 >= scope.replicas {
                keep_least(&mut lock(&self.messages), sent.to, (id, sent.message.clone()));
            }
        }

        let Some(driver) = step.node.driver() else { return };
        for kind in driver.armed() {
            if scope.timer_budget(id, *kind).is_none() {
                let fires_elsewhere = scope.role_timers.keys().any(|(role_kind, _)| role_kind == kind);
                let role = fires_elsewhere.then_some(scope.role_of(id).name);
                if lock(&self.timers).insert((*kind, role)) {
                    note_evidence();
                }
            }
        }
    }

    /// Records timers that are blocked by a shorter timer with no budget left. `left` holds the budgets after
    /// the step.
    pub(crate) fn note_clocks<G: Ghost<M>>(
        &self,
        scope: &Scope<M, G>,
        clocks: &Clocks<M::TimerKind>,
        left: &RemainingBudgets,
    ) {
        for ((node, longer), (other, shorter)) in clocks.pairs() {
            let Some(blocked) = scope.timer_budget(*node, *longer) else { continue };
            let Some(awaited) = scope.timer_budget(*other, *shorter) else { continue };

            let is_stuck = left.timers[blocked] > 0 && left.timers[awaited] == 0;
            let bit = if blocked.max(awaited) < 8 { 1 << (blocked * 8 + awaited) } else { 0 };
            if is_stuck && self.stuck_budgets.load(Relaxed) & bit == 0 {
                self.stuck_budgets.fetch_or(bit, Relaxed);
                if lock(&self.stuck).insert((*longer, *shorter)) {
                    note_evidence();
                }
            }
        }
    }

    /// Records a timer that fairness would force, but whose budget is used up.
    pub(crate) fn note_used_up(&self, kind: M::TimerKind) {
        lock(&self.used_up).insert(kind);
    }

    /// Adds everything that was recorded to `remarks`.
    pub(crate) fn report<G: Ghost<M>>(&self, scope: &Scope<M, G>, remarks: &mut Remarks) {
        remarks.failures.extend(self.failures(scope));

        let need =
            if scope.omits_timers { Need::Waived("`no_other_timers` disables it") } else { Need::Required };
        for (kind, role) in &*lock(&self.timers) {
            remarks.demands.push(Demand { gap: Gap::Unbudgeted(timer_name(kind, *role)), count: 0, need });
        }

        for kind in &*lock(&self.used_up) {
            remarks.advice.push(format!(
                "{kind:?} stays armed after its budget is used up; liveness needs `.retry_timer`, `.idle_timer` or `.optional_timer`"
            ));
        }
        for (caveat, _) in lock(&self.found).caveats.iter().filter(|(_, is_refuted)| !**is_refuted) {
            remarks.bounds.push(Bound::Untried((*caveat).to_owned()));
        }
        remarks.bounds.extend(self.blind_spots(scope).into_iter().map(Bound::Note));
    }

    /// Messages to missing nodes, replies to unsent requests, and ordered timers without a budget: one sentence each.
    fn failures<G: Ghost<M>>(&self, scope: &Scope<M, G>) -> Vec<String> {
        let mut failures = Vec::new();
        let last = scope.replicas.saturating_sub(1);
        for (to, (from, message)) in &*lock(&self.messages) {
            let from = scope.name_of(*from);
            let message = short(message);
            failures.push(format!(
                "{from} sends {message} to node {to}, but the scope has only nodes 0 to {last}"
            ));
        }

        for (id, request) in &lock(&self.found).replies {
            failures.push(format!(
                "{} replies to request {}, which no client has sent",
                scope.name_of(*id),
                request.0
            ));
        }

        for (longer, shorter) in &scope.outlasts {
            for kind in [longer, shorter] {
                if let Some(failure) = missing_budget_error(scope, *kind) {
                    failures.push(failure);
                }
            }
        }

        failures
    }

    /// One line for each class of defect that this scope cannot detect.
    fn blind_spots<G: Ghost<M>>(&self, scope: &Scope<M, G>) -> Vec<String> {
        let mut lines = Vec::new();

        for (longer, shorter) in &*lock(&self.stuck) {
            lines.push(format!(
                "once the budget of {shorter:?} is used up, a {longer:?} cannot fire while it waits for a {shorter:?}"
            ));
        }

        if let Some(id) = lock(&self.found).early {
            let early = " sends or replies before its write is synced: if a `barrier` is missing there, `.atomic_writes()` hides that";
            lines.push(scope.name_of(id) + early);
        }
        lines
    }
}

/// An error message if a timer kind named in `outlasts` has no budget, either overall or for one role. The
/// longer timer could then be blocked forever.
fn missing_budget_error<M: Checkable, G: Ghost<M>>(
    scope: &Scope<M, G>,
    kind: M::TimerKind,
) -> Option<String> {
    let mut has_budget = scope.timers.get(&kind).is_some_and(|times| *times > 0);
    for ((role_kind, role), times) in &scope.role_timers {
        if *role_kind != kind {
            continue;
        }
        if *times == 0 {
            return Some(format!(
                "`outlasts` names {kind:?}, which never fires at a {role}: give `.timer_of` a budget above 0"
            ));
        }
        has_budget = true;
    }

    if has_budget {
        return None;
    }
    Some(format!("`outlasts` names {kind:?}, which needs a budget above 0: write `.timer({kind:?}, 1)`"))
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Keeps the least value for `id`. In a distributed search, a change makes the coordinator repeat
/// the step.
fn keep_least<V: Ord>(map: &mut Map<NodeId, V>, id: NodeId, value: V) {
    if map.get(&id).is_none_or(|least| value < *least) {
        map.insert(id, value);
        note_evidence();
    }
}
