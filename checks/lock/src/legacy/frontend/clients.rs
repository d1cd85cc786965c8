//! The applications that use the lock service.
//!
//! | file | application |
//! |---|---|
//! | `user.rs` | takes a lock once, with the production client |
//! | `reader.rs` | caches a node, and watches it |

mod reader;
mod user;

pub use reader::{ABSENT, LOOKING, Reader};
pub use user::User;

use quorate_core::lock::{
    SessionId, Zxid,
    client::{self, Notice},
    frontend::FrontendMessage,
};
use quorate_machine::{Effects, Input, Machine, NodeId, Plain};
use serde::{Deserialize, Serialize};

/// The path of the node whose children form the lock's queue. Readers and scripted writes use this node too.
pub const FOLDER: &str = "/l";

/// The name of the native lock, which takes one round trip to acquire.
pub const LOCK: &str = "k";

/// The session that creates [`FOLDER`] and makes the scripted writes.
pub const OWNER: SessionId = SessionId(1);

/// The configuration of the clients.
#[derive(Clone, Debug)]
pub struct Task {
    /// The servers that a client connects to, in turn.
    pub servers: Vec<NodeId>,
    /// Maps a client's node id to its behaviour.
    pub does: fn(NodeId) -> Behaviour,
    /// The node whose children are the queue of the lock.
    pub folder: &'static str,
}

/// What a client does.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Behaviour {
    /// Takes the lock with ZooKeeper's lock recipe.
    Recipe,
    /// Takes the native lock.
    Lock,
    /// Reads a node and watches it.
    Read,
}

/// A timer of a client application.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// The user releases the lock, after holding it for any length of time.
    Release,
    /// The reader reads the node again, without a watch.
    Look,
    /// A timer of the production client.
    Client(client::Timer),
}

/// An event that an application publishes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ClientEvent {
    /// A notice that the production client passed to the application that uses the lock.
    Heard(Notice),
    /// The reader has read the node, which was last changed at this zxid.
    Read(Zxid),
}

/// An application that uses the service. `M` is the type of messages between servers.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Application<M> {
    /// The user of a lock.
    User(User<M>),
    /// The reader of a node.
    Reader(Reader),
}

impl<M: Plain + Ord> Machine for Application<M> {
    type Config = Task;
    type Message = FrontendMessage<M>;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ClientEvent;
    type TimerKind = Timer;

    fn recover(task: &Task, id: NodeId, (): &()) -> Self {
        match (task.does)(id) {
            Behaviour::Read => Application::Reader(Reader::new(task, id)),
            does => Application::User(User::new(task, id, does)),
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match self {
            Application::User(user) => user.handle(input, effects),
            Application::Reader(reader) => reader.handle(input, effects),
        }
    }

    fn persist((): &mut (), (): &()) {}
}

#[doc(hidden)]
pub use crate::renamed::frontend_clients::*;
