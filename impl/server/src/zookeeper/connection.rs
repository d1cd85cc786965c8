//! The task of one connection: its first frame, which is a handshake or a four-letter word, and its end.

use super::inbox::Inbox;
use super::table::{Fault, Row};
use super::{Port, request, session, words};
use crate::tls::{Acceptor, Stream};
use quorate_core::lock::Password;
use quorate_core::node::ConnectRequest;
use std::io::ErrorKind;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tracing::error;

/// The longest handshake. That of a stock client has 45 bytes.
const MAX_HANDSHAKE_BYTES: u32 = 1024;

/// The longest wait for a client to close its side.
const LINGER: Duration = Duration::from_secs(2);

enum Opening {
    /// A handshake, and whether it has the read-only flag.
    Session(ConnectRequest, bool),
    Word(&'static str),
}

pub(super) async fn run(stream: TcpStream, acceptor: Acceptor, row: Row, port: Arc<Port>) {
    let mut stream = match acceptor.accept(stream).await {
        Ok(stream) => stream,
        // A port check is no fault.
        Err(error) if matches!(error.kind(), ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset) => return,
        Err(error) => return row.report(Fault::Tls, format_args!("refused a client: {error}")),
    };

    let mut inbox = Inbox::default();
    let patience = port.settings.frame_timeout;
    match timeout(patience, read_opening(&mut stream, &mut inbox, &row)).await {
        Ok(Some(Opening::Session(request, has_flag))) => {
            session::serve(&mut stream, inbox, (request, has_flag), &row, &port).await;
        }
        Ok(Some(Opening::Word(word))) => {
            let _ = timeout(patience, stream.write_all(words::answer(word, &port).as_bytes())).await;
        }
        Ok(None) => return,
        Err(_) => {
            return row.report(
                Fault::Timeout,
                format_args!("closing a connection without a handshake after {patience:?}"),
            );
        }
    }

    // Closing a socket with unread input resets the connection, and the client may then lose the last replies.
    if let Ok(Ok(())) = timeout(LINGER, stream.shutdown()).await {
        let _ = timeout(LINGER, tokio::io::copy(&mut stream, &mut tokio::io::sink())).await;
    }
}

async fn read_opening(stream: &mut Stream, inbox: &mut Inbox, row: &Row) -> Option<Opening> {
    while inbox.fill(stream).await {
        if let Some(word) = inbox.prefix().and_then(words::known) {
            return Some(Opening::Word(word));
        }

        match inbox.frame(MAX_HANDSHAKE_BYTES) {
            Ok(None) => {}
            Ok(Some(frame)) => {
                let opening = handshake(frame, row);
                inbox.consume(frame.len());
                return opening;
            }
            Err(length) => {
                let start = length.to_be_bytes();
                let message = format_args!(
                    "closing a connection that begins with \"{}\", which is neither a handshake nor a four-letter word",
                    start.escape_ascii()
                );
                row.report(Fault::Malformed, message);
                return None;
            }
        }
    }
    None
}

fn handshake(frame: &[u8], row: &Row) -> Option<Opening> {
    let mut password = Password::default();
    getrandom::fill(&mut password)
        .inspect_err(|error| error!("cannot draw a session password: {error}"))
        .ok()?;

    let ip = match row.peer.ip() {
        IpAddr::V4(ip) => Some(ip.octets()),
        IpAddr::V6(_) => None,
    };

    match request::handshake(frame, password, ip) {
        Ok((request, has_flag)) => Some(Opening::Session(request, has_flag)),
        Err(error) => {
            row.report(
                Fault::Malformed,
                format_args!("closing a connection with a malformed handshake: {error}"),
            );
            None
        }
    }
}
