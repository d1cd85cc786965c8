//! The path of a client's request: from its connection to the log or to the local state, and back as a reply.

use super::{
    Body, Call, ClientConnection, ClientRequest, ConnectRequest, ConnectResponse, Event, Frontend,
    FrontendMessage, Notice, Pending, Reply, Source,
};
use crate::lock::{
    Answer, Caller, Command, Demand, Entry, Error, LockReply, LockRequest, Operations, Output, Query,
    ReadRequest, Service, ServiceOutput, Zxid, watches::Interest,
};
use quorate_machine::{Agreed, Connection, Effects, Replicated};

/// The maximum number of identities per connection.
const MAX_IDENTITIES: usize = 64;
/// The maximum length of an identity, in bytes.
const MAX_IDENTITY_BYTES: usize = 1024;

/// The maximum number of watches per connection.
const MAX_WATCHES: usize = 100_000;

/// Where a request is handled.
enum Route {
    /// The request is proposed to the log as this entry.
    Log(Entry),
    /// The request is answered from this server's local state.
    Here(ClientRequest),
}

/// Decides whether a request goes through the log, and builds its entry if so.
fn route(caller: Caller, at_ms: u64, request: ClientRequest) -> Route {
    let write = |caller, operations| Entry::Tree(Command::Write { caller, at_ms, operations });
    Route::Log(match request {
        ClientRequest::Write(operations) => write(caller, operations),
        ClientRequest::Lock { name, ask: LockRequest::Acquire(demand) } => {
            Entry::Lock { caller, name, ask: LockRequest::Acquire(Demand { asked_ms: at_ms, ..demand }) }
        }
        ClientRequest::Lock { name, ask } => Entry::Lock { caller, name, ask },
        ClientRequest::Guarded { name, token, operations } => {
            Entry::Guarded { caller, name, token, at_ms, operations }
        }
        // A sync is a no-op log entry. Once this server has applied it, the server has applied all earlier entries.
        ClientRequest::Sync => write(caller, Operations::Many(Vec::new())),
        ClientRequest::Close => Entry::Tree(Command::Close { session: caller.session }),
        here => return Route::Here(here),
    })
}

impl<L: Agreed<State = Service>> Frontend<L> {
    /// Handles a client's handshake.
    pub(super) fn handshake(&mut self, on: Connection, hello: ConnectRequest, effects: &mut Effects<Self>) {
        let ConnectRequest { session, password, timeout_ms } = hello;
        let (least, most) = self.timeouts_ms;
        let timeout_ms = timeout_ms.max(least).min(most);
        let command = match session {
            None => Command::Open { timeout_ms, password },
            Some(session) => Command::Attach { session, password },
        };
        if self.guests.contains_key(&on) {
            return self.close(on, effects);
        }
        if self.greeted >= self.greetings {
            return effects.send(on.client, FrontendMessage::Closed(on));
        }
        self.greeted += 1;
        self.guests.insert(on, ClientConnection { is_waiting: true, ..ClientConnection::default() });
        self.propose(Source::Hello(on), Entry::Tree(command), effects);
    }

    /// Handles a client's request.
    pub(super) fn call(&mut self, on: Connection, call: Call, effects: &mut Effects<Self>) {
        let Some(client) = self.guests.get_mut(&on) else { return };
        if let (Some((session, _)), ClientRequest::Ping) = (client.session, &call.wish) {
            // Pings bypass the request queue. If a ping were queued behind a write that waits for a leader,
            // the client would conclude that the server is dead.
            effects.publish(Notice::Alive(session));
            let reply = Reply { xid: call.xid, zxid: Zxid(self.log.applied()), body: Body::Done };
            return effects.send(on.client, FrontendMessage::Reply(on, reply));
        }
        if client.queue.len() >= self.queue as usize {
            return self.close(on, effects);
        }
        client.queue.push_back(call);
        if let Some((session, _)) = client.session {
            effects.publish(Notice::Alive(session));
        }
        self.serve(on, effects);
    }

