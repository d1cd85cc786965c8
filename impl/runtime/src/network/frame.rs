//! Frames: a length, a CRC-32 (both four bytes, little-endian), and one value in postcard's encoding.

use bytes::{Buf, BytesMut};
use quorate_wire::log::field;
use serde::{Serialize, de::DeserializeOwned};
use std::io;
use tokio::io::{AsyncRead, AsyncReadExt};

const HEADER: usize = 8;
const READ_BYTES: usize = 64 << 10;

/// Appends a frame, unless its value is larger than `limit`.
pub(super) fn append(value: &impl Serialize, limit: u32, bytes: &mut Vec<u8>) -> io::Result<()> {
    let start = bytes.len();
    bytes.extend([0; HEADER]);
    postcard::to_extend(value, bytes).map_err(io::Error::other)?;

    let (header, payload) = bytes[start..].split_at_mut(HEADER);
    header[..4].copy_from_slice(&(payload.len() as u32).to_le_bytes());
    header[4..].copy_from_slice(&crc32fast::hash(payload).to_le_bytes());
    check_length(payload.len(), limit).inspect_err(|_| bytes.truncate(start))
}

fn check_length(length: usize, limit: u32) -> io::Result<()> {
    if length > limit as usize {
        return Err(invalid(format!("expected a message of at most {limit} bytes, got {length}")));
    }
    Ok(())
}

pub(super) fn invalid(reason: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason.into())
}

/// Decodes the frames of one stream.
pub(super) struct Frames {
    buffer: BytesMut,
    limit: u32,
}

impl Frames {
    pub(super) fn new(limit: u32) -> Frames {
        Frames { buffer: BytesMut::new(), limit }
    }

    pub(super) async fn read<T: DeserializeOwned>(
        &mut self,
        stream: &mut (impl AsyncRead + Unpin),
    ) -> io::Result<T> {
        loop {
            if let Some(value) = self.buffered()? {
                return Ok(value);
            }
            self.buffer.reserve(READ_BYTES);
            if stream.take(READ_BYTES as u64).read_buf(&mut self.buffer).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }

    /// The next value, if all of it has been read already.
    pub(super) fn buffered<T: DeserializeOwned>(&mut self) -> io::Result<Option<T>> {
        let Some((header, rest)) = self.buffer.split_at_checked(HEADER) else { return Ok(None) };
        let length = u32::from_le_bytes(field(header, 0)) as usize;
        check_length(length, self.limit)?;

        let Some(payload) = rest.get(..length) else { return Ok(None) };
        if crc32fast::hash(payload).to_le_bytes() != header[4..] {
            return Err(invalid("a message fails its checksum"));
        }
        let Ok(value) = postcard::from_bytes_exact(payload) else {
            return Err(invalid("a message does not decode as the expected type"));
        };
        self.buffer.advance(HEADER + length);
        Ok(Some(value))
    }
}
