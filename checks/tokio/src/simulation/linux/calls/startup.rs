//! What `intercept_io!` does before `main`.

use super::original;
use crate::simulation::features::HAS_FRESH_STATICS;
use crate::simulation::linux::statics;
use std::ffi::c_void;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};

/// The `main` of a C program, with its environment.
pub type Main = unsafe extern "C" fn(i32, usize, usize) -> i32;

#[doc(hidden)]
#[macro_export]
macro_rules! define_fresh_statics {
    () => {
        #[allow(unsafe_code, reason = "runs code before `main`")]
        const _: () = {
            use ::std::sync::atomic::{AtomicU64, Ordering::SeqCst};
            use $crate::calls::startup;

            #[used]
            #[unsafe(link_section = ".init_array")]
            static REQUEST: extern "C" fn() = startup::request;

            // These statics are compiled and named as the program's own are.
            fn probe() -> [u64; 2] {
                static ZEROED: AtomicU64 = AtomicU64::new(0);
                static INITIALISED: AtomicU64 = AtomicU64::new(1);
                [ZEROED.fetch_add(1, SeqCst), INITIALISED.fetch_add(1, SeqCst)]
            }

            #[unsafe(no_mangle)]
            unsafe extern "C" fn __libc_start_main(
                main: startup::Main,
                a: usize,
                b: usize,
                c: usize,
                d: usize,
                e: usize,
                f: usize,
            ) -> i32 {
                // SAFETY: these are the arguments of the C function.
                unsafe { startup::start(probe, main, [a, b, c, d, e, f]) }
            }
        };
    };
}

/// Lets the tests run one at a time, unless the user has set the variable. `--test-threads` overrides it too.
///
/// Parallel tests share their statics, and nothing can tell whether a host waits for another test or is stuck.
pub extern "C" fn serialise_tests() {
    // SAFETY: both arguments are C strings, and `main` has not started a thread yet.
    unsafe { libc::setenv(c"RUST_TEST_THREADS".as_ptr(), c"1".as_ptr(), 0) };
}

/// It is apart from [`start`], so that a check stops if a build has bypassed that function.
pub extern "C" fn request() {
    HAS_FRESH_STATICS.store(true, Relaxed);
}

/// Starts the program, and saves its statics just before `main`. A constructor would be too early for that:
/// those of other crates may follow it, and register their items in statics.
///
/// # Safety
/// The contract is that of `__libc_start_main`, and that of `fresh_statics`.
pub unsafe fn start(probe: fn() -> [u64; 2], main: Main, [a, b, c, d, e, f]: [usize; 6]) -> i32 {
    type Start = unsafe extern "C" fn(Main, usize, usize, usize, usize, usize, usize) -> i32;
    static PROGRAM: OnceLock<(statics::Probe, Main)> = OnceLock::new();

    unsafe extern "C" fn enter(count: i32, arguments: usize, environment: usize) -> i32 {
        let (probe, main) = *PROGRAM.wait();
        // SAFETY: `main` has not started a thread yet, and gets its own arguments.
        unsafe {
            libc::setenv(c"RUST_TEST_THREADS".as_ptr(), c"1".as_ptr(), 1);
            statics::save_initial(probe);
            main(count, arguments, environment)
        }
    }

    PROGRAM.get_or_init(|| (probe, main));
    let function = original("__libc_start_main\0", &AtomicPtr::default());
    // SAFETY: this is the function's signature, and the caller keeps its contract.
    unsafe { std::mem::transmute::<*mut c_void, Start>(function)(enter, a, b, c, d, e, f) }
}
