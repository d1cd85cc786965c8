//! The leader's duties: proposing forwarded commands, handling heartbeats, expiring sessions, and removing
//! containers and TTL znodes.
//!
//! A leader starts these duties once it has executed the first log entry of its term. From then on, the
//! `Expire` entries of earlier leaders are ignored, and every session's timeout starts again in full.
//!
//! A `Term` is the state of one leader term, and is *active* once that first entry is executed.
//! `Term::sessions` holds the sessions' expiry deadlines, in ticks. `Term::nodes` holds the znodes' removal
//! deadlines, in milliseconds. To *reap* is to remove a container or TTL znode. A *sweep* removes the next
//! batch of an ended session's ephemeral znodes. `submit` returns whether the replica accepted the entry.

use super::Node;
use super::deadlines::Deadlines;
use super::disk_trial::DiskTrial;
use super::entry::{EntryKind, Proposal, ProposerId};
use super::inspect::Leadership;
use super::message::{Peer, Remaining, RoundId};
use super::overflow::HeldCommands;
use super::pacing::Pacing;
use super::state::Applied;
use crate::lock::{Kind, Noted, SessionId};
use crate::paxos::{self, Ballot, ReplicaRole};
use quorate_machine::{Effects, Input, Machine, NodeId, RequestId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The state of a leader.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Term {
    ballot: Ballot,
    phase: Phase,
    #[serde(default)]
    pub(super) has_proposed_policy: bool,
    /// The tick at which each session expires. A session is removed from here once its expiry is proposed.
    pub(super) sessions: Deadlines<SessionId>,
    /// The wall-clock time at which each childless container or TTL znode is due for removal.
    nodes: Deadlines<String>,
    /// The ended sessions that still have ephemeral znodes, and for which no `Sweep` entry is in flight.
    unswept: BTreeSet<SessionId>,
    /// The heartbeats that are not answered yet, because a quorum must first confirm that this node still
    /// leads. The key is the id of the `Confirm` request that asks the replica for that confirmation. The
    /// value has the sender, the heartbeat's id, and the sessions in the heartbeat that have already ended.
    heartbeats: BTreeMap<u64, (NodeId, RoundId, Vec<SessionId>)>,
    /// For each unanswered heartbeat that asked about idle sessions: the time until each of those sessions
    /// expires. The times are sent with the heartbeat's confirmation. Keyed like `heartbeats`.
    #[serde(default)]
    remaining: BTreeMap<u64, Remaining>,
    next_request: u64,
    /// For each proposer, the sequence number of the next command that this leader expects from it.
    next_commands: BTreeMap<ProposerId, u64>,
    /// For each sender, the sequence number of the newest heartbeat that this leader has accepted from it.
    newest_rounds: BTreeMap<ProposerId, u64>,
    #[serde(default)]
    pub(super) pacing: Pacing,
    #[serde(default)]
    pub(super) disk_trial: Option<DiskTrial>,
    #[serde(default)]
    pub(super) held_commands: HeldCommands,
}

/// The progress of the `Lead` entry, which is the first entry that a new leader proposes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    Elected,
    Proposed,
    Executed,
}

impl Term {
    fn new(ballot: Ballot) -> Term {
        Term {
            ballot,
            phase: Phase::Elected,
            has_proposed_policy: false,
            sessions: Deadlines::default(),
            nodes: Deadlines::default(),
            unswept: BTreeSet::new(),
            heartbeats: BTreeMap::new(),
            remaining: BTreeMap::new(),
            next_request: 0,
            next_commands: BTreeMap::new(),
            newest_rounds: BTreeMap::new(),
            pacing: Pacing::default(),
            disk_trial: None,
            held_commands: HeldCommands::default(),
        }
    }

    /// A view of this term for the model checks; `None` until the term's first entry is executed.
    pub(super) fn leadership(&self, configuration: u64) -> Option<Leadership> {
        (self.phase == Phase::Executed).then(|| Leadership {
            term: (configuration, self.ballot),
            timed: self.sessions.keys().copied().collect(),
            heartbeats: self.next_request,
        })
    }

    /// The time that each idle session has left, which the leader will send in its answer to the newest
    /// heartbeat. `None` if that heartbeat asked about no session, or is already answered.
    pub(super) fn newest_answers(&self) -> Option<&Remaining> {
        self.remaining.get(&self.next_request.checked_sub(1)?)
    }
}

impl Node {
    /// Creates a `Term` when the replica becomes leader, and drops it when the replica stops leading. Also
    /// proposes a new term's first entry.
    pub(super) fn follow_role(&mut self) {
        if self.replica.standing() != ReplicaRole::Leader {
            self.term = None;
            return;
        }

        let ballot = self.replica.promised();
        if self.term.as_ref().is_none_or(|term| term.ballot != ballot) {
            self.term = Some(Term::new(ballot));
        }

        if self.term.as_ref().is_some_and(|term| term.phase == Phase::Elected) {
            let is_proposed = self.submit(EntryKind::Lead { ballot, limits: self.config.limits });
            if is_proposed && let Some(term) = &mut self.term {
                term.phase = Phase::Proposed;
            }
        }
    }

