//! The session front end: the handshakes, leases and closing of client connections.
//!
//! A connection's *lease* is the time for which its session is certain not to expire. The node closes the
//! connection if the lease ends without being renewed. A handshake is *held* until the node is *ready*, that
//! is, in contact with a quorum. `owners` maps each session to its connection on this node. A client's `seen`
//! is the newest zxid that it has seen.

use super::Node;
use super::access::Caller;
use super::client::{Body, ClientRequest, ConnectRequest, ConnectResponse, Error};
use super::deadlines::Deadlines;
use super::entry::Command;
use super::expansion::Waitlist;
use super::message::Message;
use super::state::Applied;
use crate::lock::{self, SessionId, watches::Watches};
use quorate_machine::{Connection, Effects};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// The client connections of one node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Frontend {
    pub(super) clients: BTreeMap<Connection, Client>,
    /// Maps each session that is connected to this node to its connection.
    pub(super) owners: BTreeMap<SessionId, Connection>,
    /// The tick at which each connection times out: the end of its lease or, during the handshake, the
    /// handshake's deadline.
    pub(super) leases: Deadlines<Connection>,
    pub(super) watches: Watches,
    #[serde(default)]
    pub(super) waitlist: Waitlist,
}

/// The state of one client connection.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Client {
    pub(super) phase: Phase,
    /// The requests that are started but not yet answered, oldest first, each with its xid (the client's
    /// request id). The first one is waiting for its log entry to be executed or, if it is a `sync`, for this
    /// node to catch up with the leader's commit index.
    pub(super) begun: VecDeque<(i32, Step)>,
    /// The requests that are not started yet. They wait for the handshake, or for a request in `begun` that
    /// must finish first.
    pub(super) held: VecDeque<(i32, ClientRequest)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Phase {
    /// The handshake waits until the node is in contact with a quorum. If an isolated node proposed the
    /// handshake, the entry could commit much later and take the session away from the client's newer
    /// connection.
    Held(ConnectRequest),
    /// The handshake was proposed at this tick.
    Proposed(ConnectRequest, u64),
    /// The connection owns a session.
    Open(Caller),
    /// The connection is read-only. It is closed after this many ticks without a request.
    ReadOnly(Caller, u64),
}

/// A request that is started but not yet answered.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Step {
    /// A write that waits for its log entry to be executed.
    Write,
    /// A request to close the session. It waits until its log entry is executed and all of the session's
    /// ephemeral znodes are removed.
    Close,
    /// A `sync` that waits for this node to catch up with the leader's commit index, or a `reconfig` that
    /// waits for its membership change.
    Sync,
    /// A request that is served from the local state once all earlier requests are answered.
    Local(ClientRequest),
}

impl Client {
    /// The session and the identities of the connection, once it owns a session.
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
    /// Panics unless the leases, watches and session owners agree with the open connections.
    pub(super) fn check_invariants(&self) {
        self.watches.check_invariants();
        assert_eq!(self.leases.len(), self.clients.len(), "every connection has a deadline");

        let closed_watcher =
            self.watches.watchers().find(|connection| !self.clients.contains_key(connection));
        assert_eq!(closed_watcher, None, "a closed connection has watches");

        let mut expected_owners = Vec::new();
        for (connection, client) in &self.clients {
            if let Some(caller) = client.caller() {
                expected_owners.push((&caller.session, connection));
            }
        }
        expected_owners.sort_unstable();
        assert!(self.owners.iter().eq(expected_owners), "owners: {:?}", self.owners);
    }
}

impl Node {
    /// Begins the handshake of a new connection. If the client has already sent a handshake on this
    /// connection, closes the connection instead.
    pub(super) fn connect(
        &mut self,
        connection: Connection,
        mut request: ConnectRequest,
        effects: &mut Effects<Node>,
    ) {
        if self.frontend.clients.contains_key(&connection) {
            self.close(connection, effects);
            return;
        }

        request.timeout_ms =
            request.timeout_ms.max(self.config.min_session_ms).min(self.config.max_session_ms);
        let client = Client { phase: Phase::Held(request), begun: VecDeque::new(), held: VecDeque::new() };
        self.frontend.clients.insert(connection, client);
        self.frontend
            .leases
            .set(connection, self.now + u64::from(self.latencies.adapt(self.config.connect_ticks)));

        if self.is_ready() {
            self.propose_handshake(connection);
        }
    }

    pub(super) fn propose_held_handshakes(&mut self) {
        let connections: Vec<Connection> = self.frontend.clients.keys().copied().collect();
        for connection in connections {
            self.propose_handshake(connection);
        }
    }

    /// Proposes the command that opens or resumes the connection's session, if the handshake has been waiting
    /// for a quorum (`Phase::Held`).
    fn propose_handshake(&mut self, connection: Connection) {
        let Some(client) = self.frontend.clients.get_mut(&connection) else { return };
        let Phase::Held(request) = &client.phase else { return };

        let ConnectRequest { session, password, timeout_ms, .. } = *request;
        let command = match session {
            None => Command::Open { timeout_ms, password },
            Some(session) => Command::Attach { session, password, timeout_ms },
        };

        client.phase = Phase::Proposed(request.clone(), self.now);
        self.admit_handshake(connection, command);
    }

