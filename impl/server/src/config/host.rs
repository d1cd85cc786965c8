//! The flags of `quorated agent`.

mod consul_keys;

use super::options::Options;
use super::{agent, members};
use crate::access::Access;
use crate::consul::Settings;
use crate::consul::hosts::{Directory, Reloadable};
use crate::http::Remote;
use crate::system::{text, tls};
use anyhow::{Context, Result, bail, ensure};
use consul_keys::Keys;
use quorate_core::catalog::Pairs;
use quorate_net::address::Address;
use quorate_net::tls::{Role, flaws_for_anybody};
use rustls::pki_types::ServerName;
use std::path::PathBuf;

#[derive(clap::Args, Clone, Debug)]
pub(crate) struct HostFlags {
    /// The servers' HTTP ports, each as HOST:PORT or https://HOST:PORT [default: the hosts of retry_join]
    #[arg(long, value_name = "HOST:PORT,...", required_unless_present = "config_dir", value_delimiter = ',')]
    servers: Vec<String>,
    /// Verify the flags and the files that they name, and exit
    #[arg(long)]
    pub(crate) check: bool,
    /// This host's name in the catalog [default: its host name]
    #[arg(long, value_name = "NAME")]
    node_name: Option<String>,
    /// This host's address in the catalog [default: its address on the route to a server]
    #[arg(long, value_name = "HOST")]
    pub(crate) advertise_addr: Option<String>,
    /// The address for Consul's API, /ui, /healthz and /readyz; may be repeated [default: 127.0.0.1:8500]
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) http_addr: Vec<Address>,
    /// The address for DNS, over UDP and TCP; may be repeated [default: 127.0.0.1:8600]
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) dns_addr: Vec<Address>,
    /// The directory of this host's id and registrations [default: ./quorated-agent]
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// A directory of Consul's definitions and settings, *.json and *.hcl; may be repeated. SIGHUP reloads definitions and tokens
    #[arg(long, value_name = "DIR")]
    pub(crate) config_dir: Vec<PathBuf>,
    /// Remove this host from the catalog on SIGTERM, as `consul leave` does
    #[arg(long)]
    pub(crate) leave_on_terminate: bool,
    /// The servers' datacenter [default: dc1]
    #[arg(long, value_name = "NAME")]
    datacenter: Option<String>,
    /// The silence after which the servers report this host as failed
    #[arg(long, value_name = "MS", default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(3_000..))]
    pub(crate) host_timeout_ms: u32,
    /// The least DeregisterCriticalServiceAfter [default: 60000]
    #[arg(long, value_name = "MS")]
    min_deregister_ms: Option<u32>,
    /// A file with this agent's token. Its clients need the same, or one from the servers' --acl-file
    #[arg(long, value_name = "FILE")]
    pub(crate) http_token_file: Option<PathBuf>,
    /// Serve the API beyond loopback without a token
    #[arg(long)]
    insecure_http: bool,
    /// The authorities of the servers' certificates; implies HTTPS [default: those of the system]
    #[arg(long, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// A client certificate, if the servers require one; implies HTTPS
    #[arg(long, value_name = "FILE")]
    cert_file: Option<PathBuf>,
    /// The key of that certificate [default: the same file]
    #[arg(long, value_name = "FILE", requires = "cert_file")]
    key_file: Option<PathBuf>,
    /// The client certificate that health checks show to services
    #[arg(long, value_name = "FILE")]
    pub(crate) check_cert_file: Option<PathBuf>,
    /// The private key of that certificate
    #[arg(long, value_name = "FILE")]
    pub(crate) check_key_file: Option<PathBuf>,
    /// With that certificate, the authorities that checks trust [default: the system's]
    #[arg(long, value_name = "FILE")]
    pub(crate) check_ca_file: Option<PathBuf>,
    #[arg(skip)]
    pub(crate) node_meta: Pairs,
    #[arg(skip)]
    pub(crate) discards_check_output: bool,
    /// The name in the certificates of Consul's servers, if Consul's settings ask for TLS.
    #[arg(skip)]
    server_alias: Option<ServerName<'static>>,
}

