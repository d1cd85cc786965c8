//! Symmetry reduction for worlds. It permutes node ids, and identifies worlds that differ only by such a
//! permutation.
//!
//! The *group* has all permutations of interchangeable nodes as its *members*. To *rename* a value is to apply one of
//! them, `ids`, to every node id in it. A world's *class* is the set of its renamings.

use super::reduction::orbits::Group;
use super::{
    Checkable, Crashes, Ghost, Network, RemainingBudgets, Renaming, Scope, Shared, Symmetric, World, digest,
    mix,
};
use crate::engine::Symmetry;
use std::sync::Arc;

impl<M: Checkable + Symmetric, G: Ghost<M>> Symmetry<Scope<M, G>, u128> {
    /// The symmetry of a world in which nodes with the same [symmetric role](super::Role::symmetric) are interchangeable. [`Symmetric`]
    /// has an example.
    ///
    /// A search with it panics if the scope has no two such nodes, or if they have more than 5,040 (7!)
    /// permutations.
    pub fn of_roles() -> Self {
        let images = |model: &Scope<M, G>, world: &World<M, G>| {
            model.group().swaps.iter().map(|ids| model.renamed(world, ids)).collect()
        };
        Symmetry { canonical: Scope::class, images }
    }
}

/// The kinds of world components whose digests are cached. The kind is part of the cache key, so that equal
/// values of different kinds get separate entries.
#[derive(Clone, Copy)]
enum Part {
    Node,
    Message,
    Order,
    Ghost,
    Connections,
    Rest,
}

impl<M: Checkable + Symmetric, G: Ghost<M>> Scope<M, G> {
    /// The same as [`Symmetry::of_roles`].
    pub fn symmetry() -> Symmetry<Self, u128> {
        Symmetry::of_roles()
    }

    fn group(&self) -> Arc<Group> {
        let roles = || self.ids().map(|id| self.role_of(id)).collect::<Vec<_>>();
        self.cache.orbits.group(&|| Group::of(self.name, &roles()))
    }

    /// Identifies the world's symmetry class by the smallest digest of the world under any permutation. The
    /// digest used here is the sum of the digests of the world's components. That way each component is
    /// permuted only once per search, and the order of messages does not matter.
    fn class(&self, world: &World<M, G>) -> u128 {
        let group = self.group();
        let members = &group.members;

        // One sum for each permutation. `add` adds a component's digest under that permutation to each.
        let mut sums = vec![0_u128; members.len()];
        let mut add = |part: Part, key: u128, digest_under: &dyn Fn(&Renaming) -> u128| {
            let compute = || members.iter().map(|ids| mix(part as u128, digest_under(ids))).collect();
            let digests = self.cache.orbits.digests.get_or(mix(part as u128, key), compute);
            for (sum, digest) in sums.iter_mut().zip(digests.iter()) {
                *sum = sum.wrapping_add(*digest);
            }
        };

        for (id, node) in self.ids().zip(&world.nodes) {
            add(Part::Node, digest(&(id, node)), &|ids| {
                digest(&(ids.of(id), node.renamed(self.codec.as_deref(), ids)))
            });
        }

        for sent in world.network.messages() {
            add(Part::Message, sent.digest(), &|ids| digest(&sent.renamed::<M>(ids)));
        }
        let order = &world.network.order;
        if !order.is_empty() {
            add(Part::Order, digest(order), &|ids| digest(&world.network.renamed_order(ids)));
        }

        add(Part::Ghost, world.ghost.digest(), &|ids| digest(&renamed_ghost::<M, G>(&world.ghost, ids)));
        if let Some(connections) = &world.connections {
            add(Part::Connections, connections.digest(), &|ids| digest(&connections.renamed(ids)));
        }

        let World { outage, clocks, left, follower, .. } = world;
        add(Part::Rest, digest(&(outage, clocks, left, follower)), &|ids| {
            let clocks = clocks.as_ref().map(|clocks| clocks.renamed(ids));
            let outage = outage.as_ref().map(|outage| outage.renamed(ids));
            digest(&(outage, clocks, renamed_left(left, ids), follower))
        });

        sums.into_iter().min().unwrap_or_default()
    }

    /// A copy of `world` in which every node id is permuted by `ids`.
    fn renamed(&self, world: &World<M, G>, ids: &Renaming) -> World<M, G> {
        let mut nodes = world.nodes.clone();
        for (old, new) in ids.pairs() {
            nodes[usize::from(new.0)] = Shared::new(world.node(old).renamed(self.codec.as_deref(), ids));
        }

        let mut network = Network::default();
        for sent in world.network.messages() {
            network.add(Shared::new(sent.renamed::<M>(ids)), self.network);
        }
        network.order = world.network.renamed_order(ids);

        World {
            nodes,
            network: Shared::new(network),
            outage: world.outage.as_ref().map(|outage| Shared::new(outage.renamed(ids))),
            connections: world.connections.as_ref().map(|connections| Shared::new(connections.renamed(ids))),
            clocks: world.clocks.as_ref().map(|clocks| Shared::new(clocks.renamed(ids))),
            left: renamed_left(&world.left, ids),
            ghost: Shared::new(renamed_ghost::<M, G>(&world.ghost, ids)),
            follower: world.follower.clone(),
        }
    }
}

fn renamed_ghost<M: Checkable, G: Ghost<M>>(ghost: &G, ids: &Renaming) -> G {
    let mut ghost = ghost.clone();
    ghost.rename(ids);
    ghost
}

/// The budgets with node ids permuted by `ids`. Only crashes that are chosen in advance belong to
/// particular nodes.
fn renamed_left(left: &RemainingBudgets, ids: &Renaming) -> RemainingBudgets {
    let Crashes::Foretold(before) = left.crashes else { return left.clone() };
    let mut after = before;
    for (old, new) in ids.pairs() {
        after = after.with(new, before.of(old));
    }
    RemainingBudgets { crashes: Crashes::Foretold(after), ..left.clone() }
}
