//! The requests of one connection, in order.
//!
//! A write is proposed as soon as it arrives, even behind unanswered requests. A read waits until the requests before it are answered, and
//! is served before the next entry executes. Nothing is begun behind a sync, an authentication, a refusal or a close until that is answered.

use super::Node;
use super::client::{Body, ClientRequest};
use super::entry::Command;
use super::frontend::{Client, Phase, Step};
use super::message::Message;
use quorate_machine::{Connection, Effects};

impl Client {
    /// Whether the next held request may be begun.
    fn may_begin(&self) -> bool {
        let must_finish_first = |step: &Step| {
            matches!(
                step,
                Step::Close
                    | Step::Sync
                    | Step::Local(
                        ClientRequest::Authenticate(_)
                            | ClientRequest::Refuse(_)
                            | ClientRequest::Reconfig(_)
                    )
            )
        };
        self.begun.back().is_none_or(|(_, step)| !must_finish_first(step))
    }
}

impl Node {
    pub(super) fn call(
        &mut self,
        on: Connection,
        xid: i32,
        request: ClientRequest,
        effects: &mut Effects<Node>,
    ) {
        let Some(client) = self.frontend.clients.get_mut(&on) else { return };
        if let Some(caller) = client.caller() {
            self.heartbeats.note_activity(caller.session);
            // A write may wait for an election, and the client must not take this node for dead meanwhile.
            if request == ClientRequest::Ping {
                return self.reply(on, xid, Body::Done, effects);
            }
        }

        if let Phase::ReadOnly(_, idle_ticks) = client.phase {
            self.frontend.leases.set(on, self.now + idle_ticks);
        }
        client.held.push_back((xid, request));
        self.serve(on, effects);
    }

    /// Answers and begins as many requests as the order allows.
    pub(super) fn serve(&mut self, on: Connection, effects: &mut Effects<Node>) {
        while let Some(client) = self.frontend.clients.get_mut(&on) {
            if let Phase::ReadOnly(..) = client.phase
                && let Some((xid, request)) = client.held.pop_front()
            {
                self.serve_locally(on, xid, request.without_quorum(), effects);
                continue;
            }
            let Phase::Open(caller) = &client.phase else { return };
            if let Some((xid, Step::Local(request))) =
                client.begun.pop_front_if(|(_, step)| matches!(step, Step::Local(_)))
            {
                self.serve_locally(on, xid, request, effects);
                continue;
            }

            let may_begin = client.may_begin();
            let Some((xid, request)) = client.held.pop_front_if(|_| may_begin) else { return };
            let (step, command) = match request {
                ClientRequest::Write(operation) => {
                    (Step::Write, Some(Command::Write { caller: caller.clone(), operation }))
                }
                ClientRequest::Multi(operations) => {
                    (Step::Write, Some(Command::Multi { caller: caller.clone(), operations }))
                }
                ClientRequest::Close => (
                    Step::Close,
                    Some(Command::Close { session: caller.session, connection: caller.connection }),
                ),
                // Its confirmation answers the oldest request, so a sync is begun only when it is the oldest.
                ClientRequest::Sync if !client.begun.is_empty() => {
                    return client.held.push_front((xid, request));
                }
                ClientRequest::Sync => {
                    self.heartbeats.begin_sync(on);
                    (Step::Sync, None)
                }
                local => (Step::Local(local), None),
            };

            client.begun.push_back((xid, step));
            if let Some(command) = command {
                self.proposer.propose(on, command);
            }
        }
    }

    /// Answers the oldest request, which has waited for the log or for a sync, and serves those behind it.
    pub(super) fn reply_and_serve(&mut self, on: Connection, body: Body, effects: &mut Effects<Node>) {
        self.reply_to_first(on, body, effects);
        self.serve(on, effects);
    }

    pub(super) fn reply_to_first(&mut self, on: Connection, body: Body, effects: &mut Effects<Node>) {
        let Some(client) = self.frontend.clients.get_mut(&on) else { return };
        let Some((xid, _)) = client.begun.pop_front() else { return };
        self.reply(on, xid, body, effects);
    }

    fn reply(&self, on: Connection, xid: i32, body: Body, effects: &mut Effects<Node>) {
        effects.send(on.client, Message::Reply { on, xid, zxid: self.state.zxid(), body });
    }

    fn serve_locally(
        &mut self,
        on: Connection,
        xid: i32,
        request: ClientRequest,
        effects: &mut Effects<Node>,
    ) {
        let Some(Client { phase: Phase::Open(caller) | Phase::ReadOnly(caller, _), .. }) =
            self.frontend.clients.get_mut(&on)
        else {
            return;
        };

        let body = match request {
            ClientRequest::Read { read, path, watch } => {
                let result = self.state.read(caller, read, &path);
                if watch {
                    self.watch_read(on, read, &path, result)
                } else {
                    result.unwrap_or_else(Body::from)
                }
            }
            ClientRequest::MultiRead(reads) => {
                self.state.read_all(caller, &reads, self.config.multi_read_bytes)
            }
            ClientRequest::Authenticate(identity) => {
                caller.authenticate(identity).map_or_else(Body::from, |()| Body::Done)
            }
            ClientRequest::WhoAmI => Body::Identities(caller.identities.to_vec()),
            ClientRequest::AddWatch(path, interest) => {
                self.add_watch(on, &path, interest).map_or_else(Body::from, |()| Body::Done)
            }
            ClientRequest::SetWatches(seen, watches) => self.set_watches(on, seen, &watches, effects),
            ClientRequest::CheckWatches(path, kind) => self.find_watches(on, &path, kind, false),
            ClientRequest::RemoveWatches(path, kind) => self.find_watches(on, &path, kind, true),
            ClientRequest::Refuse(error) => Body::Refused(error),
            ClientRequest::Ping => Body::Done,
            ClientRequest::Reconfig(edits) => {
                let caller = caller.clone();
                let Err(error) = self.reconfig(on, &caller, edits, effects) else {
                    self.frontend.clients.entry(on).and_modify(|it| it.begun.push_front((xid, Step::Sync)));
                    return;
                };
                Body::Refused(error)
            }
            // Only a read-only connection closes without the log.
            ClientRequest::Close => {
                self.reply(on, xid, Body::Done, effects);
                return self.close(on, effects);
            }
            ClientRequest::Write(_) | ClientRequest::Multi(_) | ClientRequest::Sync => {
                unreachable!("`serve` begins these as other steps")
            }
        };

        let is_fatal = matches!(body, Body::Refused(error) if error.is_fatal());
        self.reply(on, xid, body, effects);
        if is_fatal {
            self.close(on, effects);
        }
    }
}
