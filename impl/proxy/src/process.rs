//! The process: it reads the configuration, opens the ports, and handles signals.

use crate::{
    UNPOISONED,
    access::AccessLog,
    config::{CommandLine, Config},
    connection::Port,
    listener::Listener,
    ports,
    routes::{Proxy, Table},
};
use anyhow::{Result, ensure};
use clap::{CommandFactory, FromArgMatches};
use quorate_net::log;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::{
    ffi::OsString,
    process::ExitCode,
    sync::{Arc, atomic::Ordering::Relaxed},
    time::Duration,
};
use tokio::{
    runtime::{Builder, Runtime},
    signal::unix::{SignalKind, signal},
    sync::{Semaphore, oneshot},
    task::JoinSet,
    time::sleep,
};
use tracing::{error, info, warn};

const MAX_ADMIN_CONNECTIONS: usize = 256;

/// Why the process fails, which decides its exit code.
enum Failure {
    BadConfig(anyhow::Error),
    Other(anyhow::Error),
}

/// The proxy's flags, for the help and the completions of a program that includes it.
#[doc(hidden)]
pub fn command() -> clap::Command {
    CommandLine::command()
}

/// Runs the proxy with these arguments. `program` is its name in usage messages.
///
/// The exit code is 0 after SIGTERM or SIGINT, 2 for an invalid configuration, and 1 for any other failure.
pub fn main(program: &str, arguments: impl Iterator<Item = OsString>) -> ExitCode {
    main_with_version(program, env!("CARGO_PKG_VERSION"), arguments)
}

/// Like [`main`], with the text that `--version` prints after the program's name.
pub fn main_with_version(
    program: &str,
    version: &'static str,
    arguments: impl Iterator<Item = OsString>,
) -> ExitCode {
    let arguments = [program.into()].into_iter().chain(arguments);
    let matches = CommandLine::command().version(version).get_matches_from(arguments);
    let command_line = CommandLine::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());

    log::start();
    tracing_subscriber::fmt()
        .with_target(false)
        .with_ansi(false)
        .with_writer(|| log::Stderr)
        .log_internal_errors(false)
        .init();

    let (exit_code, error) = match run(&command_line) {
        Ok(()) => (0, None),
        Err(Failure::Other(error)) => (1, Some(error)),
        Err(Failure::BadConfig(error)) => (2, Some(error)),
    };
    if let Some(error) = error {
        log::write_line(&format!("error: {error:#}"));
    }

    log::flush();
    ExitCode::from(exit_code)
}

/// Builds the routing table, and serves until a signal stops the proxy. With `--check`, it returns
/// before any port is opened.
fn run(command_line: &CommandLine) -> Result<(), Failure> {
    let config = command_line.load().map_err(Failure::BadConfig)?;
    raise_open_file_limit();
    raise_trim_threshold();

    // On one thread no task runs outside `block_on`, so `--check` sends no probe.
    let threads = if command_line.check { 1 } else { config.threads };
    let runtime = build_runtime(threads).map_err(Failure::Other)?;

    let log = AccessLog::start();
    let mut watches = JoinSet::new();
    let table =
        runtime.block_on(Table::build(config, None, &log, &mut watches)).map_err(Failure::BadConfig)?;
    if command_line.check {
        info!("the configuration is valid");
        return Ok(());
    }

    let proxy = Arc::new(Proxy {
        table: table.into(),
        log,
        is_stopping: false.into(),
        is_draining: false.into(),
        unrouted: 0.into(),
    });
    let result = runtime.block_on(serve(&proxy, command_line, watches));

    // A DNS lookup may hang, and must not delay the exit for long.
    runtime.shutdown_timeout(Duration::from_secs(1));
    proxy.log.flush();
    result.map_err(Failure::Other)
}

fn raise_open_file_limit() {
    let maximum = getrlimit(Resource::Nofile).maximum;
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum }) {
        warn!(%error, "cannot raise the limit on open files");
    }
}

