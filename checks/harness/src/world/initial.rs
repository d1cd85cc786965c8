//! The initial states of a world: every node has started, and nothing else has happened.

use super::{
    Checkable, Clocks, Connections, Ghost, Links, Network, Node, Partition, RemainingBudgets, Shared, World,
    WorldModel, node,
};
use quorate_machine::{Driver, NodeId};

impl<M: Checkable, G: Ghost<M>> WorldModel<M, G> {
    /// Boots every node. Returns one world for each initial budget: several only if crashes are
    /// assigned to replicas in advance.
    pub(super) fn initial_worlds(&self) -> Vec<World<M, G>> {
        let scope = self.scope();
        let mut ghost = (scope.past)();
        let mut network = Network::default();
        let mut nodes: Vec<Shared<Node<M>>> = Vec::new();
        let mut clocks = Clocks::default();
        let mut connections = Connections::default();

        for id in self.ids() {
            let booted = node::boot(scope, &self.interner, id);
            // No request has been sent yet.
            self.out_of_scope.note(scope, id, &booted, 0);
            for seen in &booted.seen {
                ghost.observe(id, seen);
            }

            for sent in &booted.sends {
                match scope.streams {
                    Some(streams) if scope.is_on_stream(&sent.message) => {
                        // The receiver counts as up, since all nodes start together.
                        connections.send(sent, true, streams);
                    }
                    _ => network.add(sent.clone(), scope.network),
                }
            }

            if scope.is_fifo() {
                network.enqueue(scope, id, &booted);
            }

            // The nodes start in any order, so an initial timer can be blocked only by other timers of the same
            // node.
            let is_running = |owner: NodeId, kind| {
                let node = if owner == id { &booted.node } else { &nodes[usize::from(owner.0)] };
                node.driver().is_some_and(|driver: &Driver<M>| driver.armed().contains(&kind))
            };
            clocks = clocks.after(id, &booted.set, id.0..id.0 + 1, &is_running, &scope.outlasts);
            nodes.push(booted.node);
        }

        let connections = scope.has_connections().then(|| Shared::new(connections));
        let clocks = (!scope.outlasts.is_empty()).then(|| Shared::new(clocks));
        let world = |left| World {
            nodes: nodes.clone(),
            network: Shared::new(network.clone()),
            split: Partition::NONE,
            down: Links::NONE,
            connections: connections.clone(),
            clocks: clocks.clone(),
            left,
            ghost: Shared::new(ghost.clone()),
        };

        let mut worlds = Vec::new();
        for left in RemainingBudgets::of(scope) {
            worlds.push(world(left));
        }
        worlds
    }
}
