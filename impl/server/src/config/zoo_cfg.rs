//! Translates ZooKeeper's `zoo.cfg` into settings.

mod access;
mod groups;
mod jvm_flags;
mod monitoring;
mod shell;
mod start_scripts;
mod tls;
mod unused;

use super::access::NO_KERBEROS;
use super::autocreate::Autocreate;
use super::members;
use super::opt_in::{Feature, OptIns};
use super::options::{MemberOptions, Options};
use super::properties::{self, Property};
use crate::system::text;
use crate::zookeeper::server_line::{ServerLine, is_observer};
use anyhow::{Context, Result, anyhow, bail};
use quorate_auth::jvm;
use quorate_net::address::{Address, parse_port};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use tracing::warn;

/// ZooKeeper's default `tickTime`, in milliseconds.
const TICK_TIME: u32 = 3000;

/// Switches that turn on TLS, SASL or mandatory authentication.
const SECURITY_SWITCHES: &str = "sslQuorum portUnification client.portUnification quorum.auth.enableSasl \
                                 quorum.auth.serverRequireSasl quorum.auth.learnerRequireSasl sessionRequireClientSASLAuth \
                                 enforce.auth.enabled";

/// The prefixes of keys that ask for TLS, SASL or mandatory authentication, whatever their value.
const SECURITY_KEYS: &str = "secureClientPort ssl. authProvider. requireClientAuthScheme kerberos. \
                             metricsProvider.ssl. metricsProvider.httpsPort";

/// The settings of the file. `flags` may name the data directory, the id and the client address in its place.
pub(super) fn read(path: &Path, flags: &Options) -> Result<Options> {
    let mut file = File::read(path)?;
    let data_dir = flags.data_dir.clone().or(file.take("dataDir")?);
    let data_dir = data_dir.with_context(|| format!("{}: dataDir is not set", path.display()))?;

    let jvm_flags = file.collect_jvm_flags(flags)?;
    file.add_jvm_flags(&jvm_flags);

    let mut options = Options { members: file.take_members()?, ..Options::default() };
    file.take_groups(&options.members)?;
    file.take_tls(&mut options, flags)?;
    file.take_access(&mut options, flags, &jvm_flags)?;
    file.refuse_unsupported()?;

    if let Some(dynamic) = file.take::<PathBuf>("dynamicConfigFile")? {
        if !options.members.is_empty() {
            bail!("{}: with dynamicConfigFile, the `server.` lines belong in that file", path.display());
        }
        options.members = read_dynamic_members(&dynamic)?;
    }

    if let Some(log_dir) = file.take::<PathBuf>("dataLogDir")?
        && log_dir != data_dir
        && flags.data_dir.is_none()
    {
        super::refuse_zookeeper_data(&log_dir)?;
        warn!("dataLogDir is not used: the log and the snapshots are both in {}", data_dir.display());
    }

    let id = members::own_id(flags.id, &options.members, &data_dir)?;
    options.id = Some(id);
    options.data_dir = Some(data_dir);

    file.take_addresses(&mut options, flags, &jvm_flags)?;
    or_default(file.take_admin_server(&mut options), "the admin port stays closed");
    file.take_limits(&mut options)?;
    options.reconfig = file.take_with("reconfigEnabled", parse_bool)? == Some(true);
    options.no_read_only = file.take_with("readonlymode.enabled", parse_bool)? == Some(false);

    options.java.autocreate = Autocreate {
        needs_directory: file.take_with("datadir.autocreate", parse_java_bool)? == Some(false),
        needs_data: file.take_with("db.autocreate", parse_java_bool)? == Some(false),
    };

    file.log_unused_keys();
    options.java.opt_ins = file.opt_ins;
    Ok(options)
}

/// Reads the file that `dynamicConfigFile` names.
fn read_dynamic_members(path: &Path) -> Result<Vec<MemberOptions>> {
    let mut file = File::read(path)?;
    file.refuse_unsupported()?;

    let members = file.take_members()?;
    file.take_groups(&members)?;
    // The version is not needed, but must not be reported as an unknown key.
    file.take::<String>("version")?;
    file.log_unused_keys();
    Ok(members)
}

