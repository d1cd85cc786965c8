//! The configuration: flags, a TOML file or a `zoo.cfg`, merged and validated before anything is opened.

mod access;
mod agent;
mod autocreate;
mod host;
mod java;
mod members;
mod opt_in;
mod options;
mod properties;
mod security;
mod size;
mod timing;
mod zoo_cfg;

pub(crate) use host::HostFlags;
pub(crate) use options::CommandLine;

use crate::access::{Access, Level, MetricsPort};
use crate::cluster::peers;
use crate::storage::origin::Generation;
use crate::system::text;
use crate::{admin, consul, storage, zookeeper};
use anyhow::{Result, anyhow, bail};
use autocreate::Autocreate;
use opt_in::{Feature, OptIns};
use options::{MemberOptions, Options};
use quorate_core::node;
use quorate_net::address::Address;
use security::Security;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// A session must last this many ticks, so that pings renew its lease in time.
const TICKS_PER_SESSION: u32 = 10;
const MIN_TICK_MS: u32 = 10;
/// A request must fit into one frame between servers, with room to spare.
const FRAME_BYTES: std::ops::RangeInclusive<u32> = 1024..=peers::MAX_FRAME_BYTES / 4;

/// The context of an error that only the operator can correct, although it shows after the configuration was loaded.
#[derive(Debug, thiserror::Error)]
#[error("the configuration does not suit the data directory")]
pub(crate) struct Refused;

/// A valid configuration.
#[derive(Clone, Debug)]
pub(crate) struct Config {
    pub(crate) data_dir: PathBuf,
    /// The identity of a new data directory.
    pub(crate) identity: storage::Identity,
    /// The setting `cluster_id`. Without it, an existing data directory keeps its cluster id.
    pub(crate) cluster_name: Option<String>,
    /// The setting `join`, or what `db.autocreate=false` implies.
    pub(crate) joins: bool,
    /// An empty server only presumes it.
    pub(crate) generation: Generation,
    /// The opt-ins that an older cluster needs for these settings, and that were not given.
    pub(crate) opt_ins: OptIns,
    pub(crate) autocreate: Autocreate,
    pub(crate) trace_events: Option<PathBuf>,
    pub(crate) zk_addr: Option<Address>,
    /// Whether `0.0.0.0` also stands for IPv6 in the addresses for ZooKeeper's clients.
    pub(crate) is_dual_stack: bool,
    pub(crate) zk_admin_addr: Option<Address>,
    pub(crate) http_addr: Option<Address>,
    /// Whether `http_addr` is only the default. The server then runs without HTTP if that port is taken.
    pub(crate) is_http_optional: bool,
    pub(crate) dns_addr: Option<Address>,
    pub(crate) consul: consul::Settings,
    pub(crate) node: node::Config,
    pub(crate) peers: peers::Settings,
    pub(crate) security: Security,
    pub(crate) zookeeper: zookeeper::Settings,
}

impl Config {
    /// Reads the files that the command line names. An error is a message for the user.
    pub(crate) fn load(command_line: CommandLine) -> Result<Config> {
        let CommandLine { config, zoo_cfg, options: flags, .. } = command_line;
        let is_http_optional = config.is_none() && zoo_cfg.is_none() && flags.http_addr.is_none();
        let file = match (config, zoo_cfg) {
            (Some(path), _) => read_toml(&path)?,
            (None, Some(path)) => zoo_cfg::read(&path, &flags)?,
            // Without a file, the server takes ZooKeeper's and Consul's usual ports, on loopback.
            (None, None) => Options {
                zk_addr: Some(Address::loopback(2181)),
                http_addr: Some(Address::loopback(8500)),
                ..Options::default()
            },
        };
        Config::resolve(&flags.or(file), is_http_optional)
    }

    /// Fails if a server must not start with these settings on its data directory. The other commands need not ask.
    pub(crate) fn check_start(&self) -> Result<()> {
        self.autocreate.check(&self.data_dir, self.peers.members.len() > 1)?;
        self.opt_ins.check(self.generation)
    }

