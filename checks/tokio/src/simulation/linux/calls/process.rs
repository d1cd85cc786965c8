//! Calls that concern a whole process. Each host has its own, and the real one is never touched.

use super::{Reply, unmodelled};
use crate::simulation::linux::kernel::{DEAD, Errno, Kernel};
use crate::simulation::linux::real::static_words;
use libc::{RLIM64_INFINITY, c_char};
use std::ffi::{CStr, CString, OsStr};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

pub(super) const NO_PROCESS: &str =
    "a host cannot start or signal a process, so run that code as another host";

/// The soft and the hard limit on open files, as systemd sets them.
const OPEN_FILES: [u64; 2] = [1_024, 524_288];
const STACK: [u64; 2] = [8 << 20, RLIM64_INFINITY];

/// Whether the signal is sent by a user or by another process. A host's handler for it is not installed, or Ctrl-C
/// would no longer end the test.
pub(super) fn is_external(signal: i32) -> bool {
    use libc::{SIGALRM, SIGHUP, SIGINT, SIGPIPE, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
    matches!(signal, SIGALRM | SIGHUP | SIGINT | SIGPIPE | SIGQUIT | SIGTERM | SIGUSR1 | SIGUSR2)
}

pub(super) fn exit(kernel: &mut Kernel, status: i32) -> Errno {
    release_exit_guard();
    kernel.exit(status)
}

/// Rust lets only one thread call `exit`, and pauses all later ones forever, even the test program's main thread.
/// It records that thread in a static, by the address of its `errno`. This clears the record.
fn release_exit_guard() {
    // SAFETY: every thread has an `errno`.
    let mark = unsafe { libc::__errno_location() }.addr();
    for block in static_words(std::process::exit as *const ()) {
        for index in 0..block.len() {
            // SAFETY: the words are aligned and writable, and only one that holds the mark is changed.
            let word = unsafe { AtomicUsize::from_ptr(block.cast::<usize>().add(index)) };
            if word.load(SeqCst) == mark {
                word.store(0, SeqCst);
            }
        }
    }
}

/// Rust calls `pause` if a host of another run is just passing through `exit`. The status is lost then.
pub(super) fn pause(kernel: &mut Kernel) -> Errno {
    kernel.journal.run.is_disturbed = true;
    kernel.refuse("calls `pause`", "no signal ever arrives");
    DEAD
}

pub(super) unsafe fn execute(kernel: &mut Kernel, call: &str, program: *const c_char) -> Reply {
    // SAFETY: the caller passes a C string.
    let program = Path::new(OsStr::from_bytes(unsafe { CStr::from_ptr(program) }.to_bytes()));
    if program.canonicalize().is_ok_and(|program| std::env::current_exe().is_ok_and(|own| own == program)) {
        return Err(kernel.reexecute());
    }
    unmodelled(kernel, call, NO_PROCESS)
}

/// Reads a limit into `old`, and sets it to `new`. Either may be null. Nothing enforces a limit.
pub(super) unsafe fn limit(
    kernel: &mut Kernel,
    resource: u32,
    new: *const [u64; 2],
    old: *mut [u64; 2],
) -> Reply {
    let default = match resource {
        libc::RLIMIT_NOFILE => OPEN_FILES,
        libc::RLIMIT_STACK => STACK,
        _ => [RLIM64_INFINITY; 2],
    };
    let mut unowned = default;
    let limit = kernel.limits().map_or(&mut unowned, |limits| limits.entry(resource).or_insert(default));

    // SAFETY: the caller passes valid limits or null.
    let (new, old) = unsafe { (new.as_ref().copied(), old.as_mut()) };
    if let Some(old) = old {
        *old = *limit;
    }
    match new {
        Some([soft, hard]) if soft > hard => return Err(libc::EINVAL),
        Some([_, hard]) if hard > limit[1] => return Err(libc::EPERM),
        Some(new) => *limit = new,
        None => {}
    }
    Ok(0)
}

pub(super) unsafe fn is_tmpdir(name: *const c_char) -> bool {
    // SAFETY: the caller passes a C string.
    unsafe { CStr::from_ptr(name) == c"TMPDIR" }
}

/// The value of `TMPDIR`. It lasts as long as the run.
pub(super) fn tmpdir(kernel: &mut Kernel) -> usize {
    let folder = CString::new(kernel.temporary_folder().into_os_string().into_vec()).unwrap_or_default();
    let index = kernel.strings.iter().position(|known| *known == folder).unwrap_or_else(|| {
        kernel.strings.push(folder);
        kernel.strings.len() - 1
    });
    kernel.strings[index].as_ptr().expose_provenance()
}