    /// Starts a connection's queued requests, up to and including the next write.
    pub(super) fn serve(&mut self, on: Connection, effects: &mut Effects<Self>) {
        while let Some(client) = self.guests.get_mut(&on).filter(|client| !client.is_waiting) {
            let Some(caller) = client.caller() else { return };
            let Some(Call { xid, wish: request }) = client.queue.pop_front() else { return };
            match route(caller, self.now_ms, request) {
                Route::Log(entry) => {
                    client.is_waiting = true;
                    client.is_leaving = matches!(entry, Entry::Tree(Command::Close { .. }));
                    client.acquires = match &entry {
                        Entry::Lock { name, ask: LockRequest::Acquire(_), .. } => Some(name.clone()),
                        _ => None,
                    };
                    self.propose(Source::Call(on, xid), entry, effects);
                }
                Route::Here(request) => {
                    let body = self.answer(on, request, effects);
                    let zxid = Zxid(self.log.applied());
                    effects.send(on.client, FrontendMessage::Reply(on, Reply { xid, zxid, body }));
                }
            }
        }
    }

    /// Answers a request that needs no log entry.
    fn answer(&mut self, on: Connection, request: ClientRequest, effects: &mut Effects<Self>) -> Body {
        match request {
            ClientRequest::Read { query, watch } => self.read(on, query, watch),
            ClientRequest::Identify(identity) => {
                let client = self.guests.entry(on).or_default();
                if client.identities.contains(&identity) {
                    return Body::Done;
                }
                // The number and length of identities are limited, because every write carries all of them.
                if client.identities.len() >= MAX_IDENTITIES || identity.len() > MAX_IDENTITY_BYTES {
                    return Body::Answer(Answer::Refused(Error::AuthFailed));
                }
                client.identities.push(identity);
                Body::Done
            }
            ClientRequest::Arm { path, interest } => {
                if self.watch(on, &path, interest) {
                    Body::Done
                } else {
                    full()
                }
            }
            // Refuse watches above the limits. All servers have the same limits, so watches that a client
            // moves from another server are never refused.
            ClientRequest::Rearm { watches, .. }
                if self.watches.count(on) + watches.len() > MAX_WATCHES
                    || watches.iter().any(|(path, _)| !self.log.state().tree.name_fits(path)) =>
            {
                full()
            }
            ClientRequest::Rearm { seen, watches } => {
                for (path, interest) in watches {
                    let changes = self.missed_by(on, &path, interest, seen);
                    if changes.is_empty() || interest.is_lasting() {
                        self.watches.arm(on, &path, interest);
                    }
                    for change in changes {
                        effects.send(on.client, FrontendMessage::Event(on, change));
                    }
                }
                Body::Done
            }
            ClientRequest::Disarm { path, interest } => match self.watches.disarm(on, &path, interest) {
                true => Body::Done,
                false => Body::NoWatch,
            },
            ClientRequest::Ping => Body::Done,
            ClientRequest::Write(_)
            | ClientRequest::Lock { .. }
            | ClientRequest::Guarded { .. }
            | ClientRequest::Sync
            | ClientRequest::Close => {
                unreachable!("`route` sends this request through the log")
            }
        }
    }

    /// Answers a read and sets its watch in one step, so that no change can happen between the two.
    fn read(&mut self, on: Connection, query: Query, watch: bool) -> Body {
        let own = self.guests.get(&on).and_then(|client| client.session).map(|(session, _)| session);
        // A client may list only its own ephemeral nodes. Another session's nodes may be under a parent that
        // this client may not list.
        if matches!(query, Query::Ephemerals(session, _) if own != Some(session)) {
            return Body::Answer(Answer::Refused(Error::NoAuth));
        }
        let identities = self.guests.get(&on).map_or_else(Vec::new, |client| client.identities.clone());
        let request = ReadRequest { query, identities };
        let answer = self.log.state().query(&request);
        let interest = match (&request.query, &answer) {
            (Query::Exists(_), Answer::Refused(Error::NoNode)) => Some(Interest::Birth),
            (_, Answer::Exists(_) | Answer::Data(..)) => Some(Interest::Data),
            (_, Answer::Children(..)) => Some(Interest::Children),
            _ => None,
        };
        match (watch, interest) {
            (true, Some(interest)) if !self.watch(on, request.query.path(), interest) => full(),
            _ => Body::Answer(answer),
        }
    }

    /// Sets a watch, unless the connection has too many or the path is too long. Returns whether it was set.
    fn watch(&mut self, on: Connection, path: &str, interest: Interest) -> bool {
        let fits = self.watches.count(on) < MAX_WATCHES && self.log.state().tree.name_fits(path);
        if fits {
            self.watches.arm(on, path, interest);
        }
        fits
    }

