//! Starts threads, and turns their waits into waits of the kernel.

use super::{Reply, c_locks, from_c, simulate, unmodelled};
use crate::simulation::features::has_fresh_statics;
use crate::simulation::linux::baton::Baton;
use crate::simulation::linux::current::{self, Shared, kernel, unsimulated};
use crate::simulation::linux::kernel::{Errno, Futex, Kernel, ThreadId, WAIT};
use crate::simulation::linux::real::{has_changed, id_of_thread, is_static};
use crate::simulation::linux::{lost, outsiders, statics};
use crate::simulation::millis;
use crate::simulation::run::Millis;
use libc::{FUTEX_WAIT, FUTEX_WAIT_BITSET, FUTEX_WAKE, FUTEX_WAKE_BITSET, timespec};
use std::ffi::c_void;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;

/// Pools get their size from the number of processors, so every machine must report the same.
const PROCESSORS: u8 = 0b11;

type Main = unsafe extern "C" fn(*mut c_void) -> *mut c_void;

struct Start {
    shared: Arc<Shared>,
    id: ThreadId,
    baton: Arc<Baton>,
    main: Main,
    argument: *mut c_void,
}

extern "C" fn begin(start: *mut c_void) -> *mut c_void {
    // SAFETY: `create` has leaked this box for the new thread.
    let Start { shared, id, baton, main, argument } = *unsafe { Box::from_raw(start.cast::<Start>()) };
    baton.take();
    current::enter(shared, id, super::spin_on_clock);
    // SAFETY: the caller of `pthread_create` has promised this.
    unsafe { main(argument) }
}

pub(super) unsafe fn create(
    handle: *mut u8,
    attributes: *const u8,
    main: *const u8,
    argument: *mut u8,
) -> i32 {
    let handle = handle.cast::<libc::pthread_t>();
    // A new runtime starts its workers from within its own context.
    let workers = Handle::try_current().map_or(0, |runtime| runtime.metrics().num_workers());
    let code = unsimulated(|shared| {
        let mut kernel = shared.lock();
        kernel.mark_possible_spawn();
        kernel.note_workers(workers);
        let id = kernel.add_thread();
        let baton = Arc::clone(&kernel.threads.all[id].baton);
        // SAFETY: the caller passes a start function and a writable handle. The new thread frees `start`.
        unsafe {
            let main = std::mem::transmute::<*const u8, Main>(main);
            let start =
                Box::new(Start { shared: Arc::clone(shared), id, baton, main, argument: argument.cast() });
            let code = libc::pthread_create(handle, attributes.cast(), begin, Box::into_raw(start).cast());
            match code {
                0 => {
                    let thread = &mut kernel.threads.all[id];
                    thread.handle = *handle;
                    thread.system_id = id_of_thread(*handle);
                    outsiders::remember_simulated(thread.system_id);
                }
                _ => kernel.withdraw_thread(id, code),
            }
            code
        }
    });
    if code == Some(0) {
        offer_turn("after it starts a thread");
    }
    code.unwrap_or(libc::EAGAIN)
}

fn offer_turn(when: &str) {
    let result = kernel(|kernel| {
        kernel.threads.current_mut().holds_static_lock = c_locks::holds_static();
        kernel.thread_point(when)
    });
    if result == Err(WAIT) {
        current::switch();
    }
}

/// The end of a wait, in the run's time. An `is_absolute` time is a reading of any clock.
fn deadline(kernel: &Kernel, time: &timespec, is_absolute: bool) -> Millis {
    let time = Duration::new(time.tv_sec.max(0).unsigned_abs(), time.tv_nsec as u32);
    if is_absolute {
        millis(time.saturating_sub(kernel.settings.start))
    } else {
        kernel.deadline(millis(time))
    }
}

pub(super) fn sleep(kernel: &mut Kernel, time: &timespec, is_absolute: bool) -> Reply {
    let until = deadline(kernel, time, is_absolute);
    super::or_pretend(kernel, 0, |kernel| kernel.sleep_until(until).map(|()| 0))
}

