//! The lock that a client takes, and the way in which it does.

use super::{Step, recipe::Recipe, share::Share};
use crate::lock::{
    frontend::{Body, ClientRequest},
    message::{Change, Data, Operations, SessionId, Zxid},
    native::{Demand, EXCLUSIVE, WaitOutcome},
};
use serde::{Deserialize, Serialize};

/// A lock of the service.
///
/// ```
/// use quorate_core::lock::client::Lock;
///
/// let alone = Lock::exclusive("printer");
/// let one_of_five = Lock::permit("licences", 5);
/// let (reader, writer) = (Lock::reader("catalogue"), Lock::writer("catalogue"));
///
/// // Shared with the clients of ZooKeeper. Whoever reads the first node below `/leader` sees who leads.
/// let leads = Lock::Queue { folder: "/leader".to_owned(), data: b"10.0.0.7:80".to_vec().into() };
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Lock {
    /// The recipe of ZooKeeper: the queue consists of nodes. Kazoo's `Lock` and `Election` on the same folder take part.
    Queue {
        /// The node whose children are the queue. It must exist.
        folder: String,
        /// The data of the client's own node, for everybody to read: an address, a name.
        data: Data,
    },
    /// A share of a lock of one round trip.
    Share {
        /// The name of the lock.
        name: String,
        /// The part of the capacity that the client takes.
        share: u32,
        /// The capacity. All clients of a lock must agree on it.
        capacity: u32,
        /// The lock-delay in milliseconds: how long the share stays taken if the session expires with it.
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

    /// A read/write lock, to read.
    pub fn reader(name: &str) -> Self {
        Lock::share(name, 1, EXCLUSIVE)
    }

    /// A read/write lock, to write.
    pub fn writer(name: &str) -> Self {
        Lock::share(name, EXCLUSIVE, EXCLUSIVE)
    }
}

/// A client on its way to a lock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Way {
    Queue(Recipe),
    Share(Share),
}

impl Way {
    pub(super) fn new(lock: Lock) -> Self {
        match lock {
            Lock::Queue { folder, data } => Way::Queue(Recipe::new(folder, data)),
            Lock::Share { name, share, capacity, delay_ms } => {
                // The server fills in the time.
                let demand = Demand { share, capacity, until_ms: None, delay_ms, asked_ms: 0 };
                Way::Share(Share::new(name, demand))
            }
        }
    }

    pub(super) fn token(&self) -> Option<Zxid> {
        match self {
            Way::Queue(recipe) => recipe.token(),
            Way::Share(share) => share.token(),
        }
    }

    pub(super) fn waits(&self) -> bool {
        match self {
            Way::Queue(recipe) => recipe.waits(),
            Way::Share(share) => share.waits(),
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        match self {
            Way::Queue(recipe) => recipe.is_idle(),
            Way::Share(share) => share.is_idle(),
        }
    }

    pub(super) fn acquire(&mut self, session: SessionId) -> Step {
        match self {
            Way::Queue(recipe) => recipe.acquire(session),
            Way::Share(share) => share.acquire(),
        }
    }

    pub(super) fn release(&mut self) -> Step {
        match self {
            Way::Queue(recipe) => recipe.release(),
            Way::Share(share) => share.release(),
        }
    }

    /// The request to perform these operations if the client still holds the lock then. `None` if it does not now.
    pub(super) fn guard(&self, operations: Operations) -> Option<ClientRequest> {
        match self {
            Way::Queue(recipe) => recipe.guard(operations),
            Way::Share(share) => share.guard(operations),
        }
    }

    pub(super) fn forget(&mut self) {
        match self {
            Way::Queue(recipe) => recipe.forget(),
            Way::Share(share) => share.forget(),
        }
    }

    pub(super) fn resume(&mut self, seen: Zxid, wants: bool) -> Step {
        match self {
            Way::Queue(recipe) => recipe.resume(seen),
            Way::Share(share) => share.resume(wants),
        }
    }

    pub(super) fn hear(&mut self, body: Body) -> Step {
        match self {
            Way::Queue(recipe) => recipe.hear(body),
            Way::Share(share) => share.hear(body),
        }
    }

    /// A watched node has changed.
    pub(super) fn notice(&mut self, change: &Change) -> Step {
        match self {
            Way::Queue(recipe) => recipe.notice(change),
            Way::Share(_) => Step::Nothing,
        }
    }

    /// The wait for a lock of one round trip is over.
    pub(super) fn settle(&mut self, settled: &WaitOutcome) -> Step {
        match self {
            Way::Queue(_) => Step::Nothing,
            Way::Share(share) => share.settle(settled),
        }
    }
}
