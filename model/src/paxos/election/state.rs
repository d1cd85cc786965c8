//! The state: three replicas, and the links between them.

use serde::Serialize;

/// The ids of the replicas.
pub(super) const REPLICAS: [u8; 3] = [0, 1, 2];

/// The whole state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct State {
    pub(super) replicas: [Replica; 3],
    /// Whether each link is down, by sender and receiver.
    pub(super) down: [[bool; 3]; 3],
    /// How many timers may still expire early.
    pub(super) early_timeouts: u8,
}

/// The state of one replica.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Replica {
    pub(super) role: Role,
    /// The rank of the promised ballot. A candidate or leader owns that ballot.
    pub(super) promised: u8,
    /// Whether, in this period, a follower has heard from a leader or candidate, or a leader has had an answer.
    pub(super) has_contact: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) enum Role {
    Follower,
    /// The replica has lost contact. It asks for pre-votes, and grants them.
    PreCandidate,
    Candidate,
    Leader,
}

impl State {
    pub(super) fn new() -> State {
        let replica = Replica { role: Role::Follower, promised: 0, has_contact: false };
        State { replicas: [replica; 3], down: [[false; 3]; 3], early_timeouts: 1 }
    }

    pub(super) fn replica(&self, id: u8) -> Replica {
        self.replicas[usize::from(id)]
    }

    pub(super) fn is_up(&self, from: u8, to: u8) -> bool {
        !self.down[usize::from(from)][usize::from(to)]
    }

    /// The peers whose links with `id` work in both directions.
    pub(super) fn connected(&self, id: u8) -> impl Iterator<Item = u8> {
        peers(id).filter(move |peer| self.is_up(id, *peer) && self.is_up(*peer, id))
    }

    /// The replicas that have this role.
    pub(super) fn with_role(&self, role: Role) -> impl Iterator<Item = u8> {
        REPLICAS.into_iter().filter(move |id| self.replica(*id).role == role)
    }
}

pub(super) fn peers(id: u8) -> impl Iterator<Item = u8> {
    REPLICAS.into_iter().filter(move |peer| *peer != id)
}
