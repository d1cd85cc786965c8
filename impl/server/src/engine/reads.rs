//! Schedules the large reads of ZooKeeper clients, so that they delay neither timers nor other clients.
//!
//! A large read waits here, with the later requests of its connection behind it. Connections take turns. To the node,
//! this is only a delay in the network.

use super::growth::Growth;
use super::replies::{Budget, SMALL_BYTES};
use super::work::Work;
use quorate_core::node::{ClientRequest, Message, Node};
use quorate_machine::Connection;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use tokio::time::Instant;

pub(crate) struct Reads {
    budget: Budget,
    /// The bytes of unread replies at which a connection's next large read waits.
    connection_bytes: u64,
    queues: BTreeMap<Connection, VecDeque<Message>>,
    /// The connections that have a queue, in the order of their turns.
    turns: VecDeque<Connection>,
    /// Whether the last batch ended before every connection had had its turn.
    has_more: bool,
    growth: Growth,
    /// The connections that have had a request queued since the last tick.
    active: BTreeSet<Connection>,
}

impl Reads {
    pub(crate) fn new(budget: Budget, connection_bytes: u64) -> Reads {
        Reads {
            budget,
            connection_bytes,
            queues: BTreeMap::new(),
            turns: VecDeque::new(),
            has_more: false,
            growth: Growth::default(),
            active: BTreeSet::new(),
        }
    }

    fn weight(&self, node: &Node, message: &Message) -> u64 {
        match message {
            Message::Call { on, request, .. } => {
                node.read_weight(*on, request) + self.growth.excess(*on, request, node)
            }
            _ => 0,
        }
    }

    /// Returns a client's message if the node may get it at once, and queues it otherwise.
    pub(super) fn admit(&mut self, message: Message, node: &Node, work: &mut Work) -> Option<Message> {
        let connection = match message {
            Message::Call { request: ClientRequest::Ping, .. } => return Some(message),
            Message::Call { on, .. } | Message::Closed(on) => on,
            _ => return Some(message),
        };

        if let Some(queue) = self.queues.get_mut(&connection) {
            // The writes of a closed connection are still carried out, but nobody wants its reads.
            if let Message::Closed(_) = message {
                queue.retain(|queued| !is_read(queued));
            }
            queue.push_back(message);
            self.active.insert(connection);
            return None;
        }

        let bytes = self.weight(node, &message);
        if bytes <= SMALL_BYTES {
            work.add_bytes(bytes);
            self.growth.record(&message, node);
            return Some(message);
        }

        self.queues.insert(connection, VecDeque::from([message]));
        self.active.insert(connection);
        self.schedule(connection, bytes);
        None
    }

    /// Gives a connection a turn. It goes first if its request is small, or fits into memory that others cannot use.
    fn schedule(&mut self, connection: Connection, bytes: u64) {
        if bytes <= SMALL_BYTES || (!self.budget.has_room() && self.budget.fits(bytes)) {
            self.turns.push_front(connection);
        } else {
            self.turns.push_back(connection);
        }
    }

    /// Takes the next message that the node may get in this batch.
    pub(super) fn next(&mut self, node: &Node, work: &mut Work) -> Option<(Connection, Message)> {
        self.has_more = !self.turns.is_empty() && work.is_exhausted();
        if self.has_more {
            return None;
        }

        for _ in 0..self.turns.len() {
            let connection = self.turns[0];
            let bytes = self.weight(node, &self.queues[&connection][0]);

            if bytes > SMALL_BYTES {
                if self.waits_for_itself(connection, node) {
                    self.turns.rotate_left(1);
                    continue;
                }
                if !self.budget.has_room() && !self.budget.fits(bytes) {
                    self.budget.make_room(Instant::now());
                    return None;
                }
            }

            work.add_input();
            work.add_bytes(bytes);
            return self.pop(node);
        }
        None
    }

    /// Whether a large read must wait for its own connection. The node serves the reads that it has queued all in
    /// one step, so it gets only one that it answers at once.
    fn waits_for_itself(&self, connection: Connection, node: &Node) -> bool {
        let unread = self.budget.used_by(connection);
        let has_its_share = unread >= self.connection_bytes || (unread > 0 && !self.budget.has_room());
        has_its_share || node.would_queue_read(connection)
    }

    fn pop(&mut self, node: &Node) -> Option<(Connection, Message)> {
        let connection = self.turns.pop_front()?;
        let mut queue = self.queues.remove(&connection)?;
        let message = queue.pop_front()?;
        self.growth.record(&message, node);

        if let Some(next) = queue.front() {
            self.schedule(connection, self.weight(node, next));
            self.queues.insert(connection, queue);
        }
        Some((connection, message))
    }

    /// Returns the connections whose sessions must be kept alive: the node sees no queued request, and the pings of
    /// a paused connection go unread. A silent connection that has unread replies of its own is left to expire.
    pub(super) fn tick(&mut self, node: &Node) -> Vec<Connection> {
        self.growth.prune(node);

        let active = std::mem::take(&mut self.active);
        let is_alive =
            |connection: &Connection| active.contains(connection) || self.budget.used_by(*connection) == 0;
        self.turns.iter().copied().filter(is_alive).collect()
    }

    /// Returns when a waiting read may be possible without another input.
    pub(super) async fn ready(&self) {
        if self.turns.is_empty() {
            std::future::pending::<()>().await;
        }
        if !self.has_more {
            self.budget.released().await;
        }
    }
}

fn is_read(message: &Message) -> bool {
    matches!(message, Message::Call { request: ClientRequest::Read { .. } | ClientRequest::MultiRead(_), .. })
}
