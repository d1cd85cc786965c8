//! An application that caches a node: it reads the node and watches it.

use super::{Application, ClientEvent, FOLDER, Task, Timer};
use quorate_core::lock::{
    Answer, Error, Query, SessionId, Zxid,
    frontend::{Body, Call, ClientRequest, ConnectRequest, ConnectResponse, Event, FrontendMessage, Reply},
    watches::Interest,
};
use quorate_machine::{Connection, Effects, Input, NodeId, Plain};
use serde::{Deserialize, Serialize};

/// An application that reads a node, and reads it again whenever its watch fires.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Reader {
    servers: Vec<NodeId>,
    on: Connection,
    session: Option<SessionId>,
    /// The zxid of the cached data, or [`ABSENT`]. `None` while the node has to be read.
    known: Option<Zxid>,
    /// The highest zxid in any reply so far.
    seen: Zxid,
    /// Whether the reader saw a change in a reply before it received the watch event for that change.
    is_fooled: bool,
    /// Whether the session has ended.
    is_over: bool,
}

/// A sentinel zxid, which means that the node does not exist.
pub const ABSENT: Zxid = Zxid(0);

/// The xid of a read with a watch.
const WATCHING: i32 = 1;
/// The xid of the read that follows a `sync` and sets no watch.
pub const LOOKING: i32 = 2;

impl Reader {
    #[inline]
    pub(super) fn new(task: &Task, client: NodeId) -> Self {
        Reader {
            servers: task.servers.clone(),
            on: Connection { client, number: 0 },
            session: None,
            known: None,
            seen: Zxid(0),
            is_fooled: false,
            is_over: false,
        }
    }

    /// The zxid of the cached data, or [`ABSENT`]. `None` while the node has to be read.
    #[inline]
    pub fn known(&self) -> Option<Zxid> {
        self.known
    }

    /// Whether the reader saw a change in a reply before it received the watch event for that change.
    #[inline]
    pub fn is_fooled(&self) -> bool {
        self.is_fooled
    }

    /// Whether the session has ended.
    #[inline]
    pub fn is_over(&self) -> bool {
        self.is_over
    }

    /// The highest zxid in any reply so far.
    #[inline]
    pub(crate) fn seen(&self) -> Zxid {
        self.seen
    }

    pub(super) fn handle<M: Plain + Ord>(
        &mut self,
        input: Input<Application<M>>,
        effects: &mut Effects<Application<M>>,
    ) {
        match input {
            Input::Start | Input::Timer(Timer::Client(_)) => self.connect(effects),
            Input::Timer(Timer::Look) => {
                // The `sync` and the read are pipelined, so the server must hold back the read until the
                // `sync` is done.
                self.call(0, ClientRequest::Sync, effects);
                let query = Query::Exists(FOLDER.to_owned());
                self.call(LOOKING, ClientRequest::Read { query, watch: false }, effects);
            }
            Input::Message { message, .. } if message.connection() == Some(self.on) => match message {
                FrontendMessage::Welcome(_, ConnectResponse::Open { session, .. }) => {
                    self.begin(session, effects)
                }
                FrontendMessage::Welcome(_, ConnectResponse::Over) => {
                    (self.on, self.is_over) = (self.on.next(), true)
                }
                FrontendMessage::Reply(_, reply) => self.hear(reply, effects),
                FrontendMessage::Event(_, Event::Changed(_)) => self.read(effects),
                FrontendMessage::Closed(_) => {
                    effects.cancel_timer(Timer::Look);
                    self.on = self.on.next();
                    self.connect(effects);
                }
                _ => {}
            },
            _ => {}
        }
    }

    #[inline]
    fn server(&self) -> NodeId {
        self.servers[self.on.number as usize % self.servers.len()]
    }

    fn connect<M: Plain + Ord>(&self, effects: &mut Effects<Application<M>>) {
        let hello = ConnectRequest { session: self.session, password: [0; 16], timeout_ms: 1 };
        effects.send(self.server(), FrontendMessage::Hello(self.on, hello));
    }

    fn call<M: Plain + Ord>(&self, xid: i32, request: ClientRequest, effects: &mut Effects<Application<M>>) {
        effects.send(self.server(), FrontendMessage::Call(self.on, Call { xid, wish: request }));
    }

    fn begin<M: Plain + Ord>(&mut self, session: SessionId, effects: &mut Effects<Application<M>>) {
        self.session = Some(session);
        if self.known.is_none() {
            return self.read(effects);
        }
        let interest = if self.known == Some(ABSENT) { Interest::Birth } else { Interest::Data };
        let watches = vec![(FOLDER.to_owned(), interest)];
        self.call(0, ClientRequest::Rearm { seen: self.seen, watches }, effects);
        effects.set_timer(Timer::Look);
    }

    fn read<M: Plain + Ord>(&mut self, effects: &mut Effects<Application<M>>) {
        self.known = None;
        effects.cancel_timer(Timer::Look);
        self.call(
            WATCHING,
            ClientRequest::Read { query: Query::Exists(FOLDER.to_owned()), watch: true },
            effects,
        );
    }

    fn hear<M: Plain + Ord>(
        &mut self,
        Reply { xid, zxid, body }: Reply,
        effects: &mut Effects<Application<M>>,
    ) {
        self.seen = self.seen.max(zxid);
        let changed = match body {
            Body::Answer(Answer::Exists(stat)) => stat.changed,
            Body::Answer(Answer::Refused(Error::NoNode)) => ABSENT,
            _ => return,
        };
        match xid {
            WATCHING => {
                self.known = Some(changed);
                effects.publish(ClientEvent::Read(changed));
                effects.set_timer(Timer::Look);
            }
            _ => self.is_fooled |= self.known.is_some_and(|known| known != changed),
        }
    }
}
