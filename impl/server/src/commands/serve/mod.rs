//! The process: it reads the configuration, opens ports and storage, starts the tasks, and handles signals.

use crate::commands::{Arguments, Command};
use crate::config::{CommandLine, Config};
use crate::engine::{self, Engine, Handle};
use crate::listeners::Listeners;
use crate::recorder::Recorder;
use crate::replies::Budget;
use crate::startup::{self, Opened};
use crate::{admin, consul, dns, files::Files, founding, http, peers, probes, tls, zookeeper};
use anyhow::{Result, bail};
use clap::FromArgMatches;
use quorate_core::catalog::Member;
use quorate_net::log;
use std::io;
use std::process::ExitCode;
use std::sync::Arc;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tracing::{Level, info};

/// The exit code for an invalid configuration, as for an invalid command line.
const BAD_CONFIG: u8 = 2;

/// The most batches of peer messages that wait for the engine. While the queue is full, the peers' sockets are not read.
const PEER_EVENTS: usize = 32;

/// Runs `quorated` with the arguments of this process.
///
/// The exit code is 0 after SIGTERM or SIGINT, 2 for an invalid configuration, and 1 for any other failure.
pub fn main() -> ExitCode {
    main_with_version(env!("CARGO_PKG_VERSION"))
}

/// Like [`main`], with the text that `--version` prints after the program's name.
pub fn main_with_version(version: &'static str) -> ExitCode {
    let matches = Arguments::parser().version(version).get_matches();
    let Arguments { command, check, server: command_line } =
        Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    tracing_subscriber::fmt()
        .with_max_level(command_line.log_level.parse().unwrap_or(Level::INFO))
        .with_target(false)
        // Another package of the same build may have enabled colours, which would end up in log files.
        .with_ansi(false)
        .with_writer(|| log::Stderr)
        .log_internal_errors(false)
        .init();

    // The other commands serve nobody, and mix log lines with output of their own.
    if matches!(command, None | Some(Command::Agent(_))) {
        log::start();
    }

    let exit_code = run(command, check, command_line);
    log::flush();
    exit_code
}

