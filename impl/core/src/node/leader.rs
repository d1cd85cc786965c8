//! The leader's duties: it admits forwarded commands, counts heartbeats, expires sessions, and removes containers and TTL nodes.
//!
//! A leader takes these duties up when its first entry is executed. From then on no `Expire` of an earlier leader has an effect, and it
//! gives every session its whole timeout anew.

use super::Node;
use super::deadlines::Deadlines;
use super::entry::{EntryKind, Proposal, ProposerId};
use super::message::{Peer, RoundId};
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
    /// The tick at which each session expires. A session whose expiry is proposed has none.
    sessions: Deadlines<SessionId>,
    /// The time of day at which each childless container or TTL node is removed.
    nodes: Deadlines<String>,
    /// The ending sessions for which no `Sweep` is in flight.
    unswept: BTreeSet<SessionId>,
    /// The heartbeats that wait for a quorum to confirm this leader, by the id of the request to the replica.
    heartbeats: BTreeMap<u64, (NodeId, RoundId, Vec<SessionId>)>,
    next_request: u64,
    /// By sender: the sequence number after its last command that this leader has proposed.
    next_commands: BTreeMap<ProposerId, u64>,
    /// By sender: the number of its newest heartbeat that this leader has counted.
    newest_rounds: BTreeMap<ProposerId, u64>,
}

/// The progress of a leader's first entry, `Lead`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    Elected,
    Proposed,
    Executed,
}

impl Node {
    /// Begins or ends a term, as the replica's role demands.
    pub(super) fn follow_role(&mut self) {
        let ballot = (self.replica.standing() == ReplicaRole::Leader).then(|| self.replica.promised());
        if ballot != self.term.as_ref().map(|term| term.ballot) {
            self.term = ballot.map(|ballot| Term {
                ballot,
                phase: Phase::Elected,
                sessions: Deadlines::default(),
                nodes: Deadlines::default(),
                unswept: BTreeSet::new(),
                heartbeats: BTreeMap::new(),
                next_request: 0,
                next_commands: BTreeMap::new(),
                newest_rounds: BTreeMap::new(),
            });
        }

        if let Some(&Term { ballot, phase: Phase::Elected, .. }) = self.term.as_ref()
            && self.submit(EntryKind::Lead { ballot, limits: self.config.limits })
            && let Some(term) = &mut self.term
        {
            term.phase = Phase::Proposed;
        }
    }

    pub(super) fn in_office(&mut self) -> Option<&mut Term> {
        self.term.as_mut().filter(|term| term.phase == Phase::Executed)
    }

    /// Proposes a forwarded command if it is the next one of its proposer, so that retries and gaps take no room in the log. Any other
    /// command is dropped, and so is one for which there is no room: its proposer retries.
    pub(super) fn admit_forwarded(&mut self, proposal: Proposal) {
        let Proposal { proposer, sequence, .. } = proposal;
        let executed = self.state.next_sequence(proposer);
        let Some(term) = self.in_office() else { return };

        if term.next_commands.get(&proposer).copied().or(executed) == Some(sequence)
            && self.submit(EntryKind::Client { proposal, at_ms: self.clock_ms })
            && let Some(term) = &mut self.term
        {
            term.next_commands.insert(proposer, sequence.saturating_add(1));
        }
    }

    /// Extends the sessions of a heartbeat, and asks a quorum to confirm that this node still leads. A copy is ignored, and so is a
    /// heartbeat that a newer one has overtaken.
    pub(super) fn count_heartbeat(&mut self, from: NodeId, round: RoundId, sessions: &[SessionId]) {
        let Some(term) = self.in_office() else { return };
        let sender = ProposerId { node: from, disk: round.disk, start: round.start };
        if term.newest_rounds.get(&sender) >= Some(&round.number) {
            return;
        }

        term.newest_rounds.insert(sender, round.number);
        let (alive, ended): (Vec<_>, Vec<_>) =
            sessions.iter().partition(|id| term.sessions.get(id).is_some());
        let id = RequestId(term.next_request);
        term.next_request += 1;
        term.heartbeats.insert(id.0, (from, round, ended));
        for session in alive {
            self.extend(session);
        }
        self.replica.handle(Input::Request { id, request: paxos::Request::Confirm }, &mut self.from_log);
    }

