//! Translates ZooKeeper's `zoo.cfg` into settings.

mod tls;

use super::members;
use super::options::{MemberOptions, Options};
use super::properties::{self, Property};
use crate::address::{Address, parse_port};
use crate::text;
use crate::zookeeper::server_line::{ServerLine, is_observer};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use tracing::{info, warn};

/// ZooKeeper's default `tickTime`, in milliseconds.
const TICK_TIME: u32 = 3000;

/// The prefixes of keys that are safe to ignore: they tune features that quorated lacks or manages by itself.
const NEEDLESS: &str = "initLimit syncLimit electionAlg autopurge. admin. snapCount preAllocSize standaloneEnabled \
                        extendedTypesEnabled metricsProvider. serverCnxnFactory syncEnabled leaderServes cnxTimeout";

/// Switches that turn on TLS, SASL or mandatory authentication.
const SECURITY_SWITCHES: &str = "sslQuorum portUnification client.portUnification quorum.auth.enableSasl \
                                 quorum.auth.serverRequireSasl quorum.auth.learnerRequireSasl sessionRequireClientSASLAuth \
                                 enforce.auth.enabled";

/// The prefixes of keys that ask for TLS, SASL or mandatory authentication, whatever their value.
const SECURITY_KEYS: &str = "secureClientPort ssl. authProvider. requireClientAuthScheme kerberos. \
                             metricsProvider.ssl. metricsProvider.httpsPort";

/// The settings of the file. `flags` may name the data directory, the id and the client address in its place.
pub(super) fn read(path: &Path, flags: &Options) -> Result<Options, String> {
    let mut file = File::read(path)?;
    let mut options = Options { members: file.take_members()?, ..Options::default() };
    file.take_tls(&mut options, flags)?;
    file.refuse_unsupported()?;
    if let Some(dynamic) = file.take::<PathBuf>("dynamicConfigFile")? {
        if !options.members.is_empty() {
            return Err(format!(
                "{}: with dynamicConfigFile, the `server.` lines belong in that file",
                path.display()
            ));
        }

        let mut dynamic = File::read(&dynamic)?;
        dynamic.refuse_unsupported()?;
        options.members = dynamic.take_members()?;
        dynamic.take::<String>("version")?;
        dynamic.report_the_rest();
    }

    let data_dir = flags.data_dir.clone().or(file.take("dataDir")?);
    let data_dir = data_dir.ok_or_else(|| format!("{}: dataDir is not set", path.display()))?;
    if let Some(log_dir) =
        file.take::<PathBuf>("dataLogDir")?.filter(|dir| *dir != data_dir && flags.data_dir.is_none())
    {
        super::refuse_zookeeper_data(&log_dir)?;
        warn!("dataLogDir is not used: the log and the snapshots are both in {}", data_dir.display());
    }

    let id = members::own_id(flags.id, &options.members, &data_dir)?;
    options.id = Some(id);
    options.data_dir = Some(data_dir);
    file.take_addresses(&mut options, flags)?;
    file.take_limits(&mut options)?;
    options.reconfig = file.take_with("reconfigEnabled", switch)? == Some(true);
    options.no_read_only = file.take_with("readonlymode.enabled", switch)? == Some(false);
    file.report_the_rest();
    Ok(options)
}

/// The properties of a file that have not been translated into settings yet.
struct File {
    path: PathBuf,
    properties: BTreeMap<String, Property>,
}

impl File {
    fn read(path: &Path) -> Result<File, String> {
        let mut file = File { path: path.to_owned(), properties: BTreeMap::new() };
        let parsed = properties::parse(&text::read(path)?);
        for property in parsed.map_err(|(line, error)| format!("{}:{line}: {error}", path.display()))? {
            let place = file.place(&property);
            let value = property.value.clone();
            if let Some(old) =
                file.properties.insert(property.key.clone(), property).filter(|old| old.value != value)
            {
                warn!("{place}: overrides the value in line {}", old.line);
            }
        }
        Ok(file)
    }

