//! The time limit of a step.
//!
//! The step's processes form a process group, whose leader is a watchdog. The watchdog kills the group when the time is up or
//! its standard input closes. So the group also ends with the step, and with the gate, however that is stopped.

use anyhow::{Context, Result, ensure};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

pub(super) struct Limit {
    watchdog: Child,
    started: Instant,
    duration: Duration,
}

impl Limit {
    pub(super) fn start(duration: Duration) -> Result<Limit> {
        let started = Instant::now();
        let script = format!("read -t {}; kill -KILL -- -$$", duration.as_secs());
        let mut command = Command::new("bash");
        command.args(["-c", &script]).stdin(Stdio::piped());
        set_group(&mut command, 0)?;
        let watchdog = command.spawn().context("cannot run bash")?;
        Ok(Limit { watchdog, started, duration })
    }

    /// Fails if the time is up.
    pub(super) fn check(&self) -> Result<()> {
        ensure!(self.started.elapsed() < self.duration, "timed out after {} s", self.duration.as_secs());
        Ok(())
    }

    /// Subjects a command, and the processes that it starts, to the limit.
    pub(super) fn apply(&self, command: &mut Command) -> Result<()> {
        self.check()?;
        set_group(command, self.watchdog.id())
    }
}

impl Drop for Limit {
    fn drop(&mut self) {
        // `wait` closes the watchdog's standard input first.
        drop(self.watchdog.wait());
    }
}

#[cfg(unix)]
fn set_group(command: &mut Command, leader: u32) -> Result<()> {
    use std::os::unix::process::CommandExt;
    command.process_group(leader.try_into()?);
    Ok(())
}

#[cfg(not(unix))]
fn set_group(_: &mut Command, _: u32) -> Result<()> {
    anyhow::bail!("the deep gate runs only on Unix")
}
