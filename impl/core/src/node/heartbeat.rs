//! Heartbeats from a node to the leader. One message reports all sessions that were active, and its confirmation does three things:
//!
//! * It renews their leases. The leader extended them after the heartbeat was sent, and no later leader existed then, so none of them
//!   expires within its timeout from the sending.
//! * It answers the syncs that were requested before the sending.
//! * It shows that this node is in contact with a quorum, and so ready for new sessions.
//!
//! A confirmation takes effect only once this node has executed up to the leader's index. So a node that falls behind loses its clients
//! like one that is cut off, and no read is older than its connection's lease.
//!
//! A lease covers three quarters of the time that a session has left. When it is about to end, heartbeats ask the leader how much time
//! that is by now, which does not extend the session. So a silent client stays connected until about two ticks before its timeout.
//!
//! A *round* is one numbered heartbeat. `active` maps each session to the first round that reports its latest
//! activity. `disk` and `start` identify one run of this node.

use super::Node;
use super::message::{Notice, Peer, Remaining, RoundId};
use crate::batch::Batch;
use crate::lock::SessionId;
use crate::paxos::Slot;
use quorate_machine::{Connection, Effects};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// The unfinished heartbeats of one sync limit are remembered, and at least this many. The confirmation of an older one is ignored.
const MIN_ROUNDS: usize = 32;

/// The first format in which a heartbeat may ask about silent sessions.
const QUERY_FORMAT: u32 = 2;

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
    /// The tick at which the newest confirmed heartbeat was sent.
    #[serde(default)]
    last_contact: u64,
    /// Whether the node was ready at the last tick only because its timeout has adapted.
    #[serde(default)]
    is_overdue: bool,
    /// The round trip of the newest confirmed heartbeat if it was slow, up to `ready_ticks`.
    #[serde(default)]
    lag: u64,
    /// Whether the node was overdue at the last tick by more than `lag`. Its link has then stalled, and is not just slow.
    #[serde(default)]
    is_stalled: bool,
    /// The tick at which the node stops being ready; `None` while it is not.
    ready_until: Option<u64>,
    /// The connections that wait for a sync, each with the first heartbeat that was sent after its request.
    pub(super) syncs: VecDeque<(u64, Connection)>,
}

/// A heartbeat that was sent.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Round {
    number: u64,
    /// The tick at which it was sent.
    sent: u64,
    sessions: Batch<SessionId>,
    /// Once it is confirmed: the leader's index, and the sessions that the leader did not count.
    confirmed: Option<(Slot, Vec<SessionId>)>,
    /// The leader's answers about silent sessions.
    #[serde(default)]
    remaining: Remaining,
}

impl Heartbeats {
    /// Those of an agent that depends on no quorum.
    pub(super) fn always_ready() -> Heartbeats {
        Heartbeats { ready_until: Some(u64::MAX), ..Heartbeats::default() }
    }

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

    /// Whether the node is ready by a heartbeat that it sent after this tick.
    pub(super) fn has_contact_after(&self, tick: u64) -> bool {
        self.is_ready() && self.last_contact > tick
    }

    pub(super) fn is_overdue(&self) -> bool {
        self.is_overdue
    }

    /// Whether the node is ready, and its messages still reach the leader.
    pub(super) fn reaches_leader(&self) -> bool {
        self.is_ready() && !self.is_stalled
    }

    pub(super) fn send_soon(&mut self) {
        self.is_wanted = true;
    }

    /// Includes the session in the next heartbeat.
    pub(super) fn note_activity(&mut self, session: SessionId) {
        self.active.insert(session, self.next);
    }

    /// Makes the connection wait for the confirmation of the next heartbeat.
    pub(super) fn begin_sync(&mut self, connection: Connection) {
        self.syncs.push_back((self.next, connection));

        // Syncs that arrive while a heartbeat is in flight share the next one.
        if self.rounds.is_empty() {
            self.send_soon();
        }
    }

    /// Records a new heartbeat for the active sessions. Returns its number and those sessions.
    fn begin_round(&mut self, now: u64, limit_ticks: u64) -> (u64, Batch<SessionId>) {
        let number = self.next;
        self.next += 1;

        if self.rounds.len() >= MIN_ROUNDS.max(limit_ticks as usize) {
            self.rounds.pop_front();
        }

        let sessions: Batch<SessionId> = self.active.keys().copied().collect();
        self.rounds.push_back(Round {
            number,
            sent: now,
            sessions: sessions.clone(),
            confirmed: None,
            remaining: Remaining::default(),
        });
        (number, sessions)
    }

    /// Takes the newest confirmed round whose index is at most `applied`, and drops the rounds before it.
    fn take_finished_round(&mut self, applied: Slot) -> Option<Round> {
        let is_reached = |round: &Round| round.confirmed.as_ref().is_some_and(|(index, _)| *index <= applied);
        let newest = self.rounds.iter().rposition(is_reached)?;
        self.rounds.drain(..=newest).next_back()
    }
}

impl Node {
    /// Schedules this tick's heartbeat, and ends the node's readiness if no confirmation has extended it in time.
    pub(super) fn tick_heartbeats(&mut self, effects: &mut Effects<Node>) {
        self.heartbeats.send_soon();

        if self.heartbeats.ready_until.is_some_and(|until| until <= self.now) {
            self.heartbeats.ready_until = None;
            effects.publish(Notice::Ready(false));
        }

        let silence = self.now - self.heartbeats.last_contact;
        self.heartbeats.is_overdue = self.is_ready() && silence >= self.config.ready_ticks.into();
        self.heartbeats.is_stalled =
            self.is_ready() && silence >= u64::from(self.config.ready_ticks) + self.heartbeats.lag;

        // This node answers pings, so its clients would not look for another one before their leases end.
        if !self.is_ready() && silence >= self.config.sync_limit_ticks() {
            self.release_clients(effects);
        }
    }

