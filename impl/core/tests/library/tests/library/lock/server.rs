//! A small server for the lock client. Unlike `Node`, it also has native locks, and its log is in the test's hands.
//!
//! The property tests in `lock_properties` run both kinds of lock against it, with up to five clients, while
//! connections break, servers lag and restart, and sessions expire.

use quorate_core::lock::{
    Answer, Caller, Command, Entry, Error, Operations, Output, ReadRequest, Service, ServiceEvent,
    ServiceOutput, SessionId, Zxid,
    protocol::{Body, Call, ClientRequest, ConnectRequest, ConnectResponse, Event, FrontendMessage, Reply},
    watches::{Interest, Watches, missed},
};
use quorate_machine::{Connection, Replicated};
use std::collections::{BTreeMap, VecDeque};

pub(crate) type Message = FrontendMessage<()>;

/// The bounds of a session timeout. A client must use the negotiated timeout, not the one that it asked for.
const MIN_TIMEOUT_MS: u32 = 250;
const MAX_TIMEOUT_MS: u32 = 1_777;

/// An entry for the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Proposal {
    pub(crate) entry: Entry,
    /// The connection that awaits the entry's output.
    pub(crate) origin: Option<Connection>,
}

/// A server's state for one connection.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Peer {
    /// `None` until the handshake completes.
    caller: Option<Caller>,
    /// The unanswered requests, oldest first. Only the first has been proposed.
    calls: VecDeque<Call>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Server {
    pub(crate) service: Service,
    /// The number of applied entries, which is the zxid of the last one.
    pub(crate) applied: u64,
    pub(crate) watches: Watches,
    peers: BTreeMap<Connection, Peer>,
    /// Messages for clients, which the test takes.
    pub(crate) sent: Vec<Message>,
    /// Entries for the log, which the test takes.
    pub(crate) proposed: Vec<Proposal>,
}

impl Server {
    /// A server that starts from a snapshot.
    pub(crate) fn restored(service: Service, applied: u64) -> Server {
        Server { service, applied, ..Server::default() }
    }

    pub(crate) fn connections(&self) -> impl Iterator<Item = Connection> {
        self.peers.keys().copied()
    }

    /// Handles a client's message.
    pub(crate) fn receive(&mut self, message: Message) {
        match message {
            Message::Hello(on, hello) => self.begin_handshake(on, hello),
            Message::Call(on, call) => self.enqueue(on, call),
            Message::Closed(on) => self.forget(on),
            other => panic!("expected a client's message, got {other:?}"),
        }
    }

    /// Applies the next entry of the log. A client gets the entry's events before its reply.
    pub(crate) fn apply(&mut self, proposal: &Proposal) {
        let mut events = Vec::new();
        let output = self.service.apply_noting(self.applied, &proposal.entry, &mut events);
        self.applied += 1;

        let mut replaced = None;
        for event in events {
            match event {
                ServiceEvent::Node(change, _) => {
                    for on in self.watches.fire(&change) {
                        self.sent.push(Message::Event(on, Event::Changed(change.clone())));
                    }
                }
                ServiceEvent::Settled(outcome) => {
                    if let Some(on) = self.owner(outcome.session) {
                        self.sent.push(Message::Event(on, Event::Settled(outcome)));
                    }
                }
                ServiceEvent::Owned { session, .. } => replaced = self.owner(session),
            }
        }

        if let Some(on) = proposal.origin {
            self.complete(on, &proposal.entry, output);
        }
        // A client that closes its session gets the reply first.
        if let Some(on) = replaced {
            self.close(on);
        }
        if let Some(on) = proposal.origin {
            self.serve(on);
        }
    }

    /// Closes a connection. Its proposal may still be committed.
    pub(crate) fn close(&mut self, on: Connection) {
        self.sent.push(Message::Closed(on));
        self.forget(on);
    }

    fn forget(&mut self, on: Connection) {
        self.peers.remove(&on);
        self.watches.forget(on);
    }

    fn owner(&self, session: SessionId) -> Option<Connection> {
        let owns = |peer: &Peer| peer.caller.as_ref().is_some_and(|caller| caller.session == session);
        self.peers.iter().find(|(_, peer)| owns(peer)).map(|(on, _)| *on)
    }

    /// A session also moves through the log, so that its new server has applied all that the client has seen.
    fn begin_handshake(&mut self, on: Connection, hello: ConnectRequest) {
        let ConnectRequest { session, password, timeout_ms } = hello;
        let command = match session {
            Some(session) => Command::Attach { session, password },
            None => Command::Open { timeout_ms: timeout_ms.clamp(MIN_TIMEOUT_MS, MAX_TIMEOUT_MS), password },
        };
        self.peers.insert(on, Peer::default());
        self.proposed.push(Proposal { entry: Entry::Tree(command), origin: Some(on) });
    }

