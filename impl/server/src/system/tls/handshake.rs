//! The two sides of the handshake. A refusal is an error of the kind [`io::ErrorKind::InvalidData`].

use super::credentials::Credentials;
use super::stream::Stream;
use quorate_net::tls::finish_handshake;
use rustls::ClientConfig;
use std::io;
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;

/// The first byte of a TLS connection. No connection of a peer or a ZooKeeper client without TLS begins with it.
const HANDSHAKE_RECORD: u8 = 0x16;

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

    /// Prepares an accepted socket, with a TLS handshake if the port and the client use TLS.
    pub(crate) async fn accept(&self, stream: TcpStream) -> io::Result<Stream> {
        // Without this option the connection still works.
        let _ = stream.set_nodelay(true);
        let Some(credentials) = self.credentials() else { return Ok(Stream::Plain(stream)) };

        // The box keeps the state of the handshake out of the task of every connection.
        finish_handshake(Box::pin(self.negotiate(credentials, stream))).await
    }

    /// Tells from the first byte whether the other side uses TLS, and performs the handshake if it does.
    async fn negotiate(&self, credentials: &Credentials, stream: TcpStream) -> io::Result<Stream> {
        let mut first_byte = [0];
        if stream.peek(&mut first_byte).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }

        if first_byte == [HANDSHAKE_RECORD] {
            TlsAcceptor::from(credentials.server()).accept(stream).await.map(Stream::tls)
        } else if matches!(self, Acceptor::Either(_)) {
            Ok(Stream::Plain(stream))
        } else {
            Err(refusal("this port requires TLS, but the other side does not use it"))
        }
    }
}

/// The server must have a certificate for `host`.
pub(crate) async fn connect(config: Arc<ClientConfig>, host: &str, stream: TcpStream) -> io::Result<Stream> {
    let handshake = quorate_net::tls::connect(config, host, stream);
    finish_handshake(handshake).await.map(Stream::tls)
}

pub(super) fn refusal(reason: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason.to_string())
}
