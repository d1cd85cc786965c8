//! Decides whether an event is enabled in a world, and consumes the budget and the message that it needs.
//!
//! A *stream* is an ordered connection between a client and a server. A *monotone* network keeps every other message for
//! redelivery; a *lossy* one removes what it delivers. An *endless* timer has no budget. `world.left` holds the remaining
//! budgets, `split` the partition, and `down` the failed links. The scope's `crash_loss` is what a crash may destroy.
//! The *interner* lets equal parts of worlds share an allocation, and caches operations on them by *serial* number.

use crate::engine::signals::atomic_writes::AtomicWrites;
use crate::world::cache::interner::{Operation, Part};
use crate::world::scope::CrashLoss;
use crate::world::state::network::Envelope;
use crate::world::state::timer_pace::Pace;
use crate::world::{
    Checkable, Connections, Event, Ghost, Network, NetworkKind, RemainingBudgets, Scope, Shared, World,
};
use quorate_machine::{Machine, NodeId};

/// The budgets that are left after an event.
pub(crate) struct Spent<M: Machine> {
    pub(crate) left: RemainingBudgets,
    /// The network, if a FIFO link had a fault, or a copy of a merged message was split off.
    pub(crate) network: Option<Shared<Network<M>>>,
    /// The index of a datagram that has yet to be removed from the network.
    pub(crate) taken: Option<usize>,
    /// The connections, if one changed.
    pub(crate) connections: Option<Shared<Connections<M>>>,
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Consumes the budget and the message that `event` needs; `None` if they are not available.
    #[inline]
    pub(crate) fn spend(&self, world: &World<M, G>, event: &Event<M>) -> Option<Spent<M>> {
        let mut spent = Spent { left: world.left.clone(), network: None, taken: None, connections: None };
        let left = &mut spent.left;
        let share_network = |network| self.cache.interner.share(Part::Network, network);
        let share_connections = |connections| self.cache.interner.share(Part::Connections, connections);
        // If one entry stands for several copies of the event's message, one copy is first split off.
        let singled_out = self.singled_out(world, event);
        let network = singled_out.as_ref().unwrap_or(&world.network);

        match event {
            Event::Deliver(envelope) => self.take_message(world, network, envelope, &mut spent)?,
            Event::Duplicate(envelope) => {
                if !world.network.contains(envelope) {
                    return None;
                }
                left.duplicates = left.duplicates.checked_sub(1)?;
                if self.is_fifo() {
                    let mut network = network.is_next(envelope).then(|| network.clone())?;
                    if world.is_up(envelope.to) {
                        network.order.reconnect((envelope.from, envelope.to));
                    }
                    spent.network = Some(share_network(network));
                }
            }
            Event::Drop(envelope) if self.is_fifo() => {
                let is_blocked = world.is_cut(envelope.from, envelope.to);
                let network = network.after_loss(envelope, is_blocked, &mut left.drops)?;
                spent.network = Some(share_network(network));
            }
            Event::Drop(envelope) => {
                // Losing a message across a partition or a failed link is not an extra fault, so it costs no
                // budget.
                if !world.is_cut(envelope.from, envelope.to) {
                    left.drops = left.drops.checked_sub(1)?;
                }
                spent.taken = Some(network.index_of(envelope)?);
            }
            Event::Timer { node, kind } if self.is_endless(*node, *kind) => {}
            Event::Timer { node, kind } => {
                let index = self.timer_budget(*node, *kind)?;
                left.timers.make_mut()[index] = left.timers[index].checked_sub(1)?;
            }
            Event::Request { id, request, .. } => {
                if !self.may_request(world, *id, request) {
                    return None;
                }
                left.next_request += 1;
            }
            Event::Partition(_) => left.partitions = left.partitions.checked_sub(1)?,
            Event::LinkDown { .. } => left.links = left.links.checked_sub(1)?,
            // A rollback has a budget of its own.
            Event::Crash { node, .. } if world.node(*node).past.pending().is_some() => {}
            Event::Crash { node, .. } | Event::Wipe { node } => {
                left.crashes = left.crashes.without_one(*node)?
            }
            Event::CrashDuring { event, .. } => {
                spent = self.spend(world, event)?;
                spent.left.crashes = spent.left.crashes.without_one(event.node()?)?;
            }
            Event::Cut { connection } => {
                left.cuts = left.cuts.checked_sub(1)?;
                let connections = world.connections()?.cut(*connection, self.streams?)?;
                spent.connections = Some(share_connections(connections));
            }
            Event::Close { node, connection } => {
                let connections = world.connections()?.close(*node, *connection)?;
                spent.connections = Some(share_connections(connections));
            }
            Event::Sync { .. } | Event::Restart { .. } | Event::Heal => {}
            Event::Plain { .. }
            | Event::Tick { .. }
            | Event::CopyDisk { .. }
            | Event::Rollback { .. }
            | Event::StartClone { .. } => return None,
        }

        if spent.taken.is_some() {
            spent.network = singled_out.map(share_network).or(spent.network);
        }
        Some(spent)
    }

