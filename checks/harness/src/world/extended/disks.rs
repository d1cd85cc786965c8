//! Disks that forget what they have synced.
//!
//! A *rollback* is a crash after which the node has an earlier disk. The scope computes that disk, and leaves
//! it *pending* in the node. An ordinary crash then installs the disk.

use super::{DiskFaults, Rollback};
use crate::world::cache::interner::Part;
use crate::world::state::node::earlier_disks::{DiskCopy, Past};
use crate::world::{Checkable, Event, Ghost, Node, Scope, Shared, World};
use quorate_machine::NodeId;
use quorate_spec::Kind;

pub(in crate::world) const CLONE: Kind = Kind("clone");
pub(in crate::world) const COPY_DISK: Kind = Kind("copy-disk");
const TRUNCATE: Kind = Kind("truncate");
const REVERT: Kind = Kind("revert");

impl DiskFaults {
    pub(crate) fn push_kinds(self, kinds: &mut Vec<Kind>) {
        if self.truncations > 0 {
            kinds.push(TRUNCATE);
        }
        if self.reverts > 0 {
            kinds.extend([COPY_DISK, REVERT]);
        }
        if self.clones > 0 {
            kinds.push(CLONE);
        }
    }
}

impl Rollback {
    pub(crate) fn kind(self) -> Kind {
        match self {
            Rollback::Truncate { .. } => TRUNCATE,
            Rollback::Revert { .. } => REVERT,
        }
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// The budgets that remain in `world`.
    fn faults_left(&self, world: &World<M, G>) -> DiskFaults {
        let mut left = self.disk_fault_budgets();
        for past in world.nodes.iter().filter_map(|node| node.past.get()) {
            left.truncations -= past.truncations;
            left.reverts -= past.reverts;
        }
        left
    }

    /// Lists the enabled copies and rollbacks.
    pub(super) fn push_disk_faults(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        if self.faults_left(world).is_none() {
            return;
        }

        for node in self.ids() {
            if self.may_copy(world, node) {
                events.push(Event::CopyDisk { node });
            }

            for to in self.rollbacks(world, node) {
                if !self.settings.has_choices {
                    events.push(Event::Rollback { node, to, choices: Box::default() });
                } else if let Some(before) = self.with_pending(world, node, to) {
                    for choices in self.outcomes(&before, &Event::Crash { node, keep: 0 }) {
                        events.push(Event::Rollback { node, to, choices: choices.into() });
                    }
                }
            }
        }
    }

    fn may_copy(&self, world: &World<M, G>, id: NodeId) -> bool {
        let Some(node) = world.nodes.get(usize::from(id.0)) else { return false };
        let copies: usize = world.nodes.iter().map(|node| node.past.copies().len()).sum();
        let has_budget =
            self.faults_left(world).reverts > 0 && copies < self.disk_fault_budgets().reverts.into();
        let is_current = |copy: &Shared<DiskCopy<M>>| {
            copy.disk == *node.durable() && copy.tail.as_ref() == node.past.tail()
        };

        has_budget && !world.is_starting() && self.may_crash(id) && !node.past.copies().iter().any(is_current)
    }

    /// The enabled rollbacks of the node `id`.
    fn rollbacks(&self, world: &World<M, G>, id: NodeId) -> Vec<Rollback> {
        let mut rollbacks = Vec::new();
        if world.is_starting() || !world.is_up(id) {
            return rollbacks;
        }

        // A node has a tail and copies only if it may crash, and while their budgets last.
        let node = world.node(id);
        let synced = node.past.tail().map_or(0, |tail| tail.writes.len());
        for writes in 1..=synced.min(self.disk_fault_budgets().max_writes.into()) {
            rollbacks.push(Rollback::Truncate { writes });
        }
        for (copy, earlier) in node.past.copies().iter().enumerate() {
            if earlier.disk != *node.durable() {
                rollbacks.push(Rollback::Revert { copy });
            }
        }
        rollbacks
    }

    pub(super) fn after_copy(&self, world: &World<M, G>, id: NodeId) -> Option<World<M, G>> {
        if !self.may_copy(world, id) {
            return None;
        }

        let node = world.node(id);
        let copy = DiskCopy { disk: node.durable().clone(), tail: node.past.tail().cloned() };
        let copy = Shared::wrap(copy, self.cache.interner.is_digested);
        self.within_bound(self.with_past(world, id, &|past| past.copies.push(copy.clone())), COPY_DISK)
    }

    /// `world`, with a rollback pending at the node `id`; `None` if the rollback is not enabled.
    pub(super) fn with_pending(&self, world: &World<M, G>, id: NodeId, to: Rollback) -> Option<World<M, G>> {
        if !self.rollbacks(world, id).contains(&to) {
            return None;
        }

        let interner = &self.cache.interner;
        let node = world.node(id);
        let DiskCopy { mut disk, tail } = match to {
            Rollback::Revert { copy } => DiskCopy::clone(&node.past.copies()[copy]),
            Rollback::Truncate { writes } => {
                let mut tail = node.past.tail()?.clone();
                tail.writes.truncate(tail.writes.len() - writes);
                let mut applied = tail.clone();
                applied.shorten(0, self.persist, interner);
                DiskCopy { disk: applied.base, tail: Some(tail) }
            }
        };
        if let Some(mark) = &self.settings.mark {
            let mut marked = M::Durable::clone(&disk);
            mark(&mut marked, node.next_mark());
            disk = interner.share(Part::Disk, marked);
        }

        let mut later = node.past.clone();
        later.edit(interner, &|past| {
            past.tail = tail.clone();
            past.log_base = self.codec.is_some().then(|| disk.clone());
            match to {
                Rollback::Truncate { .. } => past.truncations += 1,
                Rollback::Revert { .. } => past.reverts += 1,
            }
        });
        Some(self.with_past(world, id, &|past| past.pending = Some((disk.clone(), later.clone()))))
    }

    pub(super) fn after_rollback(
        &self,
        world: &World<M, G>,
        id: NodeId,
        to: Rollback,
        choices: &[usize],
    ) -> Option<World<M, G>> {
        let before = self.with_pending(world, id, to)?;
        let mut next = self.after_event(&before, &Event::Crash { node: id, keep: 0 }, choices)?;

        // A past that no fault can bring back would only tell equal states apart.
        let interner = &self.cache.interner;
        let left = self.faults_left(&next);
        for shared in &mut next.nodes {
            let mut node = Node::clone(shared);
            node.inputs.edit().disk_faults = left;
            node.past.edit(interner, &|past| {
                if left.truncations == 0 {
                    past.tail = None;
                } else if let Some(tail) = &mut past.tail {
                    tail.shorten(left.tail_length(), self.persist, interner);
                }
                if left.reverts == 0 {
                    past.copies.clear();
                }
            });
            *shared = interner.share(Part::Node, node);
        }
        Some(next)
    }

    pub(in crate::world) fn with_past(
        &self,
        world: &World<M, G>,
        id: NodeId,
        edit: &dyn Fn(&mut Past<M>),
    ) -> World<M, G> {
        let mut node = Node::clone(world.node(id));
        node.past.edit(&self.cache.interner, edit);

        let mut next = world.clone();
        next.nodes[usize::from(id.0)] = self.cache.interner.share(Part::Node, node);
        next
    }
}
