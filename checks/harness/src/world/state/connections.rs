//! The connections between clients and servers: the messages in flight on them, and which ends are still
//! reading.
//!
//! ```text
//!            to the server: 1st, 2nd, 3rd
//!   client ───────────────────────────────► server      A cut drops everything sent from then on. Each end
//!     ▲                                       │         reads any prefix of the messages in flight, and
//!     └───────────────────────────────────────┘         then learns that the connection is closed.
//!            to the client: 1st, 2nd
//! ```

use super::network::Envelope;
use crate::world::{Checkable, Renaming, Shared, Symmetric};
use quorate_flat::Map;
use quorate_machine::{Connected, Connection, Machine, NodeId};
use serde::Serialize;
use std::collections::VecDeque;

/// Determines which messages of a machine travel over connections: see [`Connected`].
/// [`Scope::connections`](crate::world::Scope::connections) sets it.
pub struct Streams<M: Machine> {
    pub(crate) connection: fn(&M::Message) -> Option<Connection>,
    pub(crate) closed: fn(Connection) -> M::Message,
}

impl<M: Connected> Streams<M> {
    /// Assigns messages to connections by the [`Connected`] implementation of `M`.
    pub fn of() -> Self {
        Streams { connection: M::connection, closed: M::closed }
    }
}

impl<M: Machine> Clone for Streams<M> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<M: Machine> Copy for Streams<M> {}

/// The messages in flight in one direction, oldest first.
type Queue<M> = VecDeque<Shared<Envelope<<M as Machine>::Message>>>;

/// One connection between a client and a server. It stays in the state while at least one end is still reading
/// from it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(bound = "")]
pub struct Stream<M: Machine> {
    connection: Connection,
    server: NodeId,
    is_cut: bool,
    /// The messages that the server has yet to read; `None` if it has stopped reading.
    to_server: Option<Queue<M>>,
    /// The messages that the client has yet to read; `None` if it has stopped reading.
    to_client: Option<Queue<M>>,
}

impl<M: Machine> Stream<M> {
    /// The id of this connection.
    pub fn connection(&self) -> Connection {
        self.connection
    }

    /// The server end of this connection.
    pub fn server(&self) -> NodeId {
        self.server
    }

    /// Whether the connection is cut, so that everything sent from now on is lost.
    pub fn is_cut(&self) -> bool {
        self.is_cut
    }

    /// The messages that `end` has yet to read, oldest first; `None` if it has stopped reading.
    pub fn under_way_to(&self, end: NodeId) -> Option<&VecDeque<Shared<Envelope<M::Message>>>> {
        if end == self.connection.client { self.to_client.as_ref() } else { self.to_server.as_ref() }
    }

    /// The client, and the server.
    fn ends(&self) -> [NodeId; 2] {
        [self.connection.client, self.server]
    }

    /// The node at the other end.
    fn peer(&self, end: NodeId) -> NodeId {
        if end == self.connection.client { self.server } else { self.connection.client }
    }

    /// The messages that `end` has yet to read; `None` if it has stopped reading.
    fn queue(&mut self, end: NodeId) -> &mut Option<Queue<M>> {
        if end == self.connection.client { &mut self.to_client } else { &mut self.to_server }
    }

    /// Cuts the connection: nothing sent from now on arrives. Queued close messages are removed, because a node
    /// cannot tell whether its peer closed the connection or the connection broke.
    fn cut(&mut self, closed: &M::Message) {
        self.is_cut = true;
        for end in self.ends() {
            let Some(queue) = self.queue(end) else { continue };
            queue.retain(|sent| sent.message != *closed);
        }
    }

    /// The message that `end` reads next.
    pub(crate) fn head(&self, end: NodeId) -> Option<&Shared<Envelope<M::Message>>> {
        self.under_way_to(end)?.front()
    }

    /// Whether the node `end` can now be notified that the connection was cut.
    pub(crate) fn may_close(&self, end: NodeId) -> bool {
        self.is_cut && self.ends().contains(&end) && self.under_way_to(end).is_some()
    }
}

