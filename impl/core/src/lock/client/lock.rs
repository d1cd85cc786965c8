//! The kinds of lock that a client can take, and the dispatch of each call to the state machine for that kind.

use super::{Step, recipe::Recipe, share::Share};
use crate::lock::{
    message::{Change, Data, Operations, SessionId, Zxid},
    native::{Demand, EXCLUSIVE, WaitOutcome},
    protocol::{Body, ClientRequest},
};
use serde::{Deserialize, Serialize};

/// The lock that a client takes: its kind, name and parameters.
///
/// ```
/// use quorate_core::lock::client::Lock;
///
/// let alone = Lock::exclusive("printer");
/// let one_of_five = Lock::permit("licences", 5);
/// let (reader, writer) = (Lock::reader("catalogue"), Lock::writer("catalogue"));
///
/// // A leader election. The data of the first node below `/leader` is the leader's address.
/// let leads = Lock::Queue { folder: "/leader".to_owned(), data: b"10.0.0.7:80".to_vec().into() };
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Lock {
    /// ZooKeeper's lock recipe: the queue consists of nodes. On the same folder it excludes Kazoo's `Lock` and
    /// `Election`, and Curator's `InterProcessMutex`. Those two libraries do not exclude each other.
    Queue {
        /// The path of the node whose children form the lock's queue. This node must exist.
        folder: String,
        /// The data of the client's own node, such as its address or name. Every client can read it.
        data: Data,
    },
    /// A share of a native lock's capacity. The server keeps the queue, so acquiring takes one round trip.
    Share {
        /// The name of the lock.
        name: String,
        /// The part of the capacity that the client takes.
        share: u32,
        /// The lock's total capacity. All clients of a lock must agree on it.
        capacity: u32,
        /// The lock-delay in milliseconds: how long the share stays taken after its holder's session expires.
        delay_ms: u32,
    },
}

impl Lock {
    fn share(name: &str, share: u32, capacity: u32) -> Self {
        Lock::Share { name: name.to_owned(), share, capacity, delay_ms: 0 }
    }

    /// A lock that one client holds at a time.
    pub fn exclusive(name: &str) -> Self {
        Lock::share(name, 1, 1)
    }

    /// One of the permits of a semaphore.
    pub fn permit(name: &str, permits: u32) -> Self {
        Lock::share(name, 1, permits)
    }

    /// The read side of a read/write lock.
    pub fn reader(name: &str) -> Self {
        Lock::share(name, 1, EXCLUSIVE)
    }

    /// The write side of a read/write lock.
    pub fn writer(name: &str) -> Self {
        Lock::share(name, EXCLUSIVE, EXCLUSIVE)
    }
}

/// The client's state machine for acquiring and releasing its kind of lock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Strategy {
    #[serde(rename = "RankedQueue")]
    Queue(Recipe),
    Share(Share),
}

impl Strategy {
    /// The idle state machine for this kind of lock.
    pub(super) fn new(lock: Lock) -> Self {
        match lock {
            Lock::Queue { folder, data } => Strategy::Queue(Recipe::new(folder, data)),
            Lock::Share { name, share, capacity, delay_ms } => {
                // The server fills in `asked_ms`.
                let demand = Demand { share, capacity, until_ms: None, delay_ms, asked_ms: 0 };
                Strategy::Share(Share::new(name, demand))
            }
        }
    }

    pub(super) fn token(&self) -> Option<Zxid> {
        match self {
            Strategy::Queue(recipe) => recipe.token(),
            Strategy::Share(share) => share.token(),
        }
    }

    pub(super) fn waits(&self) -> bool {
        match self {
            Strategy::Queue(recipe) => recipe.waits(),
            Strategy::Share(share) => share.waits(),
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        match self {
            Strategy::Queue(recipe) => recipe.is_idle(),
            Strategy::Share(share) => share.is_idle(),
        }
    }

    /// Begins to acquire the lock, if idle.
    pub(super) fn acquire(&mut self, session: SessionId) -> Step {
        match self {
            Strategy::Queue(recipe) => recipe.acquire(session),
            Strategy::Share(share) => share.acquire(),
        }
    }

    pub(super) fn release(&mut self) -> Step {
        match self {
            Strategy::Queue(recipe) => recipe.release(),
            Strategy::Share(share) => share.release(),
        }
    }

    /// Builds a guarded write: the server performs `operations` only if the client still holds the lock at
    /// that point. `None` if the client does not hold the lock now.
    pub(super) fn guard(&self, operations: Operations) -> Option<ClientRequest> {
        match self {
            Strategy::Queue(recipe) => recipe.guard(operations),
            Strategy::Share(share) => share.guard(operations),
        }
    }

    pub(super) fn forget(&mut self) {
        match self {
            Strategy::Queue(recipe) => recipe.forget(),
            Strategy::Share(share) => share.forget(),
        }
    }

    pub(super) fn resume(&mut self, seen: Zxid, wants: bool) -> Step {
        match self {
            Strategy::Queue(recipe) => recipe.resume(seen),
            Strategy::Share(share) => share.resume(wants),
        }
    }

    pub(super) fn on_reply(&mut self, body: Body) -> Step {
        match self {
            Strategy::Queue(recipe) => recipe.on_reply(body),
            Strategy::Share(share) => share.on_reply(body),
        }
    }

    /// Handles a watch event.
    pub(super) fn on_change(&mut self, change: &Change) -> Step {
        match self {
            Strategy::Queue(recipe) => recipe.on_change(change),
            Strategy::Share(_) => Step::Nothing,
        }
    }

    /// Handles the event that ends a wait for a native lock: a grant or a timeout.
    pub(super) fn on_wait_outcome(&mut self, settled: &WaitOutcome) -> Step {
        match self {
            Strategy::Queue(_) => Step::Nothing,
            Strategy::Share(share) => share.on_wait_outcome(settled),
        }
    }
}
