//! Bounded liveness: continues a world without further faults, for claims about what eventually happens.
//!
//! A world *settles* if it reaches the caller's goal. In each *round*, messages arrive and disks sync until the world is
//! *quiescent*, with none of that left to do; then the timers fire. The `seldom` timer fires at only one replica a round.

use crate::world::state::remaining_budgets::MAX_TIMER_BUDGETS;
use crate::world::{
    Checkable, Envelope, Event, Ghost, Links, Network, NetworkKind, Partition, RemainingBudgets, Shared,
    World, WorldModel,
};
use quorate_machine::{Connection, NodeId};
use std::collections::VecDeque;

/// The maximum number of deliveries between two rounds of timers. Beyond this limit, the network is assumed
/// never to quiesce, and the goal counts as not reached.
const MAX_DELIVERIES: usize = 20_000;

/// The timer schedule and the goal of a liveness check; see [`WorldModel::settles`].
pub struct LivenessTimers<M: Checkable, G: Ghost<M>> {
    /// The maximum number of timer rounds. In each round, every armed timer fires once. The exceptions are
    /// timers of the kind `seldom`, and timers blocked by a shorter one
    /// ([`Scope::outlasts`](crate::world::Scope#method.outlasts)).
    pub rounds: usize,
    /// A kind of timer that fires on only one replica per round, in round-robin order. Use it for long
    /// timeouts, such as the election timeout.
    pub seldom: M::TimerKind,
    /// Whether failed links stay down. Messages sent over them then stay in flight, and the goal must be
    /// reached without them.
    pub links_stay_down: bool,
    /// The goal: whether the world has reached the state that it should eventually reach.
    pub is_settled: fn(&WorldModel<M, G>, &World<M, G>) -> bool,
}

impl<M: Checkable, G: Ghost<M>> Clone for LivenessTimers<M, G> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<M: Checkable, G: Ghost<M>> Copy for LivenessTimers<M, G> {}

impl<M: Checkable, G: Ghost<M>> WorldModel<M, G> {
    /// Whether `world` reaches the goal `timers.is_settled` once faults stop. The partition heals, and so do
    /// failed links unless `timers.links_stay_down` is set. Crashed replicas restart, every message is
    /// delivered once, every disk syncs, and timers fire. The scope's budgets and bound do not apply, and
    /// clients send no new requests.
    ///
    /// The schedule is deterministic, so a claim may call this method, and its counterexample replays like
    /// any other.
    ///
    /// ```
    /// use quorate::world::{LivenessTimers, Checkable, Ghost, World, WorldModel};
    ///
    /// /// From any reachable state, all replicas are eventually up.
    /// fn recovers<M: Checkable, G: Ghost<M>>(model: &WorldModel<M, G>, world: &World<M, G>, seldom: M::TimerKind) -> bool {
    ///     let is_settled = |_: &WorldModel<M, G>, world: &World<M, G>| {
    ///         world.nodes().iter().all(|node| node.driver().is_some())
    ///     };
    ///     model.settles(world, &LivenessTimers { rounds: 10, seldom, links_stay_down: false, is_settled })
    /// }
    /// ```
    pub fn settles(&self, world: &World<M, G>, timers: &LivenessTimers<M, G>) -> bool {
        self.settled(world, timers).is_some()
    }

    /// Like [`WorldModel::settles`], but returns the state in which the goal is reached; `None` if it is not
    /// reached.
    pub fn settled(&self, world: &World<M, G>, timers: &LivenessTimers<M, G>) -> Option<World<M, G>> {
        let mut world = world.clone();
        world.split = Partition::NONE;
        if !timers.links_stay_down {
            world.down = Links::NONE;
        }

        // A restart is not enabled for a replica that is running, so this skips those.
        for id in self.ids() {
            self.try_step(&mut world, Event::Restart { node: id });
        }

        for round in 0..timers.rounds {
            if !self.deliver_all(&mut world) {
                return None;
            }
            if (timers.is_settled)(self, &world) {
                return Some(world);
            }

            let turn = NodeId(u16::try_from(round).unwrap_or_default() % self.scope().replicas.max(1));
            for (id, kind) in self.armed(&world, timers.seldom, turn) {
                self.try_step(&mut world, Event::Timer { node: id, kind });
            }
        }

        let is_settled = self.deliver_all(&mut world) && (timers.is_settled)(self, &world);
        is_settled.then_some(world)
    }

    /// The timers that fire in a round. `turn` is the replica whose `seldom` timer may fire.
    fn armed(&self, world: &World<M, G>, seldom: M::TimerKind, turn: NodeId) -> Vec<(NodeId, M::TimerKind)> {
        let mut timers = Vec::new();
        for id in self.ids() {
            let Some(driver) = world.node(id).driver() else { continue };
            for kind in driver.armed() {
                if *kind != seldom || id == turn {
                    timers.push((id, *kind));
                }
            }
        }
        timers
    }

    /// Delivers every message once and syncs every disk, until the world is quiescent. A node is notified of a
    /// cut connection after it has read the messages in flight. Returns `false` if the world does not quiesce.
    fn deliver_all(&self, world: &mut World<M, G>) -> bool {
        for _ in 0..MAX_DELIVERIES {
            let mut events: Vec<_> = self.ids().map(|id| Event::Sync { node: id }).collect();
            self.push_deliveries(world, &mut events);
            self.push_streams(world, &mut events);
            events.retain(|event| match event {
                Event::Sync { .. } | Event::Deliver(_) => true,
                Event::Close { node, connection } => self.has_read_all(world, *node, *connection),
                _ => false,
            });

            // Only the first enabled event is taken, because it changes which others are enabled.
            let has_stepped = events.into_iter().any(|event| self.try_step(world, event));
            if !has_stepped {
                // Delivering the remaining messages has no effect. Keep only those that a failed link blocks.
                self.retain_messages(world, |world, sent| world.is_cut(sent.from, sent.to));
                return true;
            }
        }
        false
    }

    fn has_read_all(&self, world: &World<M, G>, end: NodeId, connection: Connection) -> bool {
        let stream = world.connections().and_then(|connections| connections.stream(connection));
        stream.and_then(|stream| stream.under_way_to(end)).is_some_and(VecDeque::is_empty)
    }

    /// Keeps only the in-flight messages for which `keep` holds.
    fn retain_messages(
        &self,
        world: &mut World<M, G>,
        keep: impl Fn(&World<M, G>, &Envelope<M::Message>) -> bool,
    ) {
        let mut network = Network::clone(&world.network);
        network.retain(|sent| keep(world, sent));
        world.network = Shared::new(network);
    }

    /// Takes the step if it is enabled, ignoring the timer budgets. A delivered message is removed from the
    /// network.
    fn try_step(&self, world: &mut World<M, G>, event: Event<M>) -> bool {
        world.left = RemainingBudgets { timers: [u8::MAX; MAX_TIMER_BUDGETS], ..world.left };
        let Some(next) = self.outcome(world, &event) else { return false };
        *world = next;

        // A monotone network would keep the message for redelivery. The others have already removed it.
        if let Event::Deliver(envelope) = &event
            && self.scope().network == NetworkKind::Monotone
        {
            self.retain_messages(world, |_, sent| *sent != **envelope);
        }
        true
    }
}
