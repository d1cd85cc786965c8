//! The way of a request: from the connection to the log or to the state, and back.

use super::{
    Body, Call, ClientRequest, ConnectRequest, ConnectResponse, Event, Frontend, FrontendMessage, Guest,
    Notice, Pending, Reply, Source,
};
use crate::lock::{
    error::Error,
    message::{Answer, Caller, Command, Operations, Output, Query, ReadRequest, Zxid},
    native::{Demand, LockReply, LockRequest},
    service::{Entry, Service, ServiceOutput},
    watches::Interest,
};
use quorate_machine::{Agreed, Connection, Effects, Replicated};

/// The most identities of a client.
const MOST_IDENTITIES: usize = 64;
/// The longest identity, in bytes.
const LONGEST_IDENTITY: usize = 1024;

/// The most watches of a connection.
const MOST_WATCHES: usize = 100_000;

/// The way that a request takes.
enum Way {
    /// Through the log.
    Log(Entry),
    /// It is answered from the state here.
    Here(ClientRequest),
}

/// Sorts a request of this caller.
fn way(caller: Caller, at_ms: u64, wish: ClientRequest) -> Way {
    let write = |caller, operations| Entry::Tree(Command::Write { caller, at_ms, operations });
    Way::Log(match wish {
        ClientRequest::Write(operations) => write(caller, operations),
        ClientRequest::Lock { name, ask: LockRequest::Acquire(demand) } => {
            Entry::Lock { caller, name, ask: LockRequest::Acquire(Demand { asked_ms: at_ms, ..demand }) }
        }
        ClientRequest::Lock { name, ask } => Entry::Lock { caller, name, ask },
        ClientRequest::Guarded { name, token, operations } => {
            Entry::Guarded { caller, name, token, at_ms, operations }
        }
        // An entry that changes nothing: once it is applied here, so is everything before it.
        ClientRequest::Sync => write(caller, Operations::Many(Vec::new())),
        ClientRequest::Close => Entry::Tree(Command::Close { session: caller.session }),
        here => return Way::Here(here),
    })
}

impl<L: Agreed<State = Service>> Frontend<L> {
    /// A client wants its session.
    pub(super) fn greet(&mut self, on: Connection, hello: ConnectRequest, effects: &mut Effects<Self>) {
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
        self.guests.insert(on, Guest { is_waiting: true, ..Guest::default() });
        self.propose(Source::Hello(on), Entry::Tree(command), effects);
    }

    /// A client asks for something.
    pub(super) fn call(&mut self, on: Connection, call: Call, effects: &mut Effects<Self>) {
        let Some(guest) = self.guests.get_mut(&on) else { return };
        if let (Some((session, _)), ClientRequest::Ping) = (guest.session, &call.wish) {
            // A write may wait for a leader, and the client would take its server for dead.
            effects.publish(Notice::Alive(session));
            let reply = Reply { xid: call.xid, zxid: Zxid(self.log.applied()), body: Body::Done };
            return effects.send(on.client, FrontendMessage::Reply(on, reply));
        }
        if guest.queue.len() >= self.queue as usize {
            return self.close(on, effects);
        }
        guest.queue.push_back(call);
        if let Some((session, _)) = guest.session {
            effects.publish(Notice::Alive(session));
        }
        self.serve(on, effects);
    }

    /// Begins what a client has asked, up to its next write.
    pub(super) fn serve(&mut self, on: Connection, effects: &mut Effects<Self>) {
        while let Some(guest) = self.guests.get_mut(&on).filter(|guest| !guest.is_waiting) {
            let Some(caller) = guest.caller() else { return };
            let Some(Call { xid, wish }) = guest.queue.pop_front() else { return };
            match way(caller, self.now_ms, wish) {
                Way::Log(entry) => {
                    guest.is_waiting = true;
                    guest.is_leaving = matches!(entry, Entry::Tree(Command::Close { .. }));
                    guest.acquires = match &entry {
                        Entry::Lock { name, ask: LockRequest::Acquire(_), .. } => Some(name.clone()),
                        _ => None,
                    };
                    self.propose(Source::Call(on, xid), entry, effects);
                }
                Way::Here(wish) => {
                    let body = self.answer(on, wish, effects);
                    let zxid = Zxid(self.log.applied());
                    effects.send(on.client, FrontendMessage::Reply(on, Reply { xid, zxid, body }));
                }
            }
        }
    }

