//! Opens connections: addresses, TLS and the handshake.
//!
//! The dialer sends [`PROTOCOL`] and a [`Hello`]. The listener answers with a [`Verdict`].

use super::frame::{self, Frames, invalid};
use crate::config::{Config, TlsFiles};
use crate::error::{Error, ErrorKind};
use crate::identity::{Identity, OwnIdentity};
use quorate_machine::NodeId;
use quorate_net::address::Address;
use quorate_net::tcp;
use quorate_net::tls::{self, FlawKind, Pem, finish_handshake};
use rustls::{ClientConfig, pki_types::CertificateDer};
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

/// The name and the version of the protocol.
const PROTOCOL: [u8; 8] = *b"qrpeer/1";
const MAX_HANDSHAKE_BYTES: u32 = 64 << 10;

#[derive(Serialize, Deserialize)]
struct Hello {
    from: Identity,
    to: NodeId,
}

/// Admits the dialer, or says why not.
type Verdict = Result<(), String>;

pub(super) trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}
impl<S: AsyncRead + AsyncWrite + Send + Unpin> Duplex for S {}

pub(super) type Stream = Box<dyn Duplex>;

/// A node's validated network settings.
pub(crate) struct Endpoint {
    pub(super) id: NodeId,
    pub(crate) identity: OwnIdentity,
    pub(super) members: Vec<Address>,
    /// `None` for a single node.
    listen: Option<Address>,
    pub(super) max_message_bytes: u32,
    pub(super) displaced_backoff: Duration,
    tls: Option<(Arc<ClientConfig>, TlsAcceptor)>,
}

impl Endpoint {
    pub(crate) fn new(config: &Config) -> Result<Endpoint, Error> {
        let identity = OwnIdentity::new(config.identity()?, config.undecided);
        let parse = |text: &String| text.parse::<Address>().map_err(Error::invalid);
        let members = config.members.iter().flatten().map(parse).collect::<Result<Vec<_>, _>>()?;
        for (index, member) in members.iter().enumerate() {
            if member.port == 0 || member.is_wildcard() || members[..index].contains(member) {
                return Err(Error::invalid(format_args!(
                    "expected a unique address at which peers can reach member {index}, got {member}"
                )));
            }
        }

        let listen = match &config.listen {
            _ if members.len() < 2 => None,
            Some(address) => Some(parse(address)?),
            None => Some(members[usize::from(config.id.0)].clone()),
        };
        if let Some(remote) = members.iter().chain(&listen).find(|address| !address.is_loopback())
            && config.tls.is_none()
            && !config.allows_plaintext
        {
            return Err(Error::invalid(format_args!(
                "{remote} is not on loopback: call `Config::tls`, or `Config::insecure_plaintext` on a trusted network"
            )));
        }

        let own = members.get(usize::from(config.id.0));
        let tls = config.tls.as_ref().zip(own).map(|(files, own)| load_tls(files, &own.host)).transpose()?;
        Ok(Endpoint {
            id: config.id,
            identity,
            members,
            listen,
            max_message_bytes: config.max_message_bytes,
            displaced_backoff: config.displaced_backoff,
            tls,
        })
    }

    pub(crate) async fn bind(&self) -> Result<Option<TcpListener>, Error> {
        let Some(address) = &self.listen else { return Ok(None) };
        let failed = |error| Error::new(ErrorKind::Io, format_args!("cannot listen on {address}: {error}"));
        address.listen().await.map(Some).map_err(failed)
    }