    /// Notifies the affected clients of an executed entry's result. `origin` is the connection that sent the
    /// command, if that connection is on this node.
    pub(super) fn report_outcome(
        &mut self,
        origin: Option<Connection>,
        applied: Applied,
        effects: &mut Effects<Node>,
    ) {
        match applied {
            Applied::Attached { session, connection: generation, timeout_ms } => {
                // Close the session's previous connection if it is on this node, even if the new connection
                // is on another node.
                self.disconnect_session(session, effects);
                if let Some(connection) = origin {
                    self.complete_handshake(connection, session, generation, timeout_ms, effects);
                }
            }
            Applied::Ended { session, is_gone, .. } => self.end_session(session, is_gone, effects),
            Applied::Answered(body) => {
                if let Some(connection) = origin {
                    self.answer_command(connection, body, effects);
                }
            }
            Applied::Catalog(outcome, changes) => self.with_agent(effects, |agent, host| {
                agent.follow(&changes, host);
                if let Some(connection) = origin {
                    agent.report_outcome(connection, Some(outcome), host);
                }
            }),
            Applied::Nothing | Applied::Led(_) => {}
        }
    }

    /// Passes the result of a write, or the refusal of any command, to the connection that proposed it.
    fn answer_command(&mut self, connection: Connection, body: Body, effects: &mut Effects<Node>) {
        let Some(client) = self.frontend.clients.get(&connection) else { return };

        if self.is_closing(connection) {
            // The close request was refused, because the session had expired before its entry was executed.
            self.reply_and_close(connection, body, effects);
        } else if let Phase::Open(_) = client.phase {
            self.reply_and_serve(connection, body, effects);
        } else {
            self.refuse_handshake(connection, &body, effects);
        }
    }

    /// Completes a handshake. `generation` numbers the successive connections of a session.
    ///
    /// The connection gets a lease, during which its session is certain not to expire. The lease is measured
    /// from the tick at which the handshake was proposed. That is safe, because the leader starts the
    /// session's timeout only later, when it executes the handshake's log entry.
    fn complete_handshake(
        &mut self,
        connection: Connection,
        session: SessionId,
        generation: u32,
        timeout_ms: u32,
        effects: &mut Effects<Node>,
    ) {
        let Some(client) = self.frontend.clients.get_mut(&connection) else { return };
        let Phase::Proposed(request, proposed) = &client.phase else { return };
        let deadline = proposed + self.config.lease_ticks(timeout_ms);

        // Close the connection if its lease has already ended. Also close it if the client has seen a zxid
        // beyond the log entry of this handshake. That zxid must come from another cluster, and the client
        // would read older data here than it has already seen.
        if deadline <= self.now || request.seen > self.state.zxid() {
            self.close(connection, effects);
            return;
        }

        client.phase = Phase::Open(Caller::new(session, generation, request));
        self.frontend.owners.insert(session, connection);
        self.frontend.leases.set(connection, deadline);

        // Mark the session as active, so that this node's next heartbeat to the leader renews the lease. The
        // client sends its first ping only after a third of the session timeout, and the lease could be
        // nearly over by then.
        self.heartbeats.note_activity(session);
        effects.send(
            connection.client,
            Message::Connected(connection, ConnectResponse::Open { session, timeout_ms }),
        );
        self.serve(connection, effects);
    }

    /// Closes a connection whose handshake failed. The client is told the reason only if its session has
    /// expired. If the session limit was reached, the client just sees the connection close, and retries.
    fn refuse_handshake(&mut self, connection: Connection, refusal: &Body, effects: &mut Effects<Node>) {
        if *refusal == Body::Refused(Error::Tree(lock::Error::SessionExpired)) {
            effects.send(connection.client, Message::Connected(connection, ConnectResponse::Expired));
        }
        self.close(connection, effects);
    }

    /// Closes the connection of a session that has ended. If the client itself asked to close the session,
    /// the node waits until the last ephemeral znode is removed (`is_gone`), and replies before it closes the
    /// connection.
    fn end_session(&mut self, session: SessionId, is_gone: bool, effects: &mut Effects<Node>) {
        let Some(connection) = self.frontend.owners.get(&session).copied() else { return };
        if !self.is_closing(connection) {
            self.close(connection, effects);
            return;
        }
        if is_gone {
            self.reply_and_close(connection, Body::Done, effects);
        }
    }

    #[track_caller]
    fn reply_and_close(&mut self, connection: Connection, body: Body, effects: &mut Effects<Node>) {
        self.reply_to_first(connection, body, effects);
        self.close(connection, effects);
    }