    /// The current term, if this node leads and has executed that term's first entry.
    pub(super) fn active_term(&mut self) -> Option<&mut Term> {
        self.term.as_mut().filter(|term| term.phase == Phase::Executed)
    }

    /// Proposes a forwarded command if it has the next sequence number expected from its proposer. Duplicates
    /// and out-of-order commands are dropped, so that they take no space in the log. A command is also
    /// dropped if the replica's queue is full. The proposer retries dropped commands. If the disk has no room, the
    /// command [is held](super::overflow).
    pub(super) fn admit_forwarded(&mut self, proposal: Proposal) {
        let Proposal { proposer, sequence, .. } = proposal;
        let next_to_execute = self.state.next_sequence(proposer);
        let Some(term) = self.active_term() else { return };

        let expected = term.next_commands.get(&proposer).copied().or(next_to_execute);
        if expected != Some(sequence) {
            term.held_commands.hold_successor(proposal);
            return;
        }
        if !self.take_space(&*proposal.command) {
            if let Some(term) = &mut self.term {
                term.held_commands.hold(proposal);
            }
            return;
        }

        let is_proposed = self.submit_paced(proposal);
        if is_proposed && let Some(term) = &mut self.term {
            term.next_commands.insert(proposer, sequence.saturating_add(1));
        }
    }

    /// Handles a heartbeat from a node. `sessions` lists that node's active sessions. `silent` lists idle
    /// sessions for which that node wants to know the time until expiry.
    pub(super) fn receive_heartbeat(
        &mut self,
        from: NodeId,
        round: RoundId,
        sessions: &[SessionId],
        silent: &[SessionId],
        effects: &mut Effects<Node>,
    ) {
        let remaining = silent.iter().filter_map(|id| Some((*id, self.remaining_ms(*id)?))).collect();
        self.count_heartbeat(from, round, sessions, remaining);
        self.with_agent(effects, |agent, host| agent.note_heartbeat(from, sessions, host));
    }

    /// A lower bound on the time until this leader expires the session. The current tick is excluded, because
    /// it may be almost over.
    fn remaining_ms(&self, id: SessionId) -> Option<u32> {
        let deadline = self.term.as_ref()?.sessions.get(&id)?;
        let ticks = deadline.saturating_sub(self.now + 1);
        Some((ticks as u32).saturating_mul(self.config.tick_ms))
    }

    /// Restarts the timeouts of a heartbeat's sessions, and asks a quorum to confirm that this node still
    /// leads. Ignores a duplicate heartbeat, and one that arrives after a newer heartbeat from the same
    /// sender.
    fn count_heartbeat(
        &mut self,
        from: NodeId,
        round: RoundId,
        sessions: &[SessionId],
        remaining: Remaining,
    ) {
        let Some(term) = self.active_term() else { return };

        let sender = ProposerId { node: from, disk: round.disk, start: round.start };
        if term.newest_rounds.get(&sender).is_some_and(|newest| *newest >= round.number) {
            return;
        }
        term.newest_rounds.insert(sender, round.number);

        // A session without a deadline has ended, or its expiry is already proposed.
        let (alive, ended): (Vec<_>, Vec<_>) =
            sessions.iter().partition(|id| term.sessions.get(id).is_some());
        let id = RequestId(term.next_request);
        term.next_request += 1;
        term.heartbeats.insert(id.0, (from, round, ended));
        if !remaining.is_empty() {
            term.remaining.insert(id.0, remaining);
        }

        for session in alive {
            self.extend_session(session);
        }
        self.replica.handle(Input::Request { id, request: paxos::Request::Confirm }, &mut self.from_log);
    }

    /// Handles the result of the leadership check that a heartbeat triggered. If a quorum still follows this
    /// leader, sends a confirmation to the heartbeat's sender.
    pub(super) fn answer_heartbeat(
        &mut self,
        id: RequestId,
        response: paxos::Response,
        effects: &mut Effects<Node>,
    ) {
        let Some(term) = &mut self.term else { return };
        let Some((sender, round, ended)) = term.heartbeats.remove(&id.0) else { return };
        let remaining = term.remaining.remove(&id.0);

        if let paxos::Response::Confirmed { index } = response {
            let confirmation = match remaining {
                Some(remaining) => Peer::QueryConfirmed { round, index, ended, remaining },
                None => Peer::Confirmed { round, index, ended },
            };
            effects.send(sender, confirmation.into());
        }
    }

    /// Restarts a session's expiry timer with its full timeout.
    fn extend_session(&mut self, id: SessionId) {
        let Some(session) = self.state.session(id) else { return };
        let deadline = self.now + self.config.expiry_ticks(session.timeout_ms);
        if let Some(term) = self.active_term() {
            term.sessions.set(id, deadline);
        }
    }

