//! One connection to a server's ZooKeeper port, as a task that exchanges the node's messages.

use super::codec::Codec;
use super::login::{Denial, Login, Scheme};
use anyhow::{Result, anyhow, ensure};
use bytes::BytesMut;
use quorate_auth::digest_md5::Answer;
use quorate_core::lock::{Error, SessionId};
use quorate_core::node::{ClientRequest, ConnectRequest, ConnectResponse, Message};
use quorate_machine::Connection;
use quorate_net::address::Address;
use quorate_net::tcp;
use quorate_net::tls;
use quorate_wire::zookeeper::{Connect, Connected, Header, Operation, Reply, Response, frame, open};
use rustls::ClientConfig;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

/// The longest reply: enough for a queue of 300,000 clients.
const MAX_FRAME_BYTES: usize = 16 << 20;

/// The xid that ZooKeeper reserves for credentials.
const AUTH_XID: i32 = -4;

/// A holder keeps reconnecting after a denial, since another server may still admit it. This limits the rate.
const DENIAL_PAUSE: Duration = Duration::from_millis(100);

#[derive(Debug, thiserror::Error)]
#[error("got a frame of {0} bytes; is that a ZooKeeper port, and does it need TLS?")]
struct Oversized(usize);

/// A connection with or without TLS.
type Stream = Box<dyn Duplex>;

trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}

pub(super) enum Incoming {
    /// The session's password, which the server has chosen.
    Password(Vec<u8>),
    Message(Message),
    /// The connection could not be established, or the port speaks another protocol.
    Unreachable(anyhow::Error),
    Broken(anyhow::Error),
}

/// What it takes to open a connection.
pub(super) struct Dial {
    pub(super) on: Connection,
    pub(super) address: Address,
    pub(super) tls: Option<Arc<ClientConfig>>,
    pub(super) login: Option<Login>,
    pub(super) request: ConnectRequest,
    pub(super) password: Vec<u8>,
}

/// Dropping it closes the connection.
pub(super) struct Link {
    pub(super) on: Connection,
    calls: mpsc::UnboundedSender<(i32, ClientRequest)>,
    incoming: mpsc::Receiver<Incoming>,
    task: JoinHandle<()>,
}

impl Link {
    pub(super) fn open(dial: Dial) -> Link {
        let on = dial.on;
        let (calls, call_receiver) = mpsc::unbounded_channel();
        let (sender, incoming) = mpsc::channel(1);

        let task = tokio::spawn(async move {
            let end = match dial.connect().await {
                Ok(stream) => {
                    let Err(error) = dial.exchange(stream, call_receiver, &sender).await;
                    if error.is::<Denial>() {
                        tokio::time::sleep(DENIAL_PAUSE).await;
                    }

                    // In TLS 1.3, the refusal of a client's certificate arrives after the handshake.
                    let is_alert =
                        error.downcast_ref().map(io::Error::kind) == Some(io::ErrorKind::InvalidData);
                    if is_alert || error.is::<Oversized>() {
                        Incoming::Unreachable(error)
                    } else {
                        Incoming::Broken(error)
                    }
                }
                Err(error) => Incoming::Unreachable(error),
            };
            let _ = sender.send(end).await;
        });
        Link { on, calls, incoming, task }
    }

    pub(super) fn call(&self, xid: i32, request: ClientRequest) {
        // A task that has ended reports that itself.
        let _ = self.calls.send((xid, request));
    }

