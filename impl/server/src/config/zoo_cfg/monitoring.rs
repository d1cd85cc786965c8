//! The ports of ZooKeeper's admin server and of its Prometheus provider.

use super::{File, parse_bool};
use crate::config::opt_in::Feature;
use crate::config::options::Options;
use anyhow::{Result, ensure};
use quorate_net::address::Address;
use tracing::warn;

/// The default of `metricsProvider.httpPort`.
const METRICS_PORT: u16 = 7000;

impl File {
    /// Moves the admin server's address and path into `options`, if the file names its port.
    pub(super) fn take_admin_server(&mut self, options: &mut Options) -> Result<()> {
        let switch: String = self.take("admin.enableServer")?.unwrap_or_default();
        let is_enabled = !switch.eq_ignore_ascii_case("false");
        let has_port = self.properties.contains_key("admin.serverPort");
        if !is_enabled || !has_port {
            return Ok(());
        }

        for key in ["admin.forceHttps", "admin.needClientAuth"] {
            if self.take_with(key, parse_bool)? == Some(true) {
                warn!("admin.serverPort stays closed: {key} asks for TLS, which that port does not have");
                return Ok(());
            }
        }

        options.commands_path = self.take_with("admin.commandURL", parse_path)?;
        options.zk_admin_addr = self.take_address("admin.serverAddress", "admin.serverPort")?;
        if options.zk_admin_addr.is_some() {
            self.opt_ins.require(Feature::AdminPort, "admin.serverPort");
        }
        Ok(())
    }

    /// The address of a Prometheus provider for which the file names no port.
    pub(super) fn take_default_metrics_address(&mut self) -> Result<Option<Address>> {
        let key = "metricsProvider.className";
        let class: String = self.take(key)?.unwrap_or_default();
        if !class.ends_with(".PrometheusMetricsProvider") {
            return Ok(None);
        }

        let address =
            self.take_with("metricsProvider.httpHost", |host| Ok(Address::new(host, METRICS_PORT)?))?;
        self.opt_ins.require(Feature::MetricsPort, key);
        Ok(Some(address.unwrap_or_else(|| Address::wildcard(METRICS_PORT))))
    }
}

fn parse_path(text: &str) -> Result<String> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/-._~".contains(&byte));
    ensure!(text.starts_with('/') && is_plain, "expected a path such as /commands, got {text:?}");
    Ok(text.trim_end_matches('/').to_owned())
}
