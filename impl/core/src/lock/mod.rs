//! Locks and coordination: a ZooKeeper-style tree of nodes on a replicated log.
//!
//! [`Service`] is the state machine. It has two parts, which share their sessions. [`Locks`] holds the
//! *native* locks: mutexes, read/write locks and semaphores that a client acquires with one request. [`Tree`]
//! holds ZooKeeper's data model: nodes with versions and access lists, and the sessions that own ephemeral
//! nodes. Both run on [`crate::paxos::server`], or on any other log, through [`quorate_machine::Replicated`].
//!
//! A *session* here is a client's session with this service. The log has a separate client table, which only
//! identifies the sender of each command.
//!
//! # Acquiring a native lock
//!
//! [`LockRequest::Acquire`] grants the lock if it is free, and otherwise queues the session. `service.rs`
//! refuses a session that has ended. `Locks::acquire` in `native.rs` grants a free lock. `Edit::grant` in
//! `native/indexed.rs` grants it later to the head of the queue. `Locks::end` removes an ended session from the
//! holders and the queue.
//!
//! # Acquiring a lock with ZooKeeper's recipe
//!
//! 1. A client opens a session with [`Command::Open`]. The session id is the zxid of that entry.
//! 2. The client creates an ephemeral sequential child of the lock's node: [`Operation::Create`] in `write.rs`.
//! 3. The client lists the children (`Recipe::phase_for_queue` in `client/recipe.rs`). If its child is the first, it
//!    holds the lock, and the child's [`Stat::created`] is the fencing token: no later holder has a smaller
//!    one. Otherwise it waits until the preceding child is deleted, and lists the children again.
//! 4. The client deletes its child, or `session.rs` removes the child when the session ends: by
//!    [`Command::Close`] from the client, or by [`Command::Expire`] from a leader that got no heartbeat.
//!
//! # Embedding the service
//!
//! `Service` has no connections and no clock. `node::Node` adds both, but only for the tree, and
//! `node::LockClient` adapts `client::Client` to its messages. A server of your own exchanges the messages of
//! `protocol` with that client.
//!
//! By default, `Limits` allows paths of up to 4,096 bytes, and data and replies of up to 1 MiB. It allows 10
//! million nodes, 100,000 sessions, and 100,000 ephemeral nodes for each session. `Tree::due`, which finds
//! the expired TTL nodes, scans all of them on each call.
//!
//! # Files
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | commands, outputs, queries, answers |
//! | `error.rs` | the reasons for a refusal, with ZooKeeper's codes |
//! | `state.rs` | the tree: nodes, sessions and their indexes |
//! | `write.rs` | create, delete, set, check, and atomic batches of them |
//! | `session.rs` | sessions |
//! | `access.rs` | access lists |
//! | `read.rs` | queries |
//! | `snapshot.rs` | snapshot chunks of the tree |
//! | `step.rs` | what each command does to the tree |
//! | `native.rs` | native locks |
//! | `service.rs` | the tree and the locks on one log |
//! | `watches.rs` | watches |
//! | `protocol.rs` | the messages between a client and a server |
//! | `client/` | a client: its session, and the lock recipe |
//!
//! # Differences from ZooKeeper
//!
//! | here | in ZooKeeper 3.8 | why |
//! |---|---|---|
//! | sequence numbers run to 9,999,999,999, and then creation is refused | they turn negative after 2,147,483,647 | a later waiter must not overtake an earlier one |
//! | a request that exceeds a limit is refused | an oversized request drops the connection | the client learns the reason, and keeps its session |
//! | a new access list applies to the very next write | writes in flight are checked against the old list | a client that has lost a permission must not write |
//! | access lists support `world`, `digest` and `auth` | also `ip`, `x509`, `sasl` | the others are refused as invalid |
//! | a persistent watch and another watch can coexist on one node | the later one replaces the other (ZOOKEEPER-4466) | ZooKeeper 3.9 keeps both too |
//! | data is never null | null data stays null | only ZooKeeper's own client distinguishes null from empty |
//!
//! Sources: Hunt et al., *ZooKeeper: Wait-free coordination for Internet-scale systems* (ATC'10); ZooKeeper's
//! programmer's guide; the source of ZooKeeper 3.8 for the order of errors.

mod access;
pub mod client;
mod error;
mod host;
mod message;
mod native;
pub mod protocol;
mod read;
mod service;
mod session;
mod snapshot;
mod state;
mod step;
pub mod watches;
mod write;

pub(crate) use access::{Authority, expand_acl};
pub use error::Error;
pub(crate) use message::acl_weight;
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
pub(crate) use write::{Moment, Noted};
