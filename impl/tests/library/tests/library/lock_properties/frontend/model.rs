//! The reference model of one front end. It predicts every message to each connection, and every proposal.

use super::watches::{Watches, fire, is_persistent, missed};
use crate::lock_properties::cluster::{History, Id, Message, Sent};
use quorate_core::lock::{
    Answer, Caller, Change, Command, Demand, Entry, Error, LockReply, LockRequest, Operations, Output,
    Permissions, Query, ServiceEvent, ServiceOutput, SessionId, WaitOutcome, Zxid,
    frontend::{Body, Call, ClientRequest, Config, ConnectRequest, ConnectResponse, Event, Reply},
    watches::Interest,
};
use quorate_core_tests::lock::judge::error;
use quorate_core_tests::lock::model::{Model, allows};
use quorate_machine::{Connection, RequestId};
use std::collections::{BTreeMap, VecDeque};

#[derive(Default)]
pub(super) struct Link {
    /// The session, and the number of this connection in it.
    pub(super) session: Option<(SessionId, u32)>,
    /// Whether a later connection to the same server has taken over the session.
    pub(super) is_replaced: bool,
    identities: Vec<String>,
    pub(super) watches: Watches,
    calls: VecDeque<Call>,
    /// The connection's one entry in flight.
    in_flight: Option<Entry>,
    has_waited: bool,
    /// Whether the end of a wait is held back until the reply to an acquire of the same lock.
    is_owed: bool,
}

impl Link {
    fn is_closing(&self) -> bool {
        matches!(self.in_flight, Some(Entry::Tree(Command::Close { .. })))
    }

    fn owns(&self, session: SessionId) -> bool {
        !self.is_replaced && self.session.is_some_and(|(own, _)| own == session)
    }
}

#[derive(Clone, Copy)]
enum Origin {
    Host(RequestId),
    Handshake(Connection),
    Call(Connection, i32),
}

/// An entry in flight. Its id is known once the real server has proposed it.
pub(super) struct Flight {
    pub(super) id: Option<Id>,
    pub(super) entry: Entry,
    origin: Origin,
}

pub(super) struct Server {
    config: Config<()>,
    pub(super) now_ms: u64,
    /// The zxid of the last applied entry.
    pub(super) applied: usize,
    pub(super) links: BTreeMap<Connection, Link>,
    pub(super) flights: Vec<Flight>,
    /// What the real server must send, apart from proposals.
    pub(super) expected: Sent,
}

fn refusal(error: Error) -> Body {
    Body::Answer(Answer::Refused(error))
}

fn is_current(state: &Model, (session, number): (SessionId, u32)) -> bool {
    state.sessions.get(&session).is_some_and(|open| open.connection == number)
}

// Inputs from clients and from the host.
impl Server {
    pub(super) fn new(config: Config<()>) -> Server {
        Server {
            config,
            now_ms: 0,
            applied: 0,
            links: BTreeMap::new(),
            flights: Vec::new(),
            expected: Sent::default(),
        }
    }

    pub(super) fn hello(&mut self, on: Connection, hello: ConnectRequest) {
        let pending =
            self.flights.iter().filter(|flight| matches!(flight.origin, Origin::Handshake(_))).count();
        if self.links.contains_key(&on) || pending >= self.config.greetings as usize {
            return self.close(on);
        }
        let ConnectRequest { session, password, timeout_ms } = hello;
        let timeout_ms = timeout_ms.clamp(self.config.timeouts_ms.0, self.config.timeouts_ms.1);
        let command = session
            .map_or(Command::Open { timeout_ms, password }, |session| Command::Attach { session, password });
        self.links.insert(on, Link { in_flight: Some(Entry::Tree(command.clone())), ..Link::default() });
        self.flights.push(Flight { id: None, entry: Entry::Tree(command), origin: Origin::Handshake(on) });
    }

