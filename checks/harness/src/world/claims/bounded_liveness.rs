//! Bounded liveness: continues a world without further faults, for claims about what eventually happens.
//!
//! A world *settles* if it reaches the caller's goal. In each *round* the timers fire by *rank*, the most frequent first.
//! After each rank, messages arrive and disks sync until the world is *quiescent*, with none of that left to do. The
//! `seldom` timer has the last rank, and fires at only one replica a round.
//!
//! A timer misses its turn if a more frequent one has restarted it since its last turn, directly or through messages. So a
//! heartbeat holds off an election timer here, as it does in a real cluster.
//!
//! This is only one schedule, and the result says so. A livelock that needs other timing, such as a heartbeat at every
//! third tick, goes unseen.

use crate::world::state::node::Transition;
use crate::world::state::outage::Outage;
use crate::world::state::timer_pace::Pace;
use crate::world::{
    Checkable, Envelope, Event, Ghost, Links, Network, NetworkKind, Partition, Scope, Shared, World,
};
use quorate_machine::{Connection, Machine, NodeId};
use quorate_spec::Bound;
use quorate_spec::words::plural;
use std::collections::{BTreeSet, VecDeque};
use std::sync::atomic::Ordering::Relaxed;

/// The maximum number of deliveries between two rounds of timers. Beyond this limit, the network is assumed
/// never to quiesce, and the goal counts as not reached.
const MAX_DELIVERIES: usize = 20_000;

/// The timer schedule and the goal of a liveness check; see [`Scope::settles`].
pub struct LivenessTimers<M: Checkable, G: Ghost<M>> {
    /// The maximum number of timer rounds. In each round, every armed timer fires once. The exceptions are
    /// timers of the kind `seldom`, and timers that are blocked or restarted by a shorter one
    /// ([`Scope::outlasts`](crate::world::Scope#method.outlasts)).
    pub rounds: usize,
    /// A kind of timer that fires on only one replica per round, in round-robin order. Use it for long
    /// timeouts, such as the election timeout. It does not fire while the other timers keep restarting it.
    pub seldom: M::TimerKind,
    /// Whether failed links stay down. Messages sent over them then stay in flight, and the goal must be
    /// reached without them.
    pub links_stay_down: bool,
    /// The goal: whether the world has reached the state that it should eventually reach.
    pub is_settled: fn(&Scope<M, G>, &World<M, G>) -> bool,
}

impl<M: Checkable, G: Ghost<M>> Clone for LivenessTimers<M, G> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<M: Checkable, G: Ghost<M>> Copy for LivenessTimers<M, G> {}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Whether `world` reaches the goal `timers.is_settled` once faults stop. The partition heals, and so do
    /// failed links unless `timers.links_stay_down` is set. Crashed replicas restart, every message is
    /// delivered once, every disk syncs, and timers fire. The scope's budgets and bound do not apply, and
    /// clients send no new requests.
    ///
    /// The schedule is deterministic, so a claim may call this method, and its counterexample replays like
    /// any other. But it is only one schedule, and misses a livelock that needs other timing, such as a heartbeat at every
    /// third tick. A [liveness claim](quorate_spec::Claims::eventually) covers all fair schedules.
    ///
    /// ```
    /// use quorate::world::{LivenessTimers, Checkable, Ghost, World, Scope};
    ///
    /// /// From any reachable state, all replicas are eventually up.
    /// fn recovers<M: Checkable, G: Ghost<M>>(model: &Scope<M, G>, world: &World<M, G>, seldom: M::TimerKind) -> bool {
    ///     let is_settled = |_: &Scope<M, G>, world: &World<M, G>| {
    ///         world.nodes().iter().all(|node| node.driver().is_some())
    ///     };
    ///     model.settles(world, &LivenessTimers { rounds: 10, seldom, links_stay_down: false, is_settled })
    /// }
    /// ```
    pub fn settles(&self, world: &World<M, G>, timers: &LivenessTimers<M, G>) -> bool {
        self.settled(world, timers).is_some()
    }

    /// Like [`Scope::settles`], but returns the state in which the goal is reached; `None` if it is not
    /// reached.
    pub fn settled(&self, world: &World<M, G>, timers: &LivenessTimers<M, G>) -> Option<World<M, G>> {
        self.note_looking_ahead(world);
        let rounds = timers.rounds.saturating_add(1);
        // The load spares all later calls a contended write.
        if self.cache.settling_rounds.load(Relaxed) < rounds {
            self.cache.settling_rounds.fetch_max(rounds, Relaxed);
        }

        let mut run = Continuation { model: self, world: world.clone(), set: BTreeSet::new() };
        run.end_faults(timers.links_stay_down);

        let is_settled = |run: &Continuation<'_, M, G>| (timers.is_settled)(self, &run.world);
        run.deliver_all()?;
        if is_settled(&run) {
            return Some(run.world);
        }

        // The timers that a more frequent one has restarted since their last turn.
        let mut restarted: BTreeSet<Timer<M>> = BTreeSet::new();
        let rank_of = |kind| if kind == timers.seldom { SELDOM } else { rank(&self.outlasts, kind) };
        for round in 0..timers.rounds {
            let turn = NodeId((round % usize::from(self.replicas.max(1))) as u16);

            for rank in (0..=self.outlasts.len()).chain([SELDOM]) {
                let mut due = run.armed();
                due.retain(|(id, kind)| rank_of(*kind) == rank && (rank != SELDOM || *id == turn));
                due.retain(|timer| !restarted.remove(timer));
                if due.is_empty() {
                    continue;
                }

                run.fire(due)?;
                if is_settled(&run) {
                    return Some(run.world);
                }
                restarted.extend(run.set.iter().filter(|(_, kind)| rank_of(*kind) > rank));
            }
        }
        None
    }

    /// The bound that says which schedule [`Scope::settles`] has tried, if a claim has called it.
    pub(crate) fn settling_note(&self) -> Option<Bound> {
        let rounds = plural(self.cache.settling_rounds.load(Relaxed).checked_sub(1)?, "round");
        Some(Bound::Untried(format!(
            "other schedules than that of `settles`, in which each timer fires once in each of up to {rounds} and no \
             message is late (a livelock that needs other timing takes a liveness claim)"
        )))
    }
}

