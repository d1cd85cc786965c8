//! Translates the settings of Consul's agent, as in `consul.hcl`. A nested key is named by its path, such as `ports.http`.

use super::HostFlags;
use crate::config::agent::DEFAULT_DATACENTER;
use crate::consul::duration;
use crate::consul::hosts::{Item, SCOPE_MAX_AGE};
use crate::system::text;
use anyhow::{Context, Result, anyhow, bail, ensure};
use quorate_core::catalog::Name;
use quorate_net::address::Address;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeSet;

/// In these lists, a name covers the keys below it, and one that ends in `_` covers all that begin with it.
const APPLIED: &str = "datacenter node_name node_meta data_dir advertise_addr bind_addr client_addr addresses.http addresses.dns \
    ports.http ports.dns retry_join start_join leave_on_terminate acl.tokens.agent acl.tokens.default acl_agent_token acl_token \
    acl.enabled acl.default_policy acl_default_policy enable_agent_tls_for_checks auto_encrypt.tls acl.down_policy \
    acl_down_policy discard_check_output";

/// These apply too, also below `tls.defaults` and `tls.internal_rpc`.
const TLS: &str = "verify_outgoing verify_server_hostname ca_file cert_file key_file";

/// Gossip, logging, tuning, the settings of servers, and permissions for features whose definitions are refused.
const HARMLESS: &str = "acl.enable_token_ acl_datacenter addresses \
    advertise_addr_ advertise_reconnect_timeout auto_encrypt autopilot bootstrap bootstrap_expect cache config_entries connect \
    default_query_time disable_ discovery_max_stale enable_ encrypt encrypt_ gossip_ license_path log_ max_query_time node_id \
    peering performance pid_file ports primary_ protocol raft_ reconnect_ rejoin_after_leave reporting retry_ rpc serf_ \
    server_rejoin_age_max skip_leave_on_interrupt start_join_wan syslog_facility telemetry translate_wan_addrs ui ui_ \
    unix_sockets use_streaming_backend verify_incoming verify_incoming_";

/// The other keys of these families may change answers, but protect nothing that the agent has. Each gets a warning.
const LACKING: &str =
    "acl acl_ auto_reload_config check_ dns_config http_config limits server_name session_ttl_min tls tls_";

const CACHE_TIMES: &str = "acl.token_ttl acl.policy_ttl acl.role_ttl acl_ttl";

/// Keys that are refused unless they are off, each with the reason.
const UNSUPPORTED: [(&str, &str); 16] = [
    ("server", "an agent is no server: run `quorated` without `agent`"),
    ("watches", "the agent runs no handlers: use `consul watch`"),
    (
        "recursors",
        "the agent forwards no DNS queries: let the host's resolver send it only those for `consul.`",
    ),
    ("domain alt_domain", "the only domain is `consul.`"),
    ("dns_config.only_passing", "DNS also names the instances that warn"),
    ("ports.https", "the agent serves its clients without TLS"),
    (
        "http_config.block_endpoints http_config.allow_write_http_from acl.tokens.dns acl.enable_key_list_policy",
        "access is limited only by the servers' --acl-file",
    ),
    (
        "ca_path tls.defaults.ca_path tls.internal_rpc.ca_path",
        "put the authorities into one file, and name it as ca_file",
    ),
    ("auto_config cloud", "the agent gets no settings from elsewhere"),
    ("segment partition", "there are no segments or partitions"),
    ("dns_config.allow_stale dns_config.max_stale", "any server answers DNS queries, however far it lags"),
    ("http_config.response_headers", "the agent adds no headers to its responses"),
    (
        "limits.rpc_rate limits.http_max_conns_per_client limits.kv_max_value_size limits.txn_max_req_len",
        "the agent's limits are fixed, and the same for all clients",
    ),
    (
        "tls_min_version tls.defaults.tls_min_version tls.internal_rpc.tls_min_version",
        "the agent prefers TLS 1.3, but accepts TLS 1.2",
    ),
    (
        "tls_cipher_suites tls.defaults.tls_cipher_suites tls.internal_rpc.tls_cipher_suites",
        "the agent's cipher suites are fixed",
    ),
    (CACHE_TIMES, "the agent caches the rules of a token for 2 s"),
];

fn is_listed(key: &str, names: &str) -> bool {
    names.split(' ').any(|name| {
        key.strip_prefix(name)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('.') || name.ends_with('_'))
    })
}

