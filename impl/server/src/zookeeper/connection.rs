//! The task of one connection: its first frame, which is a handshake or a four-letter word, and its end.

use super::inbox::Inbox;
use super::table::{Fault, Row};
use super::{Port, request, session, words};
use crate::engine::replies::{Account, SMALL_BYTES};
use crate::system::tls::{Acceptor, Stream};
use bytes::Bytes;
use quorate_core::lock::Password;
use std::io::{self, ErrorKind};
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
    Session(request::ClientHandshake),
    Word(&'static str),
}

/// Serves one connection: a session, or the answer to a four-letter word. `row` is its entry in the
/// table of connections.
pub(super) async fn run(stream: TcpStream, acceptor: Acceptor, row: Row, port: Arc<Port>) {
    let mut stream = match acceptor.accept(stream).await {
        Ok(stream) => stream,
        // A port check is no fault.
        Err(error) if matches!(error.kind(), ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset) => return,
        Err(error) => {
            row.report(Fault::Tls, format_args!("refused a client: {error}"));
            return;
        }
    };

    let mut inbox = Inbox::default();
    let frame_timeout = port.settings.frame_timeout;
    match timeout(frame_timeout, read_opening(&mut stream, &mut inbox, &row)).await {
        Ok(Some(Opening::Session(handshake))) => {
            session::serve(&mut stream, inbox, handshake, &row, &port).await
        }
        Ok(Some(Opening::Word(word))) => {
            let _ =
                timeout(frame_timeout, Box::pin(answer_word(word, &mut stream, &row.account, &port))).await;
        }
        Ok(None) => return,
        Err(_) => {
            let message = format_args!("closing a connection without a handshake after {frame_timeout:?}");
            row.report(Fault::Timeout, message);
            return;
        }
    }

    // Closing a socket with unread input resets the connection, and the client may then lose the last replies.
    if let Ok(Ok(())) = timeout(LINGER, stream.shutdown()).await {
        let _ = timeout(LINGER, tokio::io::copy(&mut stream, &mut tokio::io::sink())).await;
    }
}

/// Writes the answer to a four-letter word. A long one that has no room is made again when its turn has come.
async fn answer_word(word: &str, stream: &mut Stream, account: &Account, port: &Port) -> io::Result<()> {
    let mut answer = Bytes::from(words::answer(word, port).await);
    let bytes = answer.len() as u64;
    if bytes <= SMALL_BYTES {
        return stream.write_all(&answer).await;
    }

    if !account.budget.admits(&answer) {
        drop(answer);
        let _reservation = account.reserve(bytes).await;
        answer = words::answer(word, port).await.into();
    }

    for chunk in account.charge_buffer(answer).chunks(SMALL_BYTES as usize) {
        stream.write_all(chunk).await?;
        account.note_written(chunk.len());
    }
    Ok(())
}

/// Reads the first frame. Returns `None` if it is invalid, or if the connection ends first.
async fn read_opening(stream: &mut Stream, inbox: &mut Inbox, row: &Row) -> Option<Opening> {
    while inbox.fill(stream).await {
        if let Some(word) = inbox.prefix().and_then(words::known) {
            return Some(Opening::Word(word));
        }

        match inbox.frame(MAX_HANDSHAKE_BYTES) {
            // The frame is still incomplete.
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

/// Decodes a client's handshake, and draws the password for a new session. A failure is logged.
fn handshake(frame: &[u8], row: &Row) -> Option<Opening> {
    let mut password = Password::default();
    if let Err(error) = getrandom::fill(&mut password) {
        error!("cannot draw a session password: {error}");
        return None;
    }

    match request::handshake(frame, password, Some(row.peer.ip())) {
        Ok(handshake) => Some(Opening::Session(handshake)),
        Err(error) => {
            row.report(
                Fault::Malformed,
                format_args!("closing a connection with a malformed handshake: {error}"),
            );
            None
        }
    }
}
