//! Client connections: their handshakes, their leases, and their ends.

use super::Node;
use super::access::{Caller, Identity};
use super::client::{Body, ClientRequest, ConnectRequest, ConnectResponse, Error};
use super::deadlines::Deadlines;
use super::entry::Command;
use super::message::Message;
use super::state::Applied;
use crate::lock::{self, SessionId, watches::Watches};
use quorate_machine::{Connection, Effects};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Frontend {
    pub(super) clients: BTreeMap<Connection, Client>,
    /// The connection of each session that has one here.
    pub(super) owners: BTreeMap<SessionId, Connection>,
    /// The tick at which each connection is closed: the end of its lease, or of its wait for a session.
    pub(super) leases: Deadlines<Connection>,
    pub(super) watches: Watches,
}

/// One connection.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Client {
    pub(super) phase: Phase,
    /// The unanswered requests that have been begun, oldest first. The first one waits for the log or for a sync.
    pub(super) begun: VecDeque<(i32, Step)>,
    /// The requests behind those, which wait for the handshake, or behind a request that must finish first.
    pub(super) held: VecDeque<(i32, ClientRequest)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Phase {
    /// The handshake waits until the node is ready. An isolated node proposes none, which could take the session from a later connection.
    Held(ConnectRequest),
    /// The handshake was proposed at this tick.
    Proposed(ConnectRequest, u64),
    /// The connection owns a session.
    Open(Caller),
    /// The connection only reads. It is closed after this many ticks without a request.
    ReadOnly(Caller, u64),
}

/// A request that has been begun.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Step {
    /// A write that waits for its entry.
    Write,
    /// The end of the session, which waits for its entry and then for the last ephemeral node.
    Close,
    /// A sync that waits for its index, or a change of the membership.
    Sync,
    /// A request that is served from the local state when its turn comes.
    Local(ClientRequest),
}

impl Client {
    pub(super) fn caller(&self) -> Option<&Caller> {
        match &self.phase {
            Phase::Open(caller) => Some(caller),
            Phase::Held(_) | Phase::Proposed(..) | Phase::ReadOnly(..) => None,
        }
    }

    /// Like [`Client::caller`], but also for a read-only connection, which owns no session.
    pub(super) fn reader(&self) -> Option<&Caller> {
        if let Phase::ReadOnly(caller, _) = &self.phase { Some(caller) } else { self.caller() }
    }
}

impl Frontend {
    pub(super) fn check_invariants(&self) {
        self.watches.check_invariants();
        assert_eq!(self.leases.len(), self.clients.len(), "every connection has a deadline");
        let stranger = self.watches.watchers().find(|on| !self.clients.contains_key(on));
        assert_eq!(stranger, None, "a closed connection has watches");

        let sessions = self.clients.iter().filter_map(|(on, client)| Some((client.caller()?.session, *on)));
        let mut sessions: Vec<_> = sessions.collect();
        sessions.sort_unstable();
        assert!(
            sessions.into_iter().eq(self.owners.iter().map(|(id, on)| (*id, *on))),
            "owners: {:?}",
            self.owners
        );
    }
}

impl Node {
    pub(super) fn connect(
        &mut self,
        on: Connection,
        mut request: ConnectRequest,
        effects: &mut Effects<Node>,
    ) {
        if self.frontend.clients.contains_key(&on) {
            return self.close(on, effects);
        }

        request.timeout_ms =
            request.timeout_ms.max(self.config.min_session_ms).min(self.config.max_session_ms);
        let client = Client { phase: Phase::Held(request), begun: VecDeque::new(), held: VecDeque::new() };
        self.frontend.clients.insert(on, client);
        self.frontend.leases.set(on, self.now + u64::from(self.config.connect_ticks));
        if self.is_ready() {
            self.propose_handshake(on);
        }
    }

    pub(super) fn propose_held_handshakes(&mut self) {
        let all: Vec<Connection> = self.frontend.clients.keys().copied().collect();
        for on in all {
            self.propose_handshake(on);
        }
    }

    fn propose_handshake(&mut self, on: Connection) {
        let Some(client) = self.frontend.clients.get_mut(&on) else { return };
        let Phase::Held(request) = &client.phase else { return };
        let ConnectRequest { session, password, timeout_ms, .. } = *request;
        let command = match session {
            None => Command::Open { timeout_ms, password },
            Some(session) => Command::Attach { session, password, timeout_ms },
        };
        self.proposer.propose(on, command);
        client.phase = Phase::Proposed(request.clone(), self.now);
    }

    /// Tells the clients concerned what an entry did. `origin` is the connection that proposed it, if that was on this node.
    pub(super) fn conclude(
        &mut self,
        origin: Option<Connection>,
        applied: Applied,
        effects: &mut Effects<Node>,
    ) {
        match (applied, origin) {
            (Applied::Attached { session, connection, timeout_ms }, _) => {
                self.close_session(session, effects);
                if let Some(on) = origin {
                    self.open(on, session, connection, timeout_ms, effects);
                }
            }
            (Applied::Ended { session, is_gone, .. }, _) => self.end_session(session, is_gone, effects),
            (Applied::Answered(body), Some(on)) => {
                match self.frontend.clients.get(&on).map(|client| &client.phase) {
                    // The session expired before the entry that was to close it.
                    Some(_) if self.is_closing(on) => self.reply_and_close(on, body, effects),
                    Some(Phase::Open(_)) => self.reply_and_serve(on, body, effects),
                    Some(_) => self.refuse_handshake(on, &body, effects),
                    None => {}
                }
            }
            (Applied::Catalog(outcome, changes), _) => self.with_agent(effects, |agent, host| {
                agent.follow(&changes, host);
                if let Some(on) = origin {
                    agent.conclude(on, Some(outcome), host);
                }
            }),
            (Applied::Answered(_), None) | (Applied::Nothing | Applied::Led(_), _) => {}
        }
    }

