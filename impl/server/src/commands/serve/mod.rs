//! The server's process: it opens ports and storage, starts the tasks, and handles signals.

mod check;
mod founding;
mod listeners;
mod monitoring;
mod rejoin;
mod signals;
mod startup;
mod waiting;

pub(super) use check::check;

use super::recover::Responder;
use crate::access::{Access, MetricsPort};
use crate::cluster::peers;
use crate::config::{Config, Refused};
use crate::engine::recorder::Recorder;
use crate::engine::replies::Budget;
use crate::engine::{self, Engine, EngineError, Handle, probes};
use crate::storage::replace;
use crate::system::{files::Files, process, tls};
use crate::{admin, console, consul, dns, http, zookeeper};
use anyhow::{Context, Result, bail};
use listeners::Listeners;
use quorate_core::catalog::Member;
use signals::Signals;
use startup::Opened;
use std::io;
use std::sync::Arc;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tracing::info;
use waiting::Waiting;

/// The most batches of peer messages that wait for the engine. While the queue is full, the peers' sockets are not read.
const PEER_EVENTS: usize = 32;

/// Runs the server until it is stopped or fails.
pub(super) async fn run(mut config: Config) -> Result<()> {
    // SIGHUP asks for a reload, and must not end a server that has nothing to reload.
    let _hangup = signal(SignalKind::hangup())?;

    config.peers.tls.warn_of_flaws();

    // The configuration depends on the files.
    if replace::finish(&config.data_dir)? {
        return Err(process::restart());
    }
    config.check_start().context(Refused)?;

    let waiting = Waiting::start("starting")?;
    let signals = Signals::register()?;
    let mut listeners = startup::listen(&config).await?;
    waiting.serve(&config, &listeners)?;

    let mut services = JoinSet::new();
    if !config.security.credentials.is_empty() {
        services.spawn(tls::reloader(config.security.credentials.clone())?);
    }
    if let Access::Scoped(file) = config.consul.access.clone() {
        services.spawn(file.reloader()?);
    }

    let responder = Responder::start(&config);
    let operators = &responder.operators;
    let origin = if founding::is_needed(&config) {
        founding::run(&config, &mut listeners, &waiting, operators).await?
    } else {
        startup::identify(&config, &listeners, &waiting, operators).await?
    };

    let Opened { storage, durable, node, links } =
        startup::open_when_room(&config, &origin, &waiting).await?;
    config.consul.znodes.is_new_cluster = origin.generation.is_new_cluster();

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
    responder.set_engine(Some(handle.clone()));
    drop(waiting);

    let status = handle.status();
    let data_dir = config.data_dir.display();
    info!(version = %env!("CARGO_PKG_VERSION"), id = status.id, %data_dir, "started");
    listeners.announce()?;

    if let Some(listener) = listeners.peers.take() {
        peers::spawn(&mut services, listener, &links, &event_sender, operators);
    }
    let files = Files::new();
    services.spawn(probes::run(
        probe_receiver,
        handle.clone(),
        files.clone(),
        config.security.checks.clone(),
    ));
    spawn_front_ends(&mut services, listeners, config.clone(), member, &handle, &files, replies)?;

    // As a task, the engine queues up behind the tasks that have input for it, and waking it takes no system call.
    let engine = tokio::spawn(responder.supervise(engine.run()));
    tokio::select! {
        result = engine => match result? {
            Err(EngineError::Superseded) if rejoin::is_allowed(&config, &links) => {
                responder.set_engine(None);
                services.shutdown().await;
                return rejoin::run(&config, links.cluster(), operators).await;
            }
            result => result?,
        },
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
    let clients = zookeeper::Port::new(&ports, config.zookeeper, engine.clone(), table.clone(), files);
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

    let monitoring = monitoring::routes(engine.clone(), clients, http_replies.clone(), security.credentials);
    let api = Arc::new(consul::Api::new(config.consul, member, engine.clone()));
    let shared_routes = monitoring.merge(consul::routes(Arc::clone(&api))).merge(console::routes(api, table));
    let http = (listeners.http, tls::Acceptor::Plain, security.metrics_port);
    for (listener, acceptor, metrics_port) in [http, (listeners.https, security.https, None)] {
        let Some(listener) = listener else { continue };
        let admin_routes = admin::routes(security.admin, listener.local_addr()?, engine.clone());
        let mut routes = admin_routes.merge(shared_routes.clone());
        if let Some(port) = metrics_port {
            routes = routes.layer(axum::middleware::from_fn_with_state(port, MetricsPort::guard));
        }
        serve_http(listener, acceptor, routes);
    }
    Ok(())
}