impl HostFlags {
    /// Reads the files. Their settings fill in the flags that were not given.
    pub(crate) fn load(&self) -> Result<(HostFlags, Reloadable)> {
        let directory = Directory::read(&self.config_dir)?;
        let keys = Keys::new(&directory.settings)?;
        let mut flags = self.clone();
        keys.fill_in(&mut flags)?;
        ensure!(!flags.servers.is_empty(), "no server is named: pass --servers");

        let default_token = keys.default_token()?;
        let token = match &self.http_token_file {
            Some(path) => Some(String::from_utf8(text::read_token(path)?)?.into()),
            None => keys.agent_token()?,
        };

        let has_consul_tokens = token.is_some() && self.http_token_file.is_none();
        let dns_token = has_consul_tokens.then(|| default_token.clone().unwrap_or_default());
        if has_consul_tokens {
            tracing::info!(
                "DNS has the rights of acl.tokens.default, or else the servers' [dns] or [anonymous] rules"
            );
        }
        if let Some(path) = flags.ca_file.as_ref().filter(|_| self.check) {
            tls::log_leaves(&tls::read_pem(path)?)?;
        }

        let denies_in_outage = keys.denies_in_outage()?;
        if denies_in_outage {
            tracing::info!("down_policy is deny: tokens with scopes are refused while no server answers");
        }
        Ok((flags, Reloadable { directory, token, default_token, dns_token, denies_in_outage }))
    }

    pub(crate) fn data_dir(&self) -> PathBuf {
        self.data_dir.clone().unwrap_or_else(|| "./quorated-agent".into())
    }

    /// The servers, with their TLS files verified.
    pub(crate) fn remotes(&self) -> Result<Vec<Remote>> {
        let tls_files = [self.ca_file.clone(), self.cert_file.clone(), self.key_file.clone()];
        let connect_timeout_ms = self.host_timeout_ms / 5;
        self.servers
            .iter()
            .map(|url| Remote::new(url.trim(), tls_files.clone(), connect_timeout_ms))
            .map(|remote| Ok(remote?.with_alias(self.server_alias.clone())))
            .collect::<Result<_>>()
            .context("cannot use --servers, the servers' HTTP ports (usually 8500)")
    }

    /// Logs why the servers will refuse this agent's certificate.
    pub(crate) fn warn_of_flaws(&self) -> Result<()> {
        let Some(path) = &self.cert_file else { return Ok(()) };
        for flaw in flaws_for_anybody(&tls::read_pem(path)?.certificates()?, Role::Client) {
            tracing::warn!("{}: {flaw}", path.display());
        }
        Ok(())
    }

    /// The settings of the API, which are those of a lone server with this address.
    pub(crate) fn api_settings(&self, advertised: String, loaded: &Reloadable) -> Result<Settings> {
        if Address::new(&advertised, 0).is_ok_and(|address| address.is_wildcard()) {
            bail!("--advertise-addr: other hosts cannot connect to {advertised}");
        }

        let options = Options {
            node_name: Some(self.node_name.clone().map_or_else(host_name, Ok)?),
            advertise_addr: Some(advertised),
            datacenter: self.datacenter.clone(),
            min_deregister_ms: self.min_deregister_ms,
            insecure_http: self.insecure_http,
            ..Options::default()
        };
        let alone = members::peer_settings(&options, &[], 1)?;
        let most_exposed = self.http_addr.iter().min_by_key(|address| address.is_loopback());
        let mut settings = agent::settings(&options, &alone, most_exposed)?;
        if let Some(token) = &loaded.token {
            settings.access = Access::Token(blake3::hash(token.as_bytes()));
        }
        if let Access::Closed = settings.access {
            bail!(
                "--http-addr (client_addr) is not on loopback: pass --http-token-file, or --insecure-http on a trusted network"
            );
        }
        Ok(settings)
    }
}

fn host_name() -> Result<String> {
    let linux = std::fs::read("/proc/sys/kernel/hostname");
    match linux
        .or_else(|_| std::process::Command::new("uname").arg("-n").output().map(|output| output.stdout))
    {
        Ok(name) => Ok(String::from_utf8_lossy(&name).trim().to_owned()),
        Err(error) => bail!("cannot read the host name: {error}. Pass --node-name"),
    }
}