/// All connections on which at least one end is still reading.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(bound = "")]
pub struct Connections<M: Machine> {
    streams: Vec<Stream<M>>,
    /// The latest connection number of each client.
    latest: Map<NodeId, u32>,
    /// For each client that has crashed: its latest connection number before the crash.
    over: Map<NodeId, u32>,
}

impl<M: Machine> Default for Connections<M> {
    fn default() -> Self {
        Connections { streams: Vec::new(), latest: Map::new(), over: Map::new() }
    }
}

impl<M: Machine> Connections<M> {
    /// The connections, by client and number.
    pub fn streams(&self) -> &[Stream<M>] {
        &self.streams
    }

    /// The connection with this id, if an end is still reading from it.
    pub fn stream(&self, connection: Connection) -> Option<&Stream<M>> {
        self.streams.iter().find(|stream| stream.connection == connection)
    }

    /// Every message in flight.
    pub(crate) fn messages(&self) -> Vec<&Shared<Envelope<M::Message>>> {
        let mut messages = Vec::new();
        for stream in &self.streams {
            for end in [stream.server, stream.connection.client] {
                let Some(queue) = stream.under_way_to(end) else { continue };
                for sent in queue {
                    messages.push(sent);
                }
            }
        }
        messages
    }

    /// The node at the other end of a connection.
    pub(crate) fn peer(&self, end: NodeId, connection: Connection) -> Option<NodeId> {
        Some(self.stream(connection)?.peer(end))
    }
}

impl<M: Checkable> Connections<M> {
    /// The connections after the message `sent` is delivered; `None` if it is not at the head of its queue.
    pub(crate) fn read(
        &self,
        sent: &Shared<Envelope<M::Message>>,
        streams: Streams<M>,
    ) -> Option<Connections<M>> {
        let connection = (streams.connection)(&sent.message)?;
        let mut next = self.clone();
        let queue = next.stream_mut(connection)?.queue(sent.to);
        let head = queue.as_mut()?.pop_front()?;
        if head != *sent {
            return None;
        }

        // The receiver of a close message stops reading.
        if sent.message == (streams.closed)(connection) {
            *queue = None;
            next.remove_finished();
        }
        Some(next)
    }

    /// The connections after `end` learns that `connection` was cut; `None` if it cannot learn that now.
    pub(crate) fn close(&self, end: NodeId, connection: Connection) -> Option<Connections<M>> {
        if !self.stream(connection)?.may_close(end) {
            return None;
        }

        let mut next = self.clone();
        *next.stream_mut(connection)?.queue(end) = None;
        next.remove_finished();
        Some(next)
    }

    /// The connections after `connection` is cut; `None` if it cannot be cut.
    pub(crate) fn cut(&self, connection: Connection, streams: Streams<M>) -> Option<Connections<M>> {
        if self.stream(connection)?.is_cut {
            return None;
        }

        let mut next = self.clone();
        next.stream_mut(connection)?.cut(&(streams.closed)(connection));
        Some(next)
    }

    /// Handles a crash of `node`: it stops reading, and each peer may still receive a prefix of the messages
    /// that it had sent.
    pub(crate) fn crashed(&mut self, node: NodeId, streams: Streams<M>) {
        if let Some(number) = self.latest.get(&node) {
            self.over.insert(node, *number);
        }

        for stream in self.streams.iter_mut().filter(|stream| stream.ends().contains(&node)) {
            stream.cut(&(streams.closed)(stream.connection));
            *stream.queue(node) = None;
        }
        self.remove_finished();
    }