    /// On a leader, updates the deadlines of sessions, containers and TTL znodes after an entry is executed.
    /// If the entry is this leader's first, all deadlines are initialized.
    pub(super) fn update_deadlines(&mut self, applied: &Applied, changes: &[Noted]) {
        if let Applied::Led(ballot) = applied
            && self.term.as_ref().is_some_and(|term| term.ballot == *ballot)
        {
            self.activate_term();
            return;
        }
        let Some(term) = self.active_term() else { return };

        match *applied {
            Applied::Attached { session, .. } => self.extend_session(session),
            Applied::Ended { session, is_gone, .. } => {
                term.sessions.remove(&session);
                // The session still has ephemeral znodes, which further entries must remove.
                if !is_gone {
                    term.unswept.insert(session);
                }
                self.propose_sweeps();
            }
            _ => {}
        }

        let has_container_or_ttl_nodes = self.state.tree().reapable().next().is_some();
        if has_container_or_ttl_nodes {
            for (change, _) in changes {
                self.schedule_removal(change.path());
            }
        }
    }

    /// Starts the leader's duties: sets a deadline for every session, and for every container and TTL znode
    /// that is to be removed, now or later.
    fn activate_term(&mut self) {
        let Some(term) = &mut self.term else { return };
        term.phase = Phase::Executed;
        term.unswept = self.state.ending().collect();

        // Iterate over a clone of the tree, because the loops borrow `self` mutably. Cloning is cheap, since
        // the pages are shared.
        let tree = self.state.tree().clone();
        for (session, _) in tree.sessions() {
            self.extend_session(session);
        }
        for path in tree.reapable() {
            self.schedule_removal(path.as_str());
        }

        self.propose_sweeps();
    }

    /// The wall-clock time at which a childless TTL znode or an emptied container is due for removal; `None`
    /// for any other znode.
    fn removal_time_ms(&self, path: &str) -> Option<u64> {
        let node = self.state.tree().node(path)?;
        if node.children > 0 {
            return None;
        }

        match node.kind {
            // A container is removed only if it once had a child.
            Kind::Container if node.births > 0 => {
                Some(self.clock_ms.saturating_add(self.config.container_ms.into()))
            }
            Kind::Ttl(ttl_ms) => Some(node.changed_ms.saturating_add(ttl_ms)),
            _ => None,
        }
    }

    /// On a leader, schedules the removal of the znode at `path` if it is a childless TTL znode or an emptied
    /// container. Otherwise cancels any scheduled removal of that znode.
    fn schedule_removal(&mut self, path: &str) {
        let due_ms = self.removal_time_ms(path);
        let Some(term) = self.active_term() else { return };

        match due_ms {
            Some(due_ms) => term.nodes.set(path.to_owned(), due_ms),
            None => term.nodes.remove(path),
        }
    }

    /// Proposes the session expiries, removals of containers and TTL znodes, and `Sweep` entries that are
    /// due. If the replica's queue is full, the rest are retried at the next tick.
    pub(super) fn propose_due(&mut self) {
        self.follow_role();

        for _ in 0..self.config.reaps_per_tick {
            let has_expired = self.propose_expiry();
            let has_reaped = self.propose_removal();
            if !has_expired && !has_reaped {
                break;
            }
        }

        self.propose_sweeps();
    }

    /// Proposes the expiry of the session that is most overdue. Returns whether it has proposed one.
    fn propose_expiry(&mut self) -> bool {
        let now = self.now;
        let Some(term) = self.active_term() else { return false };
        let ballot = term.ballot;
        let Some(id) = term.sessions.first_due(now) else { return false };
        let Some(session) = self.state.session(id) else { return false };

        let entry = EntryKind::Expire { ballot, session: id, connection: session.connection };
        let is_proposed = self.submit(entry);
        if is_proposed && let Some(term) = &mut self.term {
            term.sessions.remove(&id);
        }
        is_proposed
    }

    /// Proposes the removal of the container or TTL znode that is most overdue. Returns whether it has
    /// proposed one.
    fn propose_removal(&mut self) -> bool {
        let at_ms = self.clock_ms;
        let Some(term) = self.active_term() else { return false };
        let Some(path) = term.nodes.first_due(at_ms) else { return false };

        let is_proposed = self.submit(EntryKind::Reap { path: path.clone(), at_ms });
        if is_proposed && let Some(term) = &mut self.term {
            term.nodes.remove(&path);
        }
        is_proposed
    }

    /// Proposes a `Sweep` entry for each ended session that still has ephemeral znodes. A session has at most
    /// one sweep in flight, so that other entries can run between its sweeps.
    fn propose_sweeps(&mut self) {
        while let Some(session) = self.active_term().and_then(|term| term.unswept.first().copied()) {
            if !self.submit(EntryKind::Sweep { session }) {
                return;
            }
            if let Some(term) = &mut self.term {
                term.unswept.remove(&session);
            }
        }
    }
}
