//! Calls by number, through `syscall`, which would bypass the functions of the table.

/// The numbers that the table's `syscall` handles itself. Allocators need many others.
pub(super) const WITHOUT_FUNCTION: [i64; 8] = [
    libc::SYS_statx,
    libc::SYS_openat2,
    libc::SYS_epoll_pwait2,
    libc::SYS_futex_waitv,
    libc::SYS_io_uring_setup,
    libc::SYS_clone,
    libc::SYS_clone3,
    libc::SYS_execveat,
];

macro_rules! call {
    ($function:ident $(, $argument:expr)*) => {
        super::$function($($argument as _),*) as i64
    };
}

/// Makes the call through the function that stands for `number`, if there is one.
#[allow(clippy::unnecessary_cast, reason = "the functions have different types")]
pub(super) unsafe fn forward(number: i64, [a, b, c, d, e, f]: [usize; 6]) -> Option<i64> {
    use crate::system::glibc::{clock_gettime, getrandom};

    // SAFETY: each function has the contract of its system call.
    Some(unsafe {
        match number {
            libc::SYS_getrandom => getrandom(a as _, b, c as _) as i64,
            // The simulation reads the real processor time in this way.
            libc::SYS_clock_gettime
                if [libc::CLOCK_REALTIME, libc::CLOCK_MONOTONIC].contains(&(a as i32)) =>
            {
                clock_gettime(a as _, b as _).into()
            }
            libc::SYS_nanosleep => call!(nanosleep, a, b),
            libc::SYS_clock_nanosleep => call!(clock_nanosleep, a, b, c, d),
            libc::SYS_sched_yield => call!(sched_yield),
            libc::SYS_getpid => call!(getpid),
            libc::SYS_exit_group => call!(_exit, a),
            libc::SYS_eventfd2 => call!(eventfd, a, b),
            libc::SYS_timerfd_create => call!(timerfd_create, a, b, c, d, e, f),
            libc::SYS_epoll_create1 => call!(epoll_create1, a),
            libc::SYS_epoll_ctl => call!(epoll_ctl, a, b, c, d),

            libc::SYS_socket => call!(socket, a, b, c),
            libc::SYS_bind => call!(bind, a, b, c),
            libc::SYS_listen => call!(listen, a, b),
            libc::SYS_connect => call!(connect, a, b, c),
            libc::SYS_accept4 => call!(accept4, a, b, c, d),
            libc::SYS_sendto => call!(sendto, a, b, c, d, e, f),
            libc::SYS_recvfrom => call!(recvfrom, a, b, c, d, e, f),
            libc::SYS_sendmsg => call!(sendmsg, a, b, c),
            libc::SYS_recvmsg => call!(recvmsg, a, b, c),

            libc::SYS_openat => call!(openat, a, b, c, d),
            libc::SYS_close => call!(close, a),
            libc::SYS_read => call!(read, a, b, c),
            libc::SYS_readv => call!(readv, a, b, c),
            libc::SYS_pread64 => call!(pread, a, b, c, d),
            libc::SYS_preadv => call!(preadv, a, b, c, d),
            libc::SYS_write => call!(write, a, b, c),
            libc::SYS_writev => call!(writev, a, b, c),
            libc::SYS_pwrite64 => call!(pwrite, a, b, c, d),
            libc::SYS_pwritev => call!(pwritev, a, b, c, d),
            libc::SYS_pwritev2 => call!(pwritev2, a, b, c, d, e, f),
            libc::SYS_copy_file_range => call!(copy_file_range, a, b, c, d, e, f),
            libc::SYS_splice => call!(splice, a, b, c, d, e, f),
            libc::SYS_ftruncate => call!(ftruncate, a, b),
            libc::SYS_truncate => call!(truncate, a, b),
            libc::SYS_fallocate => call!(fallocate, a, b, c, d),
            libc::SYS_fsync | libc::SYS_fdatasync => call!(fsync, a),
            libc::SYS_msync => call!(msync, a, b, c),
            libc::SYS_sync => call!(sync, a, b, c, d, e, f),
            libc::SYS_syncfs => call!(syncfs, a, b, c, d, e, f),
            libc::SYS_flock => call!(flock, a, b),

            libc::SYS_fstat => call!(fstat, a, b),
            libc::SYS_newfstatat => call!(fstatat, a, b, c, d),
            libc::SYS_fchmod => call!(fchmod, a, b),
            libc::SYS_fchmodat => call!(fchmodat, a, b, c, 0),
            libc::SYS_fchown => call!(fchown, a, b, c),
            libc::SYS_fchownat => call!(fchownat, a, b, c, d, e),
            libc::SYS_utimensat if b == 0 => call!(futimens, a, c),
            libc::SYS_utimensat => call!(utimensat, a, b, c, d),

            libc::SYS_getdents64 => call!(getdents64, a, b, c),
            libc::SYS_mkdirat => call!(mkdirat, a, b, c),
            libc::SYS_unlinkat => call!(unlinkat, a, b, c),
            libc::SYS_linkat => call!(linkat, a, b, c, d, e),
            libc::SYS_symlinkat => call!(symlinkat, a, b, c, d, e, f),

            libc::SYS_renameat2 => call!(renameat2, a, b, c, d, e),

            #[cfg(target_arch = "x86_64")]
            libc::SYS_open => call!(open, a, b, c),
            #[cfg(target_arch = "x86_64")]
            libc::SYS_mkdir => call!(mkdir, a, b),
            #[cfg(target_arch = "x86_64")]
            libc::SYS_unlink => call!(unlink, a),
            #[cfg(target_arch = "x86_64")]
            libc::SYS_rename => call!(rename, a, b),
            #[cfg(target_arch = "x86_64")]
            libc::SYS_renameat => call!(renameat, a, b, c, d),
            _ => return None,
        }
    })
}