    /// Completes an in-flight command. Returns the connection whose queued requests can now start, if any.
    ///
    /// An `output` of `None` means that the outcome will never be known. The client's connection is then
    /// closed.
    pub(super) fn settle(
        &mut self,
        number: u64,
        index: u64,
        output: Option<ServiceOutput>,
        effects: &mut Effects<Self>,
    ) -> Option<Connection> {
        let Pending { from, entry } = self.under_way.remove(&number)?;
        let (on, xid) = match from {
            Source::Process(id) => {
                match output {
                    Some(output) => effects.reply(id, output),
                    // The outcome is unknown, so propose the entry again. Entries from the hosting process
                    // carry their own preconditions, so applying one twice is harmless.
                    None => self.propose(from, entry, effects),
                }
                return None;
            }
            Source::Hello(on) => {
                self.greeted -= 1;
                (on, None)
            }
            Source::Call(on, xid) => (on, Some(xid)),
        };
        let client = self.guests.get_mut(&on)?;
        client.is_waiting = false;
        let Some(output) = output else {
            self.close(on, effects);
            return None;
        };
        let Some(xid) = xid else { return self.finish_handshake(on, &entry, &output, effects) };
        let (waits, has_it) = (
            output == ServiceOutput::Lock(LockReply::Waits),
            matches!(output, ServiceOutput::Lock(LockReply::Holds(_))),
        );
        let (is_leaving, acquired) = (client.is_leaving, client.acquires.take().filter(|_| !has_it));
        let is_owed = std::mem::take(&mut client.is_owed);
        client.waits_for_lock |= waits;
        let caller = client.caller();
        let reply = Reply { xid, zxid: Zxid(index + 1), body: Body::Said(output) };
        effects.send(on.client, FrontendMessage::Reply(on, reply));
        if is_leaving {
            self.close(on, effects);
            return None;
        }
        // The lock may already have been granted, or the wait may have timed out. If so, send the event now.
        let settled = acquired.zip(caller).and_then(|(name, caller)| {
            let settled = self.log.state().locks.settled(caller.session, &name);
            settled.filter(|_| waits || is_owed)
        });
        if let Some(settled) = settled {
            effects.send(on.client, FrontendMessage::Event(on, Event::Settled(settled)));
        }
        Some(on)
    }

    /// Completes a handshake, given the output of the log entry that was to open or resume the session.
    fn finish_handshake(
        &mut self,
        on: Connection,
        entry: &Entry,
        output: &ServiceOutput,
        effects: &mut Effects<Self>,
    ) -> Option<Connection> {
        let session = match (entry, output) {
            (_, ServiceOutput::Tree(Output::Opened(session))) => Some((*session, 0)),
            (
                Entry::Tree(Command::Attach { session, .. }),
                ServiceOutput::Tree(Output::Attached { connection, .. }),
            ) => Some((*session, *connection)),
            _ => None,
        };
        // Later entries may already have ended the session or moved it to another connection.
        let Some(own) = session.filter(|own| self.log.state().has(*own)) else {
            // A client that was refused by the limit on sessions never had a session. So do not send it
            // `Over`, which means that its session has ended.
            let is_refused = matches!(output, ServiceOutput::Tree(Output::Refused(Error::QuotaExceeded)));
            if !is_refused
                && session.is_none_or(|(session, _)| self.log.state().tree.session(session).is_none())
            {
                effects.send(on.client, FrontendMessage::Welcome(on, ConnectResponse::Over));
            }
            self.close(on, effects);
            return None;
        };
        let timeout_ms = self.log.state().tree.session(own.0).map_or(0, |session| session.timeout_ms);
        effects.send(
            on.client,
            FrontendMessage::Welcome(on, ConnectResponse::Open { session: own.0, timeout_ms }),
        );
        self.guests.get_mut(&on)?.session = Some(own);
        self.owners.insert(own.0, on);
        Some(on)
    }

    /// Closes a connection from the server's side.
    pub(super) fn close(&mut self, on: Connection, effects: &mut Effects<Self>) {
        if self.guests.contains_key(&on) {
            effects.send(on.client, FrontendMessage::Closed(on));
        }
        self.forget(on);
    }

    /// Drops the state of a closed connection. Its in-flight command continues, and the reply is discarded.
    pub(super) fn forget(&mut self, on: Connection) {
        let client = self.guests.remove(&on);
        if let Some((session, _)) = client.and_then(|client| client.session)
            && self.owners.get(&session) == Some(&on)
        {
            self.owners.remove(&session);
        }
        self.watches.forget(on);
    }
}

/// The reply to a request that exceeds the limits on watches.
fn full() -> Body {
    Body::Answer(Answer::Refused(Error::QuotaExceeded))
}