    /// Fails if a remaining property asks for something that must not be ignored.
    fn refuse_unsupported(&self) -> Result<(), String> {
        let refusals = self.properties.values().filter_map(|property| Some((property, refusal(property)?)));
        match refusals.min_by_key(|(property, _)| property.line) {
            Some((property, reason)) => Err(format!("{}: {reason}", self.place(property))),
            None => Ok(()),
        }
    }

    fn place(&self, property: &Property) -> String {
        format!("{}:{}: {}", self.path.display(), property.line, property.key.escape_debug())
    }

    /// Removes a key, and parses its value. An empty value counts as none.
    fn take_with<T>(
        &mut self,
        key: &str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Result<Option<T>, String> {
        let Some(property) = self.properties.remove(key).filter(|it| !it.value.is_empty()) else {
            return Ok(None);
        };

        let place = self.place(&property);
        if property.value.contains(" #") {
            warn!(
                "{place}: as in ZooKeeper, `#` is part of the value here; a comment needs a line of its own"
            );
        }
        parse(&property.value).map(Some).map_err(|error| format!("{place}: {error}"))
    }

    /// Removes a key whose value is a text, a path or a count.
    fn take<T: FromStr>(&mut self, key: &str) -> Result<Option<T>, String> {
        self.take_with(key, count)
    }

    fn take_members(&mut self) -> Result<Vec<MemberOptions>, String> {
        let keys: Vec<String> =
            self.properties.keys().filter(|key| key.starts_with("server.")).cloned().collect();
        let member = |key: &String| {
            let place = self.place(&self.properties[key]);
            let member = self.take_with(key, |value| parse_member(count(&key["server.".len()..])?, value))?;
            member.ok_or_else(|| format!("{place}: the value is missing"))
        };
        keys.iter().map(member).collect()
    }

    fn take_addresses(&mut self, options: &mut Options, flags: &Options) -> Result<(), String> {
        let own = options.members.iter().find(|member| Some(member.id) == options.id);
        let client = self.take_address("clientPortAddress", "clientPort")?;
        options.zk_addr = match (client, own.and_then(|own| own.zk_addr.clone())) {
            (Some(client), Some(suffix)) if client.port != suffix.port && flags.zk_addr.is_none() => {
                let path = self.path.display();
                let port = client.port;
                let other = suffix.port;
                return Err(format!(
                    "{path}: clientPort is {port}, but this server's `server.` line says {other}"
                ));
            }
            (Some(client), Some(suffix)) if client.is_wildcard() => Some(suffix),
            (client, suffix) => client.or(suffix),
        };
        options.http_addr = self.take_address("metricsProvider.httpHost", "metricsProvider.httpPort")?;
        if self.take_with("quorumListenOnAllIPs", switch)? == Some(true) {
            options.peer_addr = own.map(|own| Address::wildcard(own.peer_addr.port));
        }

        let peer_type = self.take_with("peerType", is_observer)?;
        if peer_type.zip(own).is_some_and(|(is_observer, own)| is_observer != own.observer) {
            warn!("peerType contradicts this server's `server.` line; as in ZooKeeper, that line counts");
        }
        Ok(())
    }

    fn take_address(&mut self, host_key: &str, port_key: &str) -> Result<Option<Address>, String> {
        let Some(port) = self.take_with(port_key, parse_port)? else { return Ok(None) };
        let address = self.take_with(host_key, |host| Address::new(host, port))?;
        Ok(Some(address.unwrap_or_else(|| Address::wildcard(port))))
    }

    fn take_limits(&mut self, options: &mut Options) -> Result<(), String> {
        let tick: u32 = self.take("tickTime")?.unwrap_or(TICK_TIME);
        let mut timeout = |key, ticks| {
            let set = self.take_with(key, |text| (text != "-1").then(|| count(text)).transpose())?;
            Ok::<u32, String>(set.flatten().unwrap_or(tick.saturating_mul(ticks)))
        };
        options.min_session_timeout_ms = Some(timeout("minSessionTimeout", 2)?);
        options.max_session_timeout_ms = Some(timeout("maxSessionTimeout", 20)?);
        options.max_connections = self.take("maxCnxns")?;
        options.max_connections_per_ip = self.take("maxClientCnxns")?;
        options.max_total_outstanding = self.take("globalOutstandingLimit")?;
        options.max_frame_bytes = self.take_with("jute.maxbuffer", |text| match text.strip_prefix("0x") {
            Some(hex) => u32::from_str_radix(hex, 16).or_else(|_| count(text)),
            None => count(text),
        })?;
        options.super_digest = self.take("DigestAuthenticationProvider.superDigest")?;

        // ZooKeeper always answers `srvr`, and by default nothing else.
        let words: String = self.take("4lw.commands.whitelist")?.unwrap_or_default();
        let words = words.split(',').map(str::trim).filter(|word| !word.is_empty()).chain(["srvr"]);
        options.four_letter_words = Some(words.map(str::to_owned).collect());
        Ok(())
    }

    fn report_the_rest(&self) {
        let is_needless = |it: &&Property| begins_with_any(&it.key, NEEDLESS) || is_security_switch(&it.key);
        let (needless, unknown): (Vec<_>, Vec<_>) = self.properties.values().partition(is_needless);
        for property in unknown {
            warn!("{}: unknown or unsupported key, ignored", self.place(property));
        }

        if !needless.is_empty() {
            let keys: Vec<&str> = needless.iter().map(|property| property.key.as_str()).collect();
            info!("{}: quorated has no use for {}", self.path.display(), keys.join(", "));
        }
    }
}

fn begins_with_any(key: &str, beginnings: &str) -> bool {
    let key = key.to_ascii_lowercase();
    beginnings.split(' ').any(|beginning| key.starts_with(&beginning.to_ascii_lowercase()))
}

fn is_security_switch(key: &str) -> bool {
    SECURITY_SWITCHES.split(' ').any(|switch| switch.eq_ignore_ascii_case(key))
}

/// The reason why a server with this property must not start, if there is one.
fn refusal(Property { key, value, .. }: &Property) -> Option<&'static str> {
    // Many files have a key in the form of its system property, or in another case. The intent is the same.
    let key = key.strip_prefix("zookeeper.").unwrap_or(key);
    let is_off = ["", "false", "no"].iter().any(|off| off.eq_ignore_ascii_case(value));
    let is_built_in =
        [".DigestAuthenticationProvider", ".IPAuthenticationProvider"].iter().any(|it| value.ends_with(it));