/// The properties of a file that have not been translated into settings yet.
struct File {
    path: PathBuf,
    properties: BTreeMap<String, Property>,
    opt_ins: OptIns,
}

impl File {
    /// Parses a properties file. If a key is repeated, its last value counts.
    fn read(path: &Path) -> Result<File> {
        let properties = properties::parse(&text::read_bytes(path)?)
            .map_err(|error| anyhow!("{}:{}: {error}", path.display(), error.line))?;

        let mut file =
            File { path: path.to_owned(), properties: BTreeMap::new(), opt_ins: OptIns::default() };
        for property in properties {
            if let Some(earlier) = file.properties.get(&property.key)
                && earlier.value != property.value
            {
                warn!("{}: overrides the value in line {}", file.location(&property), earlier.line);
            }
            file.properties.insert(property.key.clone(), property);
        }
        Ok(file)
    }

    /// Fails if a remaining property asks for something that must not be ignored.
    fn refuse_unsupported(&self) -> Result<()> {
        let refusals = self.properties.values().filter_map(|property| Some((property, refusal(property)?)));
        match refusals.min_by_key(|(property, _)| property.line) {
            Some((property, reason)) => bail!("{}: {reason}", self.location(property)),
            None => Ok(()),
        }
    }

    fn location(&self, property: &Property) -> String {
        let key = property.key.escape_debug();
        if property.is_jvm_flag() {
            format!("the JVM flags: {key}")
        } else {
            format!("{}:{}: {key}", self.path.display(), property.line)
        }
    }

    fn keys_with_prefix(&self, prefix: &str) -> Vec<String> {
        self.properties.keys().filter(|key| key.starts_with(prefix)).cloned().collect()
    }

    /// Removes a key, and parses its value. An empty value counts as none.
    fn take_with<T>(&mut self, key: &str, parse: impl Fn(&str) -> Result<T>) -> Result<Option<T>> {
        let Some(property) = self.properties.remove(key).filter(|property| !property.value.is_empty()) else {
            return Ok(None);
        };

        let location = self.location(&property);
        if property.value.contains(" #") {
            warn!(
                "{location}: as in ZooKeeper, `#` is part of the value here; a comment needs a line of its own"
            );
        }
        let value = parse(&property.value).context(location)?;
        Ok(Some(value))
    }

    /// Removes a key whose value is a text, a path or a count.
    fn take<T: FromStr>(&mut self, key: &str) -> Result<Option<T>> {
        self.take_with(key, parse_value)
    }

    /// Takes a switch that is true. Any other value remains, and is refused unless it means false.
    fn take_switch(&mut self, key: &str) -> bool {
        let is_on =
            self.properties.get(key).is_some_and(|property| matches!(parse_bool(&property.value), Ok(true)));
        if is_on {
            self.properties.remove(key);
        }
        is_on
    }

    /// Removes and parses the `server.ID` lines.
    fn take_members(&mut self) -> Result<Vec<MemberOptions>> {
        let mut members = Vec::new();
        for key in &self.keys_with_prefix("server.") {
            let location = self.location(&self.properties[key]);
            let id = &key["server.".len()..];
            let member = self.take_with(key, |value| parse_member(parse_value(id)?, value))?;
            members.push(member.with_context(|| format!("{location}: the value is missing"))?);
        }
        Ok(members)
    }

