//! The C functions that `intercept_io!` defines.
//!
//! On a simulated thread, and if its condition holds, a function evaluates its handler. Otherwise it is the C
//! library's. Variadic functions are declared with their largest list of arguments, which the calling conventions
//! of x86-64 and AArch64 Linux pass alike. `through` names a path that the function looks up.

mod raw;

use super::files::{self, at, here, is_writing_mode, may_change};
use super::process::{self, NO_PROCESS};
use super::sockets::{self, gather, load_optional, one, receive, store};
use super::{
    Reply, c_locks, done, from_c, locks, metadata, or_pretend, original, simulate, slice, threads, unmodelled,
};
use crate::simulation::features::has_fresh_statics;
use crate::simulation::linux::current::{is_simulated, unsimulated, wake_supervisor};
use crate::simulation::linux::kernel::{Access, DEAD, Kernel, SUPERVISOR_ID, WAIT};
use crate::simulation::linux::libraries::{repair, seed_fastrand};
use crate::simulation::linux::statics::exclusion;
use crate::simulation::linux::wakes;
use libc::{addrinfo, c_char, epoll_event, iovec, msghdr, pollfd, timespec};
use std::ffi::c_void;
use std::ptr::{null, null_mut};
use std::sync::atomic::AtomicPtr;

const USE_FS: &str = "use the regular files of `std::fs` or `tokio::fs`";
const USE_NET: &str = "use the sockets and timers of `std` or tokio";

