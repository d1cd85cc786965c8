//! The stack on which specifications are read and evaluated.
//!
//! A recursive operator needs more than a thread's own stack, and that of a loom thread has only a few pages. So each
//! thread reserves a second stack once. Only the pages that it touches take memory.

use corosensei::stack::{DefaultStack, Stack};
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

const STACK_BYTES: usize = 256 << 20;

/// Covers the deepest expression, because the evaluator asks [`is_exhausted`] only between expressions.
const RESERVE_BYTES: usize = 32 << 20;

thread_local! {
    static STACK: Cell<Option<DefaultStack>> = const { Cell::new(None) };

    /// The address at which the reserve begins, or 0 while the thread is on another stack.
    static FLOOR: Cell<usize> = const { Cell::new(0) };
}

pub(crate) fn on_large_stack<T>(work: impl FnOnce() -> T) -> T {
    if FLOOR.get() != 0 {
        return work();
    }

    let mut stack = STACK.take().unwrap_or_else(|| {
        DefaultStack::new(STACK_BYTES).expect("expected 256 MiB of address space for the evaluator's stack")
    });
    FLOOR.set(stack.limit().get() + RESERVE_BYTES);
    let result = corosensei::on_stack(&mut stack, || catch_unwind(AssertUnwindSafe(work)));
    FLOOR.set(0);
    STACK.set(Some(stack));

    result.unwrap_or_else(|panic| resume_unwind(panic))
}

#[inline]
pub(crate) fn is_exhausted() -> bool {
    let marker = 0_u8;
    std::ptr::from_ref(&marker).addr() < FLOOR.get()
}
