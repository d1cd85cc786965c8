//! The two sides of the handshake. A refusal is an error of the kind [`io::ErrorKind::InvalidData`].

use super::credentials::Credentials;
use super::stream::Stream;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// The first byte of a TLS connection. No connection of a peer or a ZooKeeper client without TLS begins with it.
const HANDSHAKE_RECORD: u8 = 0x16;
const DEADLINE: Duration = Duration::from_secs(10);

/// The connections that a port takes.
#[derive(Clone, Debug, Default)]
pub(crate) enum Acceptor {
    #[default]
    Plain,
    Either(Credentials),
    Tls(Credentials),
}

impl Acceptor {
    pub(crate) fn credentials(&self) -> Option<&Credentials> {
        match self {
            Acceptor::Plain => None,
            Acceptor::Either(credentials) | Acceptor::Tls(credentials) => Some(credentials),
        }
    }

    pub(crate) async fn accept(&self, stream: TcpStream) -> io::Result<Stream> {
        // Without this option the connection still works.
        let _ = stream.set_nodelay(true);
        let Some(credentials) = self.credentials() else { return Ok(Stream::Plain(stream)) };

        // The box keeps the state of the handshake out of the task of every connection.
        finish(Box::pin(async {
            let mut first = [0];
            if stream.peek(&mut first).await? == 0 {
                Err(io::ErrorKind::UnexpectedEof.into())
            } else if first == [HANDSHAKE_RECORD] {
                TlsAcceptor::from(credentials.server()).accept(stream).await.map(Stream::tls)
            } else if matches!(self, Acceptor::Either(_)) {
                Ok(Stream::Plain(stream))
            } else {
                Err(refusal("this port requires TLS, but the other side does not use it"))
            }
        }))
        .await
    }
}

/// The server must have a certificate for `host`.
pub(crate) async fn connect(config: Arc<ClientConfig>, host: &str, stream: TcpStream) -> io::Result<Stream> {
    let without_zone = host.split_once('%').map_or(host, |(ip, _)| ip);
    let name = ServerName::try_from(without_zone.to_owned()).map_err(refusal)?;
    finish(Box::pin(TlsConnector::from(config).connect(name, stream))).await.map(Stream::tls)
}

pub(super) fn refusal(reason: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason.to_string())
}

async fn finish<T>(handshake: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    let result = tokio::time::timeout(DEADLINE, handshake).await;
    result.unwrap_or(Err(io::ErrorKind::TimedOut.into())).map_err(|error| {
        let hint = match error.get_ref().and_then(|inner| inner.downcast_ref()) {
            Some(rustls::Error::InvalidMessage(_)) => " (does the other side use TLS?)",
            _ => "",
        };
        io::Error::new(error.kind(), format!("the TLS handshake failed: {error}{hint}"))
    })
}