/// The rank of the `seldom` timer.
const SELDOM: usize = usize::MAX;

/// The length of the longest chain of kinds that `kind` outlasts. `outlasts` lists (longer, shorter) pairs.
fn rank<K: Copy + Eq>(outlasts: &[(K, K)], kind: K) -> usize {
    // Leaving out the pairs of this kind ends the recursion, even if the pairs form a cycle.
    let (own, others): (Vec<_>, Vec<_>) = outlasts.iter().partition(|(longer, _)| *longer == kind);
    let shorter = own.iter().map(|(_, shorter)| *shorter).filter(|shorter| *shorter != kind);
    shorter.map(|shorter| 1 + rank(&others, shorter)).max().unwrap_or(0)
}

/// A timer of one node.
type Timer<M> = (NodeId, <M as Machine>::TimerKind);

/// A run without faults.
struct Continuation<'m, M: Checkable, G: Ghost<M>> {
    model: &'m Scope<M, G>,
    world: World<M, G>,
    /// The timers that were set since the last timers fired.
    set: BTreeSet<Timer<M>>,
}

impl<M: Checkable, G: Ghost<M>> Continuation<'_, M, G> {
    fn end_faults(&mut self, links_stay_down: bool) {
        let down = if links_stay_down { self.world.down() } else { Links::NONE };
        self.world.outage = (!down.is_none()).then(|| Shared::new(Outage { split: Partition::NONE, down }));

        // A restart is not enabled for a replica that is running, so this skips those.
        for node in self.model.ids() {
            self.try_step(Event::Restart { node });
        }
    }

    fn armed(&self) -> Vec<Timer<M>> {
        let mut timers = Vec::new();
        for id in self.model.ids() {
            let Some(driver) = self.world.node(id).driver() else { continue };
            timers.extend(driver.armed().iter().map(|kind| (id, *kind)));
        }
        timers
    }

    /// Fires the timers, and waits for their consequences; `None` if the world does not quiesce.
    fn fire(&mut self, timers: Vec<Timer<M>>) -> Option<()> {
        self.set.clear();
        for (node, kind) in timers {
            // An idle timer would miss every turn if an earlier one always sent a message.
            if self.model.pace_at(node, kind) == Some(Pace::Idle) {
                self.deliver_all()?;
            }
            self.try_step(Event::Timer { node, kind });
        }
        self.deliver_all()
    }

    /// Delivers every message once and syncs every disk, until the world is quiescent; `None` if it does not quiesce. A
    /// node is notified of a cut connection after it has read the messages in flight.
    fn deliver_all(&mut self) -> Option<()> {
        for _ in 0..MAX_DELIVERIES {
            let mut events: Vec<_> = self.model.ids().map(|id| Event::Sync { node: id }).collect();
            self.model.push_deliveries(&self.world, &mut events);
            self.model.push_streams(&self.world, &mut events);
            events.retain(|event| match event {
                Event::Sync { .. } | Event::Deliver(_) => true,
                Event::Close { node, connection } => self.has_read_all(*node, *connection),
                _ => false,
            });

            // Only the first enabled event is taken, because it changes which others are enabled.
            if !events.into_iter().any(|event| self.try_step(event)) {
                self.deliver_ignored();
                return Some(());
            }
        }
        None
    }

    /// Removes the messages whose delivery changes no node, and keeps those that a failed link blocks. Such a delivery may
    /// still restart a timer.
    fn deliver_ignored(&mut self) {
        let mut ignored = Vec::new();
        self.model.push_all_deliveries(&self.world, &mut ignored);
        for event in ignored {
            if let Some(step) = self.model.transition(&self.world, &event) {
                self.note_timers(&step);
            }
        }
        self.retain_messages(|world, sent| world.is_cut(sent.from, sent.to));
    }

    fn has_read_all(&self, end: NodeId, connection: Connection) -> bool {
        let stream = self.world.connections().and_then(|connections| connections.stream(connection));
        stream.and_then(|stream| stream.under_way_to(end)).is_some_and(VecDeque::is_empty)
    }

    /// Keeps only the in-flight messages for which `keep` holds.
    fn retain_messages(&mut self, keep: impl Fn(&World<M, G>, &Envelope<M::Message>) -> bool) {
        let mut network = Network::clone(&self.world.network);
        network.retain(|sent| keep(&self.world, sent));
        self.world.network = Shared::new(network);
    }

    fn note_timers(&mut self, step: &Transition<M>) {
        self.set.extend(step.set.iter().map(|kind| (step.id, *kind)));
    }

    /// Takes the step if it is enabled, ignoring the timer budgets. A delivered message is removed from the
    /// network.
    fn try_step(&mut self, event: Event<M>) -> bool {
        self.world.left.timers.make_mut().fill(u8::MAX);
        let Some((next, step)) = self.model.outcome_with_step(&self.world, &event) else { return false };
        self.world = next;
        if let Some(step) = step {
            self.note_timers(&step);
        }

        // A monotone network would keep the message for redelivery. The others have already removed it.
        if let Event::Deliver(envelope) = &event
            && self.model.network == NetworkKind::Monotone
        {
            self.retain_messages(|_, sent| *sent != **envelope);
        }
        true
    }
}
