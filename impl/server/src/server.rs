//! The process: it reads the configuration, opens ports and storage, starts the tasks, and handles signals.

use crate::address::Address;
use crate::commands::Arguments;
use crate::config::Config;
use crate::engine::{Engine, Handle};
use crate::startup::{self, Opened};
use crate::{admin, consul, dns, files::Files, http, peers, probes, tls, zookeeper};
use clap::Parser;
use std::io::{self, Write};
use std::process::ExitCode;
use tokio::net::TcpListener;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::task::JoinSet;
use tracing::{Level, info, warn};

/// The exit code for an invalid configuration, as for an invalid command line.
const BAD_CONFIG: u8 = 2;

/// The most batches of peer messages that wait for the engine. While the queue is full, the peers' sockets are not read.
const PEER_EVENTS: usize = 32;

type Error = Box<dyn std::error::Error>;

/// Runs `quorated` with the arguments of this process.
///
/// The exit code is 0 after SIGTERM or SIGINT, 2 for an invalid configuration, and 1 for any other failure.
pub fn main() -> ExitCode {
    let Arguments { command, server: command_line } = Arguments::parse();
    tracing_subscriber::fmt()
        .with_max_level(command_line.log_level.parse().unwrap_or(Level::INFO))
        .with_target(false)
        // Another package of the same build may have enabled colours, which would end up in log files.
        .with_ansi(false)
        .with_writer(io::stderr)
        .log_internal_errors(false)
        .init();

    let fail = |error: &dyn std::fmt::Display, code| {
        let _ = writeln!(io::stderr(), "error: {error}");
        ExitCode::from(code)
    };
    let result = match command {
        Some(command) => run(command.run()),
        None => match Config::load(command_line) {
            Ok(config) => run(serve(config)),
            Err(error) => return fail(&error, BAD_CONFIG),
        },
    };
    result.map_or_else(|error| fail(&error, 1), |()| ExitCode::SUCCESS)
}

fn run(task: impl Future<Output = Result<(), Error>>) -> Result<(), Error> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let result = runtime.block_on(task);
    // A DNS lookup may hang, and must not delay the exit.
    runtime.shutdown_background();
    result
}

async fn serve(config: Config) -> Result<(), Error> {
    let identity = startup::identify(&config).await?;
    let listeners = Listeners::open(&config).await?;
    let mut services = JoinSet::new();
    if !config.security.credentials.is_empty() {
        services.spawn(tls::reloader(config.security.credentials.clone())?);
    }

    let Opened { disk, node, links } = startup::open(&config, &identity)?;
    let cluster = disk.0.identity().cluster;
    let (events, receiver) = tokio::sync::mpsc::channel(PEER_EVENTS);
    let member = config.consul.member(cluster);
    let (due, probes) = tokio::sync::mpsc::unbounded_channel();
    let engine = Engine::start(&node, disk, links.clone(), receiver, (member.clone(), due))?;
    let handle = engine.new_handle();
    let signals = Signals::register()?;
    let status = handle.status();
    let data_dir = config.data_dir.display();
    info!(version = %env!("CARGO_PKG_VERSION"), id = status.id, %data_dir, "started");
    listeners.announce()?;

    if let Some(listener) = listeners.peers {
        peers::spawn(&mut services, listener, &links, &events);
    }

    let clients = zookeeper::Table::default();
    let files = Files::new();
    services.spawn(probes::run(probes, handle.clone(), files.clone()));
    if let Some(sockets) = listeners.dns {
        services.spawn(dns::serve(sockets, config.consul.datacenter.clone(), handle.clone(), files.clone()));
    }

    let security = config.security;
    let limit = config.consul.max_connections;
    let ports = [(listeners.zookeeper, security.zk), (listeners.zookeeper_tls, security.zk_tls)];
    services.spawn(zookeeper::serve(ports, config.zookeeper, handle.clone(), clients.clone(), files.clone()));

    let routes = http::monitoring(handle.clone(), clients, security.credentials).merge(consul::routes(
        config.consul,
        member,
        handle.clone(),
    ));

    for (listener, acceptor) in [(listeners.http, tls::Acceptor::Plain), (listeners.https, security.https)] {
        let Some(listener) = listener else { continue };
        let admin = admin::routes(security.admin, listener.local_addr()?, handle.clone());
        services.spawn(http::serve(listener, acceptor, admin.merge(routes.clone()), limit, files.clone()));
    }

    // As a task, the engine queues up behind the tasks that have input for it, and waking it takes no system call.
    let engine = tokio::spawn(engine.run());
    tokio::select! {
        result = engine => result??,
        Some(result) = services.join_next() => return Err(result.map_or_else(Error::from, |()| "a listener has failed".into())),
        () = signals.stop(&handle) => return Err("stopped at once by a second signal".into()),
    }
    info!("stopped");
    Ok(())
}