    pub(super) fn call(&mut self, history: &History, on: Connection, call: Call) {
        let Some(link) = self.links.get_mut(&on) else { return };
        let session = link.session.map(|(session, _)| session);
        if session.is_some() && call.wish == ClientRequest::Ping {
            self.reply(on, call.xid, self.applied, Body::Done);
        } else if link.calls.len() < self.config.queue as usize {
            link.calls.push_back(call);
            self.serve(history, on);
        } else {
            return self.close(on);
        }
        self.expected.heartbeats.extend(session);
    }

    pub(super) fn propose(&mut self, id: RequestId, entry: Entry) {
        self.flights.push(Flight { id: None, entry, origin: Origin::Host(id) });
    }

    /// Starts a connection's requests in order, until one of them needs the log.
    fn serve(&mut self, history: &History, on: Connection) {
        while let Some(link) = self.links.get_mut(&on).filter(|link| link.in_flight.is_none())
            && let Some((session, connection)) = link.session
            && let Some(Call { xid, wish }) = link.calls.pop_front()
        {
            let (caller, at_ms) =
                (Caller { session, connection, identities: link.identities.clone() }, self.now_ms);
            let entry = match wish {
                ClientRequest::Write(operations) => Entry::Tree(Command::Write { caller, at_ms, operations }),
                ClientRequest::Sync => {
                    Entry::Tree(Command::Write { caller, at_ms, operations: Operations::Many(Vec::new()) })
                }
                ClientRequest::Lock { name, ask: LockRequest::Acquire(demand) } => Entry::Lock {
                    caller,
                    name,
                    ask: LockRequest::Acquire(Demand { asked_ms: at_ms, ..demand }),
                },
                ClientRequest::Lock { name, ask } => Entry::Lock { caller, name, ask },
                ClientRequest::Guarded { name, token, operations } => {
                    Entry::Guarded { caller, name, token, at_ms, operations }
                }
                ClientRequest::Close => Entry::Tree(Command::Close { session }),
                local => {
                    let (changes, body) = answer(link, history, self.applied, local);
                    self.changed(on, changes);
                    self.reply(on, xid, self.applied, body);
                    continue;
                }
            };
            link.in_flight = Some(entry.clone());
            self.flights.push(Flight { id: None, entry, origin: Origin::Call(on, xid) });
        }
    }

    fn reply(&mut self, on: Connection, xid: i32, zxid: usize, body: Body) {
        self.expected.messages.push(Message::Reply(on, Reply { xid, zxid: Zxid(zxid as u64), body }));
    }

    fn changed(&mut self, on: Connection, changes: Vec<Change>) {
        self.expected
            .messages
            .extend(changes.into_iter().map(|change| Message::Event(on, Event::Changed(change))));
    }

    fn close(&mut self, on: Connection) {
        self.links.remove(&on);
        self.expected.messages.push(Message::Closed(on));
    }
}

