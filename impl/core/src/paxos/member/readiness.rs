//! What a member tells its user about itself: whether it hears a leader, and whether it has the cluster's state. No
//! decision of the protocol depends on either.

use super::{Member, Settings, Stop};
use crate::paxos::{self, Slot};
use quorate_machine::{NodeId, Plain, Replicated};
use serde::Serialize;

/// A leader counts as heard for this many ticks. In the runtime, that is the longest wait before an election.
const HEARD_TICKS: u32 = 4;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Readiness {
    /// The leader that was last heard, and the ticks since.
    heard: Option<(NodeId, u32)>,
    /// The member has caught up once it has executed the slots before this one; `None` until a leader has named it.
    target: Option<Slot>,
}

impl Readiness {
    pub(super) fn new<C: Plain, S: Plain>(
        settings: &Settings,
        id: NodeId,
        disk: &paxos::Durable<C, S>,
    ) -> Self {
        let log = &settings.server.log;
        let founds_alone = log.replicas == 1 && log.observers == 0 && settings.may_found;

        // No record says that a disk has caught up. A voter's vote shows it, and an observer has only its data.
        let has_joined = disk.end() > settings.origin && (disk.may_vote() || !log.members().votes(id));
        Readiness { heard: None, target: (founds_alone || has_joined).then_some(Slot(0)) }
    }

    pub(super) fn tick(&mut self) {
        self.heard = self.heard.map(|(leader, age)| (leader, age + 1)).filter(|(_, age)| *age <= HEARD_TICKS);
    }

    pub(super) fn note_leader(&mut self, leader: NodeId) {
        self.heard = Some((leader, 0));
    }

    /// Keeps the lowest bound. Under load a member is always behind the latest, and a stop entry can void the slots
    /// that an earlier one has counted.
    pub(super) fn note_committed(&mut self, upto: Slot) {
        self.target = Some(self.target.map_or(upto, |target| target.min(upto)));
    }
}

impl<A: Replicated<Command: Stop>> Member<A> {
    /// The leader, if that is this member or has been heard within the last few ticks.
    pub fn heard_leader(&self) -> Option<NodeId> {
        let heard = self.readiness.heard.map(|(leader, _)| leader);
        self.replica().leader().filter(|leader| *leader == self.id() || Some(*leader) == heard)
    }

    /// Whether this disk has founded the cluster, or has once caught up with it. Its state may be stale all the same.
    pub fn has_caught_up(&self) -> bool {
        self.readiness.target.is_some_and(|target| self.server().applied() >= target)
    }
}
