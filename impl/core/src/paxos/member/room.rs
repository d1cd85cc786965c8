//! The free space of the members' disks. It differs between them, so it only decides whether a command is proposed, and
//! never how an entry executes.

use super::{Member, Notice, Stop};
use crate::paxos::forwarder::Propose;
use quorate_machine::{Effects, Input, NodeId, Replicated, RequestId};

/// The room of a disk about which nothing is known.
pub(super) const AMPLE: u64 = u64::MAX;

/// With less room, a member takes a snapshot after this many ticks, however little its log has grown.
const SCARCE: u64 = 4 << 20;
const SNAPSHOT_TICKS: u32 = 20;

impl<A: Replicated<Command: Stop>> Member<A> {
    /// Records how many more bytes this member's disk can take, and tells its peers.
    pub fn set_room(&mut self, bytes: u64, effects: &mut Effects<Self>) {
        let own = usize::from(self.id().0);
        self.rooms[own] = bytes;
        if !self.has_failed {
            self.report_to_all(effects);
        }
    }

    pub(super) fn room(&self) -> u64 {
        self.rooms[usize::from(self.id().0)]
    }

    /// The forwarder retries a command until it takes effect, so this is the last moment to refuse it.
    pub(super) fn forward_or_refuse(
        &mut self,
        id: RequestId,
        request: Propose<A::Command>,
        effects: &mut Effects<Self>,
    ) {
        if self.has_room_for(request.command.needed_room()) {
            self.drive(Input::Request { id, request }, effects);
        } else {
            self.window.note_response(id);
            effects.publish(Notice::NoRoom(id));
        }
    }

    /// Whether a quorum of the voters may have room for this many bytes. A silent voter counts, as it may have recovered.
    fn has_room_for(&self, bytes: u64) -> bool {
        let is_full = |voter: &NodeId| {
            self.rooms[usize::from(voter.0)] < bytes
                && (*voter == self.id() || self.survey.recent(*voter).is_some())
        };

        let config = self.replica().config();
        let full = config.members().voters().filter(is_full).count();
        usize::from(config.replicas) - full >= usize::from(config.quorums.accept)
    }

    /// Commands that shrink the state are small, and only a snapshot turns them into free space.
    pub(super) fn tick_room(&mut self, effects: &mut Effects<Self>) {
        self.scarce_ticks = if self.room() < SCARCE { self.scarce_ticks + 1 } else { 0 };
        if self.scarce_ticks == SNAPSHOT_TICKS {
            self.scarce_ticks = 0;
            let mut server_effects = Effects::default();
            self.forwarder.server_mut().snapshot_early(&mut server_effects);
            self.execute(server_effects, false, effects);
        }
    }
}
