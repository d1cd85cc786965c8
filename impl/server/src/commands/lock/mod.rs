//! `quorated lock`: runs a command while it holds a lock.
//!
//! The core's `LockClient` decides who holds the lock, and its `LockLease` for how long.
//!
//! | file | what it holds |
//! |---|---|
//! | `arguments.rs` | the command line |
//! | `session.rs` | the core's `LockSession`, with its connections and its clock |
//! | `connection.rs`, `codec.rs`, `login.rs` | one connection, its frames, and its credentials |
//! | `job.rs`, `signals.rs` | the command's processes, and the signals that are passed on to them |
//! | `terminal.rs` | lending the terminal to the command |

mod arguments;
mod codec;
mod connection;
mod job;
mod login;
mod session;
mod signals;
mod terminal;

pub(crate) use arguments::Arguments;

use anyhow::{Context, Result, bail};
use job::Job;
use quorate_core::lock::Zxid;
use quorate_core::node::LeaseState;
use rustix::process::Signal;
use session::Session;
use signals::Signals;
use std::fmt::Display;
use std::io::{self, Write};
use std::ops::ControlFlow;
use std::os::unix::process::ExitStatusExt;
use std::time::{Duration, Instant};
use terminal::Terminal;

// The exit codes. Those from 124 on have the meanings that `timeout` gives them.
const LOST: i32 = 123;
const TIMED_OUT: i32 = 124;
const FAILED: i32 = 125;
const NOT_EXECUTABLE: i32 = 126;
const NOT_FOUND: i32 = 127;
const SIGNALLED: i32 = 128;

/// No signal reports the exit of the command's children.
const SURVIVOR_POLL: Duration = Duration::from_millis(10);

/// Returns the exit code.
pub(crate) async fn run(arguments: &Arguments) -> i32 {
    let code = run_in_session(arguments).await.unwrap_or_else(|error| fail(FAILED, format!("{error:#}")));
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

async fn run_in_session(arguments: &Arguments) -> Result<i32> {
    let mut signals = Signals::register()?;
    let mut session = Session::open(arguments)?;

    let result = match acquire(arguments, &mut session, &mut signals).await {
        Ok(ControlFlow::Continue(token)) => execute(arguments, token, &mut session, &mut signals).await,
        Ok(ControlFlow::Break(code)) => Ok(code),
        Err(error) => Err(error),
    };

    session.close().await;
    result
}

/// Waits for the lock and for a lease on it. Continues with the fencing token, or breaks with an exit code.
async fn acquire(
    arguments: &Arguments,
    session: &mut Session,
    signals: &mut Signals,
) -> Result<ControlFlow<i32, Zxid>> {
    let path = &arguments.path;

    loop {
        tokio::select! {
            () = session.step() => {}
            signal = signals.next() => if signal != Signal::CHILD {
                return Ok(ControlFlow::Break(SIGNALLED + signal.as_raw()));
            }
        }

        match (session.token(), session.lease()) {
            (Some(token), LeaseState::Valid) => return Ok(ControlFlow::Continue(token)),
            (Some(_), LeaseState::Revoked) => {
                bail!("cannot lock {path}: another client has deleted this one's node")
            }
            _ => session.keep_trying().with_context(|| format!("cannot lock {path}"))?,
        }

        let elapsed_ms = session.elapsed_ms();
        let is_overdue = match arguments.wait_ms {
            None => false,
            Some(0) => session.is_queued() || elapsed_ms >= arguments.session_timeout_ms.into(),
            Some(limit_ms) => elapsed_ms >= limit_ms,
        };
        if is_overdue && arguments.quiet && session.is_connected() && session.is_queued() {
            return Ok(ControlFlow::Break(TIMED_OUT));
        }
        if is_overdue {
            let message = format!("timed out after {elapsed_ms} ms, waiting for {path}: {}", session.delay());
            return Ok(ControlFlow::Break(fail(TIMED_OUT, message)));
        }
    }
}

/// Runs the command until it exits, or the lease ends. Returns the exit code.
async fn execute(
    arguments: &Arguments,
    token: Zxid,
    session: &mut Session,
    signals: &mut Signals,
) -> Result<i32> {
    let mut job = Job::new().context("cannot start /bin/sh, which guards the command")?;
    let mut child = match job.spawn(arguments.command(token)) {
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
        let lease = session.lease();
        if lease != LeaseState::Valid && loss.is_none() {
            job.deliver(Signal::TERM);
            loss = Some(match lease {
                LeaseState::Revoked => "its node was deleted, or its session has ended",
                _ => "no server with a quorum has confirmed the session in time",
            });
        }

        // A command that was told to stop gets no more time from a late renewal.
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
            () = session.step() => {}
            signal = signals.next() => handle_signal(signal, &job, terminal.as_ref()),
        }
    };

    if let Some(terminal) = terminal {
        terminal.close(&job, status.signal() == Some(Signal::INT.as_raw()));
    }
    if loss.is_none() {
        wait_for_survivors(arguments, &mut job, session, signals).await;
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
async fn wait_for_survivors(
    arguments: &Arguments,
    job: &mut Job,
    session: &mut Session,
    signals: &mut Signals,
) {
    let deadline = Instant::now() + Duration::from_millis(arguments.grace_ms.into());

    while job.has_survivors() && Instant::now() < deadline && session.lease() == LeaseState::Valid {
        tokio::select! {
            () = session.step_within(SURVIVOR_POLL) => {}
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
