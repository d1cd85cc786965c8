//! The engine as the other tasks see it.

use super::health::Health;
use super::status::Status;
use super::vitals::VitalsExchange;
use crate::cluster::peers::{Links, PeerStatus};
use quorate_core::node::{
    CatalogReply, CatalogRequest, ClientRequest, MembershipReply, MembershipRequest, Message, Node, Progress,
    State,
};
use quorate_machine::{Connection, NodeId};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::mpsc::{self, UnboundedReceiver, UnboundedSender};
use tokio::sync::oneshot;
use tokio::time::Instant;

/// Clients have the node ids from here on, which no member has.
const FIRST_CLIENT: u16 = 0x8000;

pub(crate) enum Command {
    Open(Connection, UnboundedSender<Message>),
    /// A message of a client, and the time at which it was handed over.
    Client(Message, Instant),
    /// A request with a connection of its own, and where its reply goes.
    Call(Connection, Message, Option<oneshot::Sender<Message>>),
    /// Nobody waits for that reply any more.
    Cancel(Connection),
    Inspect(Box<dyn FnOnce(&Node) + Send>),
    Stop,
}

/// Cancels a request when it is dropped.
struct CancelOnDrop<'h> {
    handle: &'h Handle,
    connection: Connection,
}

impl Drop for CancelOnDrop<'_> {
    fn drop(&mut self) {
        self.handle.command(Command::Cancel(self.connection));
    }
}

/// Reaches the engine from any task. No method blocks.
#[derive(Clone)]
pub(crate) struct Handle {
    commands: UnboundedSender<Command>,
    shared: Arc<Shared>,
}

struct Shared {
    connections: AtomicU64,
    status: Mutex<Status>,
    vitals: Mutex<VitalsExchange>,
    /// `None` on an application host.
    links: Option<Links>,
}

impl Handle {
    pub(super) fn new(links: Links) -> (Handle, UnboundedReceiver<Command>) {
        Handle::with_links(Some(links))
    }

    /// A handle for a host's agent, which takes only the requests for the catalog.
    pub(crate) fn without_cluster() -> (Handle, UnboundedReceiver<Command>) {
        Handle::with_links(None)
    }

    fn with_links(links: Option<Links>) -> (Handle, UnboundedReceiver<Command>) {
        let (commands, receiver) = mpsc::unbounded_channel();
        let shared = Shared {
            connections: AtomicU64::new(0),
            status: Mutex::default(),
            vitals: Mutex::default(),
            links,
        };
        (Handle { commands, shared: Arc::new(shared) }, receiver)
    }

    /// Registers a client connection. The receiver yields the node's messages for it, and ends after [`Message::Closed`] in either
    /// direction, or when the engine stops. The caller must send [`Message::Closed`] when the socket ends.
    pub(crate) fn open(&self) -> (Connection, UnboundedReceiver<Message>) {
        let connection = self.new_connection();
        let (sender, receiver) = mpsc::unbounded_channel();
        self.command(Command::Open(connection, sender));
        (connection, receiver)
    }

    /// A connection id that has not been used yet. The high bits of the counter go into the client id.
    pub(super) fn new_connection(&self) -> Connection {
        let count = self.shared.connections.fetch_add(1, Ordering::Relaxed);
        Connection { client: NodeId(FIRST_CLIENT | (count >> 32) as u16), number: count as u32 }
    }

    /// Sends a request to the catalog, and waits for its reply; `None` after the deadline, or if the engine stops.
    pub(crate) async fn call(&self, request: CatalogRequest, deadline: Instant) -> Option<CatalogReply> {
        let reply =
            self.exchange(|connection| Message::CatalogCall(connection, Box::new(request)), deadline).await?;
        if let Message::CatalogReply(_, reply) = reply { Some(reply) } else { None }
    }

