//! The status that a replica publishes to other threads, through a [request channel](crate::channel).

use super::message::{Ballot, ReplicaRole, Slot};
use super::state::Replica;
use crate::channel;
use quorate_machine::{NodeId, Plain};

/// The status of a replica, which any thread may read at any time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Status {
    /// Every slot before this one is chosen.
    pub chosen: Slot,
    /// The leader, as far as the replica knows.
    pub leader: Option<NodeId>,
    /// The replica's role.
    pub standing: ReplicaRole,
    /// The highest ballot that the replica has promised.
    pub promised: Ballot,
}

impl Status {
    /// The status of `replica`.
    pub fn of<C: Plain, S: Plain>(replica: &Replica<C, S>) -> Self {
        let chosen = replica.chosen();
        let leader = replica.leader();
        Status { chosen, leader, standing: replica.standing(), promised: replica.promised() }
    }
}

impl channel::Status for Status {
    type Words = [u64; 4];

    /// Packs the status into four words: the chosen prefix, the leader with the role in the low two bits, the ballot's round,
    /// and its node and incarnation.
    fn to_words(self) -> [u64; 4] {
        // 0 stands for no leader.
        let leader = self.leader.map_or(0, |node| u64::from(node.0) + 1);
        let standing = match self.standing {
            ReplicaRole::Follower => 0,
            ReplicaRole::Candidate => 1,
            ReplicaRole::Leader => 2,
        };
        let leader_and_role = (leader << 2) | standing;

        let Ballot { round, node, incarnation } = self.promised;
        let owner = (u64::from(node.0) << 32) | u64::from(incarnation);
        [self.chosen.0, leader_and_role, round, owner]
    }

    /// The inverse of `to_words`.
    fn from_words([chosen, leader_and_role, round, owner]: [u64; 4]) -> Self {
        let standing = match leader_and_role & 3 {
            0 => ReplicaRole::Follower,
            1 => ReplicaRole::Candidate,
            _ => ReplicaRole::Leader,
        };

        // The casts drop the other values that `to_words` packed into the same word.
        let leader = (leader_and_role >> 2).checked_sub(1).map(|node| NodeId(node as u16));
        let promised = Ballot { round, node: NodeId((owner >> 32) as u16), incarnation: owner as u32 };
        Status { chosen: Slot(chosen), leader, standing, promised }
    }
}
