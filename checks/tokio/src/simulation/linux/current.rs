//! The simulation that the current thread belongs to, if any, and the passing of turns.

use super::baton::{Baton, vanish};
use super::kernel::{Kernel, TEST, ThreadId};
use super::real::{thread_cpu_seconds, thread_id};
use super::statics::{self, exclusion};
use super::{hooks, libraries};
use crate::simulation::features::has_fresh_statics;
use crate::simulation::run::{Failure, Owner};
use crate::{panics, system};
use quorate::oracle::Receipt;
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::task::Waker;

/// What the threads of a run have in common.
pub(super) struct Shared {
    kernel: Mutex<Kernel>,
    /// The id of the run's check.
    pub(super) check: u64,
    /// The real id of the thread that waits for the end of the run.
    pub(super) supervisor: i32,
    pub(super) receipt: Receipt,
    /// Whether no thread will run any more.
    pub(super) is_over: Mutex<bool>,
    pub(super) ending: Condvar,
}

/// The passing of the turn from one thread to another.
struct Handover {
    own: Arc<Baton>,
    /// `None` if the run is over.
    next: Option<(Arc<Baton>, Owner)>,
}

/// A thread's place in a run. Dropping it ends the thread's last turn.
struct Seat(Arc<Shared>);

thread_local! {
    /// It has no destructor, so any thread may read it at any time, even inside an allocator.
    static IS_SIMULATED: Cell<bool> = const { Cell::new(false) };
    /// Whether this thread is simulated, but is doing work of the simulation itself.
    static IS_IN_KERNEL: Cell<bool> = const { Cell::new(false) };
    static SEAT: RefCell<Option<Seat>> = const { RefCell::new(None) };
    /// The guard of the run's logs, which lasts as long as the thread.
    static LOGGING: Cell<Option<Box<dyn Any>>> = const { Cell::new(None) };
    /// Wakes the future that supervises this thread's runtime.
    pub(super) static SUPERVISOR: Cell<Option<Waker>> = const { Cell::new(None) };
}

