//! The state of a world.

pub(super) mod connections;
pub(super) mod event;
pub(super) mod follower;
pub(super) mod foretold_crashes;
pub(super) mod ghost;
pub(super) mod link_order;
pub(super) mod links;
pub(super) mod network;
pub(super) mod node;
pub(super) mod outage;
pub(super) mod remaining_budgets;
pub(super) mod renaming;
pub(super) mod timer_budgets;
pub(super) mod timer_order;
pub(super) mod timer_pace;
mod written;

use super::{Clocks, Connections, Links, Network, Node, Partition, RemainingBudgets, Shared};
use follower::Follower;
use outage::Outage;
use quorate_machine::{Driver, Machine, NodeId};
use std::any::Any;
use std::hash::{Hash, Hasher};

/// The state of a world: replicas, messages in flight, remaining budgets, and the ghost history.
///
/// [`World::of`] begins the scope of a search, and each claim then reads the `World` of one reachable state:
///
/// ```
/// use quorate::prelude::*;
///
/// /// Node 0 sends the number 7 to node 1.
/// #[derive(Clone, PartialEq, Eq, Hash, Debug)]
/// struct Peer { id: NodeId, received: Option<u8> }
///
/// impl Machine for Peer {
///     type Message = u8;
///     type Config = ();
///     type Write = ();
///     type Durable = ();
///     type Request = ();
///     type Response = ();
///     type Notice = ();
///     type TimerKind = ();
///
///     fn recover((): &(), id: NodeId, (): &()) -> Self { Peer { id, received: None } }
///     fn persist((): &mut (), (): &()) {}
///
///     fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
///         match input {
///             Input::Start if self.id == NodeId(0) => effects.send(NodeId(1), 7),
///             Input::Message { message, .. } => self.received = Some(message),
///             _ => {}
///         }
///     }
/// }
///
/// /// The number that node 1 has received, if any.
/// fn received(world: &World<Peer>) -> Option<u8> {
///     world.machine(NodeId(1))?.received
/// }
///
/// // Two nodes, on a network that may lose one message and duplicates none.
/// quorate::test::complete(World::of::<Peer>(2).lossy(1, 0).claim(|claims| {
///     claims.always("intact", "only 7 arrives", |_, world| matches!(received(world), None | Some(7)));
///     claims.sometimes("arrives", "the number arrives", |_, world| received(world).is_some());
/// }));
/// ```
#[derive(Clone)]
pub struct World<M: Machine, G = ()> {
    pub(crate) nodes: Vec<Shared<Node<M>>>,
    pub(crate) network: Shared<Network<M>>,
    /// `None` while the network is whole.
    pub(crate) outage: Option<Shared<Outage>>,
    /// The client-server connections; `None` if the scope does not use connections.
    pub(crate) connections: Option<Shared<Connections<M>>>,
    /// The ordering constraints between timers; `None` if the scope does not order timers.
    pub(crate) clocks: Option<Shared<Clocks<M::TimerKind>>>,
    pub(crate) left: RemainingBudgets,
    pub(crate) ghost: Shared<G>,
    /// The state of the model that the scope follows, unless the ghost is that.
    pub(crate) follower: Option<Shared<Follower<M>>>,
}

impl<M: Machine + PartialEq, G: PartialEq> PartialEq for World<M, G> {
    fn eq(&self, other: &Self) -> bool {
        self.network.mark_read_if_probe();
        other.network.mark_read_if_probe();

        let World { nodes, network, outage, connections, clocks, left, ghost, follower } = self;
        *left == other.left
            && *nodes == other.nodes
            && *network == other.network
            && *outage == other.outage
            && *connections == other.connections
            && *clocks == other.clocks
            && *ghost == other.ghost
            && *follower == other.follower
    }
}

impl<M: Machine + Eq, G: Eq> Eq for World<M, G> {}

/// `step/preview.rs` hashes a successor in the same order.
impl<M: Machine + Hash, G: Hash> Hash for World<M, G>
where
    M::TimerKind: Hash,
{
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.network.mark_read_if_probe();
        self.hash_surroundings(&self.left, hasher);
        Shared::hash_slice(&self.nodes, hasher);
        self.ghost.hash(hasher);
        self.network.hash(hasher);
        if let Some(follower) = &self.follower {
            follower.hash(hasher);
        }
    }
}

