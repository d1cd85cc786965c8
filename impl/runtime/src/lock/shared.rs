//! The state that the caller of a lock shares with the task of its session.
//!
//! The core itself is shared, not a report of it. A caller therefore judges the lease by the present time,
//! even if the task has not run for long.
//!
//! `checks/tests/loom/tests/refine/lock.rs` compiles this file a second time, so it may use nothing else of the runtime.

use quorate_core::node::LeaseState;
use quorate_core::node::timed::LockSession;
use std::sync::PoisonError;
use std::task::{Context, Poll, Waker};

#[cfg(feature = "loom")]
use loom::sync::{Mutex, MutexGuard};
#[cfg(not(feature = "loom"))]
use std::sync::{Mutex, MutexGuard};

/// One attempt to take a lock.
pub(super) struct Shared(Mutex<State>);

struct State {
    core: LockSession,
    /// Read under the mutex, because a thread with an older time would see a renewal that never happened.
    clock_ms: Box<dyn Fn() -> u64 + Send>,
    stage: Stage,
    /// Every step of the task empties this, so cancelled futures do not accumulate.
    wakers: Vec<Waker>,
}

#[derive(Clone, Copy, PartialEq)]
enum Stage {
    Waiting,
    /// The caller has taken the token. This is the last state of the lease that it has seen.
    Held(LeaseState),
    /// The caller or the task has given up the lock.
    Ended,
}

impl Shared {
    /// The clock must be the one with which `core` was opened.
    pub(super) fn new(core: LockSession, clock_ms: Box<dyn Fn() -> u64 + Send>) -> Shared {
        Shared(Mutex::new(State { core, clock_ms, stage: Stage::Waiting, wakers: Vec::new() }))
    }

    /// Takes the fencing token as soon as the lease is valid. `None` if the attempt has ended.
    pub(super) fn poll_grant(&self, context: &Context<'_>) -> Poll<Option<u64>> {
        let mut state = self.lock();
        if state.stage == Stage::Ended {
            return Poll::Ready(None);
        }
        if state.core.lease((state.clock_ms)()) != LeaseState::Valid {
            return state.wait(context);
        }

        state.stage = Stage::Held(LeaseState::Valid);
        Poll::Ready(state.core.client().token().map(|token| token.0))
    }

    /// The state of the lease, which never improves once the caller has seen it.
    pub(super) fn lease(&self) -> LeaseState {
        self.lock().lease()
    }

    /// Ready once the lease is not valid.
    pub(super) fn poll_lost(&self, context: &Context<'_>) -> Poll<()> {
        let mut state = self.lock();
        if state.lease() == LeaseState::Valid { state.wait(context) } else { Poll::Ready(()) }
    }

    /// Ends the attempt. Either side may call it, any number of times.
    pub(super) fn end(&self) {
        self.update(|state| state.stage = Stage::Ended);
    }

    /// Ready once the task should leave the queue.
    pub(super) fn poll_ended(&self, context: &Context<'_>) -> Poll<()> {
        let mut state = self.lock();
        if state.stage == Stage::Ended { Poll::Ready(()) } else { state.wait(context) }
    }

    /// Reads the core without waking anybody.
    pub(super) fn read<T>(&self, read: impl FnOnce(&LockSession) -> T) -> T {
        read(&self.lock().core)
    }

    /// Runs `step` with the core and the time.
    pub(super) fn drive<T>(&self, step: impl FnOnce(&mut LockSession, u64) -> T) -> T {
        self.update(|state| step(&mut state.core, (state.clock_ms)()))
    }

    /// Runs `step` only while there is no grant to take, and none was taken: a holder must neither time out
    /// nor queue again. An error ends the attempt.
    pub(super) fn drive_waiter<E>(
        &self,
        step: impl FnOnce(&mut LockSession, u64) -> Result<(), E>,
    ) -> Result<(), E> {
        self.update(|state| {
            let now = (state.clock_ms)();
            if state.stage != Stage::Waiting || state.core.lease(now) == LeaseState::Valid {
                return Ok(());
            }
            step(&mut state.core, now).inspect_err(|_| state.stage = Stage::Ended)
        })
    }

    fn update<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.lock();
        let result = change(&mut state);
        let wakers = std::mem::take(&mut state.wakers);

        // A waker may poll at once.
        drop(state);
        for waker in wakers {
            waker.wake();
        }
        result
    }

    /// A task that panics must still be able to end the attempt.
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn lease(&mut self) -> LeaseState {
        use LeaseState::{Ending, Over, Revoked, Valid};

        let Stage::Held(seen) = &mut self.stage else { return Over };
        *seen = match (*seen, self.core.lease((self.clock_ms)())) {
            (Valid, current) | (Ending, current @ Ending) | (_, current @ Revoked) => current,
            // A holder that was told to stop gets no more time from a late renewal.
            _ => Over,
        };
        *seen
    }

    fn wait<T>(&mut self, context: &Context<'_>) -> Poll<T> {
        if !self.wakers.iter().any(|waker| waker.will_wake(context.waker())) {
            self.wakers.push(context.waker().clone());
        }
        Poll::Pending
    }
}
