//! A client that never waits for a reply. It follows its script, or the requests of a random run.

pub(crate) mod call;
mod label;
pub mod locker;
pub mod planted;
pub mod principal;
pub mod tree_action;

use crate::operator::Change;
use call::Call;
pub(crate) use locker::PING;
use locker::{LockAction, LockEvent, Locker};
use quorate_core::lock::{self, Data, Lifetime, Permissions, SessionId, Zxid};
use quorate_core::node::{
    AclEntry, CatalogRequest, ClientRequest, ConnectRequest, ConnectResponse, MembershipRequest, Message,
    Operation, Read,
};
use quorate_machine::{Connection, Effects, Input, Labelled, Machine, NodeId};
use serde::{Deserialize, Serialize};
use tree_action::TreeAction;

/// The node whose data all clients write and read.
pub(crate) const REGISTER: &str = "/";

/// One message of a client.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// Opens a connection to this server, and resumes its session there if it has one.
    Connect(NodeId),
    /// Writes the register.
    Write,
    /// Writes the register and creates an ephemeral node, in one multi.
    Create,
    /// Reads the register.
    Read,
    /// Reads the register and watches it.
    Watch,
    /// Asks for a sync.
    Sync,
    /// Keeps its session alive.
    Ping,
    /// Ends its session.
    Close,
    /// Asks this server for a change of the membership, on a new connection.
    Change(NodeId, Change),
    /// Sends this server a request for the catalog, with a number that the client uses once.
    Catalog(NodeId, u16, Call),
    /// Changes, reads or watches another node than the register.
    Tree(TreeAction),
    /// A step of a client that takes the lock.
    Lock(LockAction),
    /// Like `Connect`, from a known address and after having seen this zxid. The flag accepts a read-only connection.
    Open(NodeId, Zxid, bool),
    /// Leaves its connection, and asks this server for the list of members.
    ListMembers(NodeId),
}

/// The name of a write, which it stores in the register.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(crate) struct WriteId {
    pub(crate) on: Connection,
    pub(crate) xid: i32,
}

impl WriteId {
    fn encode(self) -> Data {
        let Connection { client, number } = self.on;
        format!("{client} {number} {}", self.xid).into_bytes().into()
    }

    pub(crate) fn decode(data: &[u8]) -> Option<WriteId> {
        let mut parts = str::from_utf8(data).ok()?.split(' ');
        let on =
            Connection { client: NodeId(parts.next()?.parse().ok()?), number: parts.next()?.parse().ok()? };
        Some(WriteId { on, xid: parts.next()?.parse().ok()? })
    }
}

/// A client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Client {
    /// Its newest connection.
    on: Connection,
    /// The server of that connection, until it is closed.
    pub server: Option<NodeId>,
    pub(crate) session: Option<SessionId>,
    timeout_ms: u32,
    last_xid: i32,
    /// The messages that it sends at its start. Each arrives at a moment of its own.
    pub script: Vec<Action>,
    /// The request for the catalog that it sends at its start, with its receiver.
    #[serde(skip)]
    call: Option<(NodeId, CatalogRequest)>,
    /// The application that acts in place of this client, if it takes the lock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub locker: Option<Box<Locker>>,
}

impl Client {
    pub fn new(id: NodeId, timeout_ms: u32) -> Client {
        let on = Connection { client: id, number: 0 };
        Client {
            on,
            server: None,
            session: None,
            timeout_ms,
            last_xid: 0,
            script: Vec::new(),
            call: None,
            locker: None,
        }
    }

    /// A client of the catalog.
    pub(crate) fn calling(id: NodeId, call: (NodeId, CatalogRequest)) -> Client {
        Client { call: Some(call), ..Client::new(id, 0) }
    }

    /// A client that takes the lock.
    pub fn locking(id: NodeId, locker: Locker) -> Client {
        Client { locker: Some(Box::new(locker)), ..Client::new(id, 0) }
    }

