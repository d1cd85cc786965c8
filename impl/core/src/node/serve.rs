//! Serves the requests of one connection in order.
//!
//! A write is proposed as soon as it arrives, even if earlier requests are unanswered. A read waits until all
//! earlier requests are answered, and is then served before the next entry executes. Each of the following
//! blocks all later requests until it is answered: `sync`, `reconfig`, `close`, an authentication, and a
//! request that is to be refused.
//!
//! A request waits in the queue `held` until it is started, and then in the queue `begun` until it is
//! answered. Its `xid` is the id that the client chose for it, which the reply repeats.

use super::Node;
use super::client::{Body, ClientRequest};
use super::entry::Command;
use super::frontend::{Client, Phase, Step};
use super::identity::Schemes;
use super::message::Message;
use crate::lock;
use quorate_machine::{Connection, Effects};

impl Step {
    /// Whether this request must be answered before any later request is started.
    fn blocks_later_requests(&self) -> bool {
        match self {
            Step::Write => false,
            Step::Close | Step::Sync => true,
            Step::Local(request) => matches!(
                request,
                ClientRequest::Authenticate(_) | ClientRequest::Refuse(_) | ClientRequest::Reconfig(_)
            ),
        }
    }
}

impl Client {
    /// Whether the next request in `held` may be started.
    fn may_begin(&self) -> bool {
        let Some((_, newest)) = self.begun.back() else { return true };

        // A `sync` request starts only when all earlier requests are answered. When a sync completes, the
        // node replies to the connection's oldest unanswered request, so that request must be the sync.
        let is_sync = matches!(self.held.front(), Some((_, ClientRequest::Sync)));
        !is_sync && !newest.blocks_later_requests()
    }

    /// Takes the oldest unanswered request with its xid, if it can be answered from the local state.
    fn take_local_request(&mut self, required: Schemes) -> Option<(i32, ClientRequest)> {
        // A read-only connection proposes nothing, so all its requests are answered from the local state.
        if let Phase::ReadOnly(caller, _) = &self.phase {
            let (xid, request) = self.held.pop_front()?;
            return Some((xid, caller.admit(request, required).without_quorum()));
        }

        match self.begun.pop_front_if(|(_, step)| matches!(step, Step::Local(_))) {
            Some((xid, Step::Local(request))) => Some((xid, request)),
            _ => None,
        }
    }
}

impl Node {
    /// Handles a client's request: counts it as activity of the session, and queues it behind the earlier
    /// requests.
    pub(super) fn call(
        &mut self,
        connection: Connection,
        xid: i32,
        request: ClientRequest,
        effects: &mut Effects<Node>,
    ) {
        let Some(client) = self.frontend.clients.get_mut(&connection) else { return };

        if let Some(caller) = client.caller() {
            self.heartbeats.note_activity(caller.session);
            // Answer a ping at once, ahead of queued requests. A queued write may be waiting for an election,
            // and the client must not conclude meanwhile that this node is dead.
            if request == ClientRequest::Ping && caller.satisfies(self.config.required_schemes) {
                self.reply(connection, xid, Body::Done, effects);
                return;
            }
        }

        if let Phase::ReadOnly(_, idle_ticks) = client.phase {
            self.frontend.leases.set(connection, self.now + idle_ticks);
        }

        client.held.push_back((xid, request));
        self.serve(connection, effects);
    }

    /// Answers and starts as many of the connection's queued requests as the ordering rules allow.
    pub(super) fn serve(&mut self, connection: Connection, effects: &mut Effects<Node>) {
        let required = self.config.required_schemes;
        let format = self.state.format();

        while let Some(client) = self.frontend.clients.get_mut(&connection) {
            if let Some((xid, request)) = client.take_local_request(required) {
                self.serve_locally(connection, xid, request, effects);
                continue;
            }
            if !self.frontend.waitlist.admits(connection, client.held.front(), &self.proposer, &self.config) {
                return;
            }

            let Phase::Open(caller) = &client.phase else { return };
            if !client.may_begin() {
                return;
            }
            let Some((xid, request)) = client.held.pop_front() else { return };

            let step = match caller.admit(request, required) {
                ClientRequest::Write(operation) => {
                    let caller = caller.in_format(format);
                    let mut operation = operation.in_format(format);
                    caller.expand(std::slice::from_mut(&mut operation));
                    self.proposer.propose(connection, Command::Write { caller, operation });
                    Step::Write
                }
                ClientRequest::Multi(operations) => {
                    let caller = caller.in_format(format);
                    let mut operations: Vec<_> =
                        operations.into_iter().map(|operation| operation.in_format(format)).collect();
                    caller.expand(&mut operations);
                    self.proposer.propose(connection, Command::Multi { caller, operations });
                    Step::Write
                }
                ClientRequest::Close => {
                    let close = Command::Close { session: caller.session, connection: caller.connection };
                    self.proposer.propose(connection, close);
                    Step::Close
                }
                ClientRequest::Sync => {
                    self.heartbeats.begin_sync(connection);
                    Step::Sync
                }
                local => Step::Local(local),
            };
            client.begun.push_back((xid, step));
        }
    }