    /// Moves the addresses for clients, metrics and peers into `options`, which must already have
    /// the members and the id.
    fn take_addresses(&mut self, options: &mut Options, flags: &Options, jvm_flags: &str) -> Result<()> {
        let this_server = options.members.iter().find(|member| Some(member.id) == options.id);

        // The address for clients is in `clientPort`, in the suffix of the `server.` line, or in both.
        let client = self.take_address("clientPortAddress", "clientPort")?;
        let suffix = this_server.and_then(|member| member.zk_addr.clone());
        options.zk_addr = match (client, suffix) {
            (Some(client), Some(suffix)) if client.port != suffix.port && flags.zk_addr.is_none() => {
                let path = self.path.display();
                let port = client.port;
                let other = suffix.port;
                bail!("{path}: clientPort is {port}, but this server's `server.` line says {other}");
            }
            (Some(client), Some(suffix)) if client.is_wildcard() => Some(suffix),
            (client, suffix) => client.or(suffix),
        };

        let has_wildcard = [&options.zk_addr, &options.zk_tls_addr]
            .into_iter()
            .flatten()
            .any(|address| *address == Address::wildcard(address.port));
        let prefers_ipv4 = jvm::system_properties(jvm_flags).get("java.net.preferIPv4Stack") == Some(&"true");
        let has_flag = flags.zk_addr.is_some() || flags.zk_tls_addr.is_some();
        options.java.is_dual_stack = has_wildcard && !prefers_ipv4 && !has_flag;

        options.http_addr = self.take_address("metricsProvider.httpHost", "metricsProvider.httpPort")?;
        if options.http_addr.is_none() && flags.http_addr.is_none() {
            options.http_addr =
                or_default(self.take_default_metrics_address(), "the metrics port stays closed");
        }
        options.java.is_http_for_metrics = options.http_addr.is_some() && flags.http_addr.is_none();

        if self.take_with("quorumListenOnAllIPs", parse_bool)? == Some(true) {
            options.peer_addr = this_server.map(|this_server| Address::wildcard(this_server.peer_addr.port));
        }

        // A single member needs its port for peers only in order to grow.
        let may_grow = self
            .take::<String>("standaloneEnabled")?
            .is_some_and(|value| value.eq_ignore_ascii_case("false"));
        if may_grow
            && let [only] = &options.members[..]
            && options.peer_addr.is_none()
            && flags.peer_addr.is_none()
        {
            self.opt_ins.require(Feature::PeerPort, "standaloneEnabled=false");
            options.peer_addr = Some(only.peer_addr.clone());
        }

        if let Some(is_observer) = self.take_with("peerType", is_observer)?
            && this_server.is_some_and(|member| member.observer != is_observer)
        {
            warn!("peerType contradicts this server's `server.` line; as in ZooKeeper, that line counts");
        }
        Ok(())
    }

    fn take_address(&mut self, host_key: &str, port_key: &str) -> Result<Option<Address>> {
        let Some(port) = self.take_with(port_key, |text| Ok(parse_port(text)?))? else { return Ok(None) };
        let address = self.take_with(host_key, |host| Ok(Address::new(host, port)?))?;
        Ok(Some(address.unwrap_or_else(|| Address::wildcard(port))))
    }

    /// Removes a timeout. As in ZooKeeper, -1 stands for the default.
    fn take_timeout(&mut self, key: &str, default_ms: u32) -> Result<u32> {
        let timeout_ms =
            self.take_with(key, |text| if text == "-1" { Ok(default_ms) } else { parse_value(text) })?;
        Ok(timeout_ms.unwrap_or(default_ms))
    }

    /// Moves the timeouts, limits, super user and four-letter words into `options`.
    fn take_limits(&mut self, options: &mut Options) -> Result<()> {
        // ZooKeeper's default session timeouts range from 2 to 20 ticks.
        let tick: u32 = self.take("tickTime")?.unwrap_or(TICK_TIME);
        options.min_session_timeout_ms =
            Some(self.take_timeout("minSessionTimeout", tick.saturating_mul(2))?);
        options.max_session_timeout_ms =
            Some(self.take_timeout("maxSessionTimeout", tick.saturating_mul(20))?);
        options.sync_limit_ms =
            or_default(self.take("syncLimit"), "using the default").map(|ticks| tick.saturating_mul(ticks));

        options.max_connections = self.take("maxCnxns")?;
        options.max_connections_per_ip = self.take("maxClientCnxns")?;
        options.max_total_outstanding = self.take("globalOutstandingLimit")?;
        options.max_frame_bytes = self.take_with("jute.maxbuffer", parse_bytes)?;
        options.super_digest = self.take("DigestAuthenticationProvider.superDigest")?;

        // ZooKeeper always answers `srvr`, and by default nothing else.
        let words: String = self.take("4lw.commands.whitelist")?.unwrap_or_default();
        let words = words.split(',').map(str::trim).filter(|word| !word.is_empty()).chain(["srvr"]);
        options.four_letter_words = Some(words.map(str::to_owned).collect());
        Ok(())
    }
}