    pub(super) fn answer_heartbeat(
        &mut self,
        id: RequestId,
        response: paxos::Response,
        effects: &mut Effects<Node>,
    ) {
        let waiting = self.term.as_mut().and_then(|term| term.heartbeats.remove(&id.0));
        if let (Some((to, round, ended)), paxos::Response::Confirmed { index }) = (waiting, response) {
            effects.send(to, Peer::Confirmed { round, index, ended }.into());
        }
    }

    /// Gives a session its whole timeout from now.
    fn extend(&mut self, id: SessionId) {
        let Some(session) = self.state.session(id) else { return };
        let deadline = self.now + self.config.expiry_ticks(session.timeout_ms);
        if let Some(term) = self.in_office() {
            term.sessions.set(id, deadline);
        }
    }

    /// Keeps the deadlines in step with an executed entry.
    pub(super) fn track(&mut self, applied: &Applied, changes: &[Noted]) {
        if let (Applied::Led(ballot), Some(term)) = (applied, &self.term)
            && term.ballot == *ballot
        {
            return self.take_office();
        }
        let Some(term) = self.in_office() else { return };

        match *applied {
            Applied::Attached { session, .. } => self.extend(session),
            Applied::Ended { session, is_gone, .. } => {
                term.sessions.remove(&session);
                term.unswept.extend((!is_gone).then_some(session));
                self.propose_sweeps();
            }
            _ => {}
        }

        if self.state.tree().passing().next().is_some() {
            for (change, _) in changes.iter() {
                self.schedule_removal(change.path());
            }
        }
    }

    fn take_office(&mut self) {
        let Some(term) = &mut self.term else { return };
        term.phase = Phase::Executed;
        term.unswept = self.state.ending().collect();

        let tree = self.state.tree().clone();
        for (session, _) in tree.sessions() {
            self.extend(session);
        }
        for path in tree.passing() {
            self.schedule_removal(path.as_str());
        }
        self.propose_sweeps();
    }

    fn schedule_removal(&mut self, path: &str) {
        let childless = self.state.tree().node(path).filter(|node| node.children == 0);
        let due_ms = childless.and_then(|node| match node.kind {
            Kind::Container if node.births > 0 => {
                Some(self.clock_ms.saturating_add(self.config.container_ms.into()))
            }
            Kind::Ttl(ttl_ms) => Some(node.changed_ms.saturating_add(ttl_ms)),
            _ => None,
        });
        let Some(term) = self.in_office() else { return };

        match due_ms {
            Some(due_ms) => term.nodes.set(path.to_owned(), due_ms),
            None => term.nodes.remove(path),
        }
    }

    /// Proposes the entries that are due. One for which the replica has no room stays due.
    pub(super) fn propose_due(&mut self) {
        self.follow_role();
        for _ in 0..self.config.reaps_per_tick {
            let has_expired = self.propose_expiry().is_some();
            let has_reaped = self.propose_removal().is_some();
            if !has_expired && !has_reaped {
                break;
            }
        }
        self.propose_sweeps();
    }

    fn propose_expiry(&mut self) -> Option<()> {
        let now = self.now;
        let term = self.in_office()?;
        let ballot = term.ballot;
        let session = term.sessions.first_due(now)?;
        let connection = self.state.session(session)?.connection;
        self.submit(EntryKind::Expire { ballot, session, connection }).then_some(())?;
        self.in_office().map(|term| term.sessions.remove(&session))
    }

    fn propose_removal(&mut self) -> Option<()> {
        let at_ms = self.clock_ms;
        let path = self.in_office()?.nodes.first_due(at_ms)?;
        self.submit(EntryKind::Reap { path: path.clone(), at_ms }).then_some(())?;
        self.in_office().map(|term| term.nodes.remove(&path))
    }

    /// Each ending session has one `Sweep` in flight at a time, so other entries get in between.
    fn propose_sweeps(&mut self) {
        while let Some(session) = self.in_office().and_then(|term| term.unswept.first().copied())
            && self.submit(EntryKind::Sweep { session })
        {
            self.in_office().map(|term| term.unswept.remove(&session));
        }
    }
}
