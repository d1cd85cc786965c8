//! TLS for clients, and towards the registry.

use crate::config::Tls;
use anyhow::{Context, Result};
use quorate_net::tls::{self, Pem};
use rustls::{ClientConfig, client::Resumption};
use std::{fs, io, path::Path, sync::Arc};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, client::TlsStream};

fn read_pem(path: &Path) -> Result<Pem> {
    let contents = fs::read(path).with_context(|| path.display().to_string())?;
    Ok(Pem::new(path, contents))
}

/// Accepts any client, for HTTP/2 or HTTP/1.1.
pub(crate) fn acceptor(files: &Tls) -> Result<TlsAcceptor> {
    let cert = read_pem(&files.cert_file)?;
    let key = read_pem(&files.key_file)?;

    let mut config = tls::server_config(tls::identity(&cert, &key)?, tls::client_verifier(None)?);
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
    let stream = TcpStream::connect(&address).await?;
    let (host, _port) = address.rsplit_once(':').unwrap_or_default();
    tls::connect(config, host.trim_matches(['[', ']']), stream).await
}
