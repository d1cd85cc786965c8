//! The process group of the command.
//!
//! Two shells accompany the command, and each waits on a pipe from this process. The *anchor* leads the group. It keeps the group's id
//! from being reused, and stops whenever the terminal stops the group. The *guard* is outside the group, and kills it when its pipe
//! closes. So the command does not outlive this process even after a SIGKILL.

use rustix::io::Errno;
use rustix::process::{
    Pid, Signal, WaitId, WaitIdOptions, kill_process_group, test_kill_process_group, waitid,
};
use std::io::{self, Read, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

const SHELL: &str = "/bin/sh";
const ANCHOR: &str = "read end";
const GUARD: &str =
    "set --; while read id; do set -- \"$@\" $id; done; for id; do kill -s KILL -- -$id; done";

/// Dropping it kills every process of the group.
pub(super) struct Job {
    guard: Child,
    anchor: Child,
    /// The anchor's group, and the one that the command may make for itself, as `timeout` does.
    groups: Vec<Pid>,
}

impl Job {
    pub(super) fn new() -> io::Result<Job> {
        let mut job = Job { guard: start_shell(GUARD)?, anchor: start_shell(ANCHOR)?, groups: Vec::new() };
        job.add_group(Pid::from_child(&job.anchor))?;
        Ok(job)
    }

    pub(super) fn spawn(&mut self, mut command: Command) -> io::Result<Child> {
        let group = self.anchor.id() as i32;
        let child = match command.process_group(group).spawn() {
            Err(error) if Errno::from_io_error(&error) == Some(Errno::NOEXEC) => {
                in_shell(&command).process_group(group).spawn()?
            }
            result => result?,
        };

        self.add_group(Pid::from_child(&child))?;
        Ok(child)
    }

    fn add_group(&mut self, group: Pid) -> io::Result<()> {
        self.groups.push(group);
        let input = self.guard.stdin.as_mut().expect("the guard's input is a pipe");
        writeln!(input, "{}", group.as_raw_nonzero())
    }

    /// The anchor's group comes first.
    pub(super) fn groups(&self) -> &[Pid] {
        &self.groups
    }

    pub(super) fn signal(&self, signal: Signal) {
        for &group in &self.groups {
            // The group may not exist.
            let _ = kill_process_group(group, signal);
        }
    }

    /// Sends a signal so that a stopped process gets it too.
    pub(super) fn deliver(&self, signal: Signal) {
        self.signal(signal);
        self.signal(Signal::CONT);
    }

    /// The signal that has stopped the group since the last call.
    pub(super) fn take_stop(&self) -> Option<Signal> {
        let anchor = WaitId::Pid(Pid::from_child(&self.anchor));
        let status = waitid(anchor, WaitIdOptions::STOPPED | WaitIdOptions::NOHANG).ok()??;
        Signal::from_named_raw(status.stopping_signal()?)
    }

    /// Whether the command, which has exited, has left a process behind. This ends the anchor.
    pub(super) fn has_survivors(&mut self) -> bool {
        end(&mut self.anchor);
        self.groups.iter().any(|group| test_kill_process_group(*group).is_ok())
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
        end(&mut self.guard);
        end(&mut self.anchor);
    }
}

/// Starts a script in a new group, and waits until it ignores the signals for the command.
fn start_shell(script: &str) -> io::Result<Child> {
    let mut shell = Command::new(SHELL)
        .args(["-c", &format!("trap '' HUP INT QUIT TERM USR1 USR2; echo; {script}")])
        .process_group(0)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;

    if let Some(output) = &mut shell.stdout {
        output.read_exact(&mut [0])?;
    }
    Ok(shell)
}

/// A shell runs a file without `#!` as a script.
fn in_shell(command: &Command) -> Command {
    let mut shell = Command::new(SHELL);
    shell.args(["-c", "exec \"$0\" \"$@\""]).arg(command.get_program()).args(command.get_args());
    shell.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
    shell
}

fn end(shell: &mut Child) {
    let _ = shell.kill();
    let _ = shell.wait();
}
