//! Data for symmetry reduction: the permutations of a scope's interchangeable nodes, and cached digests of
//! permuted nodes and messages.

use crate::world::{Memo, Renaming, Role};
use quorate_machine::NodeId;
use std::sync::{Arc, PoisonError, RwLock};

/// The maximum number of permutations: 7!, for seven nodes.
const MAX_PERMUTATIONS: usize = 5_040;

/// The group of node permutations that preserve every node's role.
pub(crate) struct Group {
    /// Every permutation in the group.
    pub(crate) members: Vec<Renaming>,
    /// Every swap of two nodes. The soundness test compares only some members of a large symmetry class; using
    /// swaps ensures that it still tries each node in each position.
    pub(crate) swaps: Vec<Renaming>,
}

impl Group {
    /// Builds the permutation group for nodes with these `roles`, which are indexed by node id.
    ///
    /// # Panics
    /// If no two nodes are interchangeable, or if there are more than [`MAX_PERMUTATIONS`] permutations.
    pub(crate) fn of(scope: &str, roles: &[Role]) -> Group {
        let identity = Renaming::identity(roles.len() as u16);
        let mut group = Group { members: vec![identity.clone()], swaps: Vec::new() };
        for (id, role) in (0..).map(NodeId).zip(roles) {
            if !role.is_symmetric {
                continue;
            }

            let earlier_peers: Vec<NodeId> =
                (0..id.0).filter(|other| roles[usize::from(*other)] == *role).map(NodeId).collect();
            let count = group.members.len() * (earlier_peers.len() + 1);
            assert!(
                count <= MAX_PERMUTATIONS,
                "{scope}: the symmetric nodes have more than {MAX_PERMUTATIONS} permutations; mark fewer nodes as symmetric"
            );

            // Each permutation of the earlier nodes either leaves this node in place, or swaps it with a peer.
            let mut extended = Vec::new();
            for peer in earlier_peers {
                extended.extend(group.members.iter().map(|member| member.swapped(peer, id)));
                group.swaps.push(identity.swapped(peer, id));
            }
            group.members.extend(extended);
        }

        assert!(
            !group.swaps.is_empty(),
            "{scope}: no two nodes have the same symmetric role; see `Role::symmetric`"
        );
        group
    }
}

/// The caches of a symmetric search.
#[derive(Default)]
pub(crate) struct Orbits {
    group: RwLock<Option<Arc<Group>>>,
    /// For each component of a world, such as a node or a message: its digest under each permutation of the
    /// group.
    pub(crate) digests: Memo<Vec<u128>>,
}

impl Orbits {
    pub(crate) fn group(&self, build: &dyn Fn() -> Group) -> Arc<Group> {
        let known = self.group.read().unwrap_or_else(PoisonError::into_inner).clone();
        known.unwrap_or_else(|| {
            let group = Arc::new(build());
            *self.group.write().unwrap_or_else(PoisonError::into_inner) = Some(Arc::clone(&group));
            group
        })
    }

    pub(crate) fn forget_group(&self) {
        *self.group.write().unwrap_or_else(PoisonError::into_inner) = None;
    }
}
