//! The process group of the command.
//!
//! A shell, the *guard*, leads the group and reads a pipe from this process. When the pipe closes, the guard kills the group. So the
//! command does not outlive this process even after a SIGKILL, and the group's id is not reused while it is needed.

use rustix::process::{Pid, Signal, kill_process_group};
use std::io::{self, IsTerminal, Read, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

const GUARD: &str = "trap '' HUP INT QUIT TERM USR1 USR2 TSTP TTIN TTOU; echo; \
                     if read command; then read end; kill -s KILL -- -$command; fi; kill -s KILL 0";

/// Dropping it kills every process of the group.
pub(super) struct Job {
    guard: Child,
    /// The command, which may make itself the leader of another group, as `timeout` does.
    command: Option<Pid>,
}

impl Job {
    pub(super) fn new() -> io::Result<Job> {
        let mut shell = Command::new("/bin/sh");
        shell
            .args(["-c", GUARD])
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null());
        let mut job = Job { guard: shell.spawn()?, command: None };

        // The guard prints a line once it ignores the signals for the command.
        if let Some(output) = &mut job.guard.stdout {
            output.read_exact(&mut [0])?;
        }
        Ok(job)
    }

    pub(super) fn spawn(&mut self, mut command: Command) -> io::Result<Child> {
        // The group is in the background, where reading the terminal would stop it.
        if io::stdin().is_terminal() {
            command.stdin(Stdio::null());
        }

        let child = command.process_group(self.guard.id() as i32).spawn()?;
        self.command = Some(Pid::from_child(&child));

        // This fails only if the command has killed its group already.
        if let Some(input) = &mut self.guard.stdin {
            let _ = writeln!(input, "{}", child.id());
        }
        Ok(child)
    }

    pub(super) fn signal(&self, signal: Signal) {
        for group in [Pid::from_child(&self.guard)].into_iter().chain(self.command) {
            // The group may not exist.
            let _ = kill_process_group(group, signal);
        }
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
        let _ = self.guard.wait();
    }
}
