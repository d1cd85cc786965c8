//! The people who use the service.
//!
//! | file | who |
//! |---|---|
//! | `user.rs` | somebody who takes a lock once, with the production client |
//! | `reader.rs` | somebody who keeps a node in mind |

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

/// The folder of the lock. It is also the node that is read and written.
pub const FOLDER: &str = "/l";

/// The name of the lock of one round trip.
pub const LOCK: &str = "k";

/// The session that creates the folder, and in whose name is written.
pub const OWNER: SessionId = SessionId(1);

/// The task of each client.
#[derive(Clone, Debug)]
pub struct Task {
    /// The servers that it connects to, in turn.
    pub servers: Vec<NodeId>,
    /// The occupation of the client with this id.
    pub does: fn(NodeId) -> Behaviour,
    /// The node whose children are the queue of the lock.
    pub folder: &'static str,
}

/// The occupation of a client.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Behaviour {
    /// It takes the lock of the recipe.
    Recipe,
    /// It takes the lock of one round trip.
    Lock,
    /// It reads a node and watches it.
    Read,
}

/// A timer of a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// The user gives the lock back. That may take any time.
    Release,
    /// The reader looks again, without a watch.
    Look,
    /// One of the client itself.
    Client(client::Timer),
}

/// News of a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ClientEvent {
    /// To the user of a lock.
    Heard(Notice),
    /// The reader has seen the node as this entry left it.
    Read(Zxid),
}

/// Somebody who uses the service. `M` is a message between servers.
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
