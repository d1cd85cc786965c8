//! Adapts the lock client to the messages of a node.
//!
//! | file | what it holds |
//! |---|---|
//! | `translate.rs` | translates requests and replies between the client and a node |
//! | `lease.rs` | how long a holder may rely on its lock |

pub(super) mod lease;
mod translate;

use super::client::{ConnectRequest, ConnectResponse};
use super::message::Message;
use crate::lock::client::{Client, Config, Lock, Notice, Request, Response, Timer};
use crate::lock::protocol::{self, Call, Event, FrontendMessage, Reply};
use quorate_machine::{Connection, Effect, Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A [`Client`] whose servers are [`Node`](super::Node)s. Both `quorated lock` and the node's model checks
/// run it.
///
/// ```
/// use quorate_core::lock::client::{Config, Lock, Request};
/// use quorate_core::node::{LockClient, Message};
/// use quorate_machine::{Driver, NodeId, Output, RequestId};
///
/// let lock = Lock::Queue { folder: "/jobs".to_owned(), data: Vec::new().into() };
/// let config = Config { servers: vec![NodeId(0)], timeout_ms: 10_000, password: [7; 16], lock };
/// let mut outputs = Vec::new();
/// let mut client = Driver::<LockClient>::start(&config, NodeId(9), &(), &mut outputs);
///
/// client.request(RequestId(0), Request::Acquire, &mut outputs);
/// assert!(outputs.iter().any(|output| matches!(output, Output::Send { message: Message::Connect(..), .. })));
/// ```
///
/// A node supports only ZooKeeper's lock recipe, a queue of sequential ephemeral znodes. Acquiring any lock
/// other than a [`Lock::Queue`] gives [`Notice::Failed`].
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct LockClient {
    client: Client<()>,
    is_native: bool,
    /// The unanswered writes, by connection and xid. They are tracked because the client expects an error
    /// reply in a different form for a write than for a read.
    writes: BTreeSet<(Connection, i32)>,
}

impl Machine for LockClient {
    type Config = Config;
    type Message = Message;
    type Write = ();
    type Durable = ();
    type Request = Request;
    type Response = Response;
    type Notice = Notice;
    type TimerKind = Timer;

    fn recover(config: &Config, id: NodeId, (): &()) -> LockClient {
        let is_native = !matches!(config.lock, Lock::Queue { .. });
        LockClient { client: Client::recover(config, id, &()), is_native, writes: BTreeSet::new() }
    }

    fn handle(&mut self, input: Input<LockClient>, effects: &mut Effects<LockClient>) {
        let input = match input {
            Input::Start => Input::Start,
            Input::Timer(kind) => Input::Timer(kind),
            Input::Request { id, request: Request::Acquire } if self.is_native => {
                effects.reply(id, Response::Noted);
                effects.publish(Notice::Failed);
                return;
            }
            Input::Request { id, request } => Input::Request { id, request },
            Input::Message { from, message } => {
                let Some(message) = self.incoming(message) else { return };
                Input::Message { from, message }
            }
        };

        let mut inner = Effects::default();
        self.client.handle(input, &mut inner);

        for effect in inner.drain() {
            match effect {
                Effect::Send { to, message } => {
                    effects.push(Effect::Send { to, message: self.outgoing(message) })
                }
                Effect::SetTimer(kind) => effects.push(Effect::SetTimer(kind)),
                Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(kind)),
                Effect::Reply { id, response } => effects.push(Effect::Reply { id, response }),
                Effect::Publish(notice) => effects.push(Effect::Publish(notice)),
                Effect::Persist(()) | Effect::Barrier => {}
            }
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl LockClient {
    /// The wrapped lock client, which has the state of the session and of the lock.
    pub fn client(&self) -> &Client<()> {
        &self.client
    }

    /// Translates a message from the lock client into a message for a node.
    fn outgoing(&mut self, message: FrontendMessage<()>) -> Message {
        match message {
            FrontendMessage::Hello(connection, hello) => {
                self.writes.clear();

                let mut request = ConnectRequest::new(hello.session, hello.password, hello.timeout_ms);
                request.seen = self.client.seen();
                Message::Connect(connection, request)
            }
            FrontendMessage::Call(on, Call { xid, request }) => {
                if matches!(request, protocol::ClientRequest::Write(_)) {
                    self.writes.insert((on, xid));
                }
                Message::Call { on, xid, request: translate::request(request) }
            }
            FrontendMessage::Closed(connection) => Message::Closed(connection),
            other => unreachable!("only a server sends {other:?}"),
        }
    }

    /// Translates a message from a node into a message for the lock client; `None` if the lock client has no
    /// equivalent.
    fn incoming(&mut self, message: Message) -> Option<FrontendMessage<()>> {
        Some(match message {
            Message::Connected(connection, ConnectResponse::Open { session, timeout_ms }) => {
                FrontendMessage::Welcome(connection, protocol::ConnectResponse::Open { session, timeout_ms })
            }
            Message::Connected(connection, ConnectResponse::Expired) => {
                FrontendMessage::Welcome(connection, protocol::ConnectResponse::Over)
            }
            Message::Reply { on, xid, zxid, body } => {
                let is_write = self.writes.remove(&(on, xid));
                FrontendMessage::Reply(on, Reply { xid, zxid, body: translate::body(body, is_write)? })
            }
            Message::Event(connection, change) => FrontendMessage::Event(connection, Event::Changed(change)),
            Message::Closed(connection) => FrontendMessage::Closed(connection),
            _ => return None,
        })
    }
}
