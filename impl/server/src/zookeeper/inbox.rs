//! The bytes that were read from a client and are not yet requests.

use tokio::io::{AsyncRead, AsyncReadExt};

/// The least room for a read.
const MIN_READ: usize = 2048;

/// The capacity up to which reads that fill the buffer double it. A larger buffer holds one large frame, and is freed after it.
const MAX_READ: usize = 64 << 10;

/// The buffer grows with the bytes that arrive, never with the length that a frame claims.
#[derive(Default)]
pub(super) struct Inbox {
    bytes: Vec<u8>,
    /// The bytes before this offset are consumed.
    start: usize,
}

impl Inbox {
    /// Reads once. Returns false at the end of the stream, or after an error. Cancel-safe.
    pub(super) async fn fill(&mut self, socket: &mut (impl AsyncRead + Unpin)) -> bool {
        let capacity = self.bytes.capacity();
        let was_filled = self.bytes.len() == capacity;
        let room = if was_filled { (2 * capacity).clamp(MIN_READ, MAX_READ) } else { MIN_READ };

        self.bytes.drain(..self.start);
        self.start = 0;
        if self.bytes.is_empty() {
            self.bytes.shrink_to(MAX_READ);
        }

        // A frame that is larger than `room` needs at least one more byte, for which the vector doubles.
        self.bytes.reserve(room.saturating_sub(self.bytes.len()).max(1));
        socket.read_buf(&mut self.bytes).await.is_ok_and(|count| count > 0)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.start == self.bytes.len()
    }

    /// The first four bytes: the length of a frame, or a four-letter word.
    pub(super) fn prefix(&self) -> Option<[u8; 4]> {
        self.bytes[self.start..].first_chunk().copied()
    }

    /// The first frame without its length, if it is complete. The error is a length that is negative or above the limit.
    pub(super) fn frame(&self, limit: u32) -> Result<Option<&[u8]>, i32> {
        let Some(prefix) = self.prefix() else { return Ok(None) };
        let claimed = i32::from_be_bytes(prefix);
        match u32::try_from(claimed) {
            Ok(length) if length <= limit => Ok(self.bytes[self.start + 4..].get(..length as usize)),
            _ => Err(claimed),
        }
    }

    /// Drops the first frame, which has this length.
    pub(super) fn consume(&mut self, length: usize) {
        self.start += 4 + length;
    }

    pub(super) fn clear(&mut self) {
        self.start = self.bytes.len();
    }
}
