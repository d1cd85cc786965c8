//! How the admin commands and a host's agent reach a server. An error is a message for the user.

use crate::system::tls::{self, Stream, read_pem};
use anyhow::{Result, anyhow, bail};
use quorate_net::address::Address;
use quorate_net::tcp;
use quorate_net::tls::{client_config, identity, system_authorities};
use rustls::{ClientConfig, pki_types::ServerName};
use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;
use tokio::net::TcpStream;

/// A change of membership may wait for a new server to catch up.
const TIMEOUT_MS: u32 = 120_000;
const PROBE_TIMEOUT_MS: u32 = 10_000;

/// The flags that name a running server.
#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Connection")]
pub(crate) struct Remote {
    /// A server's HTTP port, as HOST:PORT or https://HOST:PORT
    #[arg(long, global = true, value_name = "URL", default_value = "127.0.0.1:8500", value_parser = parse_url)]
    addr: Endpoint,
    /// A file with the server's admin token
    #[arg(long, global = true, value_name = "FILE")]
    pub(crate) token_file: Option<PathBuf>,
    /// The authorities of the server's certificate; implies HTTPS [default: those of the system]
    #[arg(long, global = true, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// A client certificate, if the server requires one; implies HTTPS
    #[arg(long, global = true, value_name = "FILE")]
    cert_file: Option<PathBuf>,
    /// The key of that certificate [default: the same file]
    #[arg(long, global = true, value_name = "FILE", requires = "cert_file")]
    key_file: Option<PathBuf>,
    /// The longest time for which the server may be silent [default: 120000, or 10000 for `status` and `member list`]
    #[arg(long, global = true, value_name = "MS")]
    timeout_ms: Option<u32>,
    /// For one of several servers behind a name: its index, and their number.
    #[arg(skip)]
    share: Option<(usize, usize)>,
    /// A name that the server's certificate may have instead of its host.
    #[arg(skip)]
    alias: Option<ServerName<'static>>,
}

#[derive(Clone, Debug)]
struct Endpoint {
    is_https: bool,
    address: Address,
}

fn parse_url(url: &str) -> Result<Endpoint> {
    let (scheme, address) = url.trim_end_matches('/').split_once("://").unwrap_or(("http", url));
    if !matches!(scheme, "http" | "https") {
        bail!("expected http or https, got {scheme:?}");
    }
    Ok(Endpoint { is_https: scheme == "https", address: address.parse()? })
}

impl Remote {
    /// A server of a host's agent. `tls_files` has the authorities, the client certificate and its key.
    pub(crate) fn new(url: &str, tls_files: [Option<PathBuf>; 3], timeout_ms: u32) -> Result<Remote> {
        let addr = parse_url(url).map_err(|error| anyhow!("--servers: {error}"))?;
        let [ca_file, cert_file, key_file] = tls_files;
        let remote = Remote {
            addr,
            token_file: None,
            ca_file,
            cert_file,
            key_file,
            timeout_ms: Some(timeout_ms),
            share: None,
            alias: None,
        };
        remote.tls_config()?;
        Ok(remote)
    }

    pub(crate) fn with_alias(self, alias: Option<ServerName<'static>>) -> Remote {
        Remote { alias, ..self }
    }

    pub(crate) fn address(&self) -> &Address {
        &self.addr.address
    }

    /// The same port and TLS settings on another host.
    pub(crate) fn at_host(&self, host: &str) -> Remote {
        let mut remote = Remote { share: None, ..self.clone() };
        remote.addr.address.host = host.to_owned();
        remote
    }

    /// One server for each address that the name has now.
    pub(crate) async fn split(&self) -> Vec<Remote> {
        let count = self.with_timeout(self.address().resolve()).await.map_or(1, |all| all.len());
        (0..count).map(|index| Remote { share: Some((index, count)), ..self.clone() }).collect()
    }

    async fn connect_tcp(&self) -> std::io::Result<TcpStream> {
        let Address { host, port } = self.address();
        let Some((index, count)) = self.share else {
            return tcp::connect((host.as_str(), *port)).await;
        };

        // The name may have gained addresses. In a fixed order, a silent one would hide those after it.
        let mut all = self.address().resolve().await?;
        all.sort();
        let mut own: Vec<_> = all[index % all.len()..].iter().copied().step_by(count).collect();
        fastrand::shuffle(&mut own);
        tcp::connect(&own[..]).await
    }

    /// Opens a connection to the server, with TLS if that is configured.
    pub(crate) async fn connect(&self) -> Result<Stream> {
        let tls_config = self.tls_config()?;
        let host = &self.addr.address.host;
        let stream = self.with_timeout(self.connect_tcp()).await?;
        stream.set_nodelay(true)?;

        match tls_config {
            Some(config) => self.with_timeout(tls::connect(config.into(), host, stream)).await,
            None => Ok(Stream::Plain(stream)),
        }
    }

    /// `None` if neither the URL nor a flag asks for HTTPS.
    fn tls_config(&self) -> Result<Option<ClientConfig>> {
        let ca = self.ca_file.as_deref().map(read_pem).transpose()?;
        let cert = self.cert_file.as_deref().map(read_pem).transpose()?;
        let key = self.key_file.as_deref().map(read_pem).transpose()?;
        if !self.addr.is_https && ca.is_none() && cert.is_none() {
            return Ok(None);
        }

        let mut authorities = match &ca {
            Some(ca) => ca.authorities()?,
            None => system_authorities(),
        };
        authorities.server_alias = self.alias.clone();
        let identity = match &cert {
            Some(cert) => Some(identity(cert, key.as_ref().unwrap_or(cert))?),
            None => None,
        };
        Ok(Some(client_config(authorities, identity)))
    }

    /// Shortens the default timeout, for a request that a running server answers quickly.
    pub(crate) fn for_probe(self) -> Remote {
        Remote { timeout_ms: self.timeout_ms.or(Some(PROBE_TIMEOUT_MS)), ..self }
    }

    /// Applies the timeout to one step, and describes its error with the address and all causes.
    pub(crate) async fn with_timeout<T, E>(&self, step: impl Future<Output = Result<T, E>>) -> Result<T>
    where
        E: Into<Box<dyn Error + Send + Sync>>,
    {
        let address = &self.addr.address;
        let timeout = Duration::from_millis(self.timeout_ms.unwrap_or(TIMEOUT_MS).into());

        match tokio::time::timeout(timeout, step).await {
            Ok(Ok(value)) => Ok(value),
            Ok(Err(error)) => bail!("{address}: {:#}", anyhow::Error::from_boxed(error.into())),
            Err(_) => bail!("{address}: no answer within {timeout:?}"),
        }
    }
}