/// Answers a request from the state at the zxid `applied`. The changes are sent before the reply.
fn answer(link: &mut Link, history: &History, applied: usize, request: ClientRequest) -> (Vec<Change>, Body) {
    let (state, mut changes) = (&history.states[applied], Vec::new());
    let is_too_long = |path: &str| path.len() > state.limits.path_bytes as usize;
    let body = match request {
        ClientRequest::Read { query: Query::Ephemerals(session, _), .. } if !link.owns(session) => {
            refusal(Error::NoAuth)
        }
        ClientRequest::Read { query, watch } => {
            let answer = state.read(&query, &link.identities);
            let interest = match answer {
                Answer::Exists(_) | Answer::Data(..) => Some(Interest::Data),
                Answer::Children(..) => Some(Interest::Children),
                Answer::Refused(_) if matches!(query, Query::Exists(_)) => Some(Interest::Birth),
                Answer::Refused(_) | Answer::Acl(..) | Answer::Paths(_) => None,
            };
            match interest.filter(|_| watch) {
                Some(_) if is_too_long(query.path()) => refusal(Error::QuotaExceeded),
                interest => {
                    link.watches.extend(interest.map(|interest| (query.path().to_owned(), interest)));
                    Body::Answer(answer)
                }
            }
        }
        ClientRequest::Identify(identity) if link.identities.contains(&identity) => Body::Done,
        ClientRequest::Identify(identity) if identity.len() > 1_024 || link.identities.len() == 64 => {
            refusal(Error::AuthFailed)
        }
        ClientRequest::Identify(identity) => {
            link.identities.push(identity);
            Body::Done
        }
        ClientRequest::Arm { path, .. } if is_too_long(&path) => refusal(Error::QuotaExceeded),
        ClientRequest::Arm { path, interest } => {
            link.watches.insert((path, interest));
            Body::Done
        }
        ClientRequest::Rearm { watches, .. } if watches.iter().any(|(path, _)| is_too_long(path)) => {
            refusal(Error::QuotaExceeded)
        }
        ClientRequest::Rearm { seen, watches } => {
            for watch in watches {
                let missed = missed(history, seen.0 as usize + 1..=applied, &watch, &link.identities);
                if missed.is_empty() || is_persistent(watch.1) {
                    link.watches.insert(watch);
                }
                changes.extend(missed);
            }
            Body::Done
        }
        ClientRequest::Disarm { path, interest } => match link.watches.remove(&(path, interest)) {
            true => Body::Done,
            false => Body::NoWatch,
        },
        ClientRequest::Ping => Body::Done,
        other => unreachable!("{other:?} goes through the log"),
    };
    (changes, body)
}

// Inputs from the log.
impl Server {
    /// Applies the entries up to the zxid `to`, or installs a snapshot of the whole log. Events come before all replies.
    pub(super) fn advance(&mut self, history: &History, to: Option<usize>, answered: &[(Id, usize)]) {
        let since = std::mem::replace(&mut self.applied, to.unwrap_or(history.entries.len()));
        for on in self.links.keys().copied().collect::<Vec<_>>() {
            match to {
                Some(to) => (since + 1..=to)
                    .flat_map(|zxid| &history.states[zxid].events)
                    .for_each(|event| self.notify(on, event)),
                None => self.catch_up(history, on, since),
            }
        }
        for &(id, index) in answered {
            let (Flight { entry, origin, .. }, output) = (self.land(id), history.entries[index].1.clone());
            let state = &history.states[self.applied];
            match origin {
                Origin::Host(id) => self.expected.responses.push((id, output)),
                Origin::Handshake(on) => self.welcome(state, on, &entry, &output),
                Origin::Call(on, xid) => self.complete(state, (on, xid), index + 1, output),
            }
        }
        for on in self.links.keys().copied().collect::<Vec<_>>() {
            self.serve(history, on);
        }
    }

    /// The outcome of a proposal will never be known. The host's entry is proposed again, and a client is disconnected.
    pub(super) fn refuse(&mut self, id: Id) {
        let flight = self.land(id);
        match flight.origin {
            Origin::Host(id) => self.propose(id, flight.entry),
            Origin::Handshake(on) | Origin::Call(on, _) if self.links.contains_key(&on) => self.close(on),
            Origin::Handshake(_) | Origin::Call(..) => {}
        }
    }

    fn land(&mut self, id: Id) -> Flight {
        let at = self.flights.iter().position(|flight| flight.id == Some(id));
        self.flights.remove(at.expect("an outcome belongs to an entry in flight"))
    }

