//! Support for a layer above the log that changes the membership: it ends one instance of Paxos at a chosen slot, and begins another
//! there. The instances share nothing but the chosen prefix. `node` and `member` are such layers. Each numbers its
//! *configurations*, and tags every message with the number of its own.
//!
//! `upto` is an exclusive slot bound, and `admitted` says whether the disk may vote in the next instance. A *run*
//! is a stored batch of consecutive slots, and the log's *offset* is its first slot that is not compacted.

use super::log::Log;
use super::message::{Ballot, Chunk, Message, Notice, Payload, ReplicaRole, Slot, TimerKind};
use super::state::{Config, Durable, Replica, Write};
use quorate_machine::{Effects, Machine, NodeId, Plain, RequestId};
use serde::{Deserialize, Serialize};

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
    /// Becomes a follower of the next instance. The chosen prefix is not announced again. A replica that was asked to
    /// stop is asked again, and the response has the highest request id.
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

        let was_stopped = self.stopped;
        *self = Replica::recover(config, id, disk);
        for timer in [TimerKind::Election, TimerKind::Heartbeat, TimerKind::Resend] {
            effects.cancel_timer(timer);
        }
        self.restart_election_timer(effects);

        if was_stopped {
            self.stop(RequestId(u64::MAX), effects);
        }
    }

    /// Asks a replica of a later instance for the chosen values that this one lacks.
    pub(crate) fn ask_successor(&mut self, peer: NodeId, effects: &mut Effects<Self>) {
        self.request_missing(peer, Slot::LIMIT, effects);
    }

    /// Whether the message has the entry or the snapshot chunk that this replica needs next.
    pub(crate) fn needs_next(&self, message: &Message<C, S>) -> bool {
        match message {
            Message::Learn { first, entries, .. } => {
                (*first..first.after(entries.len())).contains(&self.chosen)
            }
            Message::Snapshot { upto, at, .. } => match self.receiving() {
                Some(partial) => partial.upto == *upto && partial.next() == *at,
                None => *upto > self.chosen && *at == 0,
            },
            _ => false,
        }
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
    fn requests_catch_up(&self) -> bool {
        matches!(self, Message::CatchUp { .. } | Message::Fetch { .. })
    }

    fn answers_catch_up(&self) -> bool {
        matches!(self, Message::Learn { .. } | Message::Snapshot { .. })
    }
}

/// What becomes of a Paxos message.
pub(crate) enum Route {
    /// The sender is in the same configuration, so the replica handles the message.
    Within,
    /// The message is catch-up between two configurations, for [`Replica::receive_across`].
    Across,
    /// The message is dropped. The two sides should exchange their progress, so that the older one catches up.
    Dropped,
}

/// The catch-up of a replica that has missed a stop entry.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct CatchUp(Option<Source>);

/// The peer in a later configuration from which a replica catches up.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Source {
    node: NodeId,
    configuration: u64,
    /// The number of ticks since the source last sent entries or snapshot chunks.
    silence: u32,
}

impl CatchUp {
    pub(crate) fn is_running(&self) -> bool {
        self.0.is_some()
    }

    pub(crate) fn is_from(&self, node: NodeId) -> bool {
        self.0.is_some_and(|source| source.node == node)
    }

    pub(crate) fn begin(&mut self, node: NodeId, configuration: u64) {
        self.0 = Some(Source { node, configuration, silence: 0 });
    }

    pub(crate) fn end(&mut self) {
        self.0 = None;
    }

    /// The peer to ask for more entries. Ends the catch-up if `current` has reached that peer's configuration.
    pub(crate) fn source(&mut self, current: u64) -> Option<NodeId> {
        self.0.take_if(|source| source.configuration <= current);
        self.0.map(|source| source.node)
    }

    /// Counts one more tick without data from the source. After the timeout, gives up on it and returns it.
    pub(crate) fn tick(&mut self, timeout_ticks: u32) -> Option<NodeId> {
        let expired = self.0.take_if(|source| {
            source.silence += 1;
            source.silence > timeout_ticks
        });
        expired.map(|source| source.node)
    }

    /// Routes a message that `sender` has sent in `configuration`, to a replica in the configuration `current`.
    pub(crate) fn route<C, S>(
        &mut self,
        current: u64,
        sender: NodeId,
        configuration: u64,
        message: &Message<C, S>,
    ) -> Route {
        if configuration == current {
            return Route::Within;
        }
        if configuration < current {
            return if message.requests_catch_up() { Route::Across } else { Route::Dropped };
        }

        match &mut self.0 {
            Some(source) if source.node == sender && message.answers_catch_up() => {
                source.silence = 0;
                Route::Across
            }
            _ => Route::Dropped,
        }
    }
}
