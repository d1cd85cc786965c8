//! The command line and the configuration file.

use anyhow::{Context, Result, ensure};
use clap::{ArgGroup, Parser, ValueEnum};
use http::{HeaderName, uri::Authority};
use quorate_tower::{Policy, core, zone_id};
use serde::Deserialize;
use std::{
    collections::BTreeSet,
    net::SocketAddr,
    num::NonZeroU32,
    path::{Path, PathBuf},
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
    /// How an instance is chosen [default: two-choices]
    #[arg(long)]
    policy: Option<PolicyName>,
    /// The address for clients [default: 127.0.0.1:8080]
    #[arg(long, value_name = "IP:PORT")]
    listen: Option<SocketAddr>,
    /// The address for /ui and /metrics [default: 127.0.0.1:8404]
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
    pub(crate) threads: usize,
    pub(crate) max_connections: u32,
    pub(crate) access_log: Option<PathBuf>,
    pub(crate) trust_forwarded: bool,
    pub(crate) header_timeout_ms: u32,
    pub(crate) body_timeout_ms: u32,
    pub(crate) idle_timeout_ms: u32,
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
            max_connections: 10_000,
            access_log: None,
            trust_forwarded: false,
            header_timeout_ms: 10_000,
            body_timeout_ms: 60_000,
            idle_timeout_ms: 75_000,
            drain_timeout_ms: 30_000,
            tls: None,
            registry: Registry::default(),
            routes: Vec::new(),
        }
    }
}

impl Config {
    fn read(path: &Path) -> Result<Config> {
        let text = std::fs::read_to_string(path)?;
        Ok(toml::from_str(&text)?)
    }

    /// Checks the limits, the registry's addresses and each route.
    fn validate(&self) -> Result<()> {
        ensure!((1..=1_024).contains(&self.threads), "`threads` must be from 1 to 1024");
        ensure!(
            (1..=10_000_000).contains(&self.max_connections),
            "`max_connections` must be from 1 to 10000000"
        );

        let timeouts = [self.header_timeout_ms, self.body_timeout_ms, self.idle_timeout_ms];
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

#[derive(Clone, Copy, Default, PartialEq, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
enum PolicyName {
    Random,
    RoundRobin,
    SmoothRoundRobin,
    LeastRequests,
    #[default]
    TwoChoices,
    PeakEwma,
    Hash,
}

impl From<PolicyName> for Policy {
    fn from(name: PolicyName) -> Policy {
        match name {
            PolicyName::Random => Policy::Random,
            PolicyName::RoundRobin => Policy::RoundRobin,
            PolicyName::SmoothRoundRobin => Policy::SmoothRoundRobin,
            PolicyName::LeastRequests => Policy::LeastRequests,
            PolicyName::TwoChoices => Policy::TwoChoices,
            PolicyName::PeakEwma => Policy::PeakEwma { decay_ms: 10_000 },
            PolicyName::Hash => Policy::Hash { points: 256, bound: 150 },
        }
    }
}

#[derive(Clone, Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "expected \"host:port\", or a table with address, weight and zone"
)]
pub(crate) enum Instance {
    Address(String),
    Table { address: String, weight: Option<u32>, zone: Option<String> },
}

impl Instance {
    /// The address and the settings, as the balancer takes them.
    pub(crate) fn host(&self) -> (String, quorate_tower::HostSettings) {
        let defaults = quorate_tower::HostSettings::default();
        match self {
            Instance::Address(address) => (address.clone(), defaults),
            Instance::Table { address, weight, zone } => {
                let weight = weight.unwrap_or(1);
                let zone = zone.as_deref().map_or(0, zone_id);
                (address.clone(), defaults.with_weight(weight).with_zone(zone))
            }
        }
    }
}

/// A setting that is absent has the default of `quorate-tower`.
#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Route {
    /// In lower case. Empty for any host.
    pub(crate) host: String,
    /// Without a trailing slash.
    pub(crate) prefix: String,
    pub(crate) service: Option<String>,
    pub(crate) tag: Option<String>,
    pub(crate) instances: Vec<Instance>,
    pub(crate) http2: bool,
    pub(crate) hash_header: Option<String>,
    policy: PolicyName,
    attempts: Option<std::num::NonZeroU8>,
    attempt_timeout_ms: Option<NonZeroU32>,
    total_timeout_ms: Option<u32>,
    max_requests: u32,
    slow_start_s: u32,
    panic_threshold: Option<u32>,
    eject_failures: Option<u32>,
    eject_s: Option<NonZeroU32>,
    zone: Option<String>,
}