    /// Whether the connection's oldest unanswered request is a request to close the session.
    fn is_closing(&self, connection: Connection) -> bool {
        let Some(client) = self.frontend.clients.get(&connection) else { return false };
        matches!(client.begun.front(), Some((_, Step::Close)))
    }

    /// Renews a session's lease after the leader has confirmed a heartbeat that this node sent at the tick
    /// `sent`.
    pub(super) fn renew_lease(&mut self, id: SessionId, sent: u64) {
        self.extend_lease(id, sent, u32::MAX);
    }

    /// Extends a session's lease, given that the session cannot expire within `remaining_ms` of the tick
    /// `sent`, at which this node sent a heartbeat to the leader. `remaining_ms` is capped at the session's
    /// current timeout, because the client may since have resumed the session with a shorter timeout.
    pub(super) fn extend_lease(&mut self, id: SessionId, sent: u64, remaining_ms: u32) {
        let Some(connection) = self.frontend.owners.get(&id) else { return };
        let Some(session) = self.state.session(id) else { return };

        let deadline = sent + self.config.lease_ticks(remaining_ms.min(session.timeout_ms));
        if self.frontend.leases.get(connection).is_some_and(|old| old < deadline) {
            self.frontend.leases.set(*connection, deadline);
        }
    }

    /// Closes the connection of a session that the leader reports as ended. A connection that is waiting for
    /// the reply to its own close request stays open.
    pub(super) fn close_ended(&mut self, session: SessionId, effects: &mut Effects<Node>) {
        let owner =
            self.frontend.owners.get(&session).and_then(|connection| self.frontend.clients.get(connection));
        let newest_request = owner.and_then(|client| client.begun.back());

        if !matches!(newest_request, Some((_, Step::Close))) {
            self.disconnect_session(session, effects);
        }
    }

    /// Closes the connections whose lease or handshake deadline has passed.
    pub(super) fn close_overdue(&mut self, effects: &mut Effects<Node>) {
        while let Some(connection) = self.frontend.leases.first_due(self.now) {
            if self.awaits_slow_commit(connection) {
                self.frontend.leases.set(connection, self.now + 1);
            } else {
                self.close(connection, effects);
            }
        }
    }

    /// Whether a handshake that has passed its deadline should get more time. It does if this node has been
    /// in contact with a quorum since it proposed the handshake. The commit is then merely slow, and would be
    /// no faster if the client tried another node. The total wait is limited by the length of the
    /// connection's lease, and by `Timing::sync_limit_ms`.
    fn awaits_slow_commit(&self, connection: Connection) -> bool {
        let Some(client) = self.frontend.clients.get(&connection) else { return false };
        let Phase::Proposed(request, proposed) = &client.phase else { return false };

        let limit = self.config.sync_limit_ticks().min(self.config.lease_ticks(request.timeout_ms));
        self.heartbeats.has_contact_after(*proposed) && self.now < proposed + limit
    }

    /// Closes every connection that owns a session, so that the clients fail over to another node.
    pub(super) fn release_clients(&mut self, effects: &mut Effects<Node>) {
        while let Some(connection) = self.frontend.owners.values().next().copied() {
            self.close(connection, effects);
        }
    }

    /// Closes the connection that owns the session, if it is on this node. The session itself lives on.
    fn disconnect_session(&mut self, session: SessionId, effects: &mut Effects<Node>) {
        if let Some(connection) = self.frontend.owners.get(&session).copied() {
            self.close(connection, effects);
        }
    }

    pub(super) fn close_all(&mut self, effects: &mut Effects<Node>) {
        while let Some(connection) = self.frontend.clients.keys().next().copied() {
            self.close(connection, effects);
        }
    }

    /// Closes a connection from the server's side, and removes its state.
    pub(super) fn close(&mut self, connection: Connection, effects: &mut Effects<Node>) {
        effects.send(connection.client, Message::Closed(connection));
        self.forget(connection);
    }

    /// Handles a disconnect by the client. If its request to close the session is still queued, or waits for disk
    /// space, the connection's state is kept, so that the requests before that one are still executed.
    pub(super) fn client_disconnected(&mut self, connection: Connection) {
        let last = self.frontend.clients.get(&connection).and_then(|client| client.held.back());
        let is_close_held = matches!(last, Some((_, ClientRequest::Close)));
        if !is_close_held && !self.proposer.has_waiting_close(connection) {
            self.forget(connection);
        }
    }

    /// Removes the state of a connection. Its commands that have a sequence number still execute.
    fn forget(&mut self, connection: Connection) {
        // Nobody could be told that a waiting write is refused, so the next one would leave a gap in the client's order.
        self.proposer.withdraw(connection);

        if let Some(client) = self.frontend.clients.remove(&connection)
            && let Some(caller) = client.caller()
        {
            self.frontend.owners.remove(&caller.session);
        }

        self.frontend.leases.remove(&connection);
        self.frontend.watches.forget(connection);
        self.cluster.cancel(connection);
    }
}
