//! Heartbeats from a node to the leader. One heartbeat reports all sessions that were recently active on the
//! node. The leader's confirmation of a heartbeat has three effects:
//!
//! * It renews the leases of the reported sessions. A *lease* is the period in which a session is certain not
//!   to expire. The renewal is safe because the leader restarted the sessions' timeouts after the heartbeat
//!   was sent, and no newer leader existed at that time. So none of those sessions can expire until a full
//!   timeout after the heartbeat was sent.
//! * It answers the clients' `sync` requests that arrived before the heartbeat was sent.
//! * It shows that this node is in contact with a quorum, and therefore *ready* for new sessions.
//!
//! A confirmation takes effect only once this node has executed the log up to the leader's commit index,
//! which the confirmation carries. So a lagging node loses its clients just as a partitioned node does, and a
//! read is never staler than the length of its connection's lease.
//!
//! A lease covers three quarters of the time until the leader would expire the session. When the lease of an
//! idle session is about to end, the heartbeat asks the leader how much time the session has left, without
//! extending the session. Each answer extends the lease by three quarters of the session's remaining time, so
//! an idle client stays connected until about two ticks before its session times out.
//!
//! A *round* is one numbered heartbeat. `active` maps each session to the first round that reports its latest
//! activity. `disk` and `start` identify one incarnation of this node.

use super::Node;
use super::message::{Notice, Peer, Remaining, RoundId};
use crate::batch::Batch;
use crate::lock::SessionId;
use crate::paxos::Slot;
use quorate_machine::{Connection, Effects};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// The minimum capacity of the queue of heartbeats that await confirmation. The actual capacity is the larger
/// of this value and `Timing::sync_limit_ms` converted to ticks. A confirmation is ignored if its heartbeat
/// has left the queue.
const MIN_ROUNDS: usize = 32;

/// The first version of the cluster's format in which a heartbeat may ask the leader how much time idle
/// sessions have left.
const QUERY_FORMAT: u32 = 2;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Heartbeats {
    /// Whether the start counter, which the node increments each time it starts, is synced to disk. No
    /// heartbeat is sent until then, because heartbeat ids contain the counter.
    is_started: bool,
    /// Whether to send a heartbeat once the node has handled the current message, timer or request.
    is_wanted: bool,
    /// The sequence number of the next heartbeat.
    next: u64,
    /// The sessions whose latest activity the leader has not confirmed yet. The value is the sequence number
    /// of the first heartbeat that reports that activity.
    active: BTreeMap<SessionId, u64>,
    /// The heartbeats that are not confirmed yet, or whose confirmation this node has not applied yet, oldest
    /// first.
    rounds: VecDeque<Round>,
    /// The tick at which the newest confirmed heartbeat was sent.
    #[serde(default)]
    last_contact: u64,
    /// Whether the newest confirmed heartbeat is at least `ready_ticks` old, yet the node still counts as
    /// ready (in contact with a quorum). This happens on slow links, where the node waits longer than
    /// `ready_ticks` for a confirmation. Updated at each tick.
    #[serde(default)]
    is_overdue: bool,
    /// The extra ticks to wait before the link to the leader counts as stalled. This is the round-trip time
    /// of the newest confirmed heartbeat, capped at `ready_ticks`. It is 0 unless that round trip was slow
    /// according to `Config::is_slow`.
    #[serde(default)]
    lag: u64,
    /// Whether, at the last tick, `ready_ticks + lag` had passed without a confirmed heartbeat. The link to
    /// the leader then counts as stalled rather than slow.
    #[serde(default)]
    is_stalled: bool,
    /// The tick at which the node stops being ready; `None` while the node is not ready.
    ready_until: Option<u64>,
    /// The connections with an unanswered `sync` request. Each is paired with the sequence number of the
    /// first heartbeat sent after its request.
    pub(super) syncs: VecDeque<(u64, Connection)>,
}

/// A heartbeat that was sent.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Round {
    number: u64,
    /// The tick at which the heartbeat was sent.
    sent: u64,
    sessions: Batch<SessionId>,
    /// Set when the leader confirms the heartbeat: the leader's commit index, and the reported sessions that
    /// have already ended.
    confirmed: Option<(Slot, Vec<SessionId>)>,
    /// The time left for each idle session that the heartbeat asked about, according to the leader.
    #[serde(default)]
    remaining: Remaining,
}

impl Heartbeats {
    /// Creates a heartbeat state that always reports contact with a quorum. The Consul-compatible agent on an
    /// application host uses this state, because that agent serves a local catalog and needs no quorum.
    pub(super) fn always_ready() -> Heartbeats {
        Heartbeats { ready_until: Some(u64::MAX), ..Heartbeats::default() }
    }

    pub(super) fn start(&mut self) {
        self.is_started = true;
        self.is_wanted = true;
    }

    /// Marks the node as not ready, and drops its heartbeats in flight. Called when the node is removed from
    /// the cluster or quarantined.
    pub(super) fn stop(&mut self, effects: &mut Effects<Node>) {
        self.rounds.clear();
        if self.ready_until.take().is_some() {
            effects.publish(Notice::Ready(false));
        }
    }

    pub(super) fn is_ready(&self) -> bool {
        self.ready_until.is_some()
    }