fn run(command: Option<Command>, check: bool, command_line: CommandLine) -> ExitCode {
    let result = match command {
        Some(command) => block_on(command.run()),
        None => match Config::load(command_line) {
            Ok(_) if check => {
                info!("the configuration is valid");
                Ok(())
            }
            Ok(config) => block_on(serve(config)),
            Err(error) => {
                print_error(&error);
                return ExitCode::from(BAD_CONFIG);
            }
        },
    };

    if let Err(error) = result {
        print_error(&error);
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

fn print_error(error: &anyhow::Error) {
    log::write_line(&format!("error: {error:#}"));
}

fn block_on(task: impl Future<Output = Result<()>>) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let result = runtime.block_on(task);
    // A DNS lookup may hang, and must not delay the exit.
    runtime.shutdown_background();
    result
}

/// Runs the server until it is stopped or fails.
async fn serve(mut config: Config) -> Result<()> {
    // SIGHUP asks for a reload, and must not end a server that has nothing to reload.
    let _hangup = signal(SignalKind::hangup())?;

    let mut origin = startup::identify(&config).await?;
    let mut listeners = Listeners::open(&config).await?;
    let mut services = JoinSet::new();
    if !config.security.credentials.is_empty() {
        services.spawn(tls::reloader(config.security.credentials.clone())?);
    }
    if let consul::Access::Scoped(file) = config.consul.access.clone() {
        services.spawn(file.reloader()?);
    }

    let mut early_signals = None;
    if founding::is_needed(&config) {
        let signals = early_signals.insert(Signals::register()?);
        origin = tokio::select! {
            origin = founding::run(&config, &mut listeners) => origin?,
            () = signals.next() => {
                info!("stopped");
                return Ok(());
            }
        };
    }

    let Opened { storage, durable, node, links } = startup::open(&config, &origin)?;
    listeners.require_deferred_ports()?;
    config.consul.znodes.is_new_cluster = origin.is_new_cluster;

    let recorder = match &config.trace_events {
        Some(path) => Some(Recorder::start(path, storage.identity(), &durable)?),
        None => None,
    };
    let member = config.consul.member(storage.identity().cluster);
    let (event_sender, event_receiver) = mpsc::channel(PEER_EVENTS);
    let (probe_sender, probe_receiver) = mpsc::unbounded_channel();
    let replies = Budget::new(config.zookeeper.reply_budget());
    let engine = Engine::start(engine::Parts {
        config: node,
        storage,
        durable,
        links: links.clone(),
        reads: engine::Reads::new(replies.clone(), config.zookeeper.max_buffered_bytes),
        events: event_receiver,
        member: member.clone(),
        probes: probe_sender,
        recorder,
    })?;
    let handle = engine.new_handle();
    let signals = early_signals.map_or_else(Signals::register, Ok)?;

    let status = handle.status();
    let data_dir = config.data_dir.display();
    info!(version = %env!("CARGO_PKG_VERSION"), id = status.id, %data_dir, "started");
    listeners.announce()?;

    if let Some(listener) = listeners.peers.take() {
        peers::spawn(&mut services, listener, &links, &event_sender);
    }
    let files = Files::new();
    services.spawn(probes::run(
        probe_receiver,
        handle.clone(),
        files.clone(),
        config.security.checks.clone(),
    ));
    spawn_front_ends(&mut services, listeners, config, member, &handle, &files, replies)?;

    // As a task, the engine queues up behind the tasks that have input for it, and waking it takes no system call.
    let engine = tokio::spawn(engine.run());
    tokio::select! {
        result = engine => result??,
        Some(result) = services.join_next() => {
            result?;
            bail!("a listener has failed");
        }
        () = signals.stop(&handle) => bail!("stopped at once by a second signal"),
    }

    info!("stopped");
    Ok(())
}

/// Starts the tasks that serve clients over DNS, ZooKeeper's protocol and HTTP.
fn spawn_front_ends(
    services: &mut JoinSet<()>,
    listeners: Listeners,
    config: Config,
    member: Member,
    engine: &Handle,
    files: &Files,
    zookeeper_replies: Budget,
) -> io::Result<()> {
    if let Some(sockets) = listeners.dns {
        let consul::Settings { datacenter, access, .. } = &config.consul;
        services.spawn(dns::serve(
            sockets,
            datacenter.clone(),
            access.clone(),
            engine.clone(),
            files.clone(),
        ));
    }

    let security = config.security;
    let table = zookeeper::Table::new(zookeeper_replies);
    let http_replies = Budget::new(config.zookeeper.reply_budget());
    let ports = [(listeners.zookeeper, security.zk), (listeners.zookeeper_tls, security.zk_tls)];
    let clients = zookeeper::Port::new(&ports, config.zookeeper, engine.clone(), table, files);
    services.spawn(zookeeper::serve(ports, Arc::clone(&clients), files.clone()));

    let max_connections = config.consul.max_connections;
    let mut serve_http = |listener, acceptor, routes| {
        let replies = http_replies.clone();
        services.spawn(http::serve(listener, acceptor, routes, max_connections, files.clone(), replies));
    };
    if let Some(listener) = listeners.zookeeper_admin {
        let routes = zookeeper::commands::routes(Arc::clone(&clients), listener.local_addr()?);
        serve_http(listener, tls::Acceptor::Plain, routes);
    }

    let monitoring = http::monitoring(engine.clone(), clients, http_replies.clone(), security.credentials);
    let shared_routes = monitoring.merge(consul::routes(config.consul, member, engine.clone()));
    for (listener, acceptor) in [(listeners.http, tls::Acceptor::Plain), (listeners.https, security.https)] {
        let Some(listener) = listener else { continue };
        let admin_routes = admin::routes(security.admin, listener.local_addr()?, engine.clone());
        let routes = admin_routes.merge(shared_routes.clone());
        serve_http(listener, acceptor, routes);
    }
    Ok(())
}

struct Signals {
    terminate: Signal,
    interrupt: Signal,
}

impl Signals {
    fn register() -> io::Result<Signals> {
        Ok(Signals {
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
        })
    }

    /// Stops the engine at the first signal, and returns at the second.
    async fn stop(mut self, engine: &Handle) {
        self.next().await;
        info!("stopping; a second signal ends the process at once");
        engine.stop();
        self.next().await;
    }

    async fn next(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}