    pub(super) async fn receive(&mut self) -> Incoming {
        self.incoming.recv().await.unwrap_or_else(|| Incoming::Broken(anyhow!("the connection has ended")))
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Dial {
    async fn connect(&self) -> Result<Stream> {
        let Address { host, port } = &self.address;
        let stream = tcp::connect((host.as_str(), *port)).await?;
        stream.set_nodelay(true)?;

        Ok(match &self.tls {
            Some(config) => {
                Box::new(tls::finish_handshake(tls::connect(config.clone(), host, stream)).await?)
            }
            None => Box::new(stream),
        })
    }

    /// Makes the handshake, and then carries messages until the connection breaks.
    async fn exchange(
        &self,
        mut stream: Stream,
        mut calls: mpsc::UnboundedReceiver<(i32, ClientRequest)>,
        incoming: &mpsc::Sender<Incoming>,
    ) -> Result<std::convert::Infallible> {
        let connect = Connect {
            last_zxid: self.request.seen.0 as i64,
            timeout_ms: self.request.timeout_ms as i32,
            session: self.request.session.map_or(0, |session| session.0 as i64),
            password: self.password.clone(),
            read_only: false,
        };
        write_frame(&mut stream, &frame(&connect)).await?;

        let mut buffer = BytesMut::new();
        let (connected, _) = open::<Connected>(&read_frame(&mut stream, &mut buffer).await?)?;
        let response = match connected.timeout_ms {
            ..=0 => Message::Connected(self.on, ConnectResponse::Expired),
            timeout_ms => Message::opened(self.on, SessionId(connected.session as u64), timeout_ms as u32),
        };
        if let Some(login) = &self.login
            && connected.timeout_ms > 0
        {
            authenticate(login, &mut stream, &mut buffer).await?;
        }
        incoming.send(Incoming::Password(connected.password)).await?;
        incoming.send(Incoming::Message(response)).await?;

        let mut codec = Codec::default();
        loop {
            tokio::select! {
                Some((xid, request)) = calls.recv() => write_frame(&mut stream, &codec.encode(xid, &request)?).await?,
                frame = read_frame(&mut stream, &mut buffer) => {
                    let message = codec.decode(self.on, &frame?)?;
                    incoming.send(Incoming::Message(message)).await?;
                }
            }
        }
    }
}

/// An identity belongs to a connection, so each connection begins with this.
async fn authenticate(login: &Login, stream: &mut Stream, buffer: &mut BytesMut) -> Result<()> {
    let Login { scheme, user, password } = login;
    match scheme {
        Scheme::Digest => {
            let credentials = format!("{user}:{password}");
            let operation = Operation::Auth { scheme: "digest", credentials: Some(credentials.as_bytes()) };
            send_credentials(operation, stream, buffer).await?;
        }
        Scheme::Sasl => {
            let mut nonce = [0; 16];
            getrandom::fill(&mut nonce).map_err(|error| anyhow!("cannot draw a nonce: {error}"))?;

            let challenge = send_credentials(Operation::Sasl(Some(&[])), stream, buffer).await?;
            let answer = Answer::new(&challenge, user, password, nonce).ok_or(Denial::Unconfirmed)?;
            let proof =
                send_credentials(Operation::Sasl(Some(answer.token.as_bytes())), stream, buffer).await?;
            ensure!(proof == answer.confirmation.as_bytes(), Denial::Unconfirmed);
        }
    }
    Ok(())
}

/// Returns the server's token, which may be empty.
async fn send_credentials(
    operation: Operation<'_>,
    stream: &mut Stream,
    buffer: &mut BytesMut,
) -> Result<Vec<u8>> {
    let code = operation.opcode();
    write_frame(stream, &frame(&(Header { xid: AUTH_XID, code }, operation))).await?;

    let reply = read_frame(stream, buffer).await?;
    let (Reply { error, .. }, rest) = open(&reply)?;
    for transient in [Error::SessionExpired, Error::SessionMoved] {
        ensure!(error != transient.code(), transient);
    }
    ensure!(error == 0, Denial::Refused(error));

    Ok(match Response::decode(code, rest)? {
        Response::Token(Some(token)) => token.to_vec(),
        _ => Vec::new(),
    })
}

async fn write_frame(stream: &mut Stream, frame: &[u8]) -> io::Result<()> {
    stream.write_all(frame).await?;
    stream.flush().await
}

/// Reads a frame without its length. If this is cancelled, `buffer` keeps what was read.
async fn read_frame(stream: &mut Stream, buffer: &mut BytesMut) -> Result<BytesMut> {
    loop {
        if let Some((prefix, rest)) = buffer.split_first_chunk::<4>() {
            let length = u32::from_be_bytes(*prefix) as usize;
            ensure!(length <= MAX_FRAME_BYTES, Oversized(length));
            if rest.len() >= length {
                return Ok(buffer.split_to(4 + length).split_off(4));
            }
        }

        buffer.reserve(4096);
        let count = match stream.read_buf(buffer).await {
            // A server may close a TLS connection without `close_notify`.
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => 0,
            result => result?,
        };
        ensure!(count > 0, "the server closed the connection; it may have no quorum, or need TLS");
    }
}