    /// The answer to a request that needs no entry.
    fn answer(&mut self, on: Connection, wish: ClientRequest, effects: &mut Effects<Self>) -> Body {
        match wish {
            ClientRequest::Read { query, watch } => self.read(on, query, watch),
            ClientRequest::Identify(identity) => {
                let guest = self.guests.entry(on).or_default();
                if guest.identities.contains(&identity) {
                    return Body::Done;
                }
                // Each write bears them all.
                if guest.identities.len() >= MOST_IDENTITIES || identity.len() > LONGEST_IDENTITY {
                    return Body::Answer(Answer::Refused(Error::AuthFailed));
                }
                guest.identities.push(identity);
                Body::Done
            }
            ClientRequest::Arm { path, interest } => {
                if self.watch(on, &path, interest) {
                    Body::Done
                } else {
                    full()
                }
            }
            // Every server has the same limits, so what another one has taken fits here.
            ClientRequest::Rearm { watches, .. }
                if self.watches.count(on) + watches.len() > MOST_WATCHES
                    || watches.iter().any(|(path, _)| !self.log.state().tree.has_room_for_name(path)) =>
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
                unreachable!("it goes through the log")
            }
        }
    }

    /// Reads, and arms the watch in the same step, so that no change can fall between the two.
    fn read(&mut self, on: Connection, query: Query, watch: bool) -> Body {
        let own = self.guests.get(&on).and_then(|guest| guest.session).map(|(session, _)| session);
        // The nodes of another session may lie where the client may not look.
        if matches!(query, Query::Ephemerals(session, _) if own != Some(session)) {
            return Body::Answer(Answer::Refused(Error::NoAuth));
        }
        let identities = self.guests.get(&on).map_or_else(Vec::new, |guest| guest.identities.clone());
        let question = ReadRequest { query, identities };
        let answer = self.log.state().query(&question);
        let interest = match (&question.query, &answer) {
            (Query::Exists(_), Answer::Refused(Error::NoNode)) => Some(Interest::Birth),
            (_, Answer::Exists(_) | Answer::Data(..)) => Some(Interest::Data),
            (_, Answer::Children(..)) => Some(Interest::Children),
            _ => None,
        };
        match (watch, interest) {
            (true, Some(interest)) if !self.watch(on, question.query.path(), interest) => full(),
            _ => Body::Answer(answer),
        }
    }

    /// Watches a path, unless the connection has as many watches as it may have. Returns whether it does.
    fn watch(&mut self, on: Connection, path: &str, interest: Interest) -> bool {
        let fits = self.watches.count(on) < MOST_WATCHES && self.log.state().tree.has_room_for_name(path);
        if fits {
            self.watches.arm(on, path, interest);
        }
        fits
    }

    /// A command of this server is settled. Returns the connection that may go on. `None` as output: nobody will ever know what
    /// became of it, and the client learns that by the end of its connection.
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
                    Some(said) => effects.reply(id, said),
                    // An entry of the process bears its own condition, so it may take effect twice.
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
        let guest = self.guests.get_mut(&on)?;
        guest.is_waiting = false;
        let Some(said) = output else {
            self.close(on, effects);
            return None;
        };
        let Some(xid) = xid else { return self.welcome(on, &entry, &said, effects) };
        let (waits, has_it) = (
            said == ServiceOutput::Lock(LockReply::Waits),
            matches!(said, ServiceOutput::Lock(LockReply::Holds(_))),
        );
        let (is_leaving, acquired) = (guest.is_leaving, guest.acquires.take().filter(|_| !has_it));
        let is_owed = std::mem::take(&mut guest.is_owed);
        guest.waits_for_lock |= waits;
        let caller = guest.caller();
        let reply = Reply { xid, zxid: Zxid(index + 1), body: Body::Said(said) };
        effects.send(on.client, FrontendMessage::Reply(on, reply));
        if is_leaving {
            self.close(on, effects);
            return None;
        }
        // The wait may be over already.
        let settled = acquired.zip(caller).and_then(|(name, caller)| {
            let settled = self.log.state().locks.settled(caller.session, &name);
            settled.filter(|_| waits || is_owed)
        });
        if let Some(settled) = settled {
            effects.send(on.client, FrontendMessage::Event(on, Event::Settled(settled)));
        }
        Some(on)
    }

    /// The log has decided whether the client gets its session.
    fn welcome(
        &mut self,
        on: Connection,
        entry: &Entry,
        said: &ServiceOutput,
        effects: &mut Effects<Self>,
    ) -> Option<Connection> {
        let session = match (entry, said) {
            (_, ServiceOutput::Tree(Output::Opened(session))) => Some((*session, 0)),
            (
                Entry::Tree(Command::Attach { session, .. }),
                ServiceOutput::Tree(Output::Attached { connection, .. }),
            ) => Some((*session, *connection)),
            _ => None,
        };
        // This server may be far past that entry, and the session over or taken by a later connection.
        let Some(own) = session.filter(|own| self.log.state().has(*own)) else {
            // A client for which there is no room has no session that could be over.
            let is_refused = matches!(said, ServiceOutput::Tree(Output::Refused(Error::QuotaExceeded)));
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

    /// Ends a connection from this side.
    pub(super) fn close(&mut self, on: Connection, effects: &mut Effects<Self>) {
        if self.guests.contains_key(&on) {
            effects.send(on.client, FrontendMessage::Closed(on));
        }
        self.forget(on);
    }

    /// The connection is gone. What it had under way goes on, and nobody is told.
    pub(super) fn forget(&mut self, on: Connection) {
        let guest = self.guests.remove(&on);
        if let Some((session, _)) = guest.and_then(|guest| guest.session)
            && self.owners.get(&session) == Some(&on)
        {
            self.owners.remove(&session);
        }
        self.watches.forget(on);
    }
}

/// The answer to a client that wants too many watches.
fn full() -> Body {
    Body::Answer(Answer::Refused(Error::QuotaExceeded))
}