    /// Whether the node is ready, and the leader has confirmed a heartbeat that was sent after `tick`.
    pub(super) fn has_contact_after(&self, tick: u64) -> bool {
        self.is_ready() && self.last_contact > tick
    }

    /// The tick at which the oldest unconfirmed heartbeat was sent. A heartbeat does not count if the leader
    /// has confirmed a later one.
    pub(super) fn unconfirmed_since(&self) -> Option<u64> {
        let unconfirmed = self.rounds.iter().rev().take_while(|round| round.confirmed.is_none());
        unconfirmed.last().map(|round| round.sent)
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

    /// Queues a client's `sync` request, which is answered once the leader has confirmed the next heartbeat.
    pub(super) fn begin_sync(&mut self, connection: Connection) {
        self.syncs.push_back((self.next, connection));

        // Send a heartbeat at once only if none is in flight. Otherwise the sync request waits, so that one
        // later heartbeat serves all the sync requests that arrive meanwhile.
        if self.rounds.is_empty() {
            self.send_soon();
        }
    }

    /// Records a new heartbeat for the active sessions. Returns its sequence number and those sessions.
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

    /// Removes and returns the newest heartbeat that was confirmed with a commit index of at most `applied`.
    /// All older heartbeats are dropped.
    fn take_finished_round(&mut self, applied: Slot) -> Option<Round> {
        let is_reached = |round: &Round| round.confirmed.as_ref().is_some_and(|(index, _)| *index <= applied);
        let newest = self.rounds.iter().rposition(is_reached)?;
        self.rounds.drain(..=newest).next_back()
    }
}

impl Node {
    /// Schedules this tick's heartbeat, and marks the node as not ready if the leader has confirmed no
    /// heartbeat for too long.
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

        // Disconnect the clients after a long time without a quorum. This node still answers their pings, so
        // the clients would otherwise stay here until their leases end, instead of trying another node.
        if !self.is_ready() && silence >= self.config.sync_limit_ticks() {
            self.release_clients(effects);
        }
    }

    /// Sends the leader a heartbeat with the active sessions, if one is scheduled. Without a leader, the next
    /// tick tries again.
    pub(super) fn send_heartbeat_if_wanted(&mut self, effects: &mut Effects<Node>) {
        let heartbeats = &mut self.heartbeats;
        let is_wanted = std::mem::take(&mut heartbeats.is_wanted);
        if !is_wanted || !heartbeats.is_started {
            return;
        }
        let Some(leader) = self.state.leader() else { return };

        // A heartbeat may be lost. So keep reporting a connected session until the leader confirms a
        // heartbeat that lists the session.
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

    /// The idle sessions whose leases are about to end. The next heartbeat asks the leader how much time they
    /// have left. On a fast network, a session whose client pings on schedule is never among them.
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

    /// Records the leader's confirmation of a heartbeat. The confirmation takes effect once this node has
    /// executed the slots before `index`. `ended` lists the heartbeat's sessions that the leader did not
    /// extend.
    pub(super) fn confirm(
        &mut self,
        id: RoundId,
        index: Slot,
        ended: Vec<SessionId>,
        remaining: Remaining,
        effects: &mut Effects<Node>,
    ) {
        // Ignore a confirmation for an earlier incarnation of this node. Heartbeat numbers restart at 0, so
        // the old confirmation could match an unrelated heartbeat.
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

    /// Completes a heartbeat that the leader has confirmed: renews the leases of its sessions, answers the
    /// waiting `sync` requests, and keeps the node ready.
    ///
    /// A heartbeat can complete only once this node has executed the log up to the commit index in the
    /// leader's confirmation. If several heartbeats qualify, the newest completes, and all older ones are
    /// dropped.
    pub(super) fn finish_rounds(&mut self, effects: &mut Effects<Node>) {
        let finished = self.heartbeats.take_finished_round(self.state.applied());
        let Some(Round { number, sent, sessions, confirmed: Some((_, ended)), remaining }) = finished else {
            return;
        };

        // Only the sessions that were active after this heartbeat was sent need to be reported again.
        self.heartbeats.active.retain(|_, first_round| *first_round > number);
        for session in sessions.iter() {
            // `ended` is sorted, because the heartbeat's sessions are sorted and the leader keeps their
            // order.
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

    /// Answers the clients' `sync` requests that arrived before heartbeat number `confirmed` was sent.
    fn answer_syncs(&mut self, confirmed: u64, effects: &mut Effects<Node>) {
        while let Some((_, connection)) = self.heartbeats.syncs.pop_front_if(|(round, _)| *round <= confirmed)
        {
            // The connection belongs to either the session front end (ZooKeeper clients) or the agent (Consul
            // clients). Notify both, since each ignores a connection that it does not know.
            self.reply_and_serve(connection, super::Body::Done, effects);
            self.with_agent(effects, |agent, host| agent.confirm(connection, host));
        }

        // Sync requests that arrived after the confirmed heartbeat was sent need another heartbeat. Send one
        // now if none is in flight.
        if self.heartbeats.rounds.is_empty() && !self.heartbeats.syncs.is_empty() {
            self.heartbeats.send_soon();
        }
    }

    /// Keeps the node ready until the tick `sent + ready_ticks`, or longer if round trips to the leader are
    /// slow. `sent` is the tick at which the node sent the heartbeat that the leader has confirmed.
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
