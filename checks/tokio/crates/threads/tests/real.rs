//! Ways to let a real process die at a chosen moment.

use rustix::process::{Resource, Rlimit, Signal, getrlimit, setrlimit};
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;

/// Runs the calling test again, in a child process.
pub(crate) fn this_test() -> Command {
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", std::thread::current().name().unwrap()]);
    child
}

/// Calls `work` in a child process, which must die of `signal`. Returns the folder of its file `data`. The
/// child runs the calling test, and does not return from this function.
pub(crate) fn after_a_real_kill(signal: Signal, work: fn(&Path)) -> TempDir {
    const FILE: &str = "QUORATE_TEST_DATA_FILE";
    if let Some(path) = std::env::var_os(FILE) {
        setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) }).unwrap();
        work(path.as_ref());
        panic!("expected to be killed");
    }

    let folder = tempfile::tempdir().unwrap();
    let output = this_test().env(FILE, folder.path().join("data")).output().unwrap();
    assert_eq!(output.status.signal(), Some(signal.as_raw()), "{output:?}");
    folder
}

/// Lets Linux kill this process instead of executing its next system call with this `number`.
#[allow(unsafe_code, reason = "installs a seccomp filter")]
pub(crate) fn die_before(number: i64) {
    let instruction = |code: u32, k: u32, jf: u8| libc::sock_filter { code: code as u16, jt: 0, jf, k };
    let mut filter = [
        instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0),
        instruction(libc::BPF_JMP | libc::BPF_JEQ, number as u32, 1),
        instruction(libc::BPF_RET, libc::SECCOMP_RET_KILL_PROCESS, 0),
        instruction(libc::BPF_RET, libc::SECCOMP_RET_ALLOW, 0),
    ];
    let program = libc::sock_fprog { len: filter.len() as u16, filter: filter.as_mut_ptr() };
    // SAFETY: the program is valid, and Linux copies it.
    unsafe {
        assert_eq!(libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1_u64, 0_u64, 0_u64, 0_u64), 0);
        let all_threads = libc::SECCOMP_FILTER_FLAG_TSYNC;
        assert_eq!(
            libc::syscall(libc::SYS_seccomp, libc::SECCOMP_SET_MODE_FILTER, all_threads, &raw const program),
            0
        );
    }
}

/// Lets Linux kill this process instead of executing any call that could sync a file.
pub(crate) fn die_before_any_sync() {
    use libc::{SYS_fdatasync, SYS_fsync, SYS_msync, SYS_sync, SYS_sync_file_range, SYS_syncfs};
    for sync in [SYS_fsync, SYS_fdatasync, SYS_msync, SYS_sync, SYS_sync_file_range, SYS_syncfs] {
        die_before(sync);
    }
}

/// Sets a soft limit, which Linux enforces with a signal.
pub(crate) fn limit(resource: Resource, value: u64) {
    setrlimit(resource, Rlimit { current: Some(value), ..getrlimit(resource) }).unwrap();
}