pub(super) unsafe fn report_processors(size: usize, set: *mut u8) -> Reply {
    if size == 0 {
        return Err(libc::EINVAL);
    }
    // SAFETY: the caller passes `size` writable bytes.
    unsafe {
        set.write_bytes(0, size);
        set.write(PROCESSORS);
    }
    Ok(0)
}

/// The system call `futex`, through which Rust's locks, channels and parkers wait. `real` makes it.
pub(super) unsafe fn futex(
    address: usize,
    operation: i32,
    value: u32,
    timeout: *const timespec,
    real: &dyn Fn() -> usize,
) -> usize {
    match operation & libc::FUTEX_CMD_MASK {
        FUTEX_WAKE | FUTEX_WAKE_BITSET => {
            // Threads outside the run may wait on the same word.
            let outside = from_c(real()).unwrap_or(0);
            let inside = kernel(|kernel| wake(kernel, address, value as usize, outside));
            if inside > 0 {
                offer_turn("after it wakes a thread");
            }
            inside + outside
        }
        command @ (FUTEX_WAIT | FUTEX_WAIT_BITSET) => {
            // SAFETY: the caller passes a timeout or null.
            let timeout = unsafe { timeout.as_ref() };
            let is_swapped = statics::is_swapped(address);
            let is_static = timeout.is_none() && !is_swapped && is_static(address);
            let futex = Futex { address, value, is_static, is_swapped, was_passed: false };
            if has_changed(&futex) || timeout.is_none() && is_ended_from_outside(&futex, operation) {
                return simulate(&mut |_| Err(libc::EAGAIN));
            }
            kernel(Kernel::mark_possible_spawn);
            statics::during_wait(address, || {
                simulate(&mut |kernel| {
                    let until = timeout.map(|time| deadline(kernel, time, command == FUTEX_WAIT_BITSET));
                    kernel.wait_on_futex(futex, until).map(|()| 0)
                })
            })
        }
        _ => simulate(&mut |kernel| {
            unmodelled(kernel, &format!("futex({operation})"), "use the locks and channels of Rust")
        }),
    }
}

fn wake(kernel: &mut Kernel, address: usize, max: usize, woken_outside: usize) -> usize {
    // Tests that run in parallel share the locks in statics, but hand each other no work through them.
    kernel.journal.run.features.has_woken_outsider |= woken_outside > 0 && !is_static(address);

    kernel.mark_possible_spawn();
    let woken = kernel.wake_futex(address, max);
    let is_hosts_own = kernel.threads.current().owner.is_some() && statics::is_swapped(address);
    if kernel.alive().is_ok()
        && !is_hosts_own
        && let Some(mut thread) = lost::take(address)
    {
        // Nobody misses a thread whose work another one takes over.
        thread.has_answered &= woken == 0;
        kernel.journal.run.features.add_lost_thread(&thread);
    }
    woken
}

/// Gives the threads outside the run their chance to end a wait that has no timeout.
fn is_ended_from_outside(futex: &Futex, operation: i32) -> bool {
    // Fresh statics allow no such threads.
    if has_fresh_statics() {
        return false;
    }

    let is_ended = unsimulated(|shared| {
        if operation == FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG && outsiders::wait_for_bucket(futex) {
            return true;
        }
        if !shared.lock().is_alone() {
            return futex.is_static && outsiders::wait_for_release(futex);
        }

        shared.lock().awaits_outsider = true;
        let is_ended = outsiders::wait_for_outsider(shared, futex, operation & libc::FUTEX_PRIVATE_FLAG != 0);
        let mut kernel = shared.lock();
        kernel.awaits_outsider = false;
        kernel.outside_waits += u64::from(!is_ended);
        is_ended
    });
    is_ended == Some(true)
}

/// Stops the check, and the calling thread: C code does not expect such a wait to fail.
pub(super) fn unseen_wait(kernel: &mut Kernel, call: &str) -> Errno {
    kernel.refuse(
        &format!("waits in `{call}`, which is not simulated"),
        "use the locks and channels of Rust, or run this library without its threads",
    );
    crate::simulation::linux::kernel::DEAD
}
