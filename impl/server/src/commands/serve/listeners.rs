//! The ports of the server.

use crate::config::Config;
use crate::dns;
use anyhow::{Context, Result};
use quorate_net::address::Address;
use std::io::{self, Write};
use std::net::{IpAddr, Ipv6Addr};
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket};
use tokio::time::{Instant, sleep};
use tracing::warn;

/// The longest wait for a host name to lead to this machine. A container's name is often published after its start.
const NAME_TIMEOUT: Duration = Duration::from_secs(60);
const NAME_RETRY: Duration = Duration::from_millis(500);

/// The listening sockets; `None` for a port that is not configured.
#[derive(Default)]
pub(crate) struct Listeners {
    pub(crate) zookeeper: Option<TcpListener>,
    pub(crate) zookeeper_tls: Option<TcpListener>,
    pub(crate) zookeeper_admin: Option<TcpListener>,
    pub(crate) http: Option<TcpListener>,
    pub(crate) https: Option<TcpListener>,
    pub(crate) peers: Option<TcpListener>,
    pub(crate) dns: Option<dns::Sockets>,
    is_announced: bool,
}

impl Listeners {
    /// Binds every configured port. Only the default HTTP port may fail without stopping the
    /// server.
    pub(crate) async fn open(config: &Config) -> Result<Listeners> {
        let security = &config.security;
        let peers_purpose =
            format!("the peers of server {} (--peer-addr; is that id right?)", config.peers.own_id());

        let zookeeper =
            listen_for_clients(config, config.zk_addr.as_ref(), "ZooKeeper clients (--zk-addr)").await?;
        let peers = listen(config.peers.listen.as_ref(), &peers_purpose).await?;
        let zookeeper_tls =
            listen_for_clients(config, security.zk_tls_addr.as_ref(), "ZooKeeper clients (--zk-tls-addr)")
                .await?;
        let https = listen(security.https_addr.as_ref(), "HTTPS (--https-addr)").await?;

        let http = match listen(config.http_addr.as_ref(), "HTTP (--http-addr)").await {
            Err(error) if config.is_http_optional => {
                warn!("{error:#}; running without HTTP");
                None
            }
            result => result?,
        };

        if zookeeper.is_none() && zookeeper_tls.is_none() {
            warn!("no port for ZooKeeper clients is configured; name one with --zk-addr");
        }

        let dns = match &config.dns_addr {
            Some(address) => {
                let context = || format!("cannot listen on {address} for DNS (--dns-addr)");
                Some(dns::Sockets::open(address).await.with_context(context)?)
            }
            None => None,
        };

        let zookeeper_admin =
            listen(config.zk_admin_addr.as_ref(), "ZooKeeper's commands (--zk-admin-addr)").await?;

        Ok(Listeners {
            zookeeper,
            zookeeper_tls,
            zookeeper_admin,
            http,
            https,
            peers,
            dns,
            is_announced: false,
        })
    }

    /// Those ports for HTTP that can be bound now.
    pub(super) async fn only_http(config: &Config) -> Listeners {
        let http = listen(config.http_addr.as_ref(), "HTTP").await.unwrap_or_default();
        let https = listen(config.security.https_addr.as_ref(), "HTTPS").await.unwrap_or_default();
        Listeners { http, https, ..Listeners::default() }
    }

    /// Prints the one line of standard output, such as `listening zookeeper=127.0.0.1:2181 http=127.0.0.1:8500`.
    /// Later calls do nothing.
    pub(crate) fn announce(&mut self) -> io::Result<()> {
        if std::mem::replace(&mut self.is_announced, true) {
            return Ok(());
        }

        let mut line = "listening".to_owned();
        for (name, listener) in [
            ("zookeeper", &self.zookeeper),
            ("http", &self.http),
            ("peers", &self.peers),
            ("zookeeper-tls", &self.zookeeper_tls),
            ("https", &self.https),
            ("zookeeper-admin", &self.zookeeper_admin),
        ] {
            if let Some(listener) = listener {
                line += &format!(" {name}={}", listener.local_addr()?);
            }
        }

        if let Some(sockets) = &self.dns {
            line += &format!(" dns={}", sockets.local_addr()?);
        }

        // A supervisor that has read this line finds the messages of the start in the log.
        quorate_net::log::flush();
        // The server is useful even if nobody reads this.
        let _ = writeln!(io::stdout(), "{line}");
        Ok(())
    }
}

async fn listen_for_clients(
    config: &Config,
    address: Option<&Address>,
    purpose: &str,
) -> Result<Option<TcpListener>> {
    // A host without IPv6 gets the plain listener, which also reports any other failure.
    if config.is_dual_stack
        && let Some(address) = address.filter(|address| address.is_wildcard())
        && let Ok(listener) = listen_on_both_versions(address.port)
    {
        return Ok(Some(listener));
    }
    listen(address, purpose).await
}

fn listen_on_both_versions(port: u16) -> io::Result<TcpListener> {
    let socket = TcpSocket::new_v6()?;
    socket2::SockRef::from(&socket).set_only_v6(false)?;
    quorate_net::address::listen_with(socket, (Ipv6Addr::UNSPECIFIED, port).into())
}

async fn listen(address: Option<&Address>, purpose: &str) -> Result<Option<TcpListener>> {
    let Some(address) = address else { return Ok(None) };
    let listener =
        address.listen().await.with_context(|| format!("cannot listen on {address} for {purpose}"))?;
    Ok(Some(listener))
}

/// The addresses of the ports that have a name for their host.
pub(super) fn host_names(config: &Config) -> Vec<&Address> {
    let Config { zk_addr, zk_admin_addr, http_addr, dns_addr, peers, security, .. } = config;
    let all = [
        zk_addr,
        &peers.listen,
        &security.zk_tls_addr,
        &security.https_addr,
        http_addr,
        dns_addr,
        zk_admin_addr,
    ];

    let mut names: Vec<&Address> =
        all.into_iter().flatten().filter(|address| address.host.parse::<IpAddr>().is_err()).collect();
    names.dedup_by(|one, other| one.host == other.host);
    names
}

/// Waits until a host name has an address of this machine, or until [`NAME_TIMEOUT`].
pub(super) async fn wait_for_name(address: &Address) {
    let host = &address.host;
    let any_port = Address { host: host.clone(), port: 0 };
    let Err(error) = any_port.listen().await else { return };
    warn!("{host} does not resolve to this machine ({error}); retrying for {NAME_TIMEOUT:?}");

    let deadline = Instant::now() + NAME_TIMEOUT;
    while Instant::now() < deadline && any_port.listen().await.is_err() {
        sleep(NAME_RETRY).await;
    }
}