impl Shared {
    pub(super) fn new(kernel: Kernel, check: u64) -> Shared {
        Shared {
            kernel: Mutex::new(kernel),
            check,
            supervisor: thread_id(),
            receipt: Receipt::concluding(),
            is_over: Mutex::new(false),
            ending: Condvar::new(),
        }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Kernel> {
        self.kernel.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn restore_hook(&self) {
        if hooks::restore() {
            self.lock().journal.run.features.has_own_panic_hook = true;
        }
    }

    /// Chooses the next thread. Returns `None` if that is the caller.
    fn end_turn(&self) -> Option<Handover> {
        let mut kernel = self.lock();
        if libraries::has_entered_runtime() {
            kernel.note_own_runtime();
        }
        let caller = kernel.threads.running;
        let next = kernel.next_thread();
        if next == Some(caller) {
            return None;
        }
        let own = Arc::clone(&kernel.threads.all[caller].baton);
        let next = next.map(|next| &kernel.threads.all[next]);
        Some(Handover { own, next: next.map(|thread| (Arc::clone(&thread.baton), thread.owner)) })
    }

    fn hand_over(&self, handover: &Handover) {
        let Some((baton, owner)) = &handover.next else { return self.end() };
        statics::switch_to(*owner);
        baton.give();
    }

    fn end(&self) {
        *self.is_over.lock().unwrap_or_else(PoisonError::into_inner) = true;
        self.ending.notify_one();
    }

    /// Does `work` of the simulation itself. If that panics, the check stops, and the program is not blamed.
    fn guard<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        let result = catch_unwind(AssertUnwindSafe(work));
        if result.is_err() {
            let panic = panics::take().unwrap_or_default();
            let why =
                format!("quorate-tokio has a defect, and cannot judge the program: it panics at {panic}");
            self.lock().journal.run.failure = Some(Failure::Unsupported(why));
            self.end();
        }
        result.ok()
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        IS_SIMULATED.set(false);
        system::ON_CLOCK.set(None);
        self.0.restore_hook();
        self.0.guard(|| {
            let mut kernel = self.0.lock();
            kernel.journal.run.cpu_seconds += thread_cpu_seconds();
            kernel.end_thread();
            drop(kernel);

            let Some(handover) = self.0.end_turn() else { return };
            if has_fresh_statics() {
                // The remaining destructors must still find the statics of this thread's process.
                let shared = Arc::clone(&self.0);
                exclusion::after_destructors(move || shared.hand_over(&handover));
            } else {
                self.0.hand_over(&handover);
            }
        });
    }
}

/// Takes over the current thread, which must be new: hash maps and `rand` keep their seeds in thread-local storage.
/// `on_spin` is called while the thread keeps reading a clock.
pub(super) fn enter(shared: Arc<Shared>, id: ThreadId, on_spin: fn()) {
    if id == TEST {
        hooks::begin_run();
    } else {
        panics::record_on_child_thread();
    }
    shared.receipt.enter();
    exclusion::enter();

    let kernel = shared.lock();
    let thread = &kernel.threads.all[id];
    libraries::prepare_thread(thread.seed, thread.job, || {
        system::enter_at(thread.seed, kernel.settings.start)
    });
    kernel.publish_time();
    system::WALL_CLOCK.set(Some(|| try_kernel(Kernel::read_wall_clock)));
    system::ON_SPIN.set(on_spin);
    LOGGING.set(Some(Box::new(kernel.journal.logs.enter())));
    drop(kernel);

    // Destructors of thread-local values run in reverse order, so those of the program still have the turn.
    SEAT.set(Some(Seat(shared)));
    IS_SIMULATED.set(true);
}

pub(super) fn is_simulated() -> bool {
    IS_SIMULATED.get()
}

pub(super) fn is_in_kernel() -> bool {
    IS_IN_KERNEL.get()
}

/// Calls `work` if this thread is simulated. The calls that `work` makes reach the real system.
pub(super) fn unsimulated<T>(work: impl FnOnce(&Arc<Shared>) -> T) -> Option<T> {
    if !IS_SIMULATED.replace(false) {
        return None;
    }
    IS_IN_KERNEL.set(true);
    libraries::repair();

    let result = SEAT.try_with(|seat| {
        let seat = seat.borrow();
        let shared = &seat.as_ref()?.0;
        shared.restore_hook();
        Some(shared.guard(|| work(shared)).unwrap_or_else(|| vanish()))
    });
    IS_IN_KERNEL.set(false);
    IS_SIMULATED.set(true);
    result.ok()?
}

/// Like [`unsimulated`], with the kernel.
pub(super) fn try_kernel<T>(work: impl FnOnce(&mut Kernel) -> T) -> Option<T> {
    unsimulated(|shared| work(&mut shared.lock()))
}

pub(super) fn kernel<T>(work: impl FnOnce(&mut Kernel) -> T) -> T {
    try_kernel(work).expect("expected a thread of a simulation")
}

/// Gives up the turn, and returns with the next one. The kernel must know what the thread waits for.
pub(super) fn switch() {
    unsimulated(|shared| {
        shared.lock().mark_end_of_turn();
        if let Some(handover) = shared.end_turn() {
            hooks::without_lock(|| {
                shared.hand_over(&handover);
                handover.own.take();
            });
        }
        shared.lock().publish_time();
        system::end_spin();
    });
}

/// A wake may call `write`, so it must not happen inside the kernel.
pub(super) fn wake_supervisor() {
    if let Ok(Some(supervisor)) = SUPERVISOR.try_with(Cell::take) {
        supervisor.wake();
    }
}

/// Waits until the kernel has work for a busy runtime, or for the test.
pub(super) fn rest() {
    kernel(Kernel::rest);
    switch();
}

/// Gives up the turn for good.
pub(super) fn stop() -> ! {
    loop {
        kernel(Kernel::stop_thread);
        switch();
    }
}