macro_rules! functions {
    ($kernel:ident, $real:ident, $call:ident; $(
        [$($name:ident),+] $arguments:tt -> $result:ty
            $(, through $path:ident)? $(, first $first:block)? $(, if $condition:expr)? => $handler:expr;
    )*) => {
        $(functions!(@aliases [$($name)+] {
            $kernel $real $call $arguments $result, [$($path)?] {$($first)?} (true $(&& $condition)?) $handler
        });)*
        functions!(@export $($($name $arguments $result;)+)*);
    };
    (@aliases [$($name:ident)+] $definition:tt) => {
        $(functions!(@one $name $definition);)+
    };
    (@one $name:ident {
        $kernel:ident $real:ident $call:ident ($($argument:ident: $type:ty),*) $result:ty,
        [$($path:ident)?] $first:block ($condition:expr) $handler:expr
    }) => {
        /// # Safety
        /// The contract is that of the C function.
        #[allow(unused_variables, reason = "few handlers need both `real` and `call`")]
        #[allow(unreachable_code, reason = "some functions never need the C library's own")]
        pub unsafe fn $name($($argument: $type),*) -> $result {
            type Function = unsafe extern "C" fn($($type),*) -> $result;
            static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(null_mut());
            // SAFETY: the argument is a C string.
            $(let $path = unsafe { process::redirect($path) };)?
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

                    #[used]
                    #[unsafe(link_section = ".init_array")]
                    static SERIALISE_TESTS: extern "C" fn() = $crate::calls::startup::serialise_tests;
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
    [epoll_create, epoll_create1](flags: i32) -> i32 => Ok(kernel.open_poller());
    [eventfd](value: u32, flags: i32) -> i32 => kernel.open_counter(value, flags);
    // As on a kernel without it. smol's reactor then uses the timeout of `epoll_wait`.
    [timerfd_create](a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> isize => {
        kernel.journal.note(|| "finds no `timerfd_create`".to_owned());
        Err(libc::ENOSYS)
    };
    [epoll_ctl](poller: i32, operation: i32, fd: i32, event: *mut epoll_event) -> i32 => {
        let wanted = (operation != libc::EPOLL_CTL_DEL).then(|| ((*event).events, (*event).u64));
        kernel.watch(poller, fd, wanted).map(done)
    };
    [epoll_wait](poller: i32, to: *mut epoll_event, max: i32, timeout: i32) -> i32, first {
        if is_simulated() {
            // SAFETY: the contract is the same.
            let count = simulate(&mut |kernel| unsafe { sockets::epoll_wait(kernel, poller, to, max, timeout) });
            wake_supervisor();
            return count as i32;
        }
    }, if false => real();

    // Threads.
    [pthread_create](thread: *mut u8, attributes: *const u8, main: *const u8, argument: *mut u8) -> i32, first {
        if is_simulated() {
            // SAFETY: the contract is the same.
            return unsafe { threads::create(thread, attributes, main, argument) };
        }
        if has_fresh_statics() && let Some(_exclusion) = exclusion::for_new_thread() {
            // SAFETY: likewise.
            return unsafe { pthread_create(thread, attributes, main, argument) };
        }
    }, if false => real();
    [pthread_join](thread: u64, result: *mut u8) -> i32, first {
        if is_simulated() {
            simulate(&mut |kernel| kernel.join(thread).map(done));
        }
    }, if false => real();
    // Rust calls this in each new thread, just before the thread's closure.
    [sigaltstack](new: *const u8, old: *mut u8) -> i32, first {
        if is_simulated() {
            seed_fastrand();
        }
    }, if false => real();
    // Rust calls this when a thread first uses a thread-local value that has a destructor.
    [__cxa_thread_atexit_impl](destructor: usize, value: usize, image: usize) -> i32, first {
        repair();
    }, if false => real();
    [pthread_mutex_lock](mutex: usize) -> i32, first {
        if is_simulated() {
            c_locks::acquire(mutex);
        }
    }, if false => real();
    [pthread_mutex_unlock](mutex: usize) -> i32, first {
        if is_simulated() {
            c_locks::release(mutex);
        }
    }, if false => real();
    [sched_yield]() -> i32 => kernel.spin().map(done);
    [sched_getaffinity](process: i32, size: usize, set: *mut u8) -> i32 => threads::report_processors(size, set);
    [nanosleep](time: *const timespec, left: *mut timespec) -> i32 => threads::sleep(kernel, &*time, false);
    [clock_nanosleep](clock: i32, flags: i32, time: *const timespec, left: *mut timespec) -> i32 =>
        threads::sleep(kernel, &*time, flags == libc::TIMER_ABSTIME);
    [usleep](micros: u32) -> i32 => {
        let time = timespec { tv_sec: (micros / 1_000_000).into(), tv_nsec: (micros % 1_000_000 * 1_000).into() };
        threads::sleep(kernel, &time, false)
    };
    [sleep](seconds: u32) -> u32 => threads::sleep(kernel, &timespec { tv_sec: seconds.into(), tv_nsec: 0 }, false);
    // These wait inside the C library, where no other thread could get a turn.
    [pthread_cond_wait, pthread_cond_timedwait, pthread_cond_clockwait, pthread_barrier_wait, sigwait]
        (a: usize, b: usize, c: usize, d: usize) -> i32 => Err(threads::unseen_wait(kernel, call));

    // The process.
    [exit, _exit](status: i32) -> i32 => Err(process::exit(kernel, status));
    [abort]() -> i32 => Err(kernel.abort());
    [pause]() -> i32 => Err(process::pause(kernel));
    [execv, execve, execvp](program: usize, arguments: usize, environment: usize) -> i32 =>
        process::execute(kernel, call, program as *const c_char);
    [sigaction](signal: i32, new: *const u8, old: *mut u8) -> i32, if process::is_external(signal) =>
        from_c(libc::sigaction(signal, null(), old.cast()) as usize);
    [signal](signal: i32, handler: usize) -> usize, if process::is_external(signal) => Ok(libc::SIG_DFL);
    [getrlimit, getrlimit64](resource: u32, old: *mut [u64; 2]) -> i32 => process::limit(kernel, resource, null(), old);
    [setrlimit, setrlimit64](resource: u32, new: *const [u64; 2]) -> i32 =>
        process::limit(kernel, resource, new, null_mut());
    [prlimit, prlimit64](id: i32, resource: u32, new: *const [u64; 2], old: *mut [u64; 2]) -> i32 =>
        process::limit(kernel, resource, new, old);
    [getenv](name: *const c_char) -> usize => process::variable(kernel, name, real);
    [setenv](name: *const c_char, value: *const c_char, overwrites: i32) -> i32 =>
        process::set_variable(kernel, name, value, overwrites != 0);
    [unsetenv](name: *const c_char) -> i32 => process::set_variable(kernel, name, null(), true);
    [umask](mask: u32) -> u32 => kernel.replace_umask(mask).map_or_else(real, |old| Ok(old as usize));
    // These would act on the test program: at its exit, by a signal, or on its output.
    [__cxa_atexit](handler: usize, argument: usize, image: usize) -> i32 =>
        kernel.process_id().map_or_else(real, |_| Ok(0));
    [alarm](seconds: u32) -> u32 => Ok(0);
    [setitimer](timer: i32, new: usize, old: usize) -> i32 => unmodelled(kernel, call, USE_NET);
    [dup2, dup3](from: i32, to: i32, flags: i32) -> i32, if (0..=libc::STDERR_FILENO).contains(&to) => Ok(to as usize);
    [getpid]() -> i32 => kernel.process_id().map_or_else(real, |id| Ok(id as usize));
    [getppid]() -> i32 => kernel.process_id().map_or_else(real, |_| Ok(SUPERVISOR_ID as usize));
    [kill](id: usize, signal: usize, c: usize) -> i32 => process::kill(kernel, id as i32, signal as i32);
    [getpgid](id: i32) -> i32 => process::group(kernel, id, libc::getpgid);
    [getsid](id: i32) -> i32 => process::group(kernel, id, libc::getsid);
    [gethostname](to: *mut u8, size: usize) -> i32 => process::host_name(kernel, to, size, real);
    [uname](to: *mut u8) -> i32 => process::uname(kernel, to, real);

    // The clocks of C libraries. Rust calls `clock_gettime`.
    [gettimeofday](to: *mut [u64; 2], zone: usize) -> i32, if !to.is_null() => {
        let now = kernel.read_wall_clock();
        real().inspect(|_| to.write([now.as_secs(), now.subsec_micros().into()]))
    };
    [time](to: *mut u64) -> i64 => {
        let seconds = kernel.wall_time().as_secs();
        if !to.is_null() {
            to.write(seconds);
        }
        Ok(seconds as usize)
    };

    // Sockets.
    [socket](family: i32, kind: i32, protocol: i32) -> i32 => kernel.open_socket(family, kind, protocol);
    [socketpair](family: usize, kind: usize, protocol: usize, to: usize, e: usize, f: usize) -> isize =>
        kernel.open_pair(family as i32, kind as i32, protocol as i32)
            .map(|pair| (to as *mut [i32; 2]).write(pair))
            .map(done);
    [bind](fd: i32, address: *const u8, length: u32) -> i32 => sockets::bind(kernel, fd, address, length);
    [listen](fd: i32, backlog: i32) -> i32 =>
        kernel.socket(fd).and_then(|socket| kernel.net.listen(socket)).map(done);
    [shutdown](fd: i32, how: i32) -> i32 => sockets::shutdown(kernel, fd, how);
    [connect](fd: i32, to: *const u8, length: u32) -> i32 => sockets::connect(kernel, fd, to, length);
    [accept](fd: i32, to: *mut u8, length: *mut u32) -> i32 => sockets::accept(kernel, fd, to, length, 0);
    [accept4](fd: i32, to: *mut u8, length: *mut u32, flags: i32) -> i32 =>
        sockets::accept(kernel, fd, to, length, flags);
    [getsockname](fd: i32, to: *mut u8, length: *mut u32) -> i32 => {
        let socket = kernel.socket(fd)?;
        sockets::store_name(kernel, socket, false, to, length)
    };
    [getpeername](fd: i32, to: *mut u8, length: *mut u32) -> i32 => {
        let socket = kernel.socket(fd)?;
        kernel.net.sockets[socket].peer_address()?;
        sockets::store_name(kernel, socket, true, to, length)
    };
    [setsockopt](fd: i32, level: i32, name: i32, value: *const u8, length: u32) -> i32 =>
        or_pretend(kernel, 0, |kernel| sockets::set_option(kernel, fd, level, name, slice(value, length as usize)));
    [getsockopt](fd: i32, level: i32, name: i32, to: *mut u8, length: *mut u32) -> i32 =>
        sockets::get_option(kernel, fd, level, name, to, length);
    [send](fd: i32, from: *const u8, count: usize, flags: i32) -> isize =>
        sockets::send(kernel, fd, slice(from, count), flags, None);
    [sendto](fd: i32, from: *const u8, count: usize, flags: i32, to: *const u8, length: u32) -> isize =>
        sockets::send(kernel, fd, slice(from, count), flags, load_optional(to, length)?);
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
    [read](fd: i32, to: *mut u8, count: usize) -> isize, first {
        if files::fails_to_read(fd, Access::Read) {
            return -1;
        }
    }, if Kernel::is_simulated(fd) => Ok(receive(kernel, fd, &one(to, count), 0)?.length);
    [readv](fd: i32, parts: *const iovec, count: i32) -> isize, first {
        if files::fails_to_read(fd, Access::Read) {
            return -1;
        }
    }, if Kernel::is_simulated(fd) => Ok(receive(kernel, fd, slice(parts, count as usize), 0)?.length);
    [write](fd: i32, from: *const u8, count: usize) -> isize, if fd > libc::STDERR_FILENO =>
        match Kernel::is_simulated(fd) {
            true => sockets::send(kernel, fd, slice(from, count), 0, None),
            false => files::write(kernel, fd, None, slice(from, count)),
        };
    [writev](fd: i32, parts: *const iovec, count: i32) -> isize, if fd > libc::STDERR_FILENO =>
        match Kernel::is_simulated(fd) {
            true => sockets::send(kernel, fd, &gather(parts, count as usize), 0, None),
            false => files::write(kernel, fd, None, &gather(parts, count as usize)),
        };
    [close](fd: i32) -> i32 => files::close(kernel, fd, real);
    [dup](fd: i32) -> i32, first {
        files::before_duplicate(fd);
    }, if Kernel::is_simulated(fd) => kernel.duplicate(fd);
    [fcntl, fcntl64](fd: i32, command: i32, value: usize) -> i32, first {
        // A debug build asks this before each `close`, on any thread, and aborts if it fails.
        if Kernel::is_simulated(fd) && command == libc::F_GETFD {
            return libc::FD_CLOEXEC;
        }
        if matches!(command, libc::F_DUPFD | libc::F_DUPFD_CLOEXEC) {
            files::before_duplicate(fd);
        }
    }, if (
        Kernel::is_simulated(fd) || fd >= 0 && locks::is_range_command(command)
            || sockets::duplicates_unix_socket(fd, command)
    ) => match locks::is_range_command(command) && !Kernel::is_simulated(fd) {
        true => locks::control(kernel, fd, command, value as *mut libc::flock, real),
        false => sockets::fcntl(kernel, fd, command, value),
    };
    [ioctl](fd: i32, request: u64, value: *mut i32) -> i32, if Kernel::is_simulated(fd) => match request {
        libc::FIONBIO => sockets::set_blocking(kernel, fd, *value == 0),
        _ => unmodelled(kernel, &format!("ioctl({request:#x})"), USE_NET),
    };

    // Files.
    [open, open64](path: *const c_char, flags: i32, mode: u32) -> i32, through path, first {
        // SAFETY: the argument is a C string.
        if unsafe { files::fails_to_open(libc::AT_FDCWD, path) } {
            return -1;
        }
    }, if may_change(flags) => files::open(kernel, here(path)?, flags, mode, real);
    [openat, openat64](base: i32, path: *const c_char, flags: i32, mode: u32) -> i32, through path, first {
        // SAFETY: the argument is a C string.
        if unsafe { files::fails_to_open(base, path) } {
            return -1;
        }
    }, if may_change(flags) => files::open(kernel, at(base, path)?, flags, mode, real);
    [creat, creat64](path: *const c_char, mode: u32) -> i32 =>
        files::open(kernel, here(path)?, libc::O_TRUNC, mode, real);
    [pread, pread64, preadv, preadv64](fd: i32, to: usize, count: usize, offset: i64) -> isize, first {
        if files::fails_to_read(fd, Access::ReadAt) {
            return -1;
        }
    }, if false => real();
    [lseek, lseek64](fd: i32, offset: i64, whence: i32) -> i64, first {
        files::fails_to_read(fd, Access::Seek);
    }, if false => real();
    [mmap, mmap64](start: usize, length: usize, protection: i32, flags: i32, fd: i32, offset: i64) -> usize,
        if files::may_write_through(fd, flags) =>
        kernel.map_file(fd, protection & libc::PROT_WRITE != 0).and_then(|()| real());
    [pwrite, pwrite64](fd: i32, from: *const u8, count: usize, offset: i64) -> isize =>
        files::write(kernel, fd, Some(offset), slice(from, count));
    [pwritev, pwritev64](fd: i32, parts: *const iovec, count: i32, offset: i64) -> isize =>
        files::write(kernel, fd, Some(offset), &gather(parts, count as usize));
    [copy_file_range](from: i32, a: *mut i64, fd: i32, b: *mut i64, count: usize, flags: u32) -> isize =>
        files::write_with(kernel, fd, b.as_ref().copied(), files::available(from, a, count), &|count| {
            libc::copy_file_range(from, a, fd, b, count, flags)
        });
    [splice](from: i32, a: *mut i64, fd: i32, b: *mut i64, count: usize, flags: u32) -> isize =>
        files::write_with(kernel, fd, b.as_ref().copied(), files::available(from, a, count), &|count| {
            libc::splice(from, a, fd, b, count, flags)
        });
    [sendfile, sendfile64](fd: i32, from: i32, offset: *mut i64, count: usize) -> isize =>
        files::write_with(kernel, fd, None, files::available(from, offset, count), &|count| {
            libc::sendfile(fd, from, offset, count)
        });
    [fsync, fdatasync](fd: i32) -> i32 => files::sync(kernel, fd);
    [msync](start: usize, length: usize, flags: i32) -> i32 => files::sync_map(kernel, start, length, flags);
    // It only starts a write-back, and promises nothing about a power cut.
    [sync_file_range](a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> isize => Ok(0);
    [flock](fd: i32, operation: i32) -> i32, if fd >= 0 => locks::flock(kernel, fd, operation);
    [ftruncate, ftruncate64](fd: i32, length: i64) -> i32 => files::truncate(kernel, fd, length, real);
    [fallocate, fallocate64](fd: i32, mode: i32, offset: i64, length: i64) -> i32 =>
        files::allocate(kernel, fd, mode, offset, length);
    [posix_fallocate, posix_fallocate64](fd: i32, offset: i64, length: i64) -> i32 =>
        as_code(files::allocate(kernel, fd, 0, offset, length));
    [statvfs, statvfs64](path: *const c_char, to: *mut u8) -> i32 => real().map(|_| files::report_space(kernel, to));
    [fstatvfs, fstatvfs64](fd: i32, to: *mut u8) -> i32 => real().map(|_| files::report_space(kernel, to));
    [fchmod](fd: i32, mode: u32) -> i32 => files::change(kernel, "alters", fd, real);
    [fchown](fd: i32, user: u32, group: u32) -> i32 => files::change(kernel, "alters", fd, real);
    [futimens, futimes](fd: i32, times: *const u8) -> i32 => files::change(kernel, "alters", fd, real);
    [truncate, truncate64](path: *const c_char, length: i64) -> i32 =>
        files::alter(kernel, here(path)?, Some(length), real);
    [chmod](path: *const c_char, mode: u32) -> i32 => files::alter(kernel, here(path)?, None, real);
    [chown, lchown](path: *const c_char, user: u32, group: u32) -> i32 =>
        files::alter(kernel, here(path)?, None, real);
    [utime, utimes, lutimes](path: *const c_char, times: *const u8) -> i32 =>
        files::alter(kernel, here(path)?, None, real);
    [fchmodat](base: i32, path: *const c_char, mode: u32, flags: i32) -> i32 =>
        files::alter(kernel, at(base, path)?, None, real);
    [fchownat](base: i32, path: *const c_char, user: u32, group: u32, flags: i32) -> i32 =>
        files::alter(kernel, at(base, path)?, None, real);
    [utimensat](base: i32, path: *const c_char, times: *const u8, flags: i32) -> i32 =>
        files::alter(kernel, at(base, path)?, None, real);

    // Metadata. An older glibc has no symbols for the family of `stat`, so these make the system call.
    [stat, stat64](path: *const c_char, to: *mut u8) -> i32, through path, first {
        // SAFETY: the contract is the same.
        return unsafe { metadata::stat_at(libc::AT_FDCWD, path, to, 0) };
    }, if false => real();
    [lstat, lstat64](path: *const c_char, to: *mut u8) -> i32, through path, first {
        // SAFETY: the contract is the same.
        return unsafe { metadata::stat_at(libc::AT_FDCWD, path, to, libc::AT_SYMLINK_NOFOLLOW) };
    }, if false => real();
    [fstat, fstat64](fd: i32, to: *mut u8) -> i32, first {
        // SAFETY: the contract is the same. No negative descriptor may pass for `AT_FDCWD`.
        return unsafe { metadata::stat_at(fd.max(-1), c"".as_ptr(), to, libc::AT_EMPTY_PATH) };
    }, if false => real();
    [fstatat, fstatat64](base: i32, path: *const c_char, to: *mut u8, flags: i32) -> i32, through path, first {
        // SAFETY: the contract is the same.
        return unsafe { metadata::stat_at(base, path, to, flags) };
    }, if false => real();
    [statx](base: i32, path: *const c_char, flags: i32, mask: u32, to: *mut u8) -> i32, through path, first {
        // SAFETY: the contract is the same. Our `syscall` corrects the result.
        return unsafe { libc::syscall(libc::SYS_statx, base, path, flags, mask, to) as i32 };
    }, if false => real();
    [access](path: *const c_char, mode: i32) -> i32, through path, if false => real();
    [faccessat](base: i32, path: *const c_char, mode: i32, flags: i32) -> i32, through path, if false => real();
    [readlink](path: *const c_char, to: *mut u8, size: usize) -> isize, through path, if false => real();

    // Directories.
    [opendir](path: *const c_char) -> usize, through path, first {
        // SAFETY: the argument is a C string.
        if unsafe { files::fails_to_open(libc::AT_FDCWD, path) } {
            return 0;
        }
    }, if false => real();
    [readdir, readdir64](stream: usize) -> usize, first {
        // SAFETY: the contract is the same.
        if let Some(entry) = unsafe { metadata::next_entry(stream) } {
            return entry;
        }
    }, if false => real();
    [getdents64](fd: i32, to: *mut u8, size: usize) -> isize => metadata::list(kernel, fd, to, size, real);
    [closedir](stream: usize) -> i32 => {
        kernel.close_listing(stream);
        real()
    };
    [rewinddir](stream: usize) -> i32 => {
        kernel.close_listing(stream);
        real().or(Ok(0))
    };
    [telldir](stream: usize) -> i64 => kernel.listing_position(stream).map_or_else(real, |position| Ok(*position));
    [seekdir](stream: usize, to: usize) -> i32 => match kernel.listing_position(stream) {
        Some(position) => Ok(std::mem::replace(position, to)),
        None => real().or(Ok(0)),
    };
    [mkdir](path: *const c_char, mode: u32) -> i32 => files::create_directory(kernel, here(path)?, mode, real);
    [mkdirat](base: i32, path: *const c_char, mode: u32) -> i32 =>
        files::create_directory(kernel, at(base, path)?, mode, real);
    [unlink, rmdir, remove](path: *const c_char) -> i32 => files::remove(kernel, here(path)?, real);
    [unlinkat](base: i32, path: *const c_char, flags: i32) -> i32 =>
        files::remove(kernel, at(base, path)?, real);
    [rename](from: *const c_char, to: *const c_char) -> i32 =>
        files::rename(kernel, [here(from)?, here(to)?], real);
    [renameat](a: i32, from: *const c_char, b: i32, to: *const c_char) -> i32 =>
        files::rename(kernel, [at(a, from)?, at(b, to)?], real);
    [renameat2](a: i32, from: *const c_char, b: i32, to: *const c_char, flags: u32) -> i32 =>
        files::rename(kernel, [at(a, from)?, at(b, to)?], real);
    [link](from: *const c_char, to: *const c_char) -> i32 =>
        files::link(kernel, [here(from)?, here(to)?], real);
    [linkat](a: i32, from: *const c_char, b: i32, to: *const c_char, flags: i32) -> i32 =>
        files::link(kernel, [at(a, from)?, at(b, to)?], real);

    // Calls that stop the check. Six registers hold all their arguments.
    [symlink, symlinkat, mkfifo, mkfifoat, mknod, mknodat, mkstemp, mkstemp64, mkostemp, mkostemp64,
        sync, syncfs, pwritev2, pwritev64v2, chdir, fchdir, chroot,
        setxattr, lsetxattr, fsetxattr, removexattr, lremovexattr, fremovexattr]
        (a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> isize => unmodelled(kernel, call, USE_FS);
    [fopen, fopen64](path: *const c_char, mode: *const c_char) -> usize, if is_writing_mode(mode) =>
        unmodelled(kernel, call, USE_FS).or(Ok(0));
    [sendmmsg, recvmmsg, select, pselect, ppoll, epoll_pwait, getifaddrs]
        (a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> isize => unmodelled(kernel, call, USE_NET);
    [getnameinfo](a: usize, b: usize, c: usize, d: usize, e: usize, f: usize, g: usize) -> i32 =>
        unmodelled(kernel, call, USE_NET);
    [gethostbyname, gethostbyname2, gethostbyaddr](a: usize, b: usize, c: usize) -> usize =>
        unmodelled(kernel, call, USE_NET).or(Ok(0));
    [fork, system, killpg](a: usize, b: usize, c: usize) -> i32 =>
        unmodelled(kernel, call, NO_PROCESS);
    [posix_spawn, posix_spawnp](a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> i32 =>
        as_code(unmodelled(kernel, call, NO_PROCESS));
    [popen](a: usize, b: usize) -> usize => unmodelled(kernel, call, NO_PROCESS).or(Ok(0));
    [syscall](number: i64, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> i64, first {
        if number == libc::SYS_futex && is_simulated() {
            // SAFETY: the contract is the same.
            return unsafe {
                let real = || unsimulated(|_| libc::syscall(number, a, b, c, d, e, f)).unwrap_or(0) as usize;
                threads::futex(a, b as i32, c as u32, d as *const timespec, &real) as i64
            };
        }
        if number == libc::SYS_futex {
            wakes::observe(a, b as i32);
        }
        // SAFETY: the contract is the same.
        if is_simulated() && let Some(result) = unsafe { raw::forward(number, [a, b, c, d, e, f]) } {
            return result;
        }
    }, if raw::WITHOUT_FUNCTION.contains(&number) => match number {
        libc::SYS_statx => real().inspect(|_| metadata::correct_statx(kernel, e as *mut libc::statx)),
        libc::SYS_openat2 | libc::SYS_epoll_pwait2 | libc::SYS_futex_waitv => Err(libc::ENOSYS),
        _ => unmodelled(kernel, &format!("syscall({number})"), "use the C library's function, and no io_uring"),
    };
}

/// Some functions return their error number.
fn as_code(reply: Reply) -> Reply {
    match reply {
        Err(errno) if errno != WAIT && errno != DEAD => Ok(errno as usize),
        reply => reply,
    }
}