    /// Fills in the defaults, and validates the result.
    fn resolve(options: &Options, is_http_optional: bool) -> Result<Config> {
        let data_dir = options.data_dir.clone().unwrap_or_else(|| "./quorated-data".into());
        if data_dir.as_os_str().is_empty() {
            bail!("the data directory is an empty path");
        }

        refuse_zookeeper_data(&data_dir)?;
        let members = members::ordered(options)?;
        let id = members::own_id(options.id, &members, &data_dir)?;
        let peers = members::peer_settings(options, &members, id)?;
        let mut node = node_config(options, &peers)?;
        let mut zookeeper = zookeeper_settings(options, &peers, shown_by_conf(&data_dir, &node, &members))?;

        let generation = Generation::of(&data_dir);
        let granted = options.opt_in.as_deref().unwrap_or_default();
        let mut opt_ins = options.java.opt_ins.clone();
        zookeeper.authentication = access::authentication(options, &mut opt_ins)?;
        node.required_schemes = zookeeper.authentication.required;
        node.skip_acl = options.skip_acl;
        node.is_new_cluster = generation.is_new_cluster();

        // An address that is not set is taken from this server's entry among the members.
        let this_server = members.iter().find(|member| member.id == id);
        let zk_addr = options.zk_addr.clone().or_else(|| this_server?.zk_addr.clone());
        let http_addr = options.http_addr.clone().or_else(|| this_server?.http_addr.clone());
        let dns_addr = options.dns_addr.clone().or_else(|| this_server?.dns_addr.clone());

        let mut consul = agent::settings(options, &peers, http_addr.as_ref())?;
        consul.znodes = access::znode_policy(options, zk_addr.is_some(), granted);
        if consul.access.explicit_dns_scope().is_some() {
            opt_ins.require(Feature::AgentDns, "the section [dns] of acl_file, for the DNS of agents");
        }

        let has_clients = zk_addr.is_some() || options.zk_tls_addr.is_some();
        let mut security = Security::new(options, &peers.tls, &mut opt_ins)?;
        let must_authenticate = has_clients && !consul.znodes.serves_anonymous_clients;
        if must_authenticate {
            security.require_admin_token(http_addr.as_ref(), &mut opt_ins);

            let has_page = http_addr.is_some() || options.https_addr.is_some();
            consul.znodes.hides_locks = has_page && !consul.znodes.has_opted_in;
            if consul.znodes.hides_locks {
                let setting =
                    "that clients must authenticate, for /ui, which would hide their locks and sessions";
                opt_ins.require(Feature::HideLocks, setting);
            }
        }

        if options.java.is_http_for_metrics {
            let is_open = matches!(consul.access, Access::Open) && !options.insecure_http;
            let api = match is_open {
                true if options.https_client_ca_file.is_some() => Level::Deny,
                true if must_authenticate => Level::Read,
                _ => Level::Write,
            };
            let has_credentials = must_authenticate
                || !zookeeper.authentication.users.is_empty()
                || options.super_digest.is_some()
                || options.zk_client_ca_file.is_some()
                || options.https_client_ca_file.is_some();
            let is_admin_open = matches!(security.admin, admin::Access::Loopback);
            security.metrics_port = Some(MetricsPort { is_admin_open, has_credentials, api });
            consul.znodes.hides_locks |= api == Level::Read;
        }

        opt_ins.grant(granted);
        // No setting asks for IPv6, so an upgrade must not open the ports to it.
        let allows_ipv6 = generation >= Feature::Ipv6.default_since() || granted.contains(&Feature::Ipv6);

        Ok(Config {
            joins: options.join || options.java.autocreate.must_join(&data_dir),
            data_dir,
            identity: storage::Identity {
                cluster: members::cluster_id(options.cluster_id.as_deref(), &members),
                node: peers.node,
                members: peers.members.iter().map(|member| member.id).collect(),
                voters: peers.voters,
                joined: None,
            },
            cluster_name: options.cluster_id.clone(),
            generation,
            opt_ins,
            autocreate: options.java.autocreate,
            trace_events: options.trace_events.clone(),
            zk_addr,
            is_dual_stack: options.java.is_dual_stack && allows_ipv6,
            zk_admin_addr: options.zk_admin_addr.clone(),
            consul,
            http_addr,
            dns_addr,
            is_http_optional,
            security,
            node,
            zookeeper,
            peers,
        })
    }
}