    /// Completes a handshake. The first lease counts from the proposal: the leader extends the session later, when it executes the entry.
    fn open(
        &mut self,
        on: Connection,
        session: SessionId,
        connection: u32,
        timeout_ms: u32,
        effects: &mut Effects<Node>,
    ) {
        let Some(client) = self.frontend.clients.get_mut(&on) else { return };
        let Phase::Proposed(request, proposed) = &client.phase else { return };
        let deadline = proposed + self.config.lease_ticks(timeout_ms);

        // A client that has seen more than this entry comes from another cluster, and its reads would go back.
        if deadline <= self.now || request.seen > self.state.zxid() {
            return self.close(on, effects);
        }

        let identities = request.ip.map(Identity::Ip).into_iter().collect();
        client.phase = Phase::Open(Caller { session, connection, identities });
        self.frontend.owners.insert(session, on);
        self.frontend.leases.set(on, deadline);

        // The client's first ping comes a third of the timeout after this reply, which may be late in the first lease.
        self.heartbeats.note_activity(session);
        effects.send(on.client, Message::Connected(on, ConnectResponse::Open { session, timeout_ms }));
        self.serve(on, effects);
    }

    /// Closes a connection whose handshake failed. Only an expired session is reported: at the session limit, the client tries again.
    fn refuse_handshake(&mut self, on: Connection, refusal: &Body, effects: &mut Effects<Node>) {
        if *refusal == Body::Refused(Error::Tree(lock::Error::SessionExpired)) {
            effects.send(on.client, Message::Connected(on, ConnectResponse::Expired));
        }
        self.close(on, effects);
    }

    /// Closes the connection of an ended session. One that asked for the end stays until it has its reply.
    fn end_session(&mut self, session: SessionId, is_gone: bool, effects: &mut Effects<Node>) {
        let Some(on) = self.frontend.owners.get(&session).copied() else { return };
        if !self.is_closing(on) {
            return self.close(on, effects);
        }
        if is_gone {
            self.reply_and_close(on, Body::Done, effects);
        }
    }

    fn reply_and_close(&mut self, on: Connection, body: Body, effects: &mut Effects<Node>) {
        self.reply_to_first(on, body, effects);
        self.close(on, effects);
    }

    /// Whether the oldest unanswered request of the connection ends its session.
    fn is_closing(&self, on: Connection) -> bool {
        matches!(
            self.frontend.clients.get(&on).and_then(|client| client.begun.front()),
            Some((_, Step::Close))
        )
    }

    /// Extends the lease of a session whose heartbeat, sent at the tick `sent`, the leader has confirmed.
    pub(super) fn renew_lease(&mut self, id: SessionId, sent: u64) {
        let (Some(on), Some(session)) = (self.frontend.owners.get(&id), self.state.session(id)) else {
            return;
        };
        let deadline = sent + self.config.lease_ticks(session.timeout_ms);
        if self.frontend.leases.get(on).is_some_and(|old| old < deadline) {
            self.frontend.leases.set(*on, deadline);
        }
    }

    /// The leader no longer counts heartbeats of this session. A connection that is closing it keeps waiting for its reply.
    pub(super) fn drop_ended(&mut self, session: SessionId, effects: &mut Effects<Node>) {
        let closes_it = |client: &Client| matches!(client.begun.back(), Some((_, Step::Close)));
        let owner = self.frontend.owners.get(&session).and_then(|on| self.frontend.clients.get(on));
        if !owner.is_some_and(closes_it) {
            self.close_session(session, effects);
        }
    }

    pub(super) fn close_overdue(&mut self, effects: &mut Effects<Node>) {
        while let Some(on) = self.frontend.leases.first_due(self.now) {
            self.close(on, effects);
        }
    }

    fn close_session(&mut self, session: SessionId, effects: &mut Effects<Node>) {
        if let Some(on) = self.frontend.owners.get(&session).copied() {
            self.close(on, effects);
        }
    }

    pub(super) fn close_all(&mut self, effects: &mut Effects<Node>) {
        while let Some(on) = self.frontend.clients.keys().next().copied() {
            self.close(on, effects);
        }
    }

    /// Ends a connection from this side.
    pub(super) fn close(&mut self, on: Connection, effects: &mut Effects<Node>) {
        effects.send(on.client, Message::Closed(on));
        self.forget(on);
    }

    /// The client has ended the connection. If its last request ends the session, its requests are still carried out.
    pub(super) fn hang_up(&mut self, on: Connection) {
        let last = self.frontend.clients.get(&on).and_then(|client| client.held.back());
        if !matches!(last, Some((_, ClientRequest::Close))) {
            self.forget(on);
        }
    }

    /// Removes the state of a connection. Its commands that are already proposed still execute.
    fn forget(&mut self, on: Connection) {
        if let Some(caller) = self.frontend.clients.remove(&on).as_ref().and_then(Client::caller) {
            self.frontend.owners.remove(&caller.session);
        }
        self.frontend.leases.remove(&on);
        self.frontend.watches.forget(on);
        self.cluster.cancel(on);
    }
}
