//! The frames between two servers.
//!
//! | bytes | what |
//! |--:|---|
//! | 4 | the length of the payload, little-endian |
//! | 4 | the CRC-32 (IEEE) of the payload, little-endian |
//! | length | the payload, in postcard's encoding; empty in a keepalive |

use quorate_core::node::{Chunk, Entry, Message, PeerMessage};
use quorate_core::paxos;
use serde::{Deserialize, Serialize};

const HEADER_BYTES: usize = 8;

/// The longest payload after the handshake. A buffer grows only as the bytes arrive.
pub(crate) const MAX_FRAME_BYTES: u32 = 256 << 20;

pub(super) const KEEPALIVE: [u8; HEADER_BYTES] = [0; HEADER_BYTES];

/// The messages that a peer may send. The messages of clients have no encoding here, so a peer cannot pose as one.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Payload {
    Paxos(paxos::Message<Entry, Chunk>),
    Peer(PeerMessage),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum FrameError {
    #[error("expected a frame of at most {limit} bytes, got one of {length}")]
    TooLong { length: u32, limit: u32 },
    #[error("a frame has a wrong checksum")]
    Checksum,
    #[error("a frame holds no message that servers exchange")]
    Malformed,
}

/// Appends the frame of a message between servers. Any other message has none.
pub(super) fn encode(message: Message, bytes: &mut Vec<u8>) {
    match message {
        Message::Paxos(message) => quorate_wire::append(&Payload::Paxos(message), bytes),
        Message::Peer(message) => quorate_wire::append(&Payload::Peer(message), bytes),
        _ => {}
    }
}

/// Decodes the complete frames at the start of `bytes`. Returns their messages, and the number of bytes that they took.
pub(crate) fn decode(bytes: &[u8]) -> Result<(Vec<Message>, usize), FrameError> {
    let mut messages = Vec::new();
    let mut rest = bytes;
    while let Some((payload, after)) = split(rest, MAX_FRAME_BYTES)? {
        rest = after;
        // An empty frame is a keepalive.
        if !payload.is_empty() {
            messages.push(match quorate_wire::decode(payload).ok_or(FrameError::Malformed)? {
                Payload::Paxos(message) => Message::Paxos(message),
                Payload::Peer(message) => Message::Peer(message),
            });
        }
    }
    Ok((messages, bytes.len() - rest.len()))
}

/// The payload of a frame, and the bytes after it.
type Split<'a> = (&'a [u8], &'a [u8]);

/// Splits the first frame off; `None` if it is incomplete.
pub(super) fn split(bytes: &[u8], limit: u32) -> Result<Option<Split<'_>>, FrameError> {
    let Some((length, rest)) = bytes.split_first_chunk() else { return Ok(None) };
    let Some((checksum, rest)) = rest.split_first_chunk() else { return Ok(None) };

    let length = u32::from_le_bytes(*length);
    if length > limit {
        return Err(FrameError::TooLong { length, limit });
    }

    let Some((payload, rest)) = rest.split_at_checked(length as usize) else { return Ok(None) };
    if crc32fast::hash(payload) != u32::from_le_bytes(*checksum) {
        return Err(FrameError::Checksum);
    }
    Ok(Some((payload, rest)))
}

#[cfg(test)]
mod tests;
