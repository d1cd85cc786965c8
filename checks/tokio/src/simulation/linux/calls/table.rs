//! The C functions that `intercept_io!` defines.
//!
//! On a simulated thread, and if its condition holds, a function evaluates its handler. Otherwise it is the C
//! library's. Variadic functions are declared with their largest list of arguments, which the calling conventions
//! of x86-64 and AArch64 Linux pass alike.

use super::files::{self, at, here, is_writing_mode, may_change};
use super::sockets::{self, gather, load, load_optional, one, receive, store};
use super::{Reply, done, from_c, original, simulate, slice, unmodelled};
use crate::simulation::linux::current::{SUPERVISOR, is_simulated};
use crate::simulation::linux::kernel::Kernel;
use crate::simulation::millis;
use libc::{addrinfo, c_char, epoll_event, iovec, msghdr, pollfd, timespec};
use std::ffi::c_void;
use std::io::Write;
use std::sync::atomic::AtomicPtr;
use std::time::Duration;

const USE_FS: &str = "use the regular files of `std::fs` or `tokio::fs`";
const USE_NET: &str = "use TCP or UDP of `tokio::net`, and the timers of `tokio::time`";
const NO_PROCESS: &str = "a host cannot start or signal a process, so run that code as another host";

macro_rules! functions {
    ($kernel:ident, $real:ident, $call:ident; $(
        [$($name:ident),+] $arguments:tt -> $result:ty $(, first $first:block)? $(, if $condition:expr)? => $handler:expr;
    )*) => {
        $(functions!(@aliases [$($name)+] {
            $kernel $real $call $arguments $result, {$($first)?} (true $(&& $condition)?) $handler
        });)*
        functions!(@export $($($name $arguments $result;)+)*);
    };
    (@aliases [$($name:ident)+] $definition:tt) => {
        $(functions!(@one $name $definition);)+
    };
    (@one $name:ident {
        $kernel:ident $real:ident $call:ident ($($argument:ident: $type:ty),*) $result:ty,
        $first:block ($condition:expr) $handler:expr
    }) => {
        /// # Safety
        /// The contract is that of the C function.
        #[allow(unused_variables, reason = "few handlers need both `real` and `call`")]
        pub unsafe fn $name($($argument: $type),*) -> $result {
            type Function = unsafe extern "C" fn($($type),*) -> $result;
            static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
            $first
            // SAFETY: this is the function's signature, and the caller keeps its contract.
            unsafe {
                let function = original(concat!(stringify!($name), "\0"), &ORIGINAL);
                let function = std::mem::transmute::<*mut c_void, Function>(function);
                if !(is_simulated() && $condition) {
                    return function($($argument),*);
                }
                let $real = &|| from_c(function($($argument),*) as usize);
                let $call = stringify!($name);
                simulate(&mut |$kernel| $handler) as $result
            }
        }
    };
    (@export $($name:ident ($($argument:ident: $type:ty),*) $result:ty;)*) => {
        #[doc(hidden)]
        #[macro_export]
        macro_rules! define_c_functions {
            () => {
                #[allow(unsafe_code, reason = "replaces functions of the C library")]
                const _: () = {
                    use $crate::calls::libc::{addrinfo, c_char, epoll_event, iovec, msghdr, pollfd, timespec};
                    $(
                        #[unsafe(no_mangle)]
                        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
                            // SAFETY: both functions have the same contract.
                            unsafe { $crate::calls::table::$name($($argument),*) }
                        }
                    )*
                };
            };
        }
    };
}