    if (is_security_switch(key) && !is_off)
        || (begins_with_any(key, SECURITY_KEYS) && !value.is_empty() && !is_built_in)
    {
        Some(
            "this asks for SASL, mandatory authentication or a TLS option that quorated lacks. Remove the key to run without it",
        )
    } else if (key == "DigestAuthenticationProvider.enabled" && value.eq_ignore_ascii_case("false"))
        || (key == "DigestAuthenticationProvider.digestAlg"
            && !value.replace('-', "").eq_ignore_ascii_case("SHA1"))
    {
        Some("quorated always offers the digest scheme, with SHA-1")
    } else if begins_with_any(key, "group. weight. oraclePath") {
        Some("quorated has only majority quorums, without groups, weights or an oracle")
    } else {
        None
    }
}

fn count<T: FromStr>(text: &str) -> Result<T, String> {
    text.parse()
        .map_err(|_| format!("expected a whole number that is neither negative nor too large, got {text:?}"))
}

fn switch(text: &str) -> Result<bool, String> {
    text.to_ascii_lowercase().parse().map_err(|_| format!("expected true or false, got {text:?}"))
}

fn parse_member(id: u64, value: &str) -> Result<MemberOptions, String> {
    let ServerLine { peer_addr, zk_addr, observer } = ServerLine::parse(id, value)?;
    Ok(MemberOptions { id, peer_addr, zk_addr, http_addr: None, dns_addr: None, observer })
}
