//! `quorated agent`: the sockets, files and clock around a [`HostAgent`].
//!
//! ```text
//! clients ◄─► consul::hosts ◄─┬─► driver ─► disk, probes
//!                             │     ▼
//!         ◄─► dns ◄───────────┴─► uplink ◄─► servers
//! ```

mod disk;
mod driver;
mod expiries;
mod fallbacks;
mod store;
mod tokens;

use crate::access::Access;
use crate::config::HostFlags;
use crate::consul::Settings;
use crate::consul::hosts::{self, Control, Directory, HostApi};
use crate::consul::uplink::Uplink;
use crate::engine::probes;
use crate::engine::replies::Budget;
use crate::engine::{Command, Handle};
use crate::http::Remote;
use crate::system::files::Files;
use crate::system::{paths, tls};
use crate::{console, dns, http};
use anyhow::{Context, Result, anyhow, bail};
use driver::Driver;
use expiries::ExpiryFile;
use fallbacks::Fallbacks;
use quorate_core::node::{HostAgent, HostConfig, Message};
use std::io::{self, Write};
use std::net::{IpAddr, ToSocketAddrs, UdpSocket};
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};
use store::Store;
use tokio::net::TcpListener;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tracing::{error, info, warn};

/// After a reboot, the network may come up later than the agent.
const NETWORK_TIMEOUT: Duration = Duration::from_secs(60);

/// Runs the agent until it is stopped or fails.
pub(crate) async fn run(given: HostFlags) -> Result<()> {
    let (flags, loaded) = given.load()?;
    let names = flags.remotes()?;
    flags.warn_of_flaws()?;
    let listed: Vec<String> = names.iter().map(|name| name.address().to_string()).collect();
    info!("the servers are {}", listed.join(", "));

    let advertised = match &flags.advertise_addr {
        Some(address) => address.clone(),
        None if flags.check => own_address(&names)?,
        None => wait_for_own_address(&names).await?,
    };
    let settings = flags.api_settings(advertised, &loaded)?;
    let check_tls = probes::credentials(&flags.check_cert_file, &flags.check_key_file, &flags.check_ca_file)?;
    if flags.check {
        return check(&flags, settings, loaded.directory).await;
    }

    let datacenter = settings.datacenter.clone();
    let max_connections = settings.max_connections;
    let mut servers = Vec::new();
    for name in names {
        servers.extend(name.split().await);
    }
    let uplink = Arc::new(Uplink::new(servers.clone(), loaded.token.clone(), datacenter.clone()));

    let ports = Ports::open(&flags).await?;

    let data_dir = &flags.data_dir();
    let in_data_dir = || format!("the data directory {}", data_dir.display());
    let (store, stored) = Store::open(data_dir, &settings.node).with_context(in_data_dir)?;

    let mut member = settings.member(store.seed);
    let meta = &mut Arc::make_mut(&mut member.node).meta;
    meta.extend_from_slice(&flags.node_meta);
    meta.sort();

    let fallbacks = Fallbacks::load(Arc::clone(&uplink), servers, member.node.name.clone(), data_dir);
    let mut config = HostConfig::new((*member.node).clone(), uplink.servers());
    config.timeout_ms = flags.host_timeout_ms.into();
    config.first_index = UNIX_EPOCH.elapsed().unwrap_or_default().as_micros() as u64;
    let agent = HostAgent::new(&config, stored.registrations.clone())
        .map_err(|why| anyhow!("{} is damaged: {why:?}", in_data_dir()))?;

    let files = Files::new();
    let mut services = JoinSet::new();
    let (probe_sender, due_probes) = mpsc::unbounded_channel();
    let records = stored.registrations.records().to_vec();
    let (mut driver, channels) = Driver::new(agent, store, stored, Arc::clone(&uplink), probe_sender);
    driver.discards_check_output = flags.discards_check_output;
    let mut driver =
        tokio::spawn(driver.run(Duration::from_millis(config.tick_ms.into()), ExpiryFile::new(data_dir)));
    services.spawn(probes::run(due_probes, channels.requests.clone(), files.clone(), check_tls.clone()));
    if let Some(credentials) = check_tls {
        services.spawn(tls::reloader(vec![credentials])?);
    }

    let control = channels.control.clone();
    let load = Arc::new(move || Ok(given.load()?.1));
    let api = Arc::new(HostApi::new(settings, member, channels, Arc::clone(&uplink), load, records));
    tokio::select! {
        biased;
        failure = &mut driver => return failure?,
        applied = api.apply(loaded) => applied?,
    }

    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    services.spawn(reload_on(signal(SignalKind::hangup())?, Arc::clone(&api)));
    services.spawn(fallbacks.run());
    info!(version = %env!("CARGO_PKG_VERSION"), node = %config.node.name, address = %config.node.address, "started");
    let _ = writeln!(io::stdout(), "listening{}", ports.description);
    quorate_net::systemd::notify_ready();

    for sockets in ports.dns {
        let (catalog, reads) = Handle::without_cluster();
        services.spawn(relay_reads(reads, Arc::clone(&uplink)));
        // The servers apply the access rules to these reads.
        services.spawn(dns::serve(sockets, datacenter.clone(), Access::Open, catalog, files.clone()));
    }
    let replies = Budget::default();
    for listener in ports.http {
        services.spawn(http::serve(
            listener,
            tls::Acceptor::Plain,
            Arc::clone(&api).routes().merge(console::static_routes()),
            max_connections,
            files.clone(),
            replies.clone(),
        ));
    }

    tokio::select! {
        failure = driver => failure??,
        _ = services.join_next() => bail!("a listener has failed"),
        () = api.stop.notified() => {
            // The request has already waited for this, unless its client has hung up.
            api.leave().await?;
            info!("left the catalog");
        }
        _ = terminate.recv() => {
            if flags.leave_on_terminate {
                api.leave().await?;
                info!("left the catalog");
            }
        }
        _ = interrupt.recv() => {}
    }

    let (reply, closed) = oneshot::channel();
    control.send(Control::Close(reply)).await?;
    closed.await?;
    info!("stopped");
    Ok(())
}

