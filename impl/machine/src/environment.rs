//! The source of a machine's clock readings and choices.
//!
//! A machine calls [`Effects::now`](crate::Effects::now) and [`Effects::choose`](crate::Effects::choose). The code
//! that drives it answers: a shell with the real clock and a random generator, a search with every possible answer.
//!
//! ```
//! use quorate_machine::environment::{self, Environment};
//! use std::hash::{BuildHasher, RandomState};
//! use std::sync::Arc;
//! use std::time::{Duration, Instant};
//!
//! struct System { started: Instant }
//!
//! impl Environment for System {
//!     fn now(&self) -> Duration { self.started.elapsed() }
//!     fn choose(&self, options: usize) -> usize { RandomState::new().hash_one(()) as usize % options }
//! }
//!
//! let _entered = environment::enter(Arc::new(System { started: Instant::now() }));
//! // Until `_entered` is dropped, `System` answers every machine on this thread.
//! ```
//!
//! The environment belongs to the thread, not to a [`Driver`](crate::Driver) or an [`Effects`](crate::Effects). So it
//! also reaches an embedded machine that gets a fresh `Effects`, and it costs nothing for a machine that never asks.

use std::cell::RefCell;
use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

/// Answers a machine that reads the clock or asks for a choice.
pub trait Environment: Send + Sync {
    /// The time since some origin. It must not decrease while the machine runs.
    fn now(&self) -> Duration;

    /// A number below `options`, which is at least 2.
    fn choose(&self, options: usize) -> usize;
}

thread_local! {
    static CURRENT: RefCell<Option<Arc<dyn Environment>>> = const { RefCell::new(None) };
}

/// Lets `environment` answer the machines on this thread, until the result is dropped.
///
/// Async code enters around each call of the driver, and never holds the guard across an `await`.
pub fn enter(environment: Arc<dyn Environment>) -> Entered {
    Entered { outer: CURRENT.replace(Some(environment)), not_send: PhantomData }
}

/// Restores the thread's previous environment when it is dropped. Drop nested guards in reverse order.
#[must_use = "the environment is left when this guard is dropped"]
pub struct Entered {
    outer: Option<Arc<dyn Environment>>,
    not_send: PhantomData<*const ()>,
}

impl Drop for Entered {
    fn drop(&mut self) {
        CURRENT.set(self.outer.take());
    }
}

impl fmt::Debug for Entered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Entered").finish_non_exhaustive()
    }
}

#[track_caller]
pub(crate) fn now() -> Duration {
    current("reads the clock", ".clock(…)").now()
}

#[track_caller]
pub(crate) fn choose(options: usize) -> usize {
    assert!(options > 0, "a choice needs at least 1 option, got 0");
    let environment = current("asks for a choice", ".choices()");
    let choice = if options == 1 { 0 } else { environment.choose(options) };
    assert!(choice < options, "expected the environment to choose a number below {options}, got {choice}");
    choice
}

#[track_caller]
fn current(need: &str, scope_method: &str) -> Arc<dyn Environment> {
    let Some(environment) = CURRENT.with_borrow(Clone::clone) else {
        panic!(
            "the machine {need}, but has no environment: in a check, end the scope with `{scope_method}`; \
             in a shell, call `quorate_machine::environment::enter`"
        );
    };
    environment
}
