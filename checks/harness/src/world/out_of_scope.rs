//! Effects of machines that fall outside their scope: messages to nodes that it lacks, replies to requests that nobody
//! asked, and timers that it never fires. Nothing comes of any of it, so a search alone would not show it. The same holds for a message
//! that leaves before a write is synced, if writes are atomic.

use super::{Checkable, Scope, event::Observation, node::Transition};
use quorate_machine::{Machine, NodeId, RequestId};
use quorate_spec::short;
use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    sync::{Mutex, MutexGuard, PoisonError, atomic::Ordering::Relaxed},
};

/// Everything of this kind that a step of the world has shown. It is the same for any number of threads.
pub(super) struct OutOfScope<M: Machine>(Mutex<Found<M>>);

struct Found<M: Machine> {
    /// By the receiver that the scope lacks: the least sender and message.
    messages: BTreeMap<NodeId, (NodeId, M::Message)>,
    /// By replica: the least request that it replied to before anybody asked it.
    replies: BTreeMap<NodeId, RequestId>,
    /// Timers that are set, and that the scope does not name.
    /// Each with the role of its node, if the same kind has a budget for another role.
    timers: BTreeSet<(M::TimerKind, Option<&'static str>)>,
    /// The least node that sends or replies before a write is synced, although no crash can lose one.
    early: Option<NodeId>,
}

impl<M: Machine> Default for OutOfScope<M> {
    fn default() -> Self {
        let (messages, replies) = (BTreeMap::new(), BTreeMap::new());
        OutOfScope(Mutex::new(Found { messages, replies, timers: BTreeSet::new(), early: None }))
    }
}

impl<M: Checkable> OutOfScope<M> {
    fn found(&self) -> MutexGuard<'_, Found<M>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Examines a step of node `id`. `asked` is the number of requests after it.
    pub(super) fn note<G>(&self, scope: &Scope<M, G>, id: NodeId, step: &Transition<M>, asked: u16) {
        for seen in &step.seen {
            if let Observation::Replied { id: request, .. } = seen
                && request.0 >= u64::from(asked)
            {
                let mut found = self.found();
                let least = found.replies.entry(id).or_insert(*request);
                *least = (*least).min(*request);
            }
        }
        // A step that is remembered is taken again and again, and noted once.
        if !step.out_of_scope.load(Relaxed) || !step.out_of_scope.swap(false, Relaxed) {
            return;
        }
        let mut found = self.found();
        if step.is_early {
            found.early = Some(found.early.map_or(id, |least| least.min(id)));
        }
        for sent in step.sends.iter().filter(|sent| sent.to.0 >= scope.replicas) {
            let message = (id, sent.message.clone());
            match found.messages.entry(sent.to) {
                Entry::Occupied(mut least) if message < *least.get() => drop(least.insert(message)),
                Entry::Occupied(_) => {}
                Entry::Vacant(first) => drop(first.insert(message)),
            }
        }
        let armed = step.node.driver().into_iter().flat_map(|driver| driver.armed());
        for kind in armed.filter(|kind| scope.timer_budget(id, **kind).is_none()) {
            let fires_elsewhere = scope.role_timers.keys().any(|(of, _)| of == kind);
            found.timers.insert((*kind, fires_elsewhere.then(|| scope.role_of(id).name)));
        }
    }

    /// Messages that cannot arrive, replies that nobody waits for, and timers without a budget: one sentence each.
    pub(super) fn failures<G>(&self, scope: &Scope<M, G>) -> Vec<String> {
        let forgotten = self.timers().filter(|_| !scope.omits_timers);
        let forgotten =
            forgotten.map(|line| format!("{line}; add `.timer(kind, times)`, with 0 if that is meant"));
        let found = self.found();
        let last = scope.replicas.saturating_sub(1);
        let messages = found.messages.iter().map(|(to, (from, message))| {
            let (from, message) = (scope.name_of(*from), short(message));
            format!("{from} sends {message} to node {to}, and the scope has only nodes 0 to {last}")
        });
        let replies = found.replies.iter().map(|(id, request)| {
            format!("{} replies to request {}, which nobody has asked", scope.name_of(*id), request.0)
        });
        let totals = scope.timer_totals();
        let may_fire = |kind: &&M::TimerKind| totals.get(*kind).is_some_and(|times| *times > 0);
        let compared = scope.outlasts.iter().flat_map(|(longer, shorter)| [longer, shorter]);
        let clocks = compared.filter(|kind| !may_fire(kind)).map(|kind| {
            format!(
                "`outlasts` names {kind:?}, which has no budget and never fires: add `.timer({kind:?}, 1)`"
            )
        });
        messages.chain(replies).chain(clocks).chain(forgotten).collect()
    }

    /// The defects that the scope cannot find, one line each.
    pub(super) fn blind_spots<G>(&self, scope: &Scope<M, G>) -> impl Iterator<Item = String> {
        let early = self.found().early.map(|id| {
            let node = scope.name_of(id);
            format!("{node} sends or replies before its write is synced: if a `barrier` is missing there, only `.slow_disk()` finds it")
        });
        self.timers().into_iter().chain(early)
    }

    /// The timers that are set and never fire, in one line.
    fn timers(&self) -> Option<String> {
        let found = self.found();
        let name = |(kind, role): &(M::TimerKind, Option<&str>)| match role {
            Some(role) => format!("{role} {}", short(kind)),
            None => short(kind),
        };
        let timers: Vec<String> = found.timers.iter().map(name).collect();
        (!timers.is_empty()).then(|| format!("set, and never fired in this scope: {}", timers.join(", ")))
    }
}
