//! Ensures that no thread runs with the statics of another process: none of another test, and none that is
//! ending.

use crate::simulation::features::list;
use crate::simulation::linux::real::{is_at_work, strangers, thread_id};
use std::cell::Cell;
use std::ffi::c_void;
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The threads of an earlier run may still be ending. The wait for them is over after this many naps, or
/// after fewer in which they all sleep.
const MAX_NAPS: u32 = 5_000;
const MAX_IDLE_NAPS: u32 = 100;
const NAP: Duration = Duration::from_millis(1);

/// The thread that was found to be alone, unless one has been started since. It is locked during each run.
static ALONE: Mutex<Option<i32>> = Mutex::new(None);

thread_local! {
    /// Whether this thread holds that lock, or belongs to the run of the one that does.
    static IS_INSIDE: Cell<bool> = const { Cell::new(false) };
}

/// While this exists, no other run begins, and no thread outside the run starts a thread.
pub(crate) struct Exclusion(MutexGuard<'static, Option<i32>>);

impl Exclusion {
    fn acquire() -> Exclusion {
        let guard = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
        IS_INSIDE.set(true);
        Exclusion(guard)
    }
}

impl Drop for Exclusion {
    fn drop(&mut self) {
        IS_INSIDE.set(false);
    }
}

/// Marks the current thread as one of a run.
pub(crate) fn enter() {
    IS_INSIDE.set(true);
}

/// Must be held while a thread starts another. It is `None` inside a run.
pub(crate) fn for_new_thread() -> Option<Exclusion> {
    let mut exclusion = (!IS_INSIDE.get()).then(Exclusion::acquire)?;
    *exclusion.0 = None;
    Some(exclusion)
}

/// Must be held during each run. Fails if another thread could touch a static meanwhile.
pub(crate) fn exclude() -> Result<Exclusion, String> {
    let mut exclusion = Exclusion::acquire();
    if *exclusion.0 != Some(thread_id()) {
        await_solitude()?;
        *exclusion.0 = Some(thread_id());
    }
    Ok(exclusion)
}

fn await_solitude() -> Result<(), String> {
    let mut left = strangers();
    let mut idle_naps = 0;
    for _ in 0..MAX_NAPS {
        if left.is_empty() || idle_naps == MAX_IDLE_NAPS {
            break;
        }
        idle_naps = if left.iter().any(|(thread, _)| is_at_work(*thread)) { 0 } else { idle_naps + 1 };
        std::thread::sleep(NAP);
        left = strangers();
    }

    // The explorer has a thread for each connection, and the test waits while it serves.
    if left.is_empty() || quorate::explorer::is_serving_thread() {
        return Ok(());
    }
    Err(format!(
        "`fresh_statics` needs the test program to itself, but another thread is running ({}): run one test at a time, \
         with `--test-threads 1`, and join the threads that tests start outside a simulation",
        list(left.iter().map(|(_, name)| format!("{name:?}")))
    ))
}

struct LastAct {
    /// POSIX repeats the destructors of keys for at least four rounds, while any key has a value.
    rounds_left: u8,
    act: Box<dyn FnOnce()>,
}

static KEY: LazyLock<libc::pthread_key_t> = LazyLock::new(|| {
    let mut key = 0;
    // SAFETY: the key is writable, and gets only values that its destructor expects.
    let code = unsafe { libc::pthread_key_create(&raw mut key, Some(destroy)) };
    assert_eq!(code, 0, "expected a free key for thread-local storage");
    key
});

fn defer(last: LastAct) {
    // SAFETY: the key is valid.
    unsafe { libc::pthread_setspecific(*KEY, Box::into_raw(Box::new(last)).cast()) };
}

unsafe extern "C" fn destroy(value: *mut c_void) {
    // SAFETY: `defer` has leaked this box.
    let LastAct { rounds_left, act } = *unsafe { Box::from_raw(value.cast::<LastAct>()) };
    match rounds_left.checked_sub(1) {
        Some(rounds_left) => defer(LastAct { rounds_left, act }),
        None => act(),
    }
}

/// Calls `act` when this thread ends, after the destructors of all its thread-local values.
pub(crate) fn after_destructors(act: impl FnOnce() + 'static) {
    defer(LastAct { rounds_left: 2, act: Box::new(act) });
}
