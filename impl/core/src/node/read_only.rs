//! ZooKeeper's read-only mode: a node without a quorum serves reads from its local state, however stale, to
//! clients that accept a read-only connection.
//!
//! A read-only connection neither owns nor renews a session, so it holds no lock. It is closed when the node
//! regains a quorum.
//!
//! A *held* handshake is one that waits for a quorum. Its `seen` is the newest zxid that the client has seen.

use super::Node;
use super::access::Caller;
use super::client::{ClientRequest, ConnectRequest, ConnectResponse, Error};
use super::frontend::Phase;
use super::message::Message;
use crate::lock::{Password, SessionId};
use quorate_machine::{Connection, Effects};

/// Derives a local session's id from its password. A local session is not recorded in the log. The id of a
/// replicated session is a zxid, and a local id is above every zxid, so the two cannot collide. Any node can
/// verify the id against the password.
fn local_session(password: &Password) -> SessionId {
    let mut id = [0; 8];
    // 0x7f is the highest first byte that keeps the id positive for clients, which read it as a signed
    // number.
    id[0] = 0x7f;
    id[1..].copy_from_slice(&password[..7]);
    SessionId(u64::from_be_bytes(id))
}

impl ClientRequest {
    /// Replaces a request that needs a quorum by the refusal `NotReadOnly`. Other requests are returned
    /// unchanged.
    pub(super) fn without_quorum(self) -> ClientRequest {
        match self {
            ClientRequest::Write(_)
            | ClientRequest::Multi(_)
            | ClientRequest::Sync
            | ClientRequest::Reconfig(_) => ClientRequest::Refuse(Error::NotReadOnly),
            request => request,
        }
    }
}

impl Node {
    /// Whether this node currently accepts read-only connections. That requires that read-only mode is
    /// enabled and that the node has no quorum. Even then, the node refuses such connections if it has just
    /// started, has no data, is not a member, is catching up with a membership change, or is quarantined. It
    /// also refuses them after a restart, for as long as its state may be older than the state that it served
    /// before.
    pub fn is_read_only(&self) -> bool {
        self.config.read_only
            && !self.is_ready()
            && self.now >= self.config.connect_ticks.into()
            && self.state.applied().0 > 0
            && self.is_member(self.id())
            && !self.is_behind()
            && !self.may_have_known_more()
            && self.fault.is_none()
    }

    /// In read-only mode, completes the waiting handshakes as read-only connections. Also persists the commit
    /// index, so that a restart does not lose state that clients have read.
    pub(super) fn tick_read_only(&mut self, effects: &mut Effects<Node>) {
        if self.is_read_only() {
            self.replica.record_chosen(&mut self.from_log);
            for connection in self.connections_in(|phase| matches!(phase, Phase::Held(_))) {
                self.open_read_only(connection, effects);
            }
        }
    }

    pub(super) fn close_read_only(&mut self, effects: &mut Effects<Node>) {
        for connection in self.connections_in(|phase| matches!(phase, Phase::ReadOnly(..))) {
            self.close(connection, effects);
        }
    }

    fn connections_in(&self, is_wanted: fn(&Phase) -> bool) -> Vec<Connection> {
        let wanted = self.frontend.clients.iter().filter(|(_, client)| is_wanted(&client.phase));
        wanted.map(|(connection, _)| *connection).collect()
    }

    /// Completes a waiting handshake as a read-only connection, unless the client has seen a newer zxid than
    /// this node. A handshake for an unknown session also keeps waiting, because only a quorum can tell that
    /// the session has expired.
    fn open_read_only(&mut self, connection: Connection, effects: &mut Effects<Node>) {
        let Some(client) = self.frontend.clients.get_mut(&connection) else { return };
        let Phase::Held(request) = &client.phase else { return };
        let ConnectRequest { session, password, timeout_ms, seen, read_only: true, .. } = *request else {
            return;
        };

        // A client without a session gets a local session, whose id is derived from its password. The client
        // may resume that session later.
        let local = local_session(&password);
        let session = session.unwrap_or(local);
        let is_known = self.state.session(session).is_some_and(|known| known.password == password);
        // If the client is ahead of this node or its session is unknown, the handshake keeps waiting until
        // the node has a quorum or the wait times out.
        if seen > self.state.zxid() || !(is_known || session == local) {
            return;
        }

        let caller = Caller::new(session, 0, request);
        let idle_ticks = self.config.expiry_ticks(timeout_ms);
        client.phase = Phase::ReadOnly(caller, idle_ticks);
        self.frontend.leases.set(connection, self.now + idle_ticks);

        effects.send(
            connection.client,
            Message::Connected(connection, ConnectResponse::ReadOnly { session, timeout_ms }),
        );
        self.serve(connection, effects);
    }
}
