//! The simulation that the current thread belongs to, if any.

use super::kernel::Kernel;
use crate::{panics, system};
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Waker;

pub(super) type Shared = Arc<Mutex<Kernel>>;

thread_local! {
    /// It has no destructor, so any thread may read it at any time, even inside an allocator.
    static IS_SIMULATED: Cell<bool> = const { Cell::new(false) };
    static KERNEL: RefCell<Option<Shared>> = const { RefCell::new(None) };
    /// The guard of the run's logs, which lasts as long as the thread.
    static LOGGING: Cell<Option<Box<dyn Any>>> = const { Cell::new(None) };
    /// Wakes the future that supervises the running host.
    pub(super) static SUPERVISOR: Cell<Option<Waker>> = const { Cell::new(None) };
}

/// Takes over the current thread, which must be new: hash maps and `rand` keep their seeds in thread-local storage.
pub(super) fn enter(shared: Shared, seed: u64) {
    panics::record_on_this_thread();
    system::enter(seed, 0);
    LOGGING.set(Some(Box::new(lock(&shared).journal.logs.enter())));
    // Destructors of thread-local values run in reverse order, so those of the program still meet the guards.
    KERNEL.set(Some(shared));
    IS_SIMULATED.set(true);
}

pub(super) fn is_simulated() -> bool {
    IS_SIMULATED.get()
}

pub(super) fn lock(shared: &Shared) -> MutexGuard<'_, Kernel> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Calls `work` if this thread is simulated. The calls that `work` makes reach the real system.
pub(super) fn try_kernel<T>(work: impl FnOnce(&mut Kernel) -> T) -> Option<T> {
    /// Restores the guards after a panic too, before the program's destructors run.
    struct Resume;

    impl Drop for Resume {
        fn drop(&mut self) {
            IS_SIMULATED.set(true);
        }
    }

    if !IS_SIMULATED.replace(false) {
        return None;
    }
    let _resume = Resume;
    KERNEL.try_with(|shared| Some(work(&mut lock(shared.borrow().as_ref()?)))).ok()?
}

pub(super) fn kernel<T>(work: impl FnOnce(&mut Kernel) -> T) -> T {
    try_kernel(work).expect("expected a thread of a simulation")
}