    /// Sends the leader a heartbeat with the active sessions, if one is scheduled. Without a leader, the next tick tries again.
    pub(super) fn send_heartbeat_if_wanted(&mut self, effects: &mut Effects<Node>) {
        let heartbeats = &mut self.heartbeats;
        let is_wanted = std::mem::take(&mut heartbeats.is_wanted);
        if !is_wanted || !heartbeats.is_started {
            return;
        }
        let Some(leader) = self.state.leader() else { return };

        // A heartbeat may be lost, so a session that is still connected is reported until one of its heartbeats is confirmed.
        heartbeats.active.retain(|session, first_round| {
            let is_unreported = *first_round == heartbeats.next;
            is_unreported || self.frontend.owners.contains_key(session)
        });

        let (number, sessions) = heartbeats.begin_round(self.now, self.config.sync_limit_ticks());
        let round = RoundId { disk: self.proposer.id.disk, start: self.proposer.id.start, number };
        let sessions = self.mark_if_stalled(sessions);

        let silent = self.silent_sessions();
        let heartbeat = if silent.is_empty() {
            Peer::Heartbeat { round, sessions }
        } else {
            Peer::QueryHeartbeat { round, sessions, silent }
        };
        effects.send(leader, heartbeat.into());
    }

    /// The sessions whose leases end soon, and that no activity renews. A client that pings in time is never among them on a fast network.
    fn silent_sessions(&self) -> Box<[SessionId]> {
        if self.state.format() < QUERY_FORMAT {
            return Box::default();
        }

        let shortest_lease = self.config.lease_ticks(self.config.min_session_ms) as u32;
        let horizon = self.now + u64::from(self.latencies.adapt(shortest_lease / 3));

        let ending = self.frontend.leases.due_by(horizon);
        let callers = ending.filter_map(|connection| self.frontend.clients.get(connection)?.caller());
        callers.map(|caller| caller.session).filter(|id| !self.heartbeats.active.contains_key(id)).collect()
    }

    /// Records the leader's confirmation of a heartbeat. It takes effect once this node has executed the slots before `index`.
    /// `ended` lists the heartbeat's sessions that the leader did not extend.
    pub(super) fn confirm(
        &mut self,
        id: RoundId,
        index: Slot,
        ended: Vec<SessionId>,
        remaining: Remaining,
        effects: &mut Effects<Node>,
    ) {
        // Heartbeat numbers begin anew at each start, so an earlier run's confirmation could match the wrong one.
        let is_this_incarnation = id.disk == self.proposer.id.disk && id.start == self.proposer.id.start;
        if !is_this_incarnation {
            return;
        }

        if let Some(round) = self.heartbeats.rounds.iter_mut().find(|round| round.number == id.number) {
            self.latencies.round_trip.record(self.now - round.sent, &self.config);
            round.remaining = remaining;
            round.confirmed = Some((index, ended));
            self.finish_rounds(effects);
        }
    }

    /// Lets the newest confirmation whose index is reached take effect. It stands for the earlier heartbeats too.
    pub(super) fn finish_rounds(&mut self, effects: &mut Effects<Node>) {
        let finished = self.heartbeats.take_finished_round(self.state.applied());
        let Some(Round { number, sent, sessions, confirmed: Some((_, ended)), remaining }) = finished else {
            return;
        };

        // Only sessions that were active after this heartbeat need another report.
        self.heartbeats.active.retain(|_, first_round| *first_round > number);
        for session in sessions.iter() {
            // The leader keeps the order of the heartbeat, which is sorted.
            match ended.binary_search(session) {
                Ok(_) => self.close_ended(*session, effects),
                Err(_) => self.renew_lease(*session, sent),
            }
        }

        for (session, remaining_ms) in remaining {
            self.extend_lease(session, sent, remaining_ms);
        }

        let round_trip = self.now - sent;
        self.heartbeats.lag =
            if self.config.is_slow(round_trip) { round_trip.min(self.config.ready_ticks.into()) } else { 0 };

        self.heartbeats.last_contact = sent;
        self.answer_syncs(number, effects);
        self.extend_readiness(sent, effects);
    }

    /// Answers the syncs that were requested before the heartbeat number `confirmed` was sent.
    fn answer_syncs(&mut self, confirmed: u64, effects: &mut Effects<Node>) {
        while let Some((_, connection)) = self.heartbeats.syncs.pop_front_if(|(round, _)| *round <= confirmed)
        {
            // The connection belongs to either the front end or the agent, and the other ignores it.
            self.reply_and_serve(connection, super::Body::Done, effects);
            self.with_agent(effects, |agent, host| agent.confirm(connection, host));
        }

        // The remaining syncs need a heartbeat, and none is in flight.
        if self.heartbeats.rounds.is_empty() && !self.heartbeats.syncs.is_empty() {
            self.heartbeats.send_soon();
        }
    }

    /// Makes the node ready for `ready_ticks` from the tick at which a confirmed heartbeat was `sent`.
    fn extend_readiness(&mut self, sent: u64, effects: &mut Effects<Node>) {
        let until = sent + u64::from(self.latencies.adapt(self.config.ready_ticks));
        if until <= self.now {
            return;
        }

        let was_ready = self.heartbeats.is_ready();
        self.heartbeats.ready_until = Some(until);
        if !was_ready {
            effects.publish(Notice::Ready(true));
            self.propose_held_handshakes();
            self.close_read_only(effects);
        }
    }
}
