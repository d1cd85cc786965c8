//! A *clone* is a second process that starts from a copy of a running node's disk, at another address.
//!
//! It sends under the node's id, and receives nothing. Only the messages of its start enter the world, and no ghost observes them.

use crate::world::cache::interner::Part;
use crate::world::extended::choices::enumerate;
use crate::world::extended::disks::CLONE;
use crate::world::state::node::{Step, Transition, Writes};
use crate::world::step::network_change::Change;
use crate::world::step::node_step;
use crate::world::{Checkable, Event, Ghost, Node, Scope, World};
use quorate_machine::NodeId;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    fn may_clone(&self, world: &World<M, G>, id: NodeId) -> bool {
        let started = || world.nodes.iter().map(|node| node.clones()).sum::<u8>();
        self.disk_fault_budgets().clones > 0
            && started() < self.disk_fault_budgets().clones
            && !world.is_starting()
            && world.is_up(id)
            && self.may_crash(id)
    }

    pub(in crate::world) fn push_clones(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        for node in self.ids().filter(|id| self.may_clone(world, *id)) {
            for choices in enumerate(&|choices| self.start_clone(world, node, choices).asked.clone()) {
                events.push(Event::StartClone { node, choices: choices.into() });
            }
        }
    }

    pub(in crate::world) fn start_clone(
        &self,
        world: &World<M, G>,
        id: NodeId,
        choices: &[usize],
    ) -> Transition<M> {
        let interner = &self.cache.interner;
        let original = world.node(id);

        let mut disk = M::Durable::clone(original.durable());
        if let Some(mark) = &self.settings.mark {
            mark(&mut disk, original.next_mark());
        }

        let mut clone = Node::clone(original);
        clone.durable = interner.share(Part::Disk, disk);
        clone.unsynced.clear();
        clone.unsynced_steps = Default::default();
        clone.inputs.edit().choices = choices.to_vec();
        node_step::perform(self, interner, id, clone, &Step::Restart, Writes::ATOMIC, None).finish(original)
    }

    pub(in crate::world) fn after_clone(
        &self,
        world: &World<M, G>,
        id: NodeId,
        choices: &[usize],
    ) -> Option<World<M, G>> {
        if !self.may_clone(world, id) {
            return None;
        }

        let start = self.start_clone(world, id, choices);
        if start.asked.len() != choices.len()
            || choices.iter().zip(&start.asked).any(|(choice, options)| choice >= options)
        {
            return None;
        }
        assert!(
            !start.uses_connections,
            "a clone of node {id} sends on a connection, which `.clones` does not support"
        );

        let mut next = self.with_past(world, id, &|past| past.clones += 1);
        let mut change = Change::new(&world.network, None, Some(&start));
        self.note_sends(&mut change);
        if let Some(network) = self.changed_network(world, &change) {
            next.network = network;
        }
        self.within_bound(next, CLONE)
    }
}
