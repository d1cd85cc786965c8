//! The command line and the configuration file.

mod check;
mod route;

pub(crate) use check::{Check, CheckKind};
pub(crate) use route::{Instance, Route, RouteTls};

use anyhow::{Context, Result, ensure};
use clap::{ArgGroup, Parser};
use quorate_net::text;
use route::{PolicyName, validate_address};
use serde::Deserialize;
use std::{
    collections::BTreeSet,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};

/// An HTTP reverse proxy and load balancer.
///
/// Flags override the file. SIGHUP reloads the file, and SIGTERM finishes the requests in flight before the proxy exits.
#[derive(Parser)]
#[command(version, group = ArgGroup::new("routes").required(true))]
pub(crate) struct CommandLine {
    /// A TOML configuration file
    #[arg(long, value_name = "FILE", group = "routes")]
    config: Option<PathBuf>,
    /// Send all requests to the instances of this registered service
    #[arg(long, value_name = "NAME", group = "routes")]
    service: Option<String>,
    /// Send all requests to these instances
    #[arg(long, value_name = "HOST:PORT,...", value_delimiter = ',', group = "routes")]
    instances: Vec<String>,
    /// How an instance is chosen [default: adaptive]
    #[arg(long)]
    policy: Option<PolicyName>,
    /// Probe this path on each instance every second
    #[arg(long, value_name = "PATH")]
    check_path: Option<String>,
    /// The address for clients [default: 127.0.0.1:8080]
    #[arg(long, value_name = "IP:PORT")]
    listen: Option<SocketAddr>,
    /// The address for /ui, /metrics and /ready [default: 127.0.0.1:8404]
    #[arg(long, value_name = "IP:PORT")]
    admin: Option<SocketAddr>,
    /// The HTTP addresses of quorated or Consul [default: 127.0.0.1:8500]
    #[arg(long, value_name = "HOST:PORT,...", value_delimiter = ',')]
    registry: Option<Vec<String>>,
    /// Append a line of JSON for each request to this file; `-` is standard output
    #[arg(long, value_name = "FILE")]
    access_log: Option<PathBuf>,
    /// The number of threads [default: one for each core]
    #[arg(long, value_name = "N")]
    threads: Option<usize>,
    /// Only verify the configuration and the files that it names
    #[arg(long)]
    pub(crate) check: bool,
}

#[derive(Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Config {
    pub(crate) listen: SocketAddr,
    pub(crate) admin: SocketAddr,
    pub(crate) reuse_port: bool,
    pub(crate) threads: usize,
    pub(crate) max_connections: u32,
    pub(crate) access_log: Option<PathBuf>,
    pub(crate) trust_forwarded: bool,
    pub(crate) header_timeout_ms: u32,
    pub(crate) body_timeout_ms: Option<u32>,
    pub(crate) idle_timeout_ms: u32,
    pub(crate) drain_delay_ms: u32,
    pub(crate) drain_idle_ms: u32,
    pub(crate) drain_timeout_ms: u32,
    pub(crate) tls: Option<Tls>,
    pub(crate) registry: Registry,
    #[serde(rename = "route")]
    pub(crate) routes: Vec<Route>,
}

impl Default for Config {
    fn default() -> Config {
        Config {
            listen: ([127, 0, 0, 1], 8080).into(),
            admin: ([127, 0, 0, 1], 8404).into(),
            threads: std::thread::available_parallelism().map_or(1, usize::from),
            reuse_port: false,
            max_connections: 10_000,
            access_log: None,
            trust_forwarded: false,
            header_timeout_ms: 10_000,
            body_timeout_ms: None,
            idle_timeout_ms: 75_000,
            drain_delay_ms: 0,
            drain_idle_ms: 5_000,
            drain_timeout_ms: 30_000,
            tls: None,
            registry: Registry::default(),
            routes: Vec::new(),
        }
    }
}

impl Config {
    pub(crate) fn body_timeout(&self) -> Duration {
        Duration::from_millis(self.body_timeout_ms.unwrap_or(60_000).into())
    }

    fn read(path: &Path) -> Result<Config> {
        let bytes = std::fs::read(path)?;
        Ok(toml::from_str(&text::decode(&bytes)?)?)
    }

    /// Whether the two addresses cannot both be served. With `reuse_port`, a specific one can overlap a wildcard.
    fn has_port_conflict(&self) -> bool {
        let covers = |wildcard: SocketAddr, other: SocketAddr| {
            wildcard.ip().is_unspecified() && (wildcard.is_ipv6() || other.is_ipv4())
        };
        let overlaps = covers(self.listen, self.admin) || covers(self.admin, self.listen);
        let has_same_port = self.listen.port() == self.admin.port() && self.listen.port() != 0;

        has_same_port && (self.listen == self.admin || (overlaps && !self.reuse_port))
    }

    /// Checks the limits, the registry's addresses and each route.
    fn validate(&self) -> Result<()> {
        ensure!(
            !self.has_port_conflict(),
            "expected different ports for `listen` and `admin`, got {} and {}",
            self.listen,
            self.admin
        );
        ensure!((1..=1_024).contains(&self.threads), "`threads` must be from 1 to 1024");
        ensure!(
            (1..=10_000_000).contains(&self.max_connections),
            "`max_connections` must be from 1 to 10000000"
        );

        let timeouts = [self.header_timeout_ms, self.body_timeout_ms.unwrap_or(1), self.idle_timeout_ms];
        ensure!(!timeouts.contains(&0), "the header, body and idle timeouts must be at least 1 ms");
        ensure!(!self.routes.is_empty(), "expected at least one [[route]]");

        ensure!(!self.registry.addresses.is_empty(), "expected at least one address of the registry");
        for address in &self.registry.addresses {
            validate_address(address)?;
        }

        let mut names = BTreeSet::new();
        for route in &self.routes {
            let name = route.name();
            route.validate().with_context(|| format!("route {name}"))?;
            ensure!(!names.contains(&name), "route {name}: it is defined twice");
            names.insert(name);
        }
        Ok(())
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Tls {
    pub(crate) cert_file: PathBuf,
    pub(crate) key_file: PathBuf,
}

#[derive(Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Registry {
    pub(crate) addresses: Vec<String>,
    pub(crate) token: Option<String>,
    pub(crate) ca_file: Option<PathBuf>,
}

impl Default for Registry {
    fn default() -> Registry {
        let token = std::env::var("CONSUL_HTTP_TOKEN").ok();
        Registry { addresses: vec!["127.0.0.1:8500".to_owned()], token, ca_file: None }
    }
}

impl CommandLine {
    /// The validated configuration: the file or the single route of the flags, overridden by the other flags.
    pub(crate) fn load(&self) -> Result<Config> {
        let mut config = match &self.config {
            Some(path) => Config::read(path).with_context(|| path.display().to_string())?,
            None => {
                let instances = self.instances.iter().cloned().map(Instance::Address).collect();
                let route = Route::new(self.service.clone(), instances);
                Config { routes: vec![route], ..Config::default() }
            }
        };

        config.listen = self.listen.unwrap_or(config.listen);
        config.admin = self.admin.unwrap_or(config.admin);
        config.threads = self.threads.unwrap_or(config.threads);
        config.access_log = self.access_log.clone().or(config.access_log);
        config.registry.addresses = self.registry.clone().unwrap_or(config.registry.addresses);
        for route in &mut config.routes {
            route.policy = self.policy.unwrap_or(route.policy);
            if let Some(path) = &self.check_path {
                route.check_path = Some(path.clone());
            }
            route.normalise();
        }

        config.validate()?;
        Ok(config)
    }
}