functions! { kernel, real, call;
    // The runtime.
    [epoll_create, epoll_create1](flags: i32) -> i32 => kernel.open_poller(call);
    [eventfd](value: u32, flags: i32) -> i32 => kernel.open_poller(call);
    [epoll_ctl](poller: i32, operation: i32, fd: i32, event: *mut epoll_event) -> i32 => {
        let wanted = (operation != libc::EPOLL_CTL_DEL).then(|| ((*event).events, (*event).u64));
        kernel.watch(poller, fd, wanted).map(done)
    };
    [epoll_wait](poller: i32, to: *mut epoll_event, max: i32, timeout: i32) -> i32, first {
        // A wake may call `write`, so it must not happen inside the kernel.
        if is_simulated() && let Some(supervisor) = SUPERVISOR.take() {
            supervisor.wake();
        }
    } => sockets::epoll_wait(kernel, poller, to, max, timeout);
    [pthread_create](thread: *mut u8, attributes: *const u8, main: *const u8, argument: *mut u8) -> i32 =>
        if kernel.admits_thread() { real() } else { Ok(libc::EAGAIN as usize) };
    [nanosleep](time: *const timespec, left: *mut timespec) -> i32 => sleep(kernel, &*time);
    [clock_nanosleep](clock: i32, flags: i32, time: *const timespec, left: *mut timespec) -> i32 =>
        if flags == 0 { sleep(kernel, &*time) } else { as_code(unmodelled(kernel, call, USE_NET)) };
    // A host's handler for a graceful shutdown is not installed, or Ctrl-C would no longer end the test.
    [sigaction](signal: i32, new: *const u8, old: *mut u8) -> i32, if matches!(signal, libc::SIGINT | libc::SIGTERM) =>
        from_c(libc::sigaction(signal, std::ptr::null(), old.cast()) as usize);

    // Sockets.
    [socket](family: i32, kind: i32, protocol: i32) -> i32 => kernel.open_socket(family, kind, protocol);
    [bind](fd: i32, address: *const u8, length: u32) -> i32 =>
        kernel.socket(fd).and_then(|socket| kernel.net.bind(socket, load(address, length)?)).map(done);
    [listen](fd: i32, backlog: i32) -> i32 =>
        kernel.socket(fd).and_then(|socket| kernel.net.listen(socket)).map(done);
    [shutdown](fd: i32, how: i32) -> i32 =>
        kernel.socket(fd).and_then(|socket| kernel.net.shutdown(socket, how)).map(done);
    [connect](fd: i32, to: *const u8, length: u32) -> i32 => kernel.connect(fd, load(to, length)?).map(done);
    [accept](fd: i32, to: *mut u8, length: *mut u32) -> i32 => sockets::accept(kernel, fd, to, length, 0);
    [accept4](fd: i32, to: *mut u8, length: *mut u32, flags: i32) -> i32 =>
        sockets::accept(kernel, fd, to, length, flags);
    [getsockname](fd: i32, to: *mut u8, length: *mut u32) -> i32 => {
        let socket = kernel.socket(fd)?;
        Ok(store(Some(kernel.net.sockets[socket].local_address()), to, length))
    };
    [getpeername](fd: i32, to: *mut u8, length: *mut u32) -> i32 => {
        let socket = kernel.socket(fd)?;
        Ok(store(Some(kernel.net.sockets[socket].peer_address()?), to, length))
    };
    [setsockopt](fd: i32, level: i32, name: i32, value: *const u8, length: u32) -> i32 =>
        sockets::set_option(kernel, fd, level, name, slice(value, length as usize));
    [getsockopt](fd: i32, level: i32, name: i32, to: *mut u8, length: *mut u32) -> i32 =>
        sockets::get_option(kernel, fd, level, name, to, length);
    [send](fd: i32, from: *const u8, count: usize, flags: i32) -> isize =>
        kernel.send(fd, slice(from, count), flags, None);
    [sendto](fd: i32, from: *const u8, count: usize, flags: i32, to: *const u8, length: u32) -> isize =>
        kernel.send(fd, slice(from, count), flags, load_optional(to, length)?);
    [sendmsg](fd: i32, message: *const msghdr, flags: i32) -> isize =>
        sockets::send_message(kernel, fd, &*message, flags);
    [recv](fd: i32, to: *mut u8, count: usize, flags: i32) -> isize =>
        Ok(receive(kernel, fd, &one(to, count), flags)?.length);
    [recvfrom](fd: i32, to: *mut u8, count: usize, flags: i32, source: *mut u8, length: *mut u32) -> isize => {
        let received = receive(kernel, fd, &one(to, count), flags)?;
        store(received.source, source, length);
        Ok(received.length)
    };
    [recvmsg](fd: i32, message: *mut msghdr, flags: i32) -> isize =>
        sockets::receive_message(kernel, fd, &mut *message, flags);
    [poll](entries: *mut pollfd, count: usize, timeout: i32) -> i32 =>
        sockets::poll(kernel, entries, count, timeout);
    [getaddrinfo](name: *const c_char, port: *const c_char, hints: *const addrinfo, to: *mut *mut addrinfo) -> i32 =>
        Ok(sockets::look_up(kernel, name, port, hints.as_ref(), to) as usize);

    // Sockets or files.
    [read](fd: i32, to: *mut u8, count: usize) -> isize, if Kernel::is_simulated(fd) =>
        Ok(receive(kernel, fd, &one(to, count), 0)?.length);
    [readv](fd: i32, parts: *const iovec, count: i32) -> isize, if Kernel::is_simulated(fd) =>
        Ok(receive(kernel, fd, slice(parts, count as usize), 0)?.length);
    [write](fd: i32, from: *const u8, count: usize) -> isize, if fd > libc::STDERR_FILENO =>
        match Kernel::is_simulated(fd) {
            true => kernel.send(fd, slice(from, count), 0, None),
            false => files::write(kernel, fd, real),
        };
    [writev](fd: i32, parts: *const iovec, count: i32) -> isize, if fd > libc::STDERR_FILENO =>
        match Kernel::is_simulated(fd) {
            true => kernel.send(fd, &gather(parts, count as usize), 0, None),
            false => files::write(kernel, fd, real),
        };
    [close](fd: i32) -> i32 => files::close(kernel, fd, real);
    [dup](fd: i32) -> i32, if Kernel::is_simulated(fd) => kernel.duplicate(fd);
    [fcntl, fcntl64](fd: i32, command: i32, value: usize) -> i32, first {
        // A debug build asks this before each `close`, on any thread, and aborts if it fails.
        if Kernel::is_simulated(fd) && command == libc::F_GETFD {
            return libc::FD_CLOEXEC;
        }
    }, if Kernel::is_simulated(fd) => sockets::fcntl(kernel, fd, command, value);
    [ioctl](fd: i32, request: u64, value: *mut i32) -> i32, if Kernel::is_simulated(fd) => match request {
        libc::FIONBIO => sockets::set_blocking(kernel, fd, *value == 0),
        _ => unmodelled(kernel, &format!("ioctl({request:#x})"), USE_NET),
    };

    // Files.
    [open, open64](path: *const c_char, flags: i32, mode: u32) -> i32, if may_change(flags) =>
        files::open(kernel, here(path)?, real);
    [openat, openat64](base: i32, path: *const c_char, flags: i32, mode: u32) -> i32, if may_change(flags) =>
        files::open(kernel, at(base, path)?, real);
    [creat, creat64](path: *const c_char, mode: u32) -> i32 => files::open(kernel, here(path)?, real);
    [pwrite, pwrite64](fd: i32, from: *const u8, count: usize, offset: i64) -> isize =>
        files::write(kernel, fd, real);
    [pwritev, pwritev64](fd: i32, parts: *const iovec, count: i32, offset: i64) -> isize =>
        files::write(kernel, fd, real);
    [copy_file_range, splice](from: i32, a: *mut i64, fd: i32, b: *mut i64, count: usize, flags: u32) -> isize =>
        files::write(kernel, fd, real);
    [sendfile, sendfile64](fd: i32, from: i32, offset: *mut i64, count: usize) -> isize =>
        files::write(kernel, fd, real);
    [fsync, fdatasync](fd: i32) -> i32 => kernel.sync(fd).map(done);
    [flock](fd: i32, operation: i32) -> i32, if fd >= 0 => files::flock(kernel, fd, operation);
    [ftruncate, ftruncate64](fd: i32, length: i64) -> i32 => files::change(kernel, "resizes", fd, real);
    [fallocate, fallocate64](fd: i32, mode: i32, offset: i64, length: i64) -> i32 =>
        files::change(kernel, "resizes", fd, real);
    [posix_fallocate, posix_fallocate64](fd: i32, offset: i64, length: i64) -> i32 =>
        as_code(files::change(kernel, "resizes", fd, real));
    [fchmod](fd: i32, mode: u32) -> i32 => files::change(kernel, "alters", fd, real);
    [fchown](fd: i32, user: u32, group: u32) -> i32 => files::change(kernel, "alters", fd, real);
    [futimens, futimes](fd: i32, times: *const u8) -> i32 => files::change(kernel, "alters", fd, real);
    [truncate, truncate64](path: *const c_char, length: i64) -> i32 => files::alter(kernel, here(path)?, real);
    [chmod](path: *const c_char, mode: u32) -> i32 => files::alter(kernel, here(path)?, real);
    [chown, lchown](path: *const c_char, user: u32, group: u32) -> i32 =>
        files::alter(kernel, here(path)?, real);
    [utime, utimes, lutimes](path: *const c_char, times: *const u8) -> i32 =>
        files::alter(kernel, here(path)?, real);
    [fchmodat](base: i32, path: *const c_char, mode: u32, flags: i32) -> i32 =>
        files::alter(kernel, at(base, path)?, real);
    [fchownat](base: i32, path: *const c_char, user: u32, group: u32, flags: i32) -> i32 =>
        files::alter(kernel, at(base, path)?, real);
    [utimensat](base: i32, path: *const c_char, times: *const u8, flags: i32) -> i32 =>
        files::alter(kernel, at(base, path)?, real);

    // Directories.
    [mkdir](path: *const c_char, mode: u32) -> i32 => kernel.create_directory(here(path)?).and_then(|()| real());
    [mkdirat](base: i32, path: *const c_char, mode: u32) -> i32 =>
        kernel.create_directory(at(base, path)?).and_then(|()| real());
    [unlink, rmdir, remove](path: *const c_char) -> i32 => files::name(kernel, "removes", &[here(path)?], real);
    [unlinkat](base: i32, path: *const c_char, flags: i32) -> i32 =>
        files::name(kernel, "removes", &[at(base, path)?], real);
    [rename](from: *const c_char, to: *const c_char) -> i32 =>
        files::name(kernel, "renames", &[here(from)?, here(to)?], real);
    [renameat](a: i32, from: *const c_char, b: i32, to: *const c_char) -> i32 =>
        files::name(kernel, "renames", &[at(a, from)?, at(b, to)?], real);
    [renameat2](a: i32, from: *const c_char, b: i32, to: *const c_char, flags: u32) -> i32 =>
        files::name(kernel, "renames", &[at(a, from)?, at(b, to)?], real);
    [link](from: *const c_char, to: *const c_char) -> i32 =>
        files::name(kernel, "links", &[here(from)?, here(to)?], real);
    [linkat](a: i32, from: *const c_char, b: i32, to: *const c_char, flags: i32) -> i32 =>
        files::name(kernel, "links", &[at(a, from)?, at(b, to)?], real);

    // Calls that stop the check. Six registers hold all their arguments.
    [symlink, symlinkat, mkfifo, mkfifoat, mknod, mknodat, mkstemp, mkstemp64, mkostemp, mkostemp64,
        msync, sync, syncfs, sync_file_range, pwritev2, pwritev64v2, chdir, fchdir, chroot,
        setxattr, lsetxattr, fsetxattr, removexattr, lremovexattr, fremovexattr]
        (a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> isize => unmodelled(kernel, call, USE_FS);
    [fopen, fopen64](path: *const c_char, mode: *const c_char) -> usize, if is_writing_mode(mode) =>
        unmodelled(kernel, call, USE_FS).or(Ok(0));
    [socketpair, sendmmsg, recvmmsg, select, pselect, ppoll, epoll_pwait, timerfd_create, getifaddrs]
        (a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> isize => unmodelled(kernel, call, USE_NET);
    [getnameinfo](a: usize, b: usize, c: usize, d: usize, e: usize, f: usize, g: usize) -> i32 =>
        unmodelled(kernel, call, USE_NET);
    [gethostbyname, gethostbyname2, gethostbyaddr](a: usize, b: usize, c: usize) -> usize =>
        unmodelled(kernel, call, USE_NET).or(Ok(0));
    [fork, execv, execve, execvp, system, kill, killpg](a: usize, b: usize, c: usize) -> i32 =>
        unmodelled(kernel, call, NO_PROCESS);
    [posix_spawn, posix_spawnp](a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> i32 =>
        as_code(unmodelled(kernel, call, NO_PROCESS));
    [popen](a: usize, b: usize) -> usize => unmodelled(kernel, call, NO_PROCESS).or(Ok(0));
    [exit](status: i32) -> i32 => {
        // The caller cannot be resumed or unwound, and a status of 0 would look like a pass.
        kernel.take_run();
        let _ = writeln!(std::io::stderr(), "quorate: a simulated host calls `exit({status})`: return instead");
        libc::exit(101)
    };
    [syscall](number: i64, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> i64,
        if RAW_CALLS.contains(&number) => match number {
        // Version 0.2 of the crate `getrandom` takes this way.
        libc::SYS_getrandom => Ok(crate::system::glibc::getrandom(a as *mut u8, b, c as u32) as usize),
        _ => unmodelled(kernel, &format!("syscall({number})"), "use the C library's function, and no io_uring"),
    };
}

/// The numbers for which `syscall` is intercepted. Locks and allocators need many others.
const RAW_CALLS: [i64; 6] = [
    libc::SYS_getrandom,
    libc::SYS_socket,
    libc::SYS_io_uring_setup,
    libc::SYS_clone,
    libc::SYS_clone3,
    libc::SYS_renameat2,
];

/// Some functions return their error number.
fn as_code(reply: Reply) -> Reply {
    reply.or_else(|errno| Ok(errno as usize))
}

fn sleep(kernel: &mut Kernel, time: &timespec) -> Reply {
    kernel.sleep(millis(Duration::new(time.tv_sec.unsigned_abs(), time.tv_nsec as u32)));
    Ok(0)
}
