//! [`Pool`]: scratch space of which each thread has its own, and which outlives the thread.
//!
//! A search starts new threads for each level. They take over the caches of the earlier ones.

use crate::intern::lock;
use std::cell::Cell;
use std::sync::{Arc, Mutex, Weak};
use std::thread::LocalKey;

type Idle<T> = Mutex<Vec<Box<T>>>;

pub(crate) struct Pool<T>(Arc<Idle<T>>);

/// The thread-local variable in which a thread keeps its item between two uses.
pub(crate) type Held<T> = Cell<Option<Lease<T>>>;

/// It returns its item when the thread ends, or turns to another pool.
pub(crate) struct Lease<T> {
    idle: Weak<Idle<T>>,
    item: Option<Box<T>>,
}

impl<T: Default> Pool<T> {
    pub(crate) fn new() -> Pool<T> {
        Pool(Arc::default())
    }

    #[inline]
    pub(crate) fn with<R>(&self, held: &'static LocalKey<Held<T>>, work: impl FnOnce(&mut T) -> R) -> R {
        // A destructor of another thread-local value may evaluate a formula, when this one is gone.
        let own = held.try_with(Cell::take).ok().flatten();
        let own = own.filter(|lease| lease.idle.as_ptr() == Arc::as_ptr(&self.0));
        let mut lease =
            own.unwrap_or_else(|| Lease { idle: Arc::downgrade(&self.0), item: lock(&self.0).pop() });

        let result = work(lease.item.get_or_insert_default());
        let _ = held.try_with(|held| held.set(Some(lease)));
        result
    }
}

impl<T> Drop for Lease<T> {
    fn drop(&mut self) {
        if let Some(idle) = self.idle.upgrade() {
            lock(&idle).extend(self.item.take());
        }
    }
}