/// Parses a TOML configuration. An error quotes the offending line.
fn read_toml(path: &Path) -> Result<Options> {
    let text = text::read(path)?;
    toml::from_str(&text).map_err(|error| {
        let is_zoo_cfg = path.extension().is_some_and(|extension| extension == "cfg");
        let hint = if is_zoo_cfg { " (a zoo.cfg needs --zoo-cfg)" } else { "" };

        let start = error.span().map_or(0, |span| span.start);
        let line = 1 + text.bytes().take(start).filter(|byte| *byte == b'\n').count();
        let source = text.lines().nth(line - 1).unwrap_or_default().trim();
        anyhow!("{}:{line}: in `{source}`: {}{hint}", path.display(), with_suggestion(error.message()))
    })
}

/// Shortens serde's message for an unknown key, which lists every known one, to the nearest.
fn with_suggestion(message: &str) -> String {
    let mut quoted = message.split('`').skip(1).step_by(2);
    if message.starts_with("unknown field")
        && let Some(unknown) = quoted.next()
        && let Some(nearest) = quoted.min_by_key(|known| strsim::osa_distance(known, unknown))
    {
        return format!("unknown field `{unknown}`; the nearest is `{nearest}`");
    }
    message.to_owned()
}

/// Fails if the directory holds ZooKeeper's data. Starting with an empty tree there would look like a loss of all data.
fn refuse_zookeeper_data(dir: &Path) -> Result<()> {
    let data = dir.join("version-2");
    if data.read_dir().is_ok_and(|mut entries| entries.next().is_some()) {
        bail!(
            "{} holds ZooKeeper's data. Name another directory with --data-dir (and copy `myid` there); \
             `quorated import` converts the data into it",
            data.display()
        );
    }
    Ok(())
}

/// The quota that suits this much memory. Snapshots and the log can each hold another copy of the data.
fn default_quota(memory: u64) -> u64 {
    const BUFFERS: u64 = 128 << 20;
    (memory.saturating_sub(BUFFERS) / 4).max(memory / 16)
}

/// The configuration of the protocol core: its defaults, overridden by the options.
fn node_config(options: &Options, peers: &peers::Settings) -> Result<node::Config> {
    let mut config = node::timed::server_config(peers.voters);
    config.log.observers = peers.members.len() as u16 - peers.voters;
    config.log.retain = options.retained_entries.unwrap_or(config.log.retain);
    config.quota_bytes = options.quota_bytes;
    config.default_quota_bytes = quorate_memory::limit().map(default_quota);
    // As in ZooKeeper, a standalone server lists no members.
    config.lists_members = peers.listen.is_some();
    config.read_only = !options.no_read_only;
    config.auto_replace = !options.no_auto_replace;
    config.snapshot_bytes = options.snapshot_bytes.unwrap_or(config.snapshot_bytes);
    config.max_watches = options.max_watches.unwrap_or(config.max_watches);
    config.container_ms = options.container_ms.unwrap_or(config.container_ms);

    let min = options.min_session_timeout_ms.unwrap_or(config.min_session_ms);
    let max = options.max_session_timeout_ms.unwrap_or(config.max_session_ms);
    let least = MIN_TICK_MS * TICKS_PER_SESSION;
    // ZooKeeper's protocol carries a timeout as an `i32`.
    if min < least || max < min || i32::try_from(max).is_err() {
        bail!(
            "session timeouts must satisfy {least} ms <= minimum <= maximum <= {} ms, got {min} ms and {max} ms",
            i32::MAX
        );
    }

    config.min_session_ms = min;
    config.max_session_ms = max;

    // Short sessions shorten the tick. The waits that are counted in ticks keep their durations.
    let tick_ms = config.tick_ms.min(min / TICKS_PER_SESSION);
    for ticks in [
        &mut config.ready_ticks,
        &mut config.connect_ticks,
        &mut config.retry_ticks,
        &mut config.peer_wait_ticks,
    ] {
        *ticks = *ticks * config.tick_ms / tick_ms;
    }
    config.tick_ms = tick_ms;
    config.timing = timing::settings(options)?;

    config.validate()?;
    Ok(config)
}