/// Whether a setting asks for nothing beyond what the agent does anyway.
fn is_off(Item { key, value, .. }: &Item) -> bool {
    match (key.as_str(), value) {
        ("domain", Value::String(domain)) => domain.trim_end_matches('.').eq_ignore_ascii_case("consul"),
        ("partition", _) if value == "default" => true,
        ("dns_config.allow_stale", _) => *value == true,
        (key, Value::String(version)) if key.ends_with("tls_min_version") => !version.ends_with('3'),
        (key, Value::String(time)) if is_listed(key, CACHE_TIMES) => {
            duration::parse(time).is_ok_and(|ns| i128::from(ns) >= SCOPE_MAX_AGE.as_nanos() as i128)
        }
        _ => *value == false || value.as_f64().is_some_and(|number| number <= 0.0),
    }
}

/// The plain values of all settings, in the order of the files.
pub(super) struct Keys(Vec<Item>);

impl Keys {
    /// Fails for a key that is unknown or cannot be honoured, and logs those that are ignored.
    pub(super) fn new(settings: &[Item]) -> Result<Keys> {
        let mut keys = Keys(Vec::new());
        for Item { location, key, value } in settings {
            keys.add(location, key, value);
        }

        let mut ignored = BTreeSet::new();
        for item @ Item { location, key, .. } in &keys.0 {
            if let Some((_, reason)) = UNSUPPORTED.iter().find(|(names, _)| is_listed(key, names)) {
                ensure!(is_off(item), "{location}: {key}: {reason}");
            } else if is_listed(key, APPLIED) || is_listed(key, TLS) {
                continue;
            } else if is_listed(key, HARMLESS) {
                ignored.insert(key.as_str());
            } else {
                ensure!(
                    is_listed(key, LACKING),
                    "{location}: expected service, services, check, checks or a setting of Consul's agent, got {key:?}"
                );
                tracing::warn!("{location}: {key}: the agent lacks this setting, and runs without it");
            }
        }

        if !ignored.is_empty() {
            tracing::info!("the agent has no use for {}", Vec::from_iter(ignored).join(", "));
        }
        Ok(keys)
    }

    fn add(&mut self, location: &str, key: &str, value: &Value) {
        match value {
            Value::Object(fields) => {
                for (name, value) in fields {
                    let name = if key == "node_meta" { name.clone() } else { name.to_ascii_lowercase() };
                    self.add(location, &format!("{key}.{name}"), value);
                }
            }
            Value::Array(items) => {
                for item in items {
                    self.add(location, key, item);
                }
            }
            _ if value.is_null() || (value == "" && !key.starts_with("node_meta.")) => {}
            _ => {
                let short = key.trim_start_matches("tls.defaults.").trim_start_matches("tls.internal_rpc.");
                let key = if is_listed(short, TLS) { short } else { key };
                self.0.push(Item {
                    location: location.to_owned(),
                    key: key.to_owned(),
                    value: value.clone(),
                });
            }
        }
    }

    fn all(&self, names: &'static str) -> impl DoubleEndedIterator<Item = &Item> {
        self.0.iter().filter(move |item| is_listed(&item.key, names))
    }

    /// The last value of the first of these keys that is set.
    fn find(&self, names: &'static str) -> Option<&Item> {
        names.split(' ').find_map(|name| self.all(name).next_back())
    }

    fn get<T: DeserializeOwned>(&self, names: &'static str) -> Result<Option<T>> {
        self.find(names).map(parse).transpose()
    }

    fn is_on(&self, name: &'static str) -> Result<bool> {
        Ok(self.get(name)? == Some(true))
    }

    fn fill<T: DeserializeOwned>(&self, flag: &mut Option<T>, name: &'static str) -> Result<()> {
        if flag.is_none() {
            *flag = self.get(name)?;
        }
        Ok(())
    }

    pub(super) fn fill_in(&self, flags: &mut HostFlags) -> Result<()> {
        self.fill(&mut flags.datacenter, "datacenter")?;
        self.fill(&mut flags.node_name, "node_name")?;
        self.fill(&mut flags.data_dir, "data_dir")?;
        flags.leave_on_terminate |= self.is_on("leave_on_terminate")?;
        flags.discards_check_output = self.is_on("discard_check_output")?;

        for item in self.all("node_meta") {
            let name = item.key.trim_start_matches("node_meta.");
            flags.node_meta.retain(|(other, _)| other != name);
            flags.node_meta.push((name.into(), parse(item)?));
        }
        if self.is_on("enable_agent_tls_for_checks")? {
            self.fill(&mut flags.check_ca_file, "ca_file")?;
            self.fill(&mut flags.check_cert_file, "cert_file")?;
            self.fill(&mut flags.check_key_file, "key_file")?;
        }

        self.fill_in_addresses(flags)?;
        self.fill_in_servers(flags)
    }