impl<M: Machine + Hash, G> World<M, G> {
    /// Hashes the parts that most steps leave unchanged, with `left` as the budgets.
    pub(crate) fn hash_surroundings(&self, left: &RemainingBudgets, hasher: &mut impl Hasher) {
        let World { nodes, outage, connections, clocks, network: _, ghost: _, follower: _, left: _ } = self;
        left.hash(hasher);
        (connections, clocks, nodes.len()).hash(hasher);
        if let Some(outage) = outage {
            outage.hash(hasher);
        }
    }
}

impl<M: Machine, G> World<M, G> {
    /// The replicas, by id.
    #[inline]
    pub fn nodes(&self) -> &[Shared<Node<M>>] {
        &self.nodes
    }

    /// One replica.
    ///
    /// # Panics
    /// If the world has no such replica.
    #[inline]
    pub fn node(&self, id: NodeId) -> &Shared<Node<M>> {
        let node = self.nodes.get(usize::from(id.0));
        node.unwrap_or_else(|| panic!("the scope has no node {}: ids are below {}", id.0, self.nodes.len()))
    }

    /// The machine of one replica; `None` while it is down.
    ///
    /// # Panics
    /// If the world has no such replica.
    #[inline]
    pub fn machine(&self, id: NodeId) -> Option<&M> {
        self.node(id).driver().map(Driver::machine)
    }

    /// The machines of the replicas that are up, in the order of their ids.
    pub fn machines(&self) -> impl Iterator<Item = (NodeId, &M)> {
        let nodes = self.nodes.iter().zip(0..);
        nodes.filter_map(|(node, id)| Some((NodeId(id), node.driver()?.machine())))
    }

    /// The messages in flight. If claims, bounds or clients call this, a search goes on without the
    /// [reductions](super::Scope::reduced) that leave messages out.
    pub fn network(&self) -> &Network<M> {
        self.network.mark_read()
    }

    /// The connections between clients and servers; `None` if the scope does not use connections.
    #[inline]
    pub fn connections(&self) -> Option<&Connections<M>> {
        self.connections.as_deref()
    }

    /// The current partition of the network.
    pub fn split(&self) -> Partition {
        self.outage.as_ref().map_or(Partition::NONE, |outage| outage.split)
    }

    /// The one-way links that have failed.
    pub fn down(&self) -> Links {
        self.outage.as_ref().map_or(Links::NONE, |outage| outage.down)
    }

    /// Whether a partition or a failed link currently blocks messages from `from` to `to`.
    #[inline]
    pub fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        self.outage
            .as_ref()
            .is_some_and(|outage| outage.split.parts(from, to) || outage.down.is_down(from, to))
    }

    /// Whether the network is partitioned, or a link has failed.
    #[inline]
    pub(super) fn has_network_fault(&self) -> bool {
        self.outage.is_some()
    }

    /// Whether some node has yet to start for the first time. Until then, the others only sync.
    #[inline]
    pub(crate) fn is_starting(&self) -> bool {
        self.nodes.iter().any(|node| node.is_unstarted)
    }

    /// Whether the node `id` exists and is up.
    #[inline]
    pub(super) fn is_up(&self, id: NodeId) -> bool {
        self.nodes.get(usize::from(id.0)).is_some_and(|node| node.driver().is_some())
    }

    /// Whether this timer is blocked by a shorter timer that was set earlier and must fire first.
    #[inline]
    pub(super) fn is_timer_blocked(&self, id: NodeId, kind: M::TimerKind) -> bool {
        self.clocks.as_ref().is_some_and(|clocks| clocks.is_blocked(id, kind))
    }

    /// The remaining budgets. In a scope with a budget for losses, a search that reads them keeps its dead messages.
    #[inline]
    pub fn left(&self) -> &RemainingBudgets {
        self.network.mark_budgets_read();
        &self.left
    }

    /// The ghost history.
    #[inline]
    pub fn ghost(&self) -> &Shared<G> {
        &self.ghost
    }

    /// The ghost or the follower, whichever has the type `S`.
    pub(crate) fn shadow<S: Any>(&self) -> Option<&S>
    where
        G: Any,
    {
        match &self.follower {
            Some(follower) => follower.as_any().downcast_ref(),
            None => (&*self.ghost as &dyn Any).downcast_ref(),
        }
    }
}