/// Validates the limits of the ZooKeeper port, and fills in their defaults. `shown` is what the
/// command `conf` prints.
fn zookeeper_settings(
    options: &Options,
    peers: &peers::Settings,
    shown: Vec<(String, String)>,
) -> Result<zookeeper::Settings> {
    if let Some(bytes) = options.max_frame_bytes.filter(|bytes| !FRAME_BYTES.contains(bytes)) {
        let (min, max) = FRAME_BYTES.into_inner();
        bail!("max_frame_bytes (jute.maxbuffer) must be from {min} to {max}, got {bytes}");
    }

    let positive = [
        ("max_outstanding", options.max_outstanding.map(u64::from)),
        ("max_total_outstanding", options.max_total_outstanding.map(u64::from)),
        ("max_buffered_bytes", options.max_buffered_bytes),
        ("max_total_buffered_bytes", options.max_total_buffered_bytes),
        ("max_event_bytes", options.max_event_bytes),
        ("frame_timeout_ms", options.frame_timeout_ms.map(u64::from)),
    ];
    if let Some((name, _)) = positive.iter().find(|(_, value)| *value == Some(0)) {
        bail!("{name} must be at least 1");
    }
    if options.super_digest.as_ref().is_some_and(|digest| !digest.contains(':')) {
        bail!("super_digest must have the form NAME:DIGEST");
    }

    let default = zookeeper::Settings::default();
    Ok(zookeeper::Settings {
        max_connections: options.max_connections.unwrap_or(default.max_connections),
        max_connections_per_ip: options.max_connections_per_ip.unwrap_or(default.max_connections_per_ip),
        max_frame_bytes: options.max_frame_bytes.unwrap_or(default.max_frame_bytes),
        max_outstanding: options.max_outstanding.unwrap_or(default.max_outstanding),
        max_total_outstanding: options.max_total_outstanding.unwrap_or(default.max_total_outstanding),
        max_buffered_bytes: options.max_buffered_bytes.unwrap_or(default.max_buffered_bytes),
        max_total_buffered_bytes: options
            .max_total_buffered_bytes
            .unwrap_or(default.max_total_buffered_bytes),
        max_event_bytes: options.max_event_bytes.unwrap_or(default.max_event_bytes),
        frame_timeout: options
            .frame_timeout_ms
            .map_or(default.frame_timeout, |ms| Duration::from_millis(ms.into())),
        shown,
        authentication: default.authentication,
        commands_path: options.commands_path.clone().unwrap_or(default.commands_path),
        reconfig: options.reconfig.then(|| peers.clone()),
        super_digest: options.super_digest.clone(),
        four_letter_words: zookeeper::Settings::allowed_words(
            options.four_letter_words.clone(),
            !options.no_read_only,
        ),
    })
}

/// The settings under the names that ZooKeeper's `conf` gives them.
fn shown_by_conf(data_dir: &Path, node: &node::Config, members: &[MemberOptions]) -> Vec<(String, String)> {
    let settings = [
        ("dataDir", data_dir.display().to_string()),
        ("dataLogDir", data_dir.display().to_string()),
        ("tickTime", node.tick_ms.to_string()),
        ("minSessionTimeout", node.min_session_ms.to_string()),
        ("maxSessionTimeout", node.max_session_ms.to_string()),
    ];

    let mut shown = Vec::from(settings.map(|(key, value)| (key.to_owned(), value)));
    for member in members {
        let address = &member.peer_addr;
        let role = if member.observer { "observer" } else { "participant" };
        // Elections use the same port as replication.
        shown.push((format!("server.{}", member.id), format!("{address}:{}:{role}", address.port)));
    }
    shown
}

#[cfg(test)]
mod tests;
