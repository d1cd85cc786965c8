//! Heartbeats from a node to the leader. One message reports all sessions that were active, and its confirmation does three things:
//!
//! * It renews their leases. The leader extended them after the heartbeat was sent, and no later leader existed then, so none of them
//!   expires within its timeout from the sending.
//! * It answers the syncs that were requested before the sending.
//! * It shows that this node is in contact with a quorum, and so ready for new sessions.
//!
//! A confirmation takes effect only once this node has executed up to the leader's index. So a node that falls behind loses its clients
//! like one that is cut off, and no read is older than its connection's lease.

use super::Node;
use super::message::{Notice, Peer, RoundId};
use crate::batch::Batch;
use crate::lock::SessionId;
use crate::paxos::Slot;
use quorate_machine::{Connection, Effects};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// The most unfinished heartbeats that are remembered. The confirmation of an older one is ignored.
const MAX_ROUNDS: usize = 32;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Heartbeats {
    /// Whether the start counter is durable. No heartbeat is sent until then.
    is_started: bool,
    /// Whether to send a heartbeat at the end of this input.
    is_wanted: bool,
    /// The number of the next heartbeat.
    next: u64,
    /// The sessions whose last activity is not yet confirmed, each with the first heartbeat that reports it.
    active: BTreeMap<SessionId, u64>,
    /// The heartbeats whose confirmation has not taken effect, oldest first.
    rounds: VecDeque<Round>,
    /// The tick at which the node stops being ready; `None` while it is not.
    ready_until: Option<u64>,
    /// The connections that wait for a sync, each with the first heartbeat that was sent after its request.
    syncs: VecDeque<(u64, Connection)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Round {
    number: u64,
    /// The tick at which it was sent.
    sent: u64,
    sessions: Batch<SessionId>,
    /// Once it is confirmed: the leader's index, and the sessions that the leader did not count.
    confirmed: Option<(Slot, Vec<SessionId>)>,
}

impl Heartbeats {
    pub(super) fn start(&mut self) {
        self.is_started = true;
        self.is_wanted = true;
    }

    /// Ends the readiness of a node that is no longer a member.
    pub(super) fn stop(&mut self, effects: &mut Effects<Node>) {
        self.rounds.clear();
        if self.ready_until.take().is_some() {
            effects.publish(Notice::Ready(false));
        }
    }

    pub(super) fn is_ready(&self) -> bool {
        self.ready_until.is_some()
    }

    pub(super) fn send_soon(&mut self) {
        self.is_wanted = true;
    }

    pub(super) fn note_activity(&mut self, session: SessionId) {
        self.active.insert(session, self.next);
    }

    /// Syncs that arrive while a heartbeat is in flight share the next one.
    pub(super) fn begin_sync(&mut self, on: Connection) {
        self.syncs.push_back((self.next, on));
        self.is_wanted |= self.rounds.is_empty();
    }
}

impl Node {
    pub(super) fn tick_heartbeats(&mut self, effects: &mut Effects<Node>) {
        self.heartbeats.send_soon();
        if self.heartbeats.ready_until.take_if(|until| *until <= self.now).is_some() {
            effects.publish(Notice::Ready(false));
        }
    }

    pub(super) fn send_heartbeat_if_wanted(&mut self, effects: &mut Effects<Node>) {
        let beats = &mut self.heartbeats;
        if !std::mem::take(&mut beats.is_wanted) || !beats.is_started {
            return;
        }
        let Some(leader) = self.state.leader() else { return };

        // A heartbeat may be lost, so a session that is still connected is reported until one of its heartbeats is confirmed.
        beats
            .active
            .retain(|session, first| *first == beats.next || self.frontend.owners.contains_key(session));

        let sessions: Batch<SessionId> = beats.active.keys().copied().collect();
        if beats.rounds.len() == MAX_ROUNDS {
            beats.rounds.pop_front();
        }

        let round = Round { number: beats.next, sent: self.now, sessions: sessions.clone(), confirmed: None };
        beats.rounds.push_back(round);
        let round =
            RoundId { disk: self.proposer.id.disk, start: self.proposer.id.start, number: beats.next };
        beats.next += 1;
        effects.send(leader, Peer::Heartbeat { round, sessions }.into());
    }

    /// The leader has confirmed a heartbeat.
    pub(super) fn confirm(
        &mut self,
        id: RoundId,
        index: Slot,
        ended: Vec<SessionId>,
        effects: &mut Effects<Node>,
    ) {
        let is_own = (id.disk, id.start) == (self.proposer.id.disk, self.proposer.id.start);
        if let Some(round) =
            self.heartbeats.rounds.iter_mut().find(|round| is_own && round.number == id.number)
        {
            round.confirmed = Some((index, ended));
            self.finish_rounds(effects);
        }
    }

    /// Lets the newest confirmation whose index is reached take effect. It stands for the earlier heartbeats too.
    pub(super) fn finish_rounds(&mut self, effects: &mut Effects<Node>) {
        let beats = &mut self.heartbeats;
        let applied = self.state.applied();
        let is_reached = |round: &Round| round.confirmed.as_ref().is_some_and(|(index, _)| *index <= applied);
        let newest =
            beats.rounds.iter().rposition(is_reached).and_then(|at| beats.rounds.drain(..=at).next_back());
        let Some(Round { number, sent, sessions, confirmed: Some((_, ended)) }) = newest else { return };

        beats.active.retain(|_, first| *first > number);
        for session in sessions.iter() {
            // The leader keeps the order of the heartbeat, which is sorted.
            match ended.binary_search(session) {
                Ok(_) => self.drop_ended(*session, effects),
                Err(_) => self.renew_lease(*session, sent),
            }
        }

        while let Some((_, on)) = self.heartbeats.syncs.pop_front_if(|(first, _)| *first <= number) {
            self.reply_and_serve(on, super::Body::Done, effects);
            self.with_agent(effects, |agent, host| agent.confirm(on, host));
        }

        self.heartbeats.is_wanted |= self.heartbeats.rounds.is_empty() && !self.heartbeats.syncs.is_empty();
        let until = sent + u64::from(self.config.ready_ticks);
        if until > self.now && self.heartbeats.ready_until.replace(until).is_none() {
            effects.publish(Notice::Ready(true));
            self.propose_held_handshakes();
            self.close_read_only(effects);
        }
    }
}
