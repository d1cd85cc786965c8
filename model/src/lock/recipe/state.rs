//! The state of the recipe: one log, the part of it that each server has applied, and what each client believes.

use serde::{Deserialize, Serialize};

/// A client and its session, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Client(pub u8);

/// A server, numbered from 0. Server 0 is the first leader.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Server(pub u8);

/// A node in the lock's queue, identified by the log index that created it. This is also the fencing token.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Token(pub u8);

/// An entry of the log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Entry {
    /// A client's ephemeral node joins the queue.
    Create(Client),
    /// A node leaves the queue.
    Delete(Token),
    /// A client's session ends, and its nodes are deleted.
    End(Client),
}

/// A client's progress, as the client itself sees it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Phase {
    /// The client has not requested the lock yet.
    Idle,
    /// The client's node is created, and the reply is in flight.
    Asked(Token),
    /// The connection broke before the reply. The client does not know whether it has a node.
    Unsure,
    /// The client knows its node, and must list the queue next.
    Queued(Token),
    /// The client watches its predecessor's node.
    Waiting {
        /// The client's own node.
        node: Token,
        /// The predecessor's node, which the client watches.
        before: Token,
    },
    /// The client believes that it holds the lock.
    Holding(Token),
    /// The client has released the lock.
    Done,
    /// The client knows that its session has ended.
    Lost,
}

/// One client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Member {
    /// The client's progress through the recipe.
    pub phase: Phase,
    /// The server that the client is connected to.
    pub server: Server,
    /// The length of the longest log prefix whose effects the client has seen.
    pub seen: u8,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The log.
    pub log: Vec<Entry>,
    /// How many entries each server has applied.
    pub servers: Vec<u8>,
    /// The clients.
    pub clients: Vec<Member>,
    /// The greatest token of any write that the guarded resource has accepted.
    pub accepted: Option<Token>,
    /// The greatest token that any client has been granted.
    pub granted: Option<Token>,
    /// The leader.
    pub leader: Server,
    /// Sessions that may still expire.
    pub expiries: u8,
    /// Replies that may still be lost.
    pub losses: u8,
    /// Clients that may still move to another server.
    pub moves: u8,
    /// Leaders that may still fail.
    pub failovers: u8,
}

impl State {
    /// The end of the log.
    pub fn end(&self) -> u8 {
        self.log.len() as u8
    }

    /// Has the session of `client` ended after `upto` entries?
    pub fn has_ended(&self, client: Client, upto: u8) -> bool {
        self.log[..usize::from(upto)].contains(&Entry::End(client))
    }

    /// The queue after `upto` entries: the nodes that exist, with their owners, oldest first.
    pub fn queue(&self, upto: u8) -> impl Iterator<Item = (Token, Client)> {
        let log = &self.log[..usize::from(upto)];
        (0..).zip(log).filter_map(move |(index, entry)| {
            let Entry::Create(client) = *entry else { return None };
            let token = Token(index);
            let is_gone = log.contains(&Entry::Delete(token)) || log.contains(&Entry::End(client));
            (!is_gone).then_some((token, client))
        })
    }

    /// Does the node exist after `upto` entries?
    pub fn exists(&self, token: Token, upto: u8) -> bool {
        self.queue(upto).any(|(other, _)| other == token)
    }

    /// The number of log entries that have been applied by the server that `client` is connected to.
    pub fn view(&self, client: Client) -> u8 {
        let server = self.clients[usize::from(client.0)].server;
        self.servers[usize::from(server.0)]
    }

    /// Iterates over the clients, yielding each client's id and its state.
    pub fn members(&self) -> impl Iterator<Item = (Client, &Member)> {
        (0..).map(Client).zip(&self.clients)
    }

    /// The clients that believe that they hold the lock, each with its token.
    pub fn believers(&self) -> impl Iterator<Item = (Client, Token)> {
        self.members().filter_map(|(client, member)| match member.phase {
            Phase::Holding(token) => Some((client, token)),
            _ => None,
        })
    }
}
