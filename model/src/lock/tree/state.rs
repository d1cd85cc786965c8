//! The state of the tree: nodes by path, and open sessions.

use quorate_flat::Map;
use serde::{Deserialize, Serialize};

/// The position of a write in the log, from 1.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Point(pub u64);

/// A session, identified by the write that opened it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Session(pub Point);

impl Session {
    /// The number by which labels and reasons name the session's client.
    pub(super) fn client(self) -> u64 {
        let Session(Point(opened_at)) = self;
        opened_at
    }
}

/// The lifetime of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Kind {
    /// The node exists until it is deleted.
    Persistent,
    /// The node exists until this session ends.
    Ephemeral(Session),
    /// The node exists until its last child is deleted.
    Container,
}

/// One node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Node {
    /// The node's lifetime.
    pub kind: Kind,
    /// The write that created the node. For a lock, this is the fencing token.
    pub created: Point,
    /// The last write that changed the node's data.
    pub changed: Point,
    /// The last write that created or deleted a child.
    pub children_changed: Point,
    /// How often the node's data was written.
    pub version: u64,
    /// How many children the node has ever had. This is the number of its next sequential child.
    pub births: u64,
}

/// The reason for a refusal.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Refusal {
    /// The session has ended.
    SessionExpired,
    /// There is no such node.
    NoNode,
    /// The node exists already.
    NodeExists,
    /// The node's version differs from the expected one.
    BadVersion,
    /// The node has children.
    NotEmpty,
    /// An ephemeral node cannot have children.
    NoChildrenForEphemerals,
}

/// The outcome of one operation.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// The node was created with this path.
    Created(String),
    /// The node was deleted.
    Deleted,
    /// The node's data was written, and now has this version.
    Set(u64),
    /// The version is as expected.
    Checked,
}

/// The reply to a write.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// This session was opened.
    Opened(Session),
    /// All operations took effect.
    Done(Vec<Outcome>),
    /// The operation at this index, from 0, was refused, and no operation took effect.
    Refused(u64, Refusal),
    /// The write took effect: the session ended, the container was removed, or the term began.
    Over,
    /// The write was stale when it was applied, and had no effect.
    Void,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The position of the last write.
    pub now: Point,
    /// The nodes by path.
    pub nodes: Map<String, Node>,
    /// The open sessions, each with the number of writes that came from it.
    pub sessions: Map<Session, u64>,
    /// The current leader term.
    #[serde(rename = "reign")]
    pub term: u64,
    /// The reply to the last write.
    pub reply: Option<Reply>,
}

impl State {
    /// A tree with a root and nothing else.
    pub fn new() -> Self {
        let root = Node {
            kind: Kind::Persistent,
            created: Point(0),
            changed: Point(0),
            children_changed: Point(0),
            version: 0,
            births: 0,
        };
        let nodes = Map::from([("/".to_owned(), root)]);
        State { now: Point(0), nodes, sessions: Map::new(), term: 0, reply: None }
    }

    /// The children of a node: path and node.
    pub fn children<'s>(&'s self, path: &'s str) -> impl Iterator<Item = (&'s String, &'s Node)> {
        self.nodes.iter().filter(move |(child, _)| *child != "/" && parent(child) == path)
    }
}

impl Default for State {
    fn default() -> Self {
        State::new()
    }
}

/// The path of the parent.
pub fn parent(path: &str) -> &str {
    match path.rfind('/') {
        Some(slash) if slash > 0 => &path[..slash],
        _ => "/",
    }
}