/// Makes glibc keep up to 2 MiB of freed memory in each heap, instead of 128 KiB. Otherwise it returns the buffers of a
/// burst of requests to the kernel, and the next burst pays for the page faults.
///
/// Freeing a large block raises the threshold to twice its size, as `mallopt(3)` describes. The block is never written.
fn raise_trim_threshold() {
    drop(std::hint::black_box(Vec::<u8>::with_capacity(1 << 20)));
}

fn build_runtime(threads: usize) -> Result<Runtime> {
    let mut builder = if threads == 1 { Builder::new_current_thread() } else { Builder::new_multi_thread() };
    Ok(builder.worker_threads(threads).enable_all().build()?)
}

/// Serves both ports until SIGTERM or SIGINT, and then drains the clients' connections.
async fn serve(proxy: &Arc<Proxy>, command_line: &CommandLine, mut watches: JoinSet<()>) -> Result<()> {
    let Config { listen, admin, reuse_port, max_connections, .. } = proxy.table().config;
    let clients = ports::listen(listen, reuse_port).await?;
    let admin = ports::listen(admin, reuse_port).await?;

    let mut hangup = signal(SignalKind::hangup())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut stop_signal = async || {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    };
    info!(proxy = %clients.local_addr()?, admin = %admin.local_addr()?, "listening");
    quorate_net::systemd::notify_ready();

    let permits = Arc::new(Semaphore::new(max_connections as usize));
    let (stop_accepting, stopped) = oneshot::channel();
    let accepting =
        tokio::spawn(Listener::new(proxy, Port::Clients, Arc::clone(&permits)).run(clients, stopped));

    // The admin port reports the drain, until a successor needs it.
    let (port_closed, closed) = oneshot::channel();
    let handover = async move {
        let _ = closed.await;
        ports::wait_for_successor(listen).await;
        info!("leaving the admin port to a successor");
    };
    tokio::spawn(
        Listener::new(proxy, Port::Admin, Semaphore::new(MAX_ADMIN_CONNECTIONS).into()).run(admin, handover),
    );

    loop {
        tokio::select! {
            () = stop_signal() => break,
            _ = hangup.recv() => match reload(proxy, command_line, &mut watches).await {
                Ok(()) => info!("reloaded"),
                Err(error) => error!(error = %format_args!("{error:#}"), "keeping the old configuration"),
            }
        }
    }

    proxy.is_stopping.store(true, Relaxed);
    let delay = Duration::from_millis(proxy.table().config.drain_delay_ms.into());
    tokio::select! {
        () = sleep(delay) => {}
        () = stop_signal() => return Ok(()),
    }

    // The port is closed once the task has ended.
    let _ = stop_accepting.send(());
    let _ = accepting.await;
    let _ = port_closed.send(());
    proxy.is_draining.store(true, Relaxed);
    info!("draining");

    let timeout = Duration::from_millis(proxy.table().config.drain_timeout_ms.into());
    tokio::select! {
        // All permits are free when the last connection has closed.
        _ = permits.acquire_many(max_connections) => {}
        () = sleep(timeout) => warn!("closing the connections that outlasted drain_timeout_ms"),
        () = stop_signal() => warn!("closing all connections after a second signal"),
    }
    Ok(())
}

/// Reads the configuration again, and replaces the routing table. Requests in flight keep the old
/// one.
async fn reload(proxy: &Proxy, command_line: &CommandLine, watches: &mut JoinSet<()>) -> Result<()> {
    let config = command_line.load()?;
    let old = proxy.table();

    let fixed_settings = |config: &Config| {
        (config.listen, config.admin, config.reuse_port, config.threads, config.max_connections)
    };
    ensure!(
        fixed_settings(&config) == fixed_settings(&old.config),
        "a change of listen, admin, reuse_port, threads or max_connections needs a restart"
    );

    let table = Table::build(config, Some(&old), &proxy.log, watches).await?;
    *proxy.table.write().expect(UNPOISONED) = table;
    Ok(())
}
