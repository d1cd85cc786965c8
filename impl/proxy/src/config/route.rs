//! The settings of a route.

use super::check::Check;
use crate::headers::has_dot_segment;
use anyhow::{Result, ensure};
use clap::ValueEnum;
use http::{HeaderName, uri::Authority};
use quorate_tower::{Policy, core, zone_id};
use serde::Deserialize;
use std::{num::NonZeroU32, path::PathBuf, time::Duration};

#[derive(Clone, Copy, Default, PartialEq, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(super) enum PolicyName {
    #[default]
    Adaptive,
    Random,
    RoundRobin,
    SmoothRoundRobin,
    LeastRequests,
    TwoChoices,
    PeakEwma,
    Hash,
}

impl From<PolicyName> for Policy {
    fn from(name: PolicyName) -> Policy {
        match name {
            PolicyName::Adaptive => Policy::ADAPTIVE,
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

/// TLS towards a route's instances.
#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "a table, such as { ca_file = \"ca.pem\" } or {}")]
pub(crate) struct RouteTls {
    pub(crate) ca_file: Option<PathBuf>,
    pub(crate) server_name: Option<String>,
    pub(crate) cert_file: Option<PathBuf>,
    pub(crate) key_file: Option<PathBuf>,
    pub(crate) skip_verify: bool,
}

/// A setting of the balancer that is absent has the default of `quorate-tower`.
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
    pub(crate) strip_prefix: bool,
    pub(crate) tls: Option<RouteTls>,
    pub(crate) check: Option<Check>,
    /// The short form of `check.path`, which it overrides.
    pub(super) check_path: Option<String>,
    keep_alive_ms: Option<u32>,
    resolve_interval_ms: Option<NonZeroU32>,
    pub(super) policy: PolicyName,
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
    pub(super) fn new(service: Option<String>, instances: Vec<Instance>) -> Route {
        Route { service, instances, ..Route::default() }
    }

    /// Identifies the route in logs and metrics, and across reloads.
    pub(crate) fn name(&self) -> String {
        format!("{}{}", self.host, if self.prefix.is_empty() { "/" } else { &self.prefix })
    }

    /// Whether a reload keeps the state of `old` for this route. Another service must not inherit its instances.
    pub(crate) fn continues(&self, old: &Route) -> bool {
        self.host == old.host
            && self.prefix == old.prefix
            && self.service == old.service
            && self.tag == old.tag
    }

    /// How long an idle connection to an instance is kept. Many servers close theirs after five seconds.
    pub(crate) fn idle_timeout(&self) -> Duration {
        Duration::from_millis(self.keep_alive_ms.unwrap_or(4_000).into())
    }

    pub(crate) fn resolve_interval(&self) -> Duration {
        Duration::from_millis(self.resolve_interval_ms.map_or(5_000, u32::from).into())
    }

    /// Whether an instance whose agent is gone is a last resort. With an explicit threshold, it is simply critical.
    pub(crate) fn serves_without_agent(&self) -> bool {
        self.panic_threshold.is_none()
    }

    /// Whether the wait for a response has an explicit limit, which a gRPC call's deadline cannot extend.
    pub(crate) fn limits_calls(&self) -> bool {
        self.attempt_timeout_ms.is_some() || self.total_timeout_ms.is_some_and(|total_ms| total_ms > 0)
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
        if let Some(timeout_ms) = self.attempt_timeout_ms {
            requests.try_ms = timeout_ms.get();
            // This leaves time for at least two attempts.
            requests.total_ms = requests.try_ms.saturating_mul(2).max(10_000);
        }
        requests.total_ms = self.total_timeout_ms.unwrap_or(requests.total_ms);

        config
    }

    pub(super) fn normalise(&mut self) {
        if let Some(path) = self.check_path.take() {
            self.check.get_or_insert_default().path = Some(path);
        }

        self.host.make_ascii_lowercase();
        // A lone dot must not become the pattern for any host.
        if self.host.len() > 1 && self.host.ends_with('.') {
            self.host.pop();
        }
        self.prefix = self.prefix.trim_end_matches('/').to_owned();
    }

    /// Checks the host and prefix, that the instances have exactly one source, and the balancer's
    /// settings.
    pub(super) fn validate(&self) -> Result<()> {
        ensure!(
            self.host.is_empty() || is_host_pattern(&self.host),
            "`host` must be like example.com or *.example.com, without a port"
        );
        ensure!(self.prefix.is_empty() || self.prefix.starts_with('/'), "`prefix` must begin with /");
        ensure!(
            !self.prefix.contains(['*', '?']),
            "`prefix` has no wildcards or query: /api also matches /api/x"
        );
        ensure!(!has_dot_segment(&self.prefix), "`prefix` must not have the segments . and ..");
        ensure!(!self.strip_prefix || !self.prefix.is_empty(), "`strip_prefix` needs a `prefix`");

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

        if let Some(check) = &self.check {
            check.validate()?;
        }
        self.balancing().balancer.validate()?;
        Ok(())
    }
}

/// Whether the text is a host without a port, which may begin with `*.`.
fn is_host_pattern(pattern: &str) -> bool {
    let domain = pattern.strip_prefix("*.").unwrap_or(pattern);
    !domain.contains('*')
        && !domain.split('.').any(str::is_empty)
        && domain.parse::<Authority>().is_ok_and(|authority| authority.host() == domain)
}

pub(super) fn validate_address(address: &str) -> Result<()> {
    let has_host_and_port = address.parse::<Authority>().is_ok_and(|authority| {
        !authority.host().is_empty() && authority.port_u16().is_some_and(|port| port != 0)
    });
    let has_user = address.contains('@');

    ensure!(has_host_and_port && !has_user, "expected host:port, got {address:?}");
    Ok(())
}