    fn fill_in_addresses(&self, flags: &mut HostFlags) -> Result<()> {
        if flags.advertise_addr.is_none()
            && let Some(item) = self.find("advertise_addr bind_addr")
        {
            let address = address(item, 0, "--advertise-addr")?;
            flags.advertise_addr = (!address.is_wildcard()).then_some(address.host);
        }
        if flags.http_addr.is_empty() {
            flags.http_addr =
                self.listener("addresses.http client_addr", "ports.http", 8500, "--http-addr")?;
            ensure!(
                !flags.http_addr.is_empty(),
                "ports.http is off, but the agent needs that port: pass --http-addr"
            );
        }
        if flags.dns_addr.is_empty() {
            flags.dns_addr = self.listener("addresses.dns client_addr", "ports.dns", 8600, "--dns-addr")?;
        }
        Ok(())
    }

    /// One address for each host, which spaces separate; none if the port is off.
    fn listener(
        &self,
        hosts: &'static str,
        port: &'static str,
        default: u16,
        flag: &str,
    ) -> Result<Vec<Address>> {
        if self.find(port).is_some_and(is_off) {
            return Ok(Vec::new());
        }

        let port = self.get(port)?.unwrap_or(default);
        let Some(item) = self.find(hosts) else { return Ok(vec![Address::loopback(port)]) };

        let mut addresses = Vec::new();
        for host in parse::<String>(item)?.split_whitespace() {
            let single = Item { location: item.location.clone(), key: item.key.clone(), value: host.into() };
            let address = address(&single, port, flag)?;
            if !addresses.contains(&address) {
                addresses.push(address);
            }
        }
        Ok(addresses)
    }

    fn fill_in_servers(&self, flags: &mut HostFlags) -> Result<()> {
        let has_tls = self.is_on("verify_outgoing")?
            || self.is_on("verify_server_hostname")?
            || self.is_on("auto_encrypt.tls")?;
        if flags.servers.is_empty() {
            for item in self.all("retry_join start_join") {
                flags
                    .servers
                    .push(address(item, if has_tls { 8501 } else { 8500 }, "--servers")?.to_string());
            }
        }
        if !has_tls {
            return Ok(());
        }

        for server in &mut flags.servers {
            *server = format!(
                "https://{}",
                server.trim().trim_start_matches("http://").trim_start_matches("https://")
            );
        }

        // `consul tls cert create -server` writes this name, and not the server's host.
        let datacenter = flags.datacenter.as_deref().unwrap_or(DEFAULT_DATACENTER);
        flags.server_alias = format!("server.{datacenter}.consul").try_into().ok();

        if flags.cert_file.is_none() {
            flags.cert_file = self.get("cert_file")?;
            flags.key_file = self.get("key_file")?;
        }
        self.fill(&mut flags.ca_file, "ca_file")
    }

    /// Whether `down_policy` refuses every token while no server answers.
    pub(super) fn denies_in_outage(&self) -> Result<bool> {
        let Some(Item { location, key, value }) = self.find("acl.down_policy acl_down_policy") else {
            return Ok(false);
        };
        if !matches!(value.as_str(), Some("deny" | "extend-cache" | "async-cache")) {
            tracing::warn!("{location}: {key}: the agent lacks the policy {value}, and uses extend-cache");
        }
        Ok(value == "deny" && self.get("acl.enabled")? != Some(false))
    }

    pub(super) fn default_token(&self) -> Result<Option<Name>> {
        self.find("acl.tokens.default acl_token").map(token).transpose()
    }

    pub(super) fn agent_token(&self) -> Result<Option<Name>> {
        if let Some(item) = self.find("acl.tokens.agent acl_agent_token acl.tokens.default acl_token") {
            return token(item).map(Some);
        }

        // Without a token, the agent would serve everybody while no server answers.
        if let Some(Item { location, key, value }) = self.find("acl.default_policy acl_default_policy")
            && value == "deny"
            && self.get("acl.enabled")? != Some(false)
        {
            bail!("{location}: {key} is deny, but the agent has no token: pass --http-token-file");
        }
        Ok(None)
    }
}

fn parse<T: DeserializeOwned>(Item { location, key, value }: &Item) -> Result<T> {
    T::deserialize(value).with_context(|| format!("{location}: {key}"))
}

fn token(Item { location, key, value }: &Item) -> Result<Name> {
    let token = value.as_str().unwrap_or_default();
    text::check_token(token.as_bytes()).with_context(|| format!("{location}: {key}"))?;
    Ok(token.into())
}

/// The host of the value, with this port. The error omits the value, since that of a cloud provider holds credentials.
fn address(item: &Item, port: u16, flag: &str) -> Result<Address> {
    let text: String = parse(item)?;
    let host = text.parse::<Address>().map_or(text, |address| address.host);
    Address::new(&host, port).map_err(|_| {
        anyhow!(
            "{}: {}: expected one address, without a template or a provider. Pass {flag}",
            item.location,
            item.key
        )
    })
}