    /// Sends a message on its connection. If that opens a new connection to a node that is down, the connection
    /// starts out cut.
    ///
    /// # Panics
    /// If the sender is not an end of the message's connection, if a client uses one connection for two
    /// servers, or if a client reuses a connection number from before its crash.
    pub(crate) fn send(&mut self, sent: &Shared<Envelope<M::Message>>, is_up: bool, streams: Streams<M>) {
        let Some(connection) = (streams.connection)(&sent.message) else { return };
        let Envelope { from, to, .. } = **sent;
        let is_client = from == connection.client;
        assert!(
            is_client || to == connection.client,
            "node {from} sends to node {to} on {connection}, but neither is its client"
        );

        if is_client && self.latest.get(&from).is_none_or(|latest| *latest < connection.number) {
            self.open(connection, to, is_up, streams);
        }

        let predates_crash = is_client && self.over.get(&from).is_some_and(|over| connection.number <= *over);
        assert!(
            !predates_crash,
            "node {from} crashed, and uses {connection} again: a restarted client must use a higher connection number"
        );

        // Both ends have stopped reading an unknown connection, so the message is lost.
        let Some(stream) = self.stream_mut(connection) else { return };
        assert!(stream.ends().contains(&from), "node {from} is not an end of {connection}");
        assert!(
            stream.peer(from) == to,
            "node {from} sends to node {to} on {connection}, which leads to another node"
        );

        // An end that has stopped reading sends nothing either.
        if stream.queue(from).is_none() {
            return;
        }

        if !stream.is_cut
            && let Some(queue) = stream.queue(to)
        {
            queue.push_back(sent.clone());
        }

        // The sender of a close message stops reading.
        if sent.message == (streams.closed)(connection) {
            *stream.queue(from) = None;
            self.remove_finished();
        }
    }

    /// Opens a connection, and abandons the client's previous connection. The previous server keeps reading
    /// until it gets the close message.
    fn open(&mut self, connection: Connection, server: NodeId, is_up: bool, streams: Streams<M>) {
        let client = connection.client;
        for stream in self.streams.iter_mut().filter(|stream| stream.connection.client == client) {
            let message = (streams.closed)(stream.connection);
            let closed = Shared::new(Envelope { to: stream.server, from: client, message });
            let was_reading = stream.to_client.take().is_some();
            if was_reading
                && !stream.is_cut
                && let Some(queue) = &mut stream.to_server
            {
                queue.push_back(closed);
            }
        }
        self.remove_finished();

        self.latest.insert(client, connection.number);
        let to_server = is_up.then(VecDeque::new);
        let stream =
            Stream { connection, server, is_cut: !is_up, to_server, to_client: Some(VecDeque::new()) };
        // The list stays sorted, so that equal states have one representation.
        let index = self.streams.partition_point(|stream| stream.connection < connection);
        self.streams.insert(index, stream);
    }

    fn stream_mut(&mut self, connection: Connection) -> Option<&mut Stream<M>> {
        self.streams.iter_mut().find(|stream| stream.connection == connection)
    }

    /// Removes connections on which both ends have stopped reading.
    fn remove_finished(&mut self) {
        self.streams.retain(|stream| stream.to_server.is_some() || stream.to_client.is_some());
    }
}

impl<M: Symmetric> Connections<M> {
    /// These connections, with the node ids permuted by `ids`.
    pub(crate) fn renamed(&self, ids: &Renaming) -> Self {
        let rename_queue =
            |queue: &Queue<M>| queue.iter().map(|sent| Shared::new(sent.renamed::<M>(ids))).collect();
        let rename_stream = |stream: &Stream<M>| Stream {
            connection: Connection { client: ids.of(stream.connection.client), ..stream.connection },
            server: ids.of(stream.server),
            is_cut: stream.is_cut,
            to_server: stream.to_server.as_ref().map(rename_queue),
            to_client: stream.to_client.as_ref().map(rename_queue),
        };
        let rename_keys =
            |numbers: &Map<NodeId, u32>| numbers.iter().map(|(id, number)| (ids.of(*id), *number)).collect();

        let mut streams: Vec<Stream<M>> = self.streams.iter().map(rename_stream).collect();
        streams.sort_unstable_by_key(|stream| stream.connection);
        Connections { streams, latest: rename_keys(&self.latest), over: rename_keys(&self.over) }
    }
}
