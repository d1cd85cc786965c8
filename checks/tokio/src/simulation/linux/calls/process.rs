//! Calls that concern a whole process. Each host has its own, and the real one is never touched.
//!
//! * A server that has ended with unsynced data can still lose power, and then starts again.
//! * A server that exits with a status other than 0 restarts after the `downtime`. If it keeps exiting, the run fails
//!   at the `time_limit`, or at the 1,000th exit. From the second exit on, downtime counts towards that limit, unless a
//!   disk error has preceded the exit. `kernel/supervision.rs` has the rules for the time after the last client.
//! * A server that executes its own program again restarts at once.
//! * `atexit`, and a redirection of the standard streams with `dup2`, succeed and have no effect.
//! * A `umask` or an environment variable lasts as long as the host's process. Only `env::vars` shows a variable to
//!   other hosts, until the run ends.
//! * A host has resource limits of its own, and nothing enforces them.
//! * A host sees an empty volume of 64 GiB, and `fallocate` allocates nothing.

use super::{Reply, from_c, unmodelled};
use crate::simulation::linux::current::{is_simulated, try_kernel};
use crate::simulation::linux::kernel::{DEAD, Errno, Kernel, SUPERVISOR_ID};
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

/// `getenv`. Each host has its own `TMPDIR`.
pub(super) unsafe fn variable(kernel: &mut Kernel, name: *const c_char, real: &dyn Fn() -> Reply) -> Reply {
    // SAFETY: the caller passes a C string.
    let name = unsafe { CStr::from_ptr(name) };
    let value = match kernel.variable(name) {
        _ if name == c"TMPDIR" => kernel.temporary_folder().into_os_string().into_vec(),
        Some(Some(value)) => value.to_bytes().to_vec(),
        Some(None) => return Ok(0),
        None => return real(),
    };
    Ok(keep(kernel, value).expose_provenance())
}

/// `setenv`, or `unsetenv` if `value` is null.
pub(super) unsafe fn set_variable(
    kernel: &mut Kernel,
    name: *const c_char,
    value: *const c_char,
    overwrites: bool,
) -> Reply {
    // SAFETY: the caller passes C strings, and `getenv` returns one or null.
    unsafe {
        let copy = |text: *const c_char| (!text.is_null()).then(|| CStr::from_ptr(text).to_owned());
        let key = copy(name).ok_or(libc::EINVAL)?;
        let old = copy(libc::getenv(name));
        if !overwrites && kernel.variable(&key).unwrap_or(&old).is_some() {
            return Ok(0);
        }

        let result = if value.is_null() { libc::unsetenv(name) } else { libc::setenv(name, value, 1) };
        from_c(result as usize).inspect(|_| kernel.set_variable(&key, old, copy(value)))
    }
}

/// A C string that lasts as long as the run.
fn keep(kernel: &mut Kernel, bytes: Vec<u8>) -> *const c_char {
    let string = CString::new(bytes).unwrap_or_default();
    let index = kernel.strings.iter().position(|known| *known == string).unwrap_or_else(|| {
        kernel.strings.push(string);
        kernel.strings.len() - 1
    });
    kernel.strings[index].as_ptr()
}

/// `kill`. The signal 0 only asks whether the process exists.
pub(super) fn kill(kernel: &mut Kernel, id: i32, signal: i32) -> Reply {
    match signal {
        0 if id <= 0 || kernel.has_process(id) => Ok(0),
        0 => Err(libc::ESRCH),
        _ => unmodelled(kernel, "kill", NO_PROCESS),
    }
}

/// `getpgid` or `getsid`, which `real` is. All hosts are in the group and the session of the test.
pub(super) fn group(kernel: &Kernel, id: i32, real: unsafe extern "C" fn(i32) -> i32) -> Reply {
    let is_simulated = id >= SUPERVISOR_ID && kernel.has_process(id);
    // SAFETY: the call takes no pointer.
    from_c(unsafe { real(if is_simulated { 0 } else { id }) } as usize)
}

/// Precedes each lookup of a path, and returns the path to use. One below `/proc/ID` leads to the real process if a
/// simulated one has that id, and otherwise to nothing. Some below `/proc/sys/kernel` lead to the host's own values.
pub(super) unsafe fn redirect(path: *const c_char) -> *const c_char {
    if !is_simulated() || path.is_null() {
        return path;
    }
    // SAFETY: the caller passes a C string.
    let bytes = unsafe { CStr::from_ptr(path) }.to_bytes();
    let redirected = try_kernel(|kernel| {
        kernel.use_folder(Path::new(OsStr::from_bytes(bytes)));
        let target = replacement(kernel, bytes.strip_prefix(b"/proc/")?)?;
        Some(keep(kernel, target))
    });
    redirected.flatten().unwrap_or(path)
}

/// The path that stands for `name` in `/proc`.
fn replacement(kernel: &mut Kernel, name: &[u8]) -> Option<Vec<u8>> {
    if let Some(setting) = name.strip_prefix(b"sys/kernel/") {
        return Some(kernel.system_setting(setting)?.into_os_string().into_vec());
    }
    let (id, rest) = name.split_at(name.iter().take_while(|byte| byte.is_ascii_digit()).count());
    let id = str::from_utf8(id).ok()?.parse().ok()?;
    let process = if kernel.has_process(id) { "/proc/self" } else { "/proc/0" };
    Some([process.as_bytes(), rest].concat())
}

/// Writes the host's name as a C string. For the test itself, `real` does.
pub(super) unsafe fn host_name(kernel: &Kernel, to: *mut u8, size: usize, real: &dyn Fn() -> Reply) -> Reply {
    let Some(name) = kernel.host_name() else { return real() };
    if name.len() >= size {
        return Err(libc::ENAMETOOLONG);
    }
    // SAFETY: the caller passes `size` writable bytes.
    unsafe {
        to.copy_from(name.as_ptr(), name.len());
        to.add(name.len()).write(0);
    }
    Ok(0)
}

pub(super) unsafe fn uname(kernel: &Kernel, to: *mut u8, real: &dyn Fn() -> Reply) -> Reply {
    real()?;
    // SAFETY: the real call has just filled the structure.
    unsafe {
        let name = &mut (*to.cast::<libc::utsname>()).nodename;
        host_name(kernel, name.as_mut_ptr().cast(), name.len(), &|| Ok(0))
    }
}
