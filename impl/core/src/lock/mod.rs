//! Locks and coordination: a tree of nodes as ZooKeeper has it, kept by a replicated log.
//!
//! [`Service`] is the state machine. It has two parts, which share their sessions. [`Locks`] has locks, read/write locks and
//! semaphores that a client takes with one request. [`Tree`] is for the clients and recipes of ZooKeeper: nodes with
//! versions and access lists, and the sessions to which ephemeral nodes belong. Both run on [`crate::paxos::server`], or on any
//! other log, through [`quorate_machine::Replicated`].
//!
//! A *session* here is the life of a client of this service. The log below has a table of clients of its own, which only says
//! who gave which command.
//!
//! # How a lock is taken with one request
//!
//! [`LockRequest::Acquire`] puts the session into the lock's queue and, if the lock is free, grants it. `service.rs` refuses
//! a session that has ended. `Locks::acquire` in `native.rs` grants a lock that is free, and `Lock::grant` in `native/queue.rs` grants
//! it later, to the first in the queue. `Locks::end` takes a session that ends out of both.
//!
//! # How a lock is taken with the recipe
//!
//! 1. A client opens a session: [`Command::Open`]. Its name is the place of that entry in the log.
//! 2. It creates an ephemeral sequential child of the lock's node: [`Operation::Create`] in `write.rs`.
//! 3. It lists the children (`client/recipe.rs`, `Recipe::look`). If its own is the first, it has the lock, and the
//!    child's [`Stat::created`] is the fencing token: no later holder has a smaller one. Otherwise it waits until the child before its own is gone, and lists again.
//! 4. It deletes its child, or its session ends and `session.rs` removes the child: [`Command::Close`] if the client says
//!    so, [`Command::Expire`] if the leader has heard nothing from it.
//!
//! # Files
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | commands, outputs, questions, answers |
//! | `error.rs` | the reasons for a refusal, with ZooKeeper's codes |
//! | `state.rs` | the tree: nodes, sessions, and what belongs to both |
//! | `write.rs` | create, delete, set, check, and several of them at once |
//! | `session.rs` | sessions |
//! | `access.rs` | access lists |
//! | `read.rs` | questions |
//! | `snapshot.rs` | the tree in parts |
//! | `step.rs` | what each command does to the tree |
//! | `native.rs` | the locks of one round trip |
//! | `service.rs` | the tree and the locks on one log |
//! | `expiry.rs` | the leader's clock of sessions |
//! | `watches.rs` | the clients that are told of changes |
//! | `door/` | what a server does for the clients that are connected to it |
//! | `client/` | a client: its session, and the lock recipe |
//!
//! # Differences from ZooKeeper
//!
//! | here | in ZooKeeper 3.8 | why |
//! |---|---|---|
//! | a sequential node's number goes on to 9,999,999,999, and then creation is refused | it turns negative after 2,147,483,647 | a later waiter must not overtake an earlier one |
//! | a limit that is exceeded refuses the request | a long request drops the connection | the client learns the reason, and keeps its session |
//! | an access list holds for the next write | writes that are already under way are still judged by the list before | who has lost a right must not write |
//! | access lists know `world`, `digest` and `auth` | also `ip`, `x509`, `sasl` | the others are refused as invalid |
//! | a watch that lasts and any other one stand side by side on one node | the later one replaces the other (ZOOKEEPER-4466) | ZooKeeper 3.9 keeps both too |
//! | data is never null | null data stays null | both are empty to every client but ZooKeeper's own |
//!
//! Sources: Hunt et al., *ZooKeeper: Wait-free coordination for Internet-scale systems* (ATC'10); ZooKeeper's programmer's
//! guide; the source of ZooKeeper 3.8 for the order of errors.

mod access;
pub mod client;
mod error;
mod expiry;
pub mod frontend;
mod message;
mod native;
mod read;
mod service;
mod session;
mod snapshot;
mod state;
mod step;
pub mod watches;
mod write;

pub use error::Error;
pub use expiry::{
    Event, Expiry, ExpiryConfig, ExpiryMessage, ExpiryRequest, ExpiryTimer, Notice, SessionStatus,
};
pub use message::{
    Acl, Answer, Caller, Change, Command, Create, Data, Grant, Holder, Lifetime, Limits, Operation,
    Operations, Outcome, Output, Password, Permissions, Query, ReadRequest, SessionId, Stat, Zxid,
};
pub use native::{
    Delay, Demand, EXCLUSIVE, Hold, Lock, LockReply, LockRequest, Locks, MAX_DELAY_MS, Wait, WaitOutcome,
};
pub use service::{Entry, Service, ServiceChunk, ServiceEvent, ServiceOutput};
pub use snapshot::Chunk;
pub use state::{Kind, Node, Path, Session, Tree};

#[doc(hidden)]
pub use crate::renamed::lock::*;