    fn notify(&mut self, on: Connection, event: &ServiceEvent) {
        let Some(link) = self.links.get_mut(&on) else { return };
        match event {
            ServiceEvent::Node(change, acl) => {
                if fire(&mut link.watches, change) && allows(acl, &link.identities, Permissions::READ) {
                    self.changed(on, vec![change.clone()]);
                }
            }
            ServiceEvent::Settled(outcome) if link.owns(outcome.session) => match &link.in_flight {
                Some(Entry::Lock { name, ask: LockRequest::Acquire(_), .. }) if *name == outcome.name => {
                    link.is_owed = true
                }
                _ => self.expected.messages.push(Message::Event(on, Event::Settled(outcome.clone()))),
            },
            ServiceEvent::Owned { session, .. } if link.owns(*session) && !link.is_closing() => {
                self.close(on)
            }
            ServiceEvent::Settled(_) | ServiceEvent::Owned { .. } => {}
        }
    }

    /// Makes up for the entries that a snapshot skipped. Grants, and changes in a subtree, cannot be reconstructed.
    fn catch_up(&mut self, history: &History, on: Connection, since: usize) {
        let Some(link) = self.links.get_mut(&on).filter(|link| !link.is_closing()) else { return };
        let is_stale = link.session.is_some_and(|own| !is_current(&history.states[self.applied], own));
        if is_stale
            || link.has_waited
            || link.watches.iter().any(|(_, interest)| *interest == Interest::Below)
        {
            return self.close(on);
        }
        let mut changes = Vec::new();
        link.watches.retain(|watch| {
            let missed = missed(history, since + 1..=self.applied, watch, &link.identities);
            changes.extend_from_slice(&missed);
            missed.is_empty() || is_persistent(watch.1)
        });
        self.changed(on, changes);
    }

    fn welcome(&mut self, state: &Model, on: Connection, entry: &Entry, output: &ServiceOutput) {
        if !self.links.contains_key(&on) {
            return;
        }
        let own = match (entry, output) {
            (_, &ServiceOutput::Tree(Output::Opened(session))) => Some((session, 0)),
            (
                &Entry::Tree(Command::Attach { session, .. }),
                &ServiceOutput::Tree(Output::Attached { connection, .. }),
            ) => Some((session, connection)),
            _ => None,
        };
        match own {
            Some(own @ (session, _)) if is_current(state, own) => {
                for (other, link) in &mut self.links {
                    link.is_replaced |= link.owns(session);
                    if *other == on {
                        (link.session, link.in_flight) = (Some(own), None);
                    }
                }
                let timeout_ms = state.sessions[&session].timeout_ms;
                return self
                    .expected
                    .messages
                    .push(Message::Welcome(on, ConnectResponse::Open { session, timeout_ms }));
            }
            // `Over` says that a session has ended. This one has only moved on, or never began.
            Some((session, _)) if state.sessions.contains_key(&session) => {}
            None if error(output) == Some(Error::QuotaExceeded) => {}
            Some(_) | None => self.expected.messages.push(Message::Welcome(on, ConnectResponse::Over)),
        }
        self.close(on);
    }

    /// Replies to a request that went through the log. If its wait for a lock has ended meanwhile, that event follows.
    fn complete(&mut self, state: &Model, (on, xid): (Connection, i32), zxid: usize, output: ServiceOutput) {
        let Some(link) = self.links.get_mut(&on) else { return };
        let waits = output == ServiceOutput::Lock(LockReply::Waits);
        let is_owed =
            std::mem::take(&mut link.is_owed) && !matches!(output, ServiceOutput::Lock(LockReply::Holds(_)));
        link.has_waited |= waits;
        let entry = link.in_flight.take();
        self.reply(on, xid, zxid, Body::Said(output));
        match entry {
            Some(Entry::Tree(Command::Close { .. })) => self.close(on),
            Some(Entry::Lock { caller: Caller { session, .. }, name, ask: LockRequest::Acquire(_) })
                if (waits || is_owed) && state.status(session, &name) != LockReply::Waits =>
            {
                let outcome = WaitOutcome { session, token: state.token(session, &name), name };
                self.expected.messages.push(Message::Event(on, Event::Settled(outcome)));
            }
            _ => {}
        }
    }
}