    /// Removes a delivered message from the network: either a datagram, or the oldest message of a connection.
    /// On a monotone network, datagrams are never removed.
    #[inline]
    fn take_message(
        &self,
        world: &World<M, G>,
        network: &Network<M>,
        envelope: &Shared<Envelope<M::Message>>,
        spent: &mut Spent<M>,
    ) -> Option<()> {
        if self.is_on_stream(&envelope.message) {
            let before = world.connections.as_ref()?;
            let key = Operation::Read.on(before).and(envelope.serial());
            spent.connections = Some(match self.cache.interner.result(key) {
                Some(known) => known,
                None => self.cache.interner.computed(key, before.read(envelope, self.streams?)?),
            });
        } else if self.network == NetworkKind::Monotone {
            if !world.network.contains(envelope) {
                return None;
            }
        } else {
            spent.taken = Some(network.index_of(envelope).filter(|_| network.is_next(envelope))?);
        }
        Some(())
    }

    /// Whether `event` is enabled in `world`. This does not check that the event has budget left, or that the
    /// message it needs is in flight; `spend` checks both.
    pub(crate) fn possible(&self, world: &World<M, G>, event: &Event<M>) -> bool {
        let lossy = self.network != NetworkKind::Monotone;
        let Some(id) = event.node() else {
            return match event {
                Event::Partition(split) => world.split().is_none() && split.is_of(self.replicas),
                Event::Heal => self.may_heal(world),
                Event::LinkDown { from, to } => {
                    from != to && from.0.max(to.0) < self.replicas && !world.down().is_down(*from, *to)
                }
                Event::Drop(_) => lossy,
                _ => true,
            };
        };

        let Some(node) = world.nodes.get(usize::from(id.0)) else { return false };
        let is_up = node.driver().is_some();
        match event {
            Event::Restart { .. } => node.is_unstarted || (!is_up && self.role_of(id).comes_back),
            Event::Timer { kind, .. } => {
                node.driver().is_some_and(|driver| driver.armed().contains(kind))
                    && self.is_due(world, id, *kind)
            }
            Event::Sync { .. } => node.next_sync().is_some(),
            Event::Crash { keep, .. } => {
                let takes_memory = self.crash_loss() != CrashLoss::Disk || node.past.pending().is_some();
                // If a run is repeated with atomic writes, those that its crash keeps are durable already.
                let can_keep = *keep <= node.unsynced().len() || AtomicWrites::are_assumed();
                takes_memory && self.may_crash(id) && is_up && can_keep
            }
            Event::Wipe { .. } => self.crash_loss() != CrashLoss::Memory && self.may_crash(id) && is_up,
            Event::CrashDuring { event, .. } => {
                let runs = is_up || matches!(**event, Event::Restart { .. });
                self.may_crash(id) && runs && self.possible(world, event)
            }
            Event::Request { request, .. } => self.may_get(world, id, request),
            // On a lossy network a message to a replica that is down is lost; a monotone one keeps it.
            Event::Deliver(envelope) | Event::Duplicate(envelope) => {
                (is_up || lossy) && !world.is_cut(envelope.from, envelope.to)
            }
            Event::Close { .. } => is_up,
            Event::Drop(_)
            | Event::Partition(_)
            | Event::LinkDown { .. }
            | Event::Heal
            | Event::Cut { .. } => true,
            Event::Plain { .. }
            | Event::Tick { .. }
            | Event::CopyDisk { .. }
            | Event::Rollback { .. }
            | Event::StartClone { .. } => false,
        }
    }

    /// On a monotone network, a failed link that heals is as good as one that never failed. A partition heals there too, so
    /// that the next can begin.
    #[inline]
    pub(crate) fn may_heal(&self, world: &World<M, G>) -> bool {
        world.has_network_fault() && (self.network != NetworkKind::Monotone || !world.split().is_none())
    }

    /// Whether an armed timer may fire before the other timers and the messages in flight.
    pub(crate) fn is_due(&self, world: &World<M, G>, id: NodeId, kind: M::TimerKind) -> bool {
        if world.is_timer_blocked(id, kind) {
            return false;
        }
        let needs_idle_world = self.pace_at(id, kind) == Some(Pace::Idle);
        !needs_idle_world || self.is_idle(world)
    }

    /// Lists the enabled connection events: delivering the head of a queue, and notifying a node that its
    /// connection was cut.
    pub(crate) fn push_streams(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        let Some(connections) = world.connections() else { return };
        for stream in connections.streams() {
            for end in [stream.server(), stream.connection().client] {
                if let Some(sent) = stream.head(end)
                    && !world.is_cut(sent.from, sent.to)
                {
                    events.push(Event::Deliver(sent.clone()));
                }
            }
        }

        for stream in connections.streams() {
            for node in [stream.connection().client, stream.server()] {
                if stream.may_close(node) {
                    events.push(Event::Close { node, connection: stream.connection() });
                }
            }
        }
    }
}
