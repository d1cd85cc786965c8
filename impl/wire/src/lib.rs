//! The encoding of a machine's messages, and the format of its write-ahead log.
//!
//! **These records alone are not a safe log on a real disk**, because a torn write and damage look alike. The crate
//! `quorate-runtime` has a log that tells them apart.
//!
//! ```
//! use quorate_wire::{Records, append, decode, encode};
//!
//! // A message.
//! let mut bytes = Vec::new();
//! encode(&("prepare".to_string(), 7_u64), &mut bytes);
//! assert_eq!(decode(&bytes), Some(("prepare".to_string(), 7_u64)));
//! assert_eq!(decode::<(String, u64)>(&bytes[1..]), None);
//!
//! // A log. Never truncate one at a bad record: acknowledged writes may follow it.
//! fn recover(log: &[u8]) -> Result<Vec<String>, String> {
//!     let mut records = Records::new(log);
//!     let writes = records.by_ref().collect();
//!     if records.whole() < log.len() {
//!         return Err(format!("torn or damaged at offset {}", records.whole()));
//!     }
//!     Ok(writes)
//! }
//!
//! let mut log = Vec::new();
//! append(&"promised 7".to_string(), &mut log);
//! append(&"accepted 7".to_string(), &mut log);
//! assert_eq!(recover(&log).unwrap(), ["promised 7", "accepted 7"]);
//!
//! log[10] ^= 1;
//! assert_eq!(recover(&log).unwrap_err(), "torn or damaged at offset 0");
//! ```
//!
//! # Format
//!
//! A value is encoded by [postcard](https://postcard.rs/wire/1.1/). A record of the log is
//!
//! | bytes | what |
//! |--:|---|
//! | 4 | the length of the payload, little-endian; never 0 |
//! | 4 | the CRC-32 (IEEE) of the payload, little-endian |
//! | length | the payload: one value |
//!
//! # Decoding untrusted bytes
//!
//! Decoding any bytes yields a value or `None`, and never panics. Do not use recursive types, or sequences of
//! zero-sized values such as `Vec<()>`: a few corrupt bytes could make the decoder build any number of them.
//!
//! A log ends at the first incomplete or corrupt record. A crash can tear only the unsynced tail. Corruption of
//! synced data also ends the log at that record, and this crate cannot tell the two cases apart.
//!
//! # Tests
//!
//! To test this crate, run `cargo test --test core wire::` in the repository.

pub mod log;
pub mod zookeeper;

use quorate_machine::Plain;
use std::marker::PhantomData;

const HEADER: usize = 8;
const ENCODES: &str = "encoding into a `Vec` fails only if the value's `Serialize` fails";

/// Appends the bytes of `value` to `bytes`.
///
/// # Panics
/// If the value's own `Serialize` fails.
pub fn encode<T: Plain>(value: &T, bytes: &mut Vec<u8>) {
    postcard::to_extend(value, bytes).expect(ENCODES);
}

/// Decodes a value. Returns `None` if `bytes` are invalid, incomplete, or have trailing data.
pub fn decode<T: Plain>(bytes: &[u8]) -> Option<T> {
    postcard::from_bytes_exact(bytes).ok()
}

/// Appends the record of one write to `log`.
///
/// # Panics
/// If the write encodes to 0 bytes or to 4 GiB or more, or if its `Serialize` fails.
pub fn append<W: Plain>(write: &W, log: &mut Vec<u8>) {
    let start = log.len();
    log.extend_from_slice(&[0; HEADER]);
    encode(write, log);
    let (header, payload) = log[start..].split_at_mut(HEADER);
    let length = u32::try_from(payload.len()).expect("a record must be shorter than 4 GiB");
    assert!(length > 0, "a record must encode to at least 1 byte, but {write:?} encodes to 0");
    header[..4].copy_from_slice(&length.to_le_bytes());
    header[4..].copy_from_slice(&crc32fast::hash(payload).to_le_bytes());
}

/// An iterator over the writes of a log. It stops at the first torn or corrupt record.
#[derive(Clone, Debug)]
pub struct Records<'a, W> {
    log: &'a [u8],
    whole: usize,
    of: PhantomData<W>,
}

impl<'a, W: Plain> Records<'a, W> {
    /// Starts reading at the first record of `log`.
    pub fn new(log: &'a [u8]) -> Self {
        Records { log, whole: 0, of: PhantomData }
    }

    /// The total length in bytes of the valid records read so far.
    pub fn whole(&self) -> usize {
        self.whole
    }
}

impl<W: Plain> Iterator for Records<'_, W> {
    type Item = W;

    fn next(&mut self) -> Option<W> {
        let (header, rest) = self.log[self.whole..].split_first_chunk::<HEADER>()?;
        let [a, b, c, d, checksum @ ..] = *header;
        let payload = rest.get(..u32::from_le_bytes([a, b, c, d]) as usize)?;
        if payload.is_empty() || crc32fast::hash(payload) != u32::from_le_bytes(checksum) {
            return None;
        }
        let write = decode(payload)?;
        self.whole += HEADER + payload.len();
        Some(write)
    }
}