impl Route {
    /// Identifies the route in logs and metrics, and across reloads.
    pub(crate) fn name(&self) -> String {
        format!("{}{}", self.host, if self.prefix.is_empty() { "/" } else { &self.prefix })
    }

    /// The configuration of this route's balancer.
    pub(crate) fn balancing(&self) -> quorate_tower::Config {
        // The default tick is one second, so the settings in seconds serve as counts of ticks.
        let mut config = quorate_tower::Config::default();

        let balancer = &mut config.balancer;
        balancer.policy = self.policy.into();
        balancer.limit = self.max_requests;
        balancer.slow_start = self.slow_start_s;
        balancer.panic_threshold = self.panic_threshold.unwrap_or(balancer.panic_threshold);
        balancer.near =
            self.zone.as_deref().map(|name| core::ZonePreference { zone: zone_id(name), threshold: 50 });

        // A threshold of 0 turns ejection off.
        if self.eject_failures == Some(0) {
            balancer.ejection = None;
        } else if let Some(ejection) = &mut balancer.ejection {
            ejection.failures = self.eject_failures.unwrap_or(ejection.failures);
            ejection.ticks = self.eject_s.map_or(ejection.ticks, u32::from);
        }

        let requests = &mut config.requests;
        requests.tries = self.attempts.map_or(requests.tries, u8::from);
        requests.try_ms = self.attempt_timeout_ms.map_or(requests.try_ms, u32::from);
        // The default leaves time for at least two attempts.
        let default_total_ms = requests.total_ms.max(requests.try_ms.saturating_mul(2));
        requests.total_ms = self.total_timeout_ms.unwrap_or(default_total_ms);

        config
    }

    fn normalise(&mut self) {
        self.host.make_ascii_lowercase();
        self.prefix = self.prefix.trim_end_matches('/').to_owned();
    }

    /// Checks the host and prefix, that the instances have exactly one source, and the balancer's
    /// settings.
    fn validate(&self) -> Result<()> {
        ensure!(
            self.host.is_empty() || is_host_pattern(&self.host),
            "`host` must be like example.com or *.example.com, without a port"
        );
        ensure!(self.prefix.is_empty() || self.prefix.starts_with('/'), "`prefix` must begin with /");
        ensure!(
            !self.prefix.contains(['*', '?']),
            "`prefix` has no wildcards or query: /api also matches /api/x"
        );

        let has_service = self.service.is_some();
        let has_instances = !self.instances.is_empty();
        ensure!(has_service != has_instances, "expected either `service` or `instances`");
        ensure!(self.service.as_deref() != Some(""), "`service` must not be empty");
        ensure!(self.tag.is_none() || has_service, "`tag` needs `service`");

        if let Some(name) = &self.hash_header {
            ensure!(self.policy == PolicyName::Hash, "`hash_header` needs the policy hash");
            ensure!(name.parse::<HeaderName>().is_ok(), "`hash_header` must be the name of a header");
        }

        for instance in &self.instances {
            let (address, _settings) = instance.host();
            validate_address(&address)?;
        }

        self.balancing().balancer.validate()?;
        Ok(())
    }
}

/// Whether the text is a host without a port, which may begin with `*.`.
fn is_host_pattern(pattern: &str) -> bool {
    let domain = pattern.strip_prefix("*.").unwrap_or(pattern);
    !domain.contains('*') && domain.parse::<Authority>().is_ok_and(|authority| authority.host() == domain)
}

fn validate_address(address: &str) -> Result<()> {
    let has_host_and_port = address.parse::<Authority>().is_ok_and(|authority| {
        !authority.host().is_empty() && authority.port_u16().is_some_and(|port| port != 0)
    });
    let has_user = address.contains('@');

    ensure!(has_host_and_port && !has_user, "expected host:port, got {address:?}");
    Ok(())
}

impl CommandLine {
    /// The validated configuration: the file or the single route of the flags, overridden by the other flags.
    pub(crate) fn load(&self) -> Result<Config> {
        let mut config = match &self.config {
            Some(path) => Config::read(path).with_context(|| path.display().to_string())?,
            None => {
                let instances = self.instances.iter().cloned().map(Instance::Address).collect();
                let route = Route { service: self.service.clone(), instances, ..Route::default() };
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
            route.normalise();
        }

        config.validate()?;
        Ok(config)
    }
}