    /// Like [`Handle::call`], for a request about the membership.
    pub(crate) async fn call_cluster(
        &self,
        request: MembershipRequest,
        deadline: Instant,
    ) -> Option<MembershipReply> {
        let reply = self
            .exchange(|connection| Message::MembershipCall(connection, Box::new(request)), deadline)
            .await?;
        if let Message::MembershipReply(_, reply) = reply { Some(*reply) } else { None }
    }

    /// Sends a request on a new connection, and waits for its reply. A timeout or a dropped future cancels the request.
    async fn exchange(
        &self,
        request: impl FnOnce(Connection) -> Message,
        deadline: Instant,
    ) -> Option<Message> {
        let connection = self.new_connection();
        let cancel = CancelOnDrop { handle: self, connection };
        let (sender, receiver) = oneshot::channel();
        self.command(Command::Call(connection, request(connection), Some(sender)));

        let Ok(Ok(reply)) = tokio::time::timeout_at(deadline, receiver).await else { return None };
        // The request is answered, so there is nothing to cancel.
        std::mem::forget(cancel);
        Some(reply)
    }

    /// Sends a request to the catalog that has no reply.
    pub(crate) fn notify(&self, request: CatalogRequest) {
        let connection = self.new_connection();
        self.command(Command::Call(connection, Message::CatalogCall(connection, Box::new(request)), None));
    }

    /// A copy of this server's replicated state, which shares its pages.
    pub(crate) async fn state(&self) -> Option<State> {
        self.inspect(|node| node.state().clone()).await
    }

    /// Reads from the node between two of its inputs.
    pub(crate) async fn inspect<T: Send + 'static>(&self, read: fn(&Node) -> T) -> Option<T> {
        let (sender, receiver) = oneshot::channel();
        self.command(Command::Inspect(Box::new(move |node| {
            let _ = sender.send(read(node));
        })));
        receiver.await.ok()
    }

    /// Queues a message of a client. The queue has no bound, so the caller must limit its unanswered requests.
    pub(crate) fn send(&self, message: Message) {
        self.command(Command::Client(message, Instant::now()));
    }

    /// Asks the engine to hand leadership over and to return.
    pub(crate) fn stop(&self) {
        self.command(Command::Stop);
    }

    /// Queues a command. It is dropped if the engine has stopped.
    fn command(&self, command: Command) {
        let _ = self.commands.send(command);
    }

    pub(crate) fn status(&self) -> Status {
        *self.shared.status.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn publish(&self, status: &Status) {
        *self.shared.status.lock().unwrap_or_else(PoisonError::into_inner) = *status;
    }

    pub(crate) fn links(&self) -> &Links {
        self.shared.links.as_ref().expect("a host forwards the requests about the cluster")
    }

    pub(crate) fn peers(&self) -> Vec<PeerStatus> {
        self.links().status()
    }

    pub(super) fn vitals(&self) -> MutexGuard<'_, VitalsExchange> {
        self.shared.vitals.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn health(&self) -> Health {
        Health::judge(&self.status(), &self.peers(), |peer| self.vitals().report_of(peer.node))
    }

    /// Like [`Handle::health`], just after a poll of all members has brought these replies.
    pub(crate) fn health_after_poll(&self, replies: &[(NodeId, Progress)]) -> Health {
        Health::judge(&self.status(), &self.peers(), |peer| {
            let reply = replies.iter().find(|(node, _)| *node == peer.node).map(|(_, progress)| progress);
            self.vitals().report_of(peer.node).with_poll(reply)
        })
    }

    /// The reason why clients should not use this server now; `None` if there is none.
    pub(crate) fn not_ready_reason(&self) -> Option<String> {
        self.shared.links.as_ref()?;
        self.health().not_ready_reason().map(str::to_owned)
    }
}

/// The xid of a [`keep_alive`].
const KEEP_ALIVE_XID: i32 = -3;

/// A ping on behalf of a client, which does not get the reply.
pub(crate) fn keep_alive(connection: Connection) -> Message {
    Message::Call { on: connection, xid: KEEP_ALIVE_XID, request: ClientRequest::Ping }
}
