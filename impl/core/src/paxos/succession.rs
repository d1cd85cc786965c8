//! Support for a layer above the log that changes the membership: it ends one instance of Paxos at a chosen slot, and begins another
//! there. The instances share nothing but the chosen prefix.
//!
//! `upto` is an exclusive slot bound, and `admitted` says whether the disk may vote in the next instance. A *run*
//! is a stored batch of consecutive slots, and the log's *offset* is its first slot that is not compacted.

use super::log::Log;
use super::message::{Ballot, Chunk, Message, Notice, Payload, ReplicaRole, Slot, TimerKind};
use super::state::{Config, Durable, Replica, Write};
use quorate_machine::{Effects, Machine, NodeId, Plain};

impl<C: Plain, S: Plain> Durable<C, S> {
    /// The disk of the next instance. It has the values before `upto`, which must be chosen, and no vote or promise.
    pub(crate) fn successor(&self, upto: Slot, admitted: bool) -> Self {
        let mut log = Log::default();
        log.cut(self.log.offset());
        for run in self.log.runs(self.log.offset()..upto.0) {
            // The zero ballot marks a value as learned, not voted for.
            log.put(run.first, Ballot::ZERO, run.values);
        }

        let epoch = self.epoch;
        let incarnation = self.incarnation;
        let snapshot = self.snapshot.clone();
        Durable { epoch, admitted, incarnation, log, chosen: upto, snapshot, ..Durable::default() }
    }
}

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Becomes a follower of the next instance. The chosen prefix is not announced again.
    pub(crate) fn succeed(
        &mut self,
        config: &Config,
        id: NodeId,
        disk: &Durable<C, S>,
        effects: &mut Effects<Self>,
    ) {
        if self.standing() != ReplicaRole::Follower {
            effects.publish(Notice::Role(ReplicaRole::Follower));
        }

        *self = Replica::recover(config, id, disk);
        for timer in [TimerKind::Election, TimerKind::Heartbeat, TimerKind::Resend] {
            effects.cancel_timer(timer);
        }
        self.restart_election_timer(effects);
    }

    /// Asks a replica of a later instance for the chosen values that this one lacks.
    pub(crate) fn ask_successor(&mut self, peer: NodeId, effects: &mut Effects<Self>) {
        self.request_missing(peer, Slot::LIMIT, effects);
    }

    /// Handles a catch-up message of another instance. Its sender need not be a member of this one.
    pub(crate) fn receive_across(
        &mut self,
        from: NodeId,
        message: Message<C, S>,
        effects: &mut Effects<Self>,
    ) {
        // Replica 0 stands in for the sender, because it is always a member.
        if !message.is_plausible(NodeId(0), self.id, self.config.members()) {
            return;
        }

        // A leader ignores chosen values, and this one may never get another vote.
        if message.answers_catch_up() && self.standing() == ReplicaRole::Leader {
            self.step_down(None, effects);
        }

        // Let the first chunk of this snapshot replace a newer, unfinished one, whose sender may be gone.
        if let Message::Snapshot { upto, at: 0, .. } = message
            && upto > self.chosen
            && self.durable.partial.as_ref().is_some_and(|partial| partial.upto > upto)
        {
            self.durable.partial = None;
        }

        self.receive(from, message, effects);
    }

    /// Writes the end of the chosen prefix to the disk, so that a restart without a quorum executes all of it.
    pub(crate) fn record_chosen(&mut self, effects: &mut Effects<Self>) {
        if self.durable.chosen < self.chosen {
            self.write(Write::Chosen(self.chosen), effects);
        }
    }
}

impl<C, S> Message<C, S> {
    pub(crate) fn requests_catch_up(&self) -> bool {
        matches!(self, Message::CatchUp { .. } | Message::Fetch { .. })
    }

    pub(crate) fn answers_catch_up(&self) -> bool {
        matches!(self, Message::Learn { .. } | Message::Snapshot { .. })
    }
}