#[derive(Default)]
struct Ports {
    http: Vec<TcpListener>,
    dns: Vec<dns::Sockets>,
    description: String,
}

impl Ports {
    async fn open(flags: &HostFlags) -> Result<Ports> {
        let mut ports = Ports::default();
        for address in &flags.http_addr {
            let listener = address
                .listen()
                .await
                .with_context(|| format!("cannot listen on {address} (--http-addr)"))?;
            ports.description += &format!(" http={}", listener.local_addr()?);
            ports.http.push(listener);
        }
        for address in &flags.dns_addr {
            let sockets = dns::Sockets::open(address).await;
            let sockets = sockets.with_context(|| format!("cannot listen on {address} (--dns-addr)"))?;
            ports.description += &format!(" dns={}", sockets.local_addr()?);
            ports.dns.push(sockets);
        }
        Ok(ports)
    }
}

/// Applies the definition files to a copy of the stored registrations. It opens no port, and writes nothing.
async fn check(flags: &HostFlags, settings: Settings, directory: Directory) -> Result<()> {
    let data_dir = format!("the data directory {}", flags.data_dir().display());
    paths::require_writable_dir(&flags.data_dir()).context(data_dir.clone())?;
    let (seed, stored) = Store::read(&flags.data_dir(), &settings.node).context(data_dir.clone())?;
    let member = settings.member(seed);
    let config = HostConfig::new((*member.node).clone(), 1);
    let agent = HostAgent::new(&config, stored.registrations)
        .map_err(|why| anyhow!("{data_dir} is damaged: {why:?}"))?;

    hosts::check_definitions(settings, member, agent, directory).await?;
    info!("the configuration is valid");
    Ok(())
}

async fn wait_for_own_address(servers: &[Remote]) -> Result<String> {
    let start = Instant::now();
    let mut found = own_address(servers);
    if let Err(error) = &found {
        warn!("{error:#}; retrying for {NETWORK_TIMEOUT:?}");
    }

    while found.is_err() && start.elapsed() < NETWORK_TIMEOUT {
        tokio::time::sleep(Duration::from_millis(500)).await;
        found = own_address(servers);
    }
    found
}

/// This host's address on the route to a server. Connecting a UDP socket sends nothing.
fn own_address(servers: &[Remote]) -> Result<String> {
    let mut found: Vec<IpAddr> = Vec::new();
    for server in servers {
        for address in server.address().to_string().to_socket_addrs().into_iter().flatten() {
            let socket = UdpSocket::bind(if address.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" });
            if let Ok(own) =
                socket.and_then(|socket| socket.connect(address).and_then(|()| socket.local_addr()))
            {
                found.push(own.ip());
            }
        }
    }

    let best = found.iter().min_by_key(|ip| (ip.is_loopback(), ip.is_ipv6()));
    Ok(best
        .context("there is no route to any server; check --servers, or pass --advertise-addr")?
        .to_string())
}

async fn reload_on(mut hangup: Signal, api: Arc<HostApi>) {
    while hangup.recv().await.is_some() {
        if let Err(error) = api.reload().await {
            error!("the definitions and the tokens stay as they were: {error:#}");
        }
    }
}

/// Answers the resolver's reads from the servers.
async fn relay_reads(mut reads: mpsc::UnboundedReceiver<Command>, uplink: Arc<Uplink>) {
    while let Some(command) = reads.recv().await {
        let Command::Call(connection, Message::CatalogCall(_, read), Some(mut resolver)) = command else {
            continue;
        };

        let uplink = Arc::clone(&uplink);
        tokio::spawn(async move {
            let reply = tokio::select! {
                reply = uplink.read(&read) => reply,
                () = resolver.closed() => return,
            };
            if let Ok(reply) = reply {
                let _ = resolver.send(Message::CatalogReply(connection, reply));
            }
        });
    }
}