    /// Sends `body` as the reply to the connection's oldest unanswered request. Then serves the requests that
    /// are queued behind it.
    #[track_caller]
    pub(super) fn reply_and_serve(
        &mut self,
        connection: Connection,
        body: Body,
        effects: &mut Effects<Node>,
    ) {
        self.reply_to_first(connection, body, effects);
        self.serve(connection, effects);
    }

    #[track_caller]
    pub(super) fn reply_to_first(&mut self, connection: Connection, body: Body, effects: &mut Effects<Node>) {
        let Some(client) = self.frontend.clients.get_mut(&connection) else { return };
        let Some((xid, _)) = client.begun.pop_front() else { return };
        self.reply(connection, xid, body, effects);
    }

    #[track_caller]
    fn reply(&self, connection: Connection, xid: i32, body: Body, effects: &mut Effects<Node>) {
        effects
            .send(connection.client, Message::Reply { on: connection, xid, zxid: self.state.zxid(), body });
    }

    /// Serves a request that needs no log entry of its own. Called only once all earlier requests of the
    /// connection are answered.
    fn serve_locally(
        &mut self,
        connection: Connection,
        xid: i32,
        request: ClientRequest,
        effects: &mut Effects<Node>,
    ) {
        let Some(client) = self.frontend.clients.get_mut(&connection) else { return };
        let (Phase::Open(caller) | Phase::ReadOnly(caller, _)) = &mut client.phase else { return };

        let body = match request {
            ClientRequest::Read { read, path, watch } => {
                let result = self.state.read(caller, read, &path);
                let result = if self.config.packs_listings { result } else { result.map(Body::unpacked) };
                if watch {
                    self.watch_read(connection, read, &path, result)
                } else {
                    result.unwrap_or_else(Body::from)
                }
            }
            ClientRequest::MultiRead(reads) => {
                self.state.read_all(caller, &reads, self.config.multi_read_bytes)
            }
            ClientRequest::Authenticate(identity) => done_or_refused(caller.authenticate(identity)),
            ClientRequest::WhoAmI => Body::Identities(caller.identities.to_vec()),
            ClientRequest::AddWatch(path, interest) => {
                done_or_refused(self.add_watch(connection, &path, interest))
            }
            ClientRequest::SetWatches(seen, watches) => self.set_watches(connection, seen, &watches, effects),
            ClientRequest::CheckWatches(path, kind) => self.check_watches(connection, &path, kind),
            ClientRequest::RemoveWatches(path, kind) => self.remove_watches(connection, &path, kind),
            ClientRequest::Refuse(error) => Body::Refused(error),
            ClientRequest::Ping | ClientRequest::Negotiate => Body::Done,
            ClientRequest::Reconfig(edits) => {
                let caller = caller.clone();
                match self.reconfig(connection, &caller, edits, effects) {
                    Ok(()) => {
                        self.await_reconfig(connection, xid);
                        return;
                    }
                    Err(error) => Body::Refused(error),
                }
            }
            // Only a read-only connection gets here. On any other connection, a close goes through the log.
            ClientRequest::Close => {
                self.reply(connection, xid, Body::Done, effects);
                self.close(connection, effects);
                return;
            }
            ClientRequest::Write(_) | ClientRequest::Multi(_) | ClientRequest::Sync => {
                unreachable!("`serve` begins these as other steps")
            }
        };

        let is_fatal = matches!(body, Body::Refused(error) if error.is_fatal());
        self.reply(connection, xid, body, effects);
        if is_fatal {
            self.close(connection, effects);
        }
    }

    /// Puts a `reconfig` request back at the head of the queue, where it blocks later requests until the
    /// membership change ends.
    fn await_reconfig(&mut self, connection: Connection, xid: i32) {
        if let Some(client) = self.frontend.clients.get_mut(&connection) {
            client.begun.push_front((xid, Step::Sync));
        }
    }
}

fn done_or_refused(result: Result<(), lock::Error>) -> Body {
    match result {
        Ok(()) => Body::Done,
        Err(error) => error.into(),
    }
}