/// Turns an error into a warning, for a key that releases up to 0.1.2 accept with any value.
fn or_default<T: Default>(result: Result<T>, consequence: &str) -> T {
    result.unwrap_or_else(|error| {
        warn!("{error:#}; {consequence}");
        T::default()
    })
}

fn begins_with_any(key: &str, prefixes: &str) -> bool {
    let key = key.to_ascii_lowercase();
    prefixes.split(' ').any(|prefix| key.starts_with(&prefix.to_ascii_lowercase()))
}

fn is_security_switch(key: &str) -> bool {
    SECURITY_SWITCHES.split(' ').any(|name| name.eq_ignore_ascii_case(key))
}

/// The reason why a server with this property must not start, if there is one.
fn refusal(Property { key, value, .. }: &Property) -> Option<&'static str> {
    // Many files have a key in the form of its system property, or in another case. The intent is the same.
    let key = key.strip_prefix("zookeeper.").unwrap_or(key);
    let is_off = ["", "false", "no"].iter().any(|off| off.eq_ignore_ascii_case(value));
    let is_built_in = [".DigestAuthenticationProvider", ".IPAuthenticationProvider"]
        .iter()
        .any(|class| value.ends_with(class));
    let enables_security = is_security_switch(key) && !is_off;
    let configures_security = begins_with_any(key, SECURITY_KEYS) && !value.is_empty() && !is_built_in;
    let changes_digest = match key {
        "DigestAuthenticationProvider.enabled" => value.eq_ignore_ascii_case("false"),
        "DigestAuthenticationProvider.digestAlg" => !value.replace('-', "").eq_ignore_ascii_case("SHA1"),
        _ => false,
    };

    let is_security = enables_security || configures_security;
    if is_security && begins_with_any(key, "kerberos.") {
        Some(NO_KERBEROS)
    } else if is_security && begins_with_any(key, "quorum.auth.") {
        Some("quorated has no SASL between servers. Remove the key, and use --peer-secret-file or sslQuorum")
    } else if is_security {
        Some(
            "quorated lacks this security option, or this spelling of it: a key has no prefix `zookeeper.`, and a switch is \
             true or false. Correct the key, or remove it to run without it",
        )
    } else if changes_digest {
        Some("quorated always offers the digest scheme, with SHA-1")
    } else if begins_with_any(key, "oraclePath") {
        Some("quorated has only majority quorums, without an oracle")
    } else {
        unused::missing_protection(key, value)
    }
}

/// Parses a text, a path or a number. Only a number can fail.
fn parse_value<T: FromStr>(text: &str) -> Result<T> {
    text.parse()
        .map_err(|_| anyhow!("expected a whole number that is neither negative nor too large, got {text:?}"))
}

/// Parses a size in decimal, or in hexadecimal after `0x`.
fn parse_bytes(text: &str) -> Result<u32> {
    let hexadecimal = text.strip_prefix("0x").and_then(|digits| u32::from_str_radix(digits, 16).ok());
    hexadecimal.map_or_else(|| parse_value(text), Ok)
}

fn parse_bool(text: &str) -> Result<bool> {
    text.to_ascii_lowercase().parse().map_err(|_| anyhow!("expected true or false, got {text:?}"))
}

/// Like Java, takes any text but `true` for false.
fn parse_java_bool(text: &str) -> Result<bool> {
    Ok(text.eq_ignore_ascii_case("true"))
}

fn parse_member(id: u64, value: &str) -> Result<MemberOptions> {
    let ServerLine { peer_addr, zk_addr, observer } = ServerLine::parse(id, value)?;
    Ok(MemberOptions { id, peer_addr, zk_addr, http_addr: None, dns_addr: None, observer })
}
