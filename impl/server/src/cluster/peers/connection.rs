//! What both ends of a connection do: read frames, and notice silence.

use super::frame::{self, FrameError};
use super::outbox::KEPT_BYTES;
use quorate_core::node::Message;
use quorate_core::node::timed::peers::{BEAT_MS, SILENT_BEATS};
use std::io;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt};

/// The period of keepalives.
const BEAT: Duration = Duration::from_millis(BEAT_MS);

/// The longest frame of the handshake. It has room for the largest membership.
const HANDSHAKE_FRAME_BYTES: u32 = 256 << 10;
const HANDSHAKE_READ_BYTES: usize = 1 << 10;
const READ_BYTES: usize = 64 << 10;

/// The reason why a connection ended, or never began.
#[derive(Debug, thiserror::Error)]
pub(super) enum LinkError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Frame(#[from] FrameError),
    #[error("the connection was closed")]
    Closed,
    #[error("nothing was received for {SILENT_BEATS} seconds")]
    Silent,
    #[error("the handshake timed out")]
    SlowHandshake,
    #[error("the other side does not speak quorated's peer protocol")]
    Foreign,
    #[error("handshake refused: the peer secrets differ")]
    WrongSecret,
    #[error("handshake refused: {0}")]
    Refused(Refusal),
}

impl LinkError {
    pub(super) fn refused(reason: impl Into<String>) -> LinkError {
        LinkError::Refused(Refusal(reason.into()))
    }
}

/// The reason why two servers must not exchange messages.
#[derive(PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct Refusal(pub(super) String);

/// The bytes that were received and not yet decoded. It grows with the bytes that arrive, whatever length a frame claims.
#[derive(Default)]
pub(super) struct Inbox {
    bytes: Vec<u8>,
}

impl Inbox {
    async fn fill(&mut self, stream: &mut (impl AsyncRead + Unpin), room: usize) -> Result<(), LinkError> {
        self.bytes.reserve(room);
        if stream.read_buf(&mut self.bytes).await? == 0 { Err(LinkError::Closed) } else { Ok(()) }
    }

    /// Reads the payload of one frame of the handshake.
    pub(super) async fn handshake_frame(
        &mut self,
        stream: &mut (impl AsyncRead + Unpin),
    ) -> Result<Vec<u8>, LinkError> {
        loop {
            let split = frame::split(&self.bytes, HANDSHAKE_FRAME_BYTES).map_err(|_| LinkError::Foreign)?;
            if let Some((payload, rest)) = split {
                let payload = payload.to_vec();
                self.bytes = rest.to_vec();
                return Ok(payload);
            }
            self.fill(stream, HANDSHAKE_READ_BYTES).await?;
        }
    }

    /// Reads until there is at least one message, and returns all that have arrived.
    pub(super) async fn messages(
        &mut self,
        stream: &mut (impl AsyncRead + Unpin),
        silence: &Silence,
    ) -> Result<Vec<Message>, LinkError> {
        loop {
            let (messages, used) = frame::decode(&self.bytes)?;
            self.bytes.drain(..used);
            let is_only_keepalive = used > 0 && messages.is_empty();
            if is_only_keepalive && self.bytes.len() < READ_BYTES {
                self.bytes.shrink_to(KEPT_BYTES);
            }

            if !messages.is_empty() {
                silence.suspend();
                return Ok(messages);
            }

            silence.restart();
            self.fill(stream, READ_BYTES).await?;
        }
    }
}

/// The periods that may still pass without a byte. Counting them, instead of measuring time, keeps a pause of this process from looking
/// like the death of its peers.
pub(super) struct Silence {
    beats_left: AtomicU32,
}

impl Silence {
    pub(super) fn new() -> Silence {
        Silence { beats_left: AtomicU32::new(SILENT_BEATS) }
    }

    fn restart(&self) {
        self.beats_left.store(SILENT_BEATS, Ordering::Relaxed);
    }

    /// Stops counting silence until the next read, because this server is not reading the socket meanwhile.
    fn suspend(&self) {
        self.beats_left.store(u32::MAX, Ordering::Relaxed);
    }

    /// Waits until the next keepalive is due. Fails if the peer has been silent for too long.
    pub(super) async fn beat(&self) -> Result<(), LinkError> {
        tokio::time::sleep(BEAT).await;
        if self.beats_left.fetch_sub(1, Ordering::Relaxed) == 0 { Err(LinkError::Silent) } else { Ok(()) }
    }
}