    /// The message for an action, with its receiver; `None` without a connection.
    pub fn act(&mut self, action: Action) -> Option<(NodeId, Message)> {
        let xid = if action == Action::Ping { PING } else { self.last_xid + 1 };
        let set = Operation::set(REGISTER.to_owned(), Some(WriteId { on: self.on, xid }.encode()), None);
        let request = match action {
            Action::Connect(server) | Action::Open(server, ..) => {
                self.on = self.on.next();
                self.server = Some(server);

                let mut request =
                    ConnectRequest::new(self.session, lock::Password::default(), self.timeout_ms);
                if let Action::Open(_, seen, read_only) = action {
                    request.seen = seen;
                    request.read_only = read_only;
                    request.ip = Some(principal::IPV4);
                    request.ipv6 = Some(Box::new(principal::IPV6));
                }
                return Some((server, Message::Connect(self.on, request)));
            }
            Action::Change(server, change) => {
                self.on = self.on.next();
                return Some((server, Message::MembershipCall(self.on, change.request().into())));
            }
            Action::ListMembers(server) => {
                self.on = self.on.next();
                self.server = None;
                return Some((server, Message::MembershipCall(self.on, MembershipRequest::List.into())));
            }
            Action::Catalog(server, number, call) => {
                let message = call.message(self.on.client, number, server);
                // The numbers of a client's connections must rise, also if it asks for a change next.
                self.on = self.on.max(message.connection()?);
                return Some((server, message));
            }
            Action::Write => ClientRequest::Write(set),
            Action::Create => {
                let acl = [AclEntry::new(Permissions::ALL, "world", "anyone")];
                let create = Operation::create("/e".to_owned(), None, &acl, Lifetime::Ephemeral, true);
                ClientRequest::Multi(vec![set, create])
            }
            Action::Read | Action::Watch => ClientRequest::Read {
                read: Read::Data,
                path: REGISTER.to_owned(),
                watch: action == Action::Watch,
            },
            Action::Tree(action) => action.request(),
            Action::Lock(_) => return None,
            Action::Sync => ClientRequest::Sync,
            Action::Ping => ClientRequest::Ping,
            Action::Close => ClientRequest::Close,
        };
        self.last_xid = self.last_xid.max(xid);
        Some((self.server?, Message::Call { on: self.on, xid, request }))
    }

    pub fn receive(&mut self, message: &Message) {
        match message {
            _ if message.connection() != Some(self.on) => {}
            Message::Connected(_, ConnectResponse::Open { session, .. }) => self.session = Some(*session),
            Message::Connected(_, ConnectResponse::ReadOnly { .. }) => {}
            Message::Connected(..) => self.session = None,
            Message::Closed(_) => self.server = None,
            _ => {}
        }
    }
}

impl Machine for Client {
    /// The clients as a scope begins.
    type Config = Vec<Client>;
    type Message = Message;
    type Write = ();
    type Durable = ();
    type Request = Action;
    type Response = ();
    type Notice = LockEvent;
    type TimerKind = ();

    fn recover(clients: &Vec<Client>, id: NodeId, (): &()) -> Client {
        clients.iter().find(|client| client.on.client == id).expect("every client is prepared").clone()
    }

    fn handle(&mut self, input: Input<Client>, effects: &mut Effects<Client>) {
        if let Some(locker) = &mut self.locker {
            match input {
                Input::Request { request: Action::Lock(action), .. } => locker.act(action),
                Input::Message { from, message } => locker.receive(from, message),
                _ => {}
            }
            locker.flush(effects);
            self.server = locker.server();
            return;
        }

        if let Some((server, request)) = self.call.take() {
            effects.send(server, Message::CatalogCall(self.on, request.into()));
        }
        let actions = match input {
            Input::Start => std::mem::take(&mut self.script),
            Input::Request { request, .. } => vec![request],
            Input::Message { message, .. } => return self.receive(&message),
            Input::Timer(()) => return,
        };
        for (server, message) in actions.into_iter().filter_map(|action| self.act(action)) {
            effects.send(server, message);
        }
    }

    fn persist((): &mut (), (): &()) {}

    fn trace_label(item: Labelled<'_, Client>, name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
        label::of(item, name_of)
    }

    /// A client has the number by which states and reasons refer to it.
    fn trace_name(_: &Vec<Client>, id: NodeId) -> Option<String> {
        Some(format!("client {id}"))
    }
}
