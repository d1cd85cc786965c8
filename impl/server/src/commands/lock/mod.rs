//! `quorated lock`: runs a command while it holds a lock.
//!
//! [`quorate_runtime::lock`] takes the lock, and says how long it may be relied on.
//!
//! | file | what it holds |
//! |---|---|
//! | `arguments.rs` | the command line |
//! | `job.rs`, `signals.rs` | the command's processes, and the signals that are passed on to them |
//! | `terminal.rs` | lending the terminal to the command |

mod arguments;
mod job;
mod signals;
mod terminal;

pub(crate) use arguments::Arguments;

use anyhow::{Context, Result};
use job::Job;
use quorate_core::lock::Error::QuotaExceeded;
use quorate_runtime::lock::{Error, Guard, LeaseState};
use rustix::process::Signal;
use signals::Signals;
use std::fmt::Display;
use std::io::{self, Write};
use std::ops::ControlFlow;
use std::os::unix::process::ExitStatusExt;
use std::time::{Duration, Instant};
use terminal::Terminal;
use tokio::time::sleep;

// The exit codes. Those from 124 on have the meanings that `timeout` gives them.
const LOST: i32 = 123;
const TIMED_OUT: i32 = 124;
const FAILED: i32 = 125;
const NOT_EXECUTABLE: i32 = 126;
const NOT_FOUND: i32 = 127;
const SIGNALLED: i32 = 128;

/// No signal reports the exit of the command's children, or the end of a lease that is running out.
const SHORT_POLL: Duration = Duration::from_millis(10);

/// No signal reports that the terminal has changed hands.
const TERMINAL_POLL: Duration = Duration::from_millis(100);

/// Returns the exit code.
pub(crate) async fn run(arguments: &Arguments) -> i32 {
    let code = run_with_lock(arguments).await.unwrap_or_else(|error| fail(FAILED, format!("{error:#}")));
    if code == SIGNALLED + Signal::INT.as_raw() {
        terminal::exit_as_interrupted();
    }
    code
}

fn fail(code: i32, message: impl Display) -> i32 {
    // `eprintln!` would panic if standard error is closed.
    let _ = writeln!(io::stderr(), "error: {message}");
    code
}

async fn run_with_lock(arguments: &Arguments) -> Result<i32> {
    let mut signals = Signals::register()?;
    let client = arguments.client()?;
    let wait = arguments.wait_ms.map(Duration::from_millis);
    let started = Instant::now();

    let interruption = async {
        loop {
            let signal = signals.next().await;
            if signal != Signal::CHILD {
                return signal;
            }
        }
    };
    let guard = match client.lock_unless(&arguments.path, wait, interruption).await {
        Ok(ControlFlow::Continue(guard)) => guard,
        Ok(ControlFlow::Break(signal)) => return Ok(SIGNALLED + signal.as_raw()),
        Err(error) => return Ok(report(arguments, &error, started.elapsed())),
    };

    let result = execute(arguments, &guard, &mut signals).await;
    guard.release().await;
    result
}

/// Says why the lock was not acquired. Returns the exit code.
fn report(arguments: &Arguments, error: &Error, elapsed: Duration) -> i32 {
    let path = &arguments.path;
    let elapsed_ms = elapsed.as_millis();
    let timed_out =
        |cause| fail(TIMED_OUT, format!("timed out after {elapsed_ms} ms, waiting for {path}: {cause}"));
    let failed = |hint| fail(FAILED, format!("cannot lock {path}: {error}{hint}"));

    match error {
        Error::Busy if arguments.quiet => TIMED_OUT,
        Error::Busy => timed_out("another client holds it"),
        Error::TimedOut(cause) => timed_out(cause),
        Error::AuthenticationRequired => {
            failed(": pass --user and --password-file with its --auth-scheme, or --cert-file")
        }
        Error::Refused(QuotaExceeded) => failed(
            "; the cluster may have reached its quota, and `quorated status` warns if its disks are full",
        ),
        _ => failed(""),
    }
}

/// Runs the command until it exits, or the lease ends. Returns the exit code.
async fn execute(arguments: &Arguments, guard: &Guard, signals: &mut Signals) -> Result<i32> {
    let mut job = Job::new().context("cannot start /bin/sh, which guards the command")?;
    let mut child = match job.spawn(arguments.command(guard.token())) {
        Ok(child) => child,
        Err(error) => {
            let code = if error.kind() == io::ErrorKind::NotFound { NOT_FOUND } else { NOT_EXECUTABLE };
            return Ok(fail(code, format!("cannot run {}: {error}", arguments.command[0].display())));
        }
    };

    let mut terminal = Terminal::open();
    if terminal.is_some() {
        signals.add_terminal_stops()?;
    }

    // Nothing is printed while the command runs: a full pipe would block this loop.
    let mut loss = None;
    let status = loop {
        let lease = guard.lease();
        if lease != LeaseState::Valid && loss.is_none() {
            job.deliver(Signal::TERM);
            loss = Some(match lease {
                LeaseState::Revoked => "its node was deleted, or its session has ended",
                _ => "no server with a quorum has confirmed the session in time",
            });
        }

        if loss.is_some() && lease != LeaseState::Ending {
            job.signal(Signal::KILL);
        }
        if let Some(status) = child.try_wait()? {
            break status;
        }
        if let Some(terminal) = &mut terminal {
            terminal.serve(&job);
        }

        tokio::select! {
            () = guard.lost(), if loss.is_none() => {}
            () = sleep(if loss.is_none() { TERMINAL_POLL } else { SHORT_POLL }) => {}
            signal = signals.next() => handle_signal(signal, &job, terminal.as_ref()),
        }
    };

    if let Some(terminal) = terminal {
        terminal.close(&job, status.signal() == Some(Signal::INT.as_raw()));
    }
    if loss.is_none() {
        wait_for_survivors(arguments, &mut job, guard, signals).await;
    }
    drop(job);

    Ok(match loss {
        Some(cause) => {
            fail(LOST, format!("ended the command, because the lock {} may be lost: {cause}", arguments.path))
        }
        None => status.code().unwrap_or_else(|| SIGNALLED + status.signal().unwrap_or_default()),
    })
}

/// Lets the command's children finish, such as a `tee` that writes its log, while the lease is valid.
async fn wait_for_survivors(arguments: &Arguments, job: &mut Job, guard: &Guard, signals: &mut Signals) {
    let deadline = Instant::now() + Duration::from_millis(arguments.grace_ms.into());

    while job.has_survivors() && Instant::now() < deadline && guard.lease() == LeaseState::Valid {
        tokio::select! {
            () = sleep(SHORT_POLL) => {}
            signal = signals.next() => handle_signal(signal, job, None),
        }
    }
}

fn handle_signal(signal: Signal, job: &Job, terminal: Option<&Terminal>) {
    match (signal, terminal) {
        (Signal::TTIN | Signal::TTOU, Some(terminal)) => _ = terminal.reclaim(job),
        (Signal::TTIN | Signal::TTOU | Signal::CHILD, _) => {}
        (Signal::USR1 | Signal::USR2, _) => job.signal(signal),
        _ => job.deliver(signal),
    }
}
