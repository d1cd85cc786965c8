//! The fairness of a world, and what its nodes wait for when a run stops.
//!
//! * *Weak* fairness forces an event that stays enabled; *strong* fairness also one that is enabled again and again.
//! * A world is *idle* if no message can arrive and no disk can sync. It *drains* by deliveries, closes and syncs.
//! * A timer's *pace* says when it fires: a *retry* timer at any time and an *idle* timer only in an idle world, both
//!   without a budget. An *optional* timer need not fire. A timer without a pace must, while its budget lasts.
//! * An *armed* (set) timer is *blocked* while it waits for a shorter one, which the scope says it *outlasts*.
//! * A *monotone* network keeps every message, and may deliver it any number of times, or never.
//! * A node has a *driver*, which runs its machine, only while it is up.

use crate::world::cache::shared::Remainder;
use crate::world::scope::labels::message_label;
use crate::world::state::timer_pace::Pace;
use crate::world::{Checkable, Event, Ghost, NetworkKind, Scope, World, digest};
use quorate_machine::NodeId;
use quorate_spec::words::plural;
use quorate_spec::{Fairness, Kind, Spec, short};

/// A world that is not idle after this many deliveries and syncs counts as busy forever.
const MAX_DRAINING_STEPS: usize = 200;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Drops the assumption that events of this kind happen in the end. For example, `"restart"` lets a crashed
    /// replica stay down, and `"heal"` lets a partition last.
    ///
    /// By default, liveness claims assume that everything except a fault happens in the end: a message that is sent
    /// again and again arrives, a timer that is not reset fires, a disk syncs, a replica restarts, the network heals,
    /// a node notices a cut connection, and clients send their requests. The default monotone network may never
    /// deliver a message, so use [`Scope::lossy`](crate::world::Scope::lossy) or [`Scope::fifo`](crate::world::Scope::fifo).
    ///
    /// A check panics if the scope assumes nothing of this kind, or for `"sync"` without [`Scope::slow_disk`].
    pub fn not_assuming(mut self, kind: &'static str) -> Self {
        self.settings.unfair.push(Kind(kind));
        self
    }

    /// Panics if an assumption was dropped that this scope does not make.
    pub(crate) fn validate_fairness(&self) {
        for &Kind(kind) in &self.settings.unfair {
            assert!(
                kind != "sync" || !self.has_default_slow_disk(),
                "{}: the default disk syncs within a few steps; add `.slow_disk()` for one that may stall",
                self.name
            );

            let assumed = assumptions(self.kinds(), &|kind| self.is_never_fair(kind), false);
            let kinds: Vec<&str> = assumed.iter().flat_map(Fairness::kinds).map(|kind| kind.0).collect();
            assert!(
                kinds.contains(&kind),
                "{}: {kind} is not among the kinds that are assumed fair: {}",
                self.name,
                kinds.join(", ")
            );
        }
    }

    /// The default assumptions for the kinds of event that can occur, except those that the user has dropped.
    pub(crate) fn assumptions(&self) -> Vec<Fairness> {
        let is_unfair = |kind| self.is_unfair(kind);
        assumptions(self.kinds(), &is_unfair, self.has_pace(Pace::Idle))
    }

    /// The message, timer, node or connection for which fairness is assumed separately.
    pub(crate) fn owner_of(&self, event: &Event<M>) -> Option<u64> {
        match event {
            Event::Deliver(envelope) => {
                // Equal messages may be merged into a pile. Its last copy has its own owner, so that the pile must run out.
                let is_last_of_pile = self.remainder(envelope) == Some(Remainder::Nothing);
                Some(envelope.digest() as u64 ^ u64::from(is_last_of_pile))
            }
            Event::Timer { node, kind } => Some(digest(&(node, kind)) as u64),
            Event::Close { node, connection } => Some(digest(&(node, connection)) as u64),
            Event::Plain { event, .. } => self.owner_of(event),
            Event::Tick { node } => Some(node.unwrap_or_default().0.into()),
            Event::CopyDisk { node } | Event::StartClone { node, .. } => Some(node.0.into()),
            _ => event.node().map(|node| node.0.into()),
        }
    }

    /// Whether no message can arrive and no disk can sync.
    pub(crate) fn is_idle(&self, world: &World<M, G>) -> bool {
        let mut events = Vec::new();
        self.push_deliveries(world, &mut events);
        self.push_streams(world, &mut events);

        let can_arrive = events.iter().any(|event| matches!(event, Event::Deliver(_) | Event::Close { .. }));
        !can_arrive && world.nodes.iter().all(|node| node.next_sync().is_none())
    }

    /// The events that fairness forces, besides the enabled ones of the kinds that are assumed fair.
    pub(crate) fn deferred_events(&self, world: &World<M, G>) -> Vec<Event<M>> {
        // A first start happens even if a crashed node may stay down.
        if let Some(node) = self.ids().find(|id| world.node(*id).is_unstarted) {
            return vec![Event::Restart { node }];
        }
        if self.is_unfair(Kind("timer")) { Vec::new() } else { self.deferred_timers(world) }
    }

    /// The idle timers that only wait for a pause between retries. A real timer keeps running, so fairness forces them. That
    /// does not hold if the messages in flight keep the world busy by themselves: no run would then be fair.
    fn deferred_timers(&self, world: &World<M, G>) -> Vec<Event<M>> {
        let mut timers = Vec::new();
        let mut can_retry = false;
        for node in self.ids() {
            let Some(driver) = world.node(node).driver() else { continue };
            for &kind in driver.armed() {
                match self.pace_at(node, kind) {
                    Some(Pace::Retry) => can_retry = true,
                    Some(Pace::Idle) if !world.is_timer_blocked(node, kind) => {
                        timers.push(Event::Timer { node, kind })
                    }
                    _ => {}
                }
            }
        }

        if can_retry && !timers.is_empty() && self.becomes_idle(world) { timers } else { Vec::new() }
    }

    /// Whether events that are assumed fair lead to an idle world, if no timer fires. Only one schedule is tried, which
    /// always takes the first draining event.
    fn becomes_idle(&self, world: &World<M, G>) -> bool {
        let mut world = world.clone();
        for _ in 0..MAX_DRAINING_STEPS {
            // A monotone network may list deliveries that only the ghost sees. They never run out.
            if self.shows_inputs() && self.is_idle(&world) {
                return true;
            }

            let mut events = Vec::new();
            self.push_events(&world, &mut events);
            let drains = |event: &&Event<M>| {
                matches!(event, Event::Deliver(_) | Event::Close { .. } | Event::Sync { .. })
            };
            let Some(event) = events.iter().find(drains) else { return true };

            match self.outcome(&world, event) {
                Some(next) if !self.is_unfair(self.kind(event)) => world = next,
                _ => return false,
            }
        }
        false
    }

    /// Whether events of this kind may stay enabled forever without happening.
    fn is_unfair(&self, kind: Kind) -> bool {
        self.settings.unfair.contains(&kind) || self.is_never_fair(kind)
    }

    fn is_never_fair(&self, kind: Kind) -> bool {
        self.network == NetworkKind::Monotone && kind.0 == "deliver"
    }

    /// The events that only a used-up budget of timers or the custom bound disables.
    pub(crate) fn withheld_events(&self, world: &World<M, G>) -> Vec<Event<M>> {
        let mut events = Vec::new();
        // The bound does not apply to the first starts of the nodes.
        if let Some((_, within)) = &self.bound
            && !world.is_starting()
        {
            self.push_events(world, &mut events);
            events.retain(|event| self.outcome(world, event).is_some_and(|next| !within(&next)));
        }

        for id in self.ids() {
            let Some(driver) = world.node(id).driver() else { continue };
            for kind in driver.armed() {
                if self.is_used_up(world, id, *kind) && !world.is_timer_blocked(id, *kind) {
                    // Recorded so that the result can name the budget that ran out.
                    self.cache.out_of_scope.note_used_up(*kind);
                    events.push(Event::Timer { node: id, kind: *kind });
                }
            }
        }
        events
    }

    /// Whether a timer that must fire in the end has spent its budget. A budget of 0 excludes a timer on purpose.
    fn is_used_up(&self, world: &World<M, G>, id: NodeId, kind: M::TimerKind) -> bool {
        let is_spent = |index: usize| world.left.timers[index] == 0 && self.timer_budgets()[index] > 0;
        self.pace_at(id, kind).is_none() && self.timer_budget(id, kind).is_some_and(is_spent)
    }

    /// The timers that `event` resets.
    pub(crate) fn reset_timers(&self, world: &World<M, G>, event: &Event<M>) -> Vec<Event<M>> {
        let mut timers = Vec::new();
        if let Some(node) = event.node()
            && let Some(step) = self.transition(world, event)
        {
            for kind in &step.set {
                timers.push(Event::Timer { node, kind: *kind });
            }
        }
        timers
    }

    /// What the node `id` waits for in a world in which no fair event is enabled.
    pub(crate) fn describe_wait(&self, world: &World<M, G>, id: NodeId) -> String {
        let name = self.name_of(id);
        let Some(driver) = world.node(id).driver() else { return format!("{name} is down") };

        let mut waits = Vec::new();
        let mut messages = Vec::new();
        for sent in world.network.messages() {
            messages.push(sent);
        }
        if let Some(connections) = world.connections() {
            messages.append(&mut connections.messages());
        }

        for sent in messages {
            // A message is listed only with a reason why it may never arrive. An idle delivery is one without effect.
            let why = if sent.to != id {
                continue;
            } else if world.is_cut(sent.from, id) {
                "the network blocks"
            } else if self.network == NetworkKind::Monotone && !self.idle_delivery(world, sent) {
                "the default network may never deliver (use `.lossy`)"
            } else if self.settings.unfair.contains(&Kind("deliver")) {
                "need not arrive"
            } else {
                continue;
            };

            waits.push(format!(
                "{} from {}, which {why}",
                message_label(self, &sent.message),
                self.name_of(sent.from)
            ));
        }

        for kind in driver.armed() {
            waits.push(format!("its timer {}, which {}", short(kind), self.why_not_fired(world, id, *kind)));
        }
        if world.node(id).next_sync().is_some() {
            waits.push(format!("the sync of {}", plural(world.node(id).unsynced().len(), "write")));
        }

        if waits.is_empty() {
            format!("{name} waits for a message, but none is on its way and it has set no timer")
        } else {
            format!("{name} waits for {}", waits.join(", and for "))
        }
    }

    /// Why the scope sends no request in `world`. Correct code may wait for one, such as the release of a lock.
    pub(crate) fn describe_script(&self, world: &World<M, G>) -> Option<String> {
        let total = self.requests.len() + self.clients.as_ref().map_or(0, |(times, _)| usize::from(*times));
        if total > 0 && usize::from(world.left.next_request) >= total {
            return Some("no further request comes, because the script has ended (if the goal needs one, such as a release, add it to `.requests` \
                 and choose its node with `.asking`, or let the node act on a timer)".to_owned());
        }

        self.readers.filter.as_ref()?;
        let (_, requests) = self.asks(world);
        let next = requests.first().filter(|_| self.allowed_requests(world).is_empty())?;
        Some(format!(
            "no further request comes, because the filter `asking` lets no running node get {}",
            short(next)
        ))
    }

    /// Why an armed timer does not end the wait, worded to follow "its timer, which".
    fn why_not_fired(&self, world: &World<M, G>, id: NodeId, kind: M::TimerKind) -> &'static str {
        if self.is_used_up(world, id, kind) {
            "has used up its budget (`.retry_timer` has none)"
        } else if self.pace_at(id, kind) == Some(Pace::Optional)
            || self.settings.unfair.contains(&Kind("timer"))
        {
            "need not fire"
        } else if self.timer_budget(id, kind).is_none_or(|index| world.left.timers[index] == 0) {
            "never fires in this scope"
        } else if world.is_timer_blocked(id, kind) {
            "outlasts another timer"
        } else {
            "changes nothing"
        }
    }
}

fn assumptions(
    mut kinds: Vec<Kind>,
    is_unfair: &dyn Fn(Kind) -> bool,
    has_idle_timers: bool,
) -> Vec<Fairness> {
    // An idle timer is disabled whenever a message is in flight, although a real timer keeps running. Under weak
    // fairness, the messages that one such timer causes could starve another forever.
    let timers = if has_idle_timers { Fairness::strong } else { Fairness::weak };
    let all = [
        Fairness::strong("deliver").per("message"),
        timers("timer").per("timer"),
        Fairness::weak("request"),
        Fairness::weak("sync").per("node"),
        Fairness::weak("restart").per("node"),
        Fairness::weak("heal"),
        Fairness::weak("close").per("connection"),
        Fairness::weak("tick").per("clock"),
    ];

    kinds.retain(|kind| !is_unfair(*kind));

    // Each of the assumptions above names exactly one kind.
    let assumed: Vec<_> = all.into_iter().filter(|fairness| kinds.contains(&fairness.kinds()[0])).collect();
    // An empty list would select the default assumption of progress.
    if assumed.is_empty() { vec![Fairness::none()] } else { assumed }
}