    pub(super) async fn dial(&self, to: NodeId) -> io::Result<Stream> {
        let address = &self.members[usize::from(to.0)];
        let socket = tcp::connect(&address.resolve().await?[..]).await?;
        socket.set_nodelay(true)?;
        let mut stream: Stream = match &self.tls {
            Some((client, _)) => {
                Box::new(finish_handshake(tls::connect(Arc::clone(client), &address.host, socket)).await?)
            }
            None => Box::new(socket),
        };

        let mut hello = PROTOCOL.to_vec();
        frame::append(&Hello { from: self.identity.announced(), to }, MAX_HANDSHAKE_BYTES, &mut hello)?;
        send(&mut stream, &hello).await?;

        match Frames::new(MAX_HANDSHAKE_BYTES).read::<Verdict>(&mut stream).await {
            Ok(Ok(())) => Ok(stream),
            Ok(Err(reason)) => Err(invalid(format!("this node is refused, because {reason}"))),
            Err(error) => Err(invalid(format!(
                "the handshake failed (is it a member, with the same TLS settings?): {error}"
            ))),
        }
    }

    /// Returns the peer that has dialed.
    pub(super) async fn accept(&self, socket: TcpStream) -> io::Result<(NodeId, Stream)> {
        socket.set_nodelay(true)?;
        let mut certificate = None;
        let mut stream: Stream = match &self.tls {
            Some((_, acceptor)) => {
                let stream = finish_handshake(acceptor.accept(socket)).await?;
                certificate = stream.get_ref().1.peer_certificates().and_then(<[_]>::first).cloned();
                Box::new(stream)
            }
            None => Box::new(socket),
        };

        if stream.read_u64().await?.to_be_bytes() != PROTOCOL {
            return Err(invalid("it uses another protocol"));
        }
        let hello: Hello = Frames::new(MAX_HANDSHAKE_BYTES).read(&mut stream).await?;
        let verdict = self.judge(&hello, certificate.as_ref());

        let mut answer = Vec::new();
        frame::append(&verdict, MAX_HANDSHAKE_BYTES, &mut answer)?;
        send(&mut stream, &answer).await?;
        verdict.map_err(invalid)?;
        Ok((hello.from.node, stream))
    }

    fn judge(&self, Hello { from, to }: &Hello, certificate: Option<&CertificateDer<'_>>) -> Verdict {
        let Some(Address { host, .. }) = self.members.get(usize::from(from.node.0)) else {
            return Err(format!(
                "its id is {}, but there are only {} members",
                from.node,
                self.members.len()
            ));
        };
        // The authority may also issue certificates to hosts that are not members.
        if self.tls.is_some() && !certificate.is_some_and(|certificate| tls::is_for_host(certificate, host)) {
            return Err(format!("its certificate is not valid for {host}"));
        }
        self.identity.admit(from)?;
        if *to != self.id || from.node == self.id {
            return Err(format!("the lists of members differ, and node {} has that address", self.id));
        }
        Ok(())
    }
}

pub(super) async fn send(stream: &mut (impl AsyncWrite + Unpin), bytes: &[u8]) -> io::Result<()> {
    stream.write_all(bytes).await?;
    stream.flush().await
}

fn load_tls(files: &TlsFiles, host: &str) -> Result<(Arc<ClientConfig>, TlsAcceptor), Error> {
    let read = |path: &Path| match fs::read(path) {
        Ok(contents) => Ok(Pem::new(path, &contents)),
        Err(error) => Err(Error::in_file(ErrorKind::Invalid, path, error)),
    };
    let certificate = read(&files.certificate)?;
    let identity = tls::identity(&certificate, &read(&files.key)?).map_err(Error::invalid)?;
    let authority = read(&files.authority)?;
    let trusted = authority.authorities().map_err(Error::invalid)?;

    let chain = certificate.certificates().map_err(Error::invalid)?;
    for flaw in tls::flaws_for_peers(&chain, &trusted, Some(host)) {
        // The peers may trust other authorities, and this clock may be wrong. But all have the same list of members.
        if flaw.kind == FlawKind::Name {
            return Err(Error::invalid(certificate.error(flaw)));
        }
        tracing::warn!("the peers will refuse this node: {}", certificate.error(flaw));
    }

    let client = tls::client_config(trusted, Some(Arc::clone(&identity)));
    let server =
        tls::tls13_server_config(identity, tls::client_verifier(Some(&authority)).map_err(Error::invalid)?);
    Ok((Arc::new(client), Arc::new(server).into()))
}
