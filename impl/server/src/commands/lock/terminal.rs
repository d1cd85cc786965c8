//! Shares the controlling terminal between this process's group and the command's.
//!
//! Only one group is in the foreground, and the other stops when it uses the terminal. That stop moves the terminal to it. So a
//! command that never asks for input leaves the terminal to the calling script, or to a pager in the same pipeline.

use super::job::Job;
use nix::sys::signal::{SigSet, Signal::SIGTTOU};
use nix::unistd::{self, tcgetpgrp, tcsetpgrp};
use rustix::process::{Pid, Signal, getpgrp, kill_current_process_group};
use std::fs::File;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::{Duration, Instant};

/// A program such as ssh catches the signal, restores the terminal, and only then stops. So SIGCONT is repeated for this long.
const RESUME_PERIOD: Duration = Duration::from_secs(1);

pub(super) struct Terminal {
    device: File,
    /// Whether the command has stopped for the terminal.
    is_wanted: bool,
    resume_until: Instant,
}

impl Terminal {
    /// `None` without a controlling terminal.
    pub(super) fn open() -> Option<Terminal> {
        Some(Terminal {
            device: File::open("/dev/tty").ok()?,
            is_wanted: false,
            resume_until: Instant::now(),
        })
    }

    /// Lends the terminal to a command that waits for it, once this process is in the foreground. Undoes Ctrl-Z.
    pub(super) fn serve(&mut self, job: &Job) {
        match job.take_stop() {
            Some(Signal::TTIN | Signal::TTOU) => self.is_wanted = true,
            Some(Signal::TSTP) => self.resume_until = Instant::now() + RESUME_PERIOD,
            _ => {}
        }

        if self.is_wanted && self.foreground() == Some(getpgrp()) {
            self.move_to(job.groups()[0]);
            self.is_wanted = false;
            self.resume_until = Instant::now() + RESUME_PERIOD;
        }
        if !self.is_wanted && Instant::now() < self.resume_until {
            job.signal(Signal::CONT);
        }
    }

    /// Takes the terminal back, and returns whether the command had it.
    pub(super) fn reclaim(&self, job: &Job) -> bool {
        let is_lent = self.foreground().is_some_and(|group| job.groups().contains(&group));
        if is_lent {
            self.move_to(getpgrp());
            let _ = kill_current_process_group(Signal::CONT);
        }
        is_lent
    }

    /// Takes the terminal back for good. `was_interrupted` says whether SIGINT has ended the command.
    pub(super) fn close(self, job: &Job, was_interrupted: bool) {
        // Ctrl-C was meant for the calling script too.
        if self.reclaim(job) && was_interrupted {
            let _ = kill_current_process_group(Signal::INT);
        }

        // With a handler for this signal, `stty tostop` would repeat a write from the background forever.
        let _ = SigSet::from(SIGTTOU).thread_block();
    }

    fn foreground(&self) -> Option<Pid> {
        Pid::from_raw(tcgetpgrp(&self.device).ok()?.as_raw())
    }

    /// It fails only after a hangup, which SIGHUP reports.
    fn move_to(&self, group: Pid) {
        // A background process may do this only while it blocks SIGTTOU.
        let signals = SigSet::from(SIGTTOU);
        let _ = signals.thread_block();
        let _ = tcsetpgrp(&self.device, unistd::Pid::from_raw(group.as_raw_nonzero().get()));
        let _ = signals.thread_unblock();
    }
}

/// In a terminal, ends this process by SIGINT. After a normal exit, bash would take Ctrl-C as handled, and continue its script.
pub(super) fn exit_as_interrupted() {
    if Terminal::open().is_some() {
        // `exec` removes the handler.
        let _ = Command::new("/bin/sh").args(["-c", "kill -s INT $$; exit 130"]).exec();
    }
}
