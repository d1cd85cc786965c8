//! Admission: a replica that has lost its disk must not vote again.
//!
//! A vote that was counted must still be on disk when the next leader runs phase 1. A replica that returns under
//! its old id with an empty disk has forgotten its votes, so a quorum that includes it may miss a chosen value.
//!
//! Each disk therefore has a unique *epoch*. A replica is *admitted*, and may vote, once enough of the *other*
//! replicas have durably recorded this epoch as the first that they heard from it. Any two such groups of
//! witnesses must share more members than may have lost their own disks. A shared member that kept its disk knows
//! only one first epoch, so at most one disk of a replica is ever admitted. With up to five replicas, a majority
//! of the others is enough. One witness is not, nor is a majority that counts the replica itself: the next quorum
//! may consist of the new disk and a replica that never heard of the lost one.
//!
//! Until it is admitted, a replica sends no promises, votes, pre-vote grants or probe replies, and does not
//! campaign. It still learns chosen values and serves catch-up requests. It also records the epochs of others,
//! because all disks may be new at once. Messages from before the loss of a disk may still arrive and be counted.
//! That is safe: their sender no longer votes, so any two quorums still meet in a replica that kept its disk.
//!
//! Source for the fault: Chandra, Griesemer & Redstone, *Paxos Made Live* (2007), section 5.1. There a replica that
//! lost its disk waits for one full instance of Paxos, which does not protect votes in slots that are still open.

use super::message::{Chunk, Message, Notice, Payload};
use super::state::{Replica, Write};
use quorate_machine::{Effects, NodeId};

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Sends the epoch (unique id) of this replica's disk to the other replicas, unless the replica may
    /// already vote. Restarts the election timer, whose expiry repeats the message.
    pub(super) fn introduce(&mut self, effects: &mut Effects<Self>) {
        if self.is_admitted() || self.is_observer() {
            return;
        }

        self.restart_election_timer(effects);
        let epoch = self.durable.epoch;
        for peer in self.peers() {
            effects.send(peer, Message::Introduce { epoch });
        }
        self.admit_if_known(effects);
    }

    /// Handles `Message::Introduce`. Durably records the sender's disk epoch, unless an epoch is already
    /// recorded for the sender. Replies with the recorded epoch.
    pub(super) fn introduced(&mut self, from: NodeId, epoch: u64, effects: &mut Effects<Self>) {
        let recorded = self.durable.known.get(&from).copied();
        if recorded.is_none() {
            self.write(Write::Known { node: from, epoch }, effects);
        }

        effects.barrier();
        effects.send(from, Message::Known { epoch: recorded.unwrap_or(epoch) });
    }

    /// Handles `Message::Known`: `epoch` is the disk epoch (unique disk id) that `from` recorded for this
    /// replica. If it differs from the current epoch, this replica's disk was replaced.
    pub(super) fn known(&mut self, from: NodeId, epoch: u64, effects: &mut Effects<Self>) {
        if self.is_admitted() {
            return;
        }

        if epoch == self.durable.epoch {
            self.known_by.add(from);
            self.admit_if_known(effects);

            // The leader's heartbeats have not restarted the timer so far, so it could expire before the next one.
            if self.is_admitted() && self.leader().is_some() {
                self.restart_election_timer(effects);
            }
        } else if !self.refused {
            self.refused = true;
            effects.publish(Notice::Refused { by: from, epoch });
        }
    }

    /// Lets this replica vote, once enough peers have recorded its current disk epoch. In a single-replica
    /// cluster, no peer is needed.
    fn admit_if_known(&mut self, effects: &mut Effects<Self>) {
        if self.known_by.reached(self.config.witnesses()) {
            self.known_by.clear();
            self.write(Write::Admitted(self.durable.epoch), effects);
            effects.publish(Notice::Admitted);
        }
    }
}

impl<C, S> Message<C, S> {
    /// Whether the message asks its receiver to act as a voter: to promise, vote, answer a probe, grant a
    /// pre-vote, or campaign.
    #[inline]
    pub(super) fn asks_for_a_vote(&self) -> bool {
        match self {
            Message::Prepare { .. }
            | Message::Accept { .. }
            | Message::Probe { .. }
            | Message::PreVote { .. }
            | Message::TimeoutNow { .. } => true,
            Message::Promise { .. }
            | Message::Reject { .. }
            | Message::Accepted { .. }
            | Message::Commit { .. }
            | Message::CatchUp { .. }
            | Message::Learn { .. }
            | Message::Snapshot { .. }
            | Message::Fetch { .. }
            | Message::Alive { .. }
            | Message::PreGrant { .. }
            | Message::Introduce { .. }
            | Message::Known { .. } => false,
        }
    }
}