    fn finish_handshake(&mut self, on: Connection, entry: &Entry, output: &ServiceOutput) {
        let (session, connection) = match (entry, output) {
            (_, ServiceOutput::Tree(Output::Opened(session))) => (*session, 0),
            (
                Entry::Tree(Command::Attach { session, .. }),
                ServiceOutput::Tree(Output::Attached { connection, .. }),
            ) => (*session, *connection),
            // The client never had a session, so none has ended.
            (_, ServiceOutput::Tree(Output::Refused(Error::QuotaExceeded))) => return self.close(on),
            _ => {
                self.sent.push(Message::Welcome(on, ConnectResponse::Over));
                return self.close(on);
            }
        };

        let timeout_ms = self.service.tree.session(session).expect("the session is open").timeout_ms;
        let caller = Caller { session, connection, identities: Vec::new() };
        self.peers.insert(on, Peer { caller: Some(caller), calls: VecDeque::new() });
        self.sent.push(Message::Welcome(on, ConnectResponse::Open { session, timeout_ms }));
    }

    fn enqueue(&mut self, on: Connection, call: Call) {
        let Some(peer) = self.peers.get_mut(&on) else { return };
        // A ping does not wait behind a write.
        if call.request == ClientRequest::Ping {
            return self.reply(on, call.xid, Body::Done);
        }

        peer.calls.push_back(call);
        if peer.calls.len() == 1 {
            self.serve(on);
        }
    }

    /// Answers the handshake or the request that proposed `entry`, if its connection is still open here.
    fn complete(&mut self, on: Connection, entry: &Entry, output: ServiceOutput) {
        let Some(peer) = self.peers.get_mut(&on) else { return };
        match peer.calls.pop_front() {
            Some(call) => self.reply(on, call.xid, Body::Said(output)),
            None => self.finish_handshake(on, entry, &output),
        }
    }

    /// Answers a connection's reads, and proposes the write that follows them.
    fn serve(&mut self, on: Connection) {
        while let Some(Peer { caller: Some(caller), calls }) = self.peers.get_mut(&on)
            && let Some(Call { xid, request }) = calls.front().cloned()
        {
            if let Some(entry) = entry(caller.clone(), request.clone()) {
                return self.proposed.push(Proposal { entry, origin: Some(on) });
            }
            calls.pop_front();
            let body = self.answer(on, request);
            self.reply(on, xid, body);
        }
    }

    fn answer(&mut self, on: Connection, request: ClientRequest) -> Body {
        match request {
            ClientRequest::Read { query, watch } => {
                let request = ReadRequest { query, identities: Vec::new() };
                let answer = self.service.query(&request);
                if watch && matches!(answer, Answer::Data(..)) {
                    self.watches.arm(on, request.query.path(), Interest::Data);
                }
                Body::Answer(answer)
            }
            ClientRequest::Rearm { seen, watches } => {
                for (path, interest) in watches {
                    let changes = missed(&self.service.tree, &path, interest, seen);
                    if changes.is_empty() {
                        self.watches.arm(on, &path, interest);
                    }
                    for change in changes {
                        self.sent.push(Message::Event(on, Event::Changed(change)));
                    }
                }
                Body::Done
            }
            other => unreachable!("{other:?} goes through the log"),
        }
    }

    fn reply(&mut self, on: Connection, xid: i32, body: Body) {
        self.sent.push(Message::Reply(on, Reply { xid, zxid: Zxid(self.applied), body }));
    }
}

/// The entry for a request; `None` if a server answers it from its own state.
fn entry(caller: Caller, request: ClientRequest) -> Option<Entry> {
    let write = |caller, operations| Entry::Tree(Command::Write { caller, at_ms: 0, operations });
    Some(match request {
        ClientRequest::Write(operations) => write(caller, operations),
        ClientRequest::Sync => write(caller, Operations::Many(Vec::new())),
        ClientRequest::Lock { name, request } => Entry::Lock { caller, name, request },
        ClientRequest::Guarded { name, token, operations } => {
            Entry::Guarded { caller, name, token, at_ms: 0, operations }
        }
        ClientRequest::Close => Entry::Tree(Command::Close { session: caller.session }),
        ClientRequest::Read { .. } | ClientRequest::Rearm { .. } | ClientRequest::Ping => return None,
    })
}