struct Listeners {
    zookeeper: Option<TcpListener>,
    zookeeper_tls: Option<TcpListener>,
    http: Option<TcpListener>,
    https: Option<TcpListener>,
    peers: Option<TcpListener>,
    dns: Option<dns::Sockets>,
}

impl Listeners {
    async fn open(config: &Config) -> Result<Listeners, String> {
        let zookeeper = listen(config.zk_addr.as_ref(), "ZooKeeper clients (--zk-addr)").await?;
        let purpose =
            format!("the peers of server {} (--peer-addr; is that id right?)", config.peers.own_id());
        let peers = listen(config.peers.listen.as_ref(), &purpose).await?;
        let zookeeper_tls =
            listen(config.security.zk_tls_addr.as_ref(), "ZooKeeper clients (--zk-tls-addr)").await?;
        let https = listen(config.security.https_addr.as_ref(), "HTTPS (--https-addr)").await?;
        let http = match listen(config.http_addr.as_ref(), "HTTP (--http-addr)").await {
            Err(error) if config.is_http_optional => {
                warn!("{error}; running without HTTP");
                None
            }
            result => result?,
        };

        if zookeeper.is_none() && zookeeper_tls.is_none() {
            warn!("no port for ZooKeeper clients is configured; name one with --zk-addr");
        }
        let dns = match &config.dns_addr {
            Some(address) => {
                let explain = |error| format!("cannot listen on {address} for DNS (--dns-addr): {error}");
                Some(dns::Sockets::open(address).await.map_err(explain)?)
            }
            None => None,
        };
        Ok(Listeners { zookeeper, zookeeper_tls, http, https, peers, dns })
    }

    /// Prints the one line of standard output, such as `listening zookeeper=127.0.0.1:2181 http=127.0.0.1:8500`.
    fn announce(&self) -> io::Result<()> {
        let mut line = "listening".to_owned();
        for (name, listener) in [
            ("zookeeper", &self.zookeeper),
            ("http", &self.http),
            ("peers", &self.peers),
            ("zookeeper-tls", &self.zookeeper_tls),
            ("https", &self.https),
        ] {
            if let Some(listener) = listener {
                line += &format!(" {name}={}", listener.local_addr()?);
            }
        }

        if let Some(sockets) = &self.dns {
            line += &format!(" dns={}", sockets.local_addr()?);
        }
        // The server is useful even if nobody reads this.
        let _ = writeln!(io::stdout(), "{line}");
        Ok(())
    }
}

async fn listen(address: Option<&Address>, purpose: &str) -> Result<Option<TcpListener>, String> {
    let Some(address) = address else { return Ok(None) };
    address
        .listen()
        .await
        .map(Some)
        .map_err(|error| format!("cannot listen on {address} for {purpose}: {error}"))
}

struct Signals([Signal; 2]);

impl Signals {
    fn register() -> io::Result<Signals> {
        Ok(Signals([signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?]))
    }

    /// Stops the engine at the first signal, and returns at the second.
    async fn stop(mut self, engine: &Handle) {
        self.next().await;
        info!("stopping; a second signal ends the process at once");
        engine.stop();
        self.next().await;
    }

    async fn next(&mut self) {
        let [terminate, interrupt] = &mut self.0;
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    }
}
