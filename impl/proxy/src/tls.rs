//! TLS for clients, and towards instances and the registry.

use crate::config::{RouteTls, Tls};
use anyhow::{Context, Result, bail, ensure};
use http::Version;
use quorate_net::tcp;
use quorate_net::tls::{self, Identity, Pem, Role};
use rustls::{ClientConfig, client::Resumption, pki_types::ServerName};
use std::{fs, io, path::Path, sync::Arc};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, client::TlsStream};

fn read_pem(path: &Path) -> Result<Pem> {
    let contents = fs::read(path).with_context(|| path.display().to_string())?;
    Ok(Pem::new(path, &contents))
}

/// Warns if the other side will refuse the certificate.
fn read_identity(cert: &Path, key: &Path, role: Role) -> Result<Identity> {
    let cert = read_pem(cert)?;
    let identity = tls::identity(&cert, &read_pem(key)?)?;
    for flaw in tls::flaws_for_anybody(&cert.certificates()?, role) {
        tracing::warn!("{}", cert.error(flaw));
    }
    Ok(identity)
}

/// Accepts any client, for HTTP/2 or HTTP/1.1.
pub(crate) fn acceptor(files: &Tls) -> Result<TlsAcceptor> {
    let identity = read_identity(&files.cert_file, &files.key_file, Role::Server)?;
    let mut config = tls::server_config(identity, tls::client_verifier(None)?);
    config.alpn_protocols = vec![b"h2".into(), b"http/1.1".into()];
    Ok(Arc::new(config).into())
}

pub(crate) fn registry_config(ca_file: &Path) -> Result<Arc<ClientConfig>> {
    let mut config = tls::client_config(read_pem(ca_file)?.authorities()?, None);
    // Each query opens a connection, so resuming saves most handshakes.
    config.resumption = Resumption::default();
    Ok(Arc::new(config))
}

/// Connects to `host:port`.
pub(crate) async fn connect(config: Arc<ClientConfig>, address: String) -> io::Result<TlsStream<TcpStream>> {
    let stream = tcp::connect(&address).await?;
    tls::connect(config, host_of(&address), stream).await
}

/// The host of `host:port`, without brackets.
pub(crate) fn host_of(address: &str) -> &str {
    let (host, _port) = address.rsplit_once(':').unwrap_or_default();
    host.trim_matches(['[', ']'])
}

/// TLS towards the instances of a route. Values are equal only if they come from the same reading of the files.
#[derive(Clone)]
pub(crate) struct InstanceTls {
    http1: Arc<ClientConfig>,
    http2: Arc<ClientConfig>,
    pub(crate) server_name: Option<String>,
}

impl PartialEq for InstanceTls {
    fn eq(&self, other: &InstanceTls) -> bool {
        Arc::ptr_eq(&self.http1, &other.http1)
    }
}

impl InstanceTls {
    pub(crate) fn load(settings: &RouteTls) -> Result<InstanceTls> {
        if let Some(name) = &settings.server_name {
            ensure!(
                ServerName::try_from(name.as_str()).is_ok(),
                "expected a host in `server_name`, got {name:?}"
            );
        }

        let identity = match (&settings.cert_file, &settings.key_file) {
            (Some(cert), Some(key)) => Some(read_identity(cert, key, Role::Client)?),
            (None, None) => None,
            _ => bail!("expected both `cert_file` and `key_file`, or neither"),
        };
        let authorities = match &settings.ca_file {
            Some(_) if settings.skip_verify => bail!("expected `ca_file` or `skip_verify`, got both"),
            Some(path) => read_pem(path)?.authorities()?,
            None => tls::system_authorities(),
        };

        let mut config = tls::client_config(authorities, identity);
        if settings.skip_verify {
            tls::skip_verification(&mut config);
        }

        let offering = |protocol: &str| {
            let mut config = config.clone();
            config.alpn_protocols = vec![protocol.into()];
            Arc::new(config)
        };
        Ok(InstanceTls {
            http1: offering("http/1.1"),
            http2: offering("h2"),
            server_name: settings.server_name.clone(),
        })
    }

    pub(crate) fn config(&self, version: Version) -> Arc<ClientConfig> {
        Arc::clone(if version == Version::HTTP_2 { &self.http2 } else { &self.http1 })
    }
}
