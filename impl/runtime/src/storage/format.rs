//! The files of a directory: format versions 1 to 3. Every later release must read them.
//!
//! `log` is a header followed by [batches](quorate_wire::log), which are numbered from 1. The first batch has two records: the
//! node's `Identity`, and a `Machine::Durable` as the checkpoint. Each later record is a `Machine::Write`. A mark and zeros may follow.
//! Only a replica uses versions 2 and 3, which have further kinds of records: see `replica/layout.rs`.
//!
//! `seal` is only a header: that of the log, with a later seal. It reveals a log that was truncated or deleted.
//!
//! | offset | bytes | header, with little-endian integers |
//! |--:|--:|---|
//! | 0 | 8 | `qruntime` |
//! | 8 | 4 | the format version |
//! | 12 | 4 | the CRC-32 of the bytes before. These 16 bytes keep their layout in every version |
//! | 16 | 8 | a random id of the directory |
//! | 24 | 8 | the generation: 1 for the first log, and one more for each checkpoint |
//! | 32 | 8 | the salt of the batches |
//! | 40 | 8 | the seal: every batch of this generation before that number was durable |
//! | 48 | 4 | the CRC-32 of the bytes from offset 16 |

use crate::error::{Error, ErrorKind};
use crate::system::random;
use quorate_wire::log::{ReadError, field};
use std::io::Read;
use std::ops::Range;
use std::path::Path;

pub(super) const LOG: &str = "log";
pub(super) const SEAL: &str = "seal";
/// The files have these names until they are durable. Recovery ignores them.
pub(super) const NEW_LOG: &str = "log.tmp";
pub(super) const NEW_SEAL: &str = "seal.tmp";

pub(super) const HEADER: usize = 52;
const PREAMBLE: usize = 16;
const MAGIC: &[u8] = b"qruntime";
const NEWEST_VERSION: u32 = 3;

#[derive(Clone, Copy)]
pub(super) struct Header {
    pub(super) version: u32,
    pub(super) directory: u64,
    pub(super) generation: u64,
    pub(super) salt: u64,
    pub(super) sealed: u64,
}

impl Header {
    /// A log gets its name only once its checkpoint is durable, so batch 1 is always sealed.
    pub(super) fn first() -> Header {
        Header { version: 1, directory: random(), generation: 1, salt: random(), sealed: 2 }
    }

    pub(super) fn successor(self) -> Header {
        Header { directory: self.directory, generation: self.generation + 1, ..Header::first() }
    }

    pub(super) fn encode(self) -> Vec<u8> {
        let mut bytes = [MAGIC, &self.version.to_le_bytes()].concat();
        bytes.extend(crc32fast::hash(&bytes).to_le_bytes());
        for field in [self.directory, self.generation, self.salt, self.sealed] {
            bytes.extend(field.to_le_bytes());
        }
        bytes.extend(crc32fast::hash(&bytes[PREAMBLE..]).to_le_bytes());
        bytes
    }

    pub(super) fn read(path: &Path, file: impl Read) -> Result<Header, Error> {
        let mut bytes = Vec::new();
        file.take(HEADER as u64).read_to_end(&mut bytes).map_err(|error| unreadable(path, error.into()))?;

        let damaged = |what| unreadable(path, ReadError::damaged(0, what));
        let check = |part: Range<usize>| match bytes.get(part).and_then(<[u8]>::split_last_chunk) {
            Some((fields, checksum)) if crc32fast::hash(fields).to_le_bytes() == *checksum => Ok(()),
            _ => Err(damaged("its header is incomplete or fails its checksum")),
        };
        if !bytes.starts_with(MAGIC) {
            return Err(damaged("it lacks the runtime's signature, and may belong to another program"));
        }

        check(0..PREAMBLE)?;
        let version = u32::from_le_bytes(field(&bytes, 8));
        if !(1..=NEWEST_VERSION).contains(&version) {
            let message = format!(
                "the file has format version {version}, but this release reads only 1 to {NEWEST_VERSION}"
            );
            return Err(Error::in_file(ErrorKind::Mismatch, path, message));
        }

        check(PREAMBLE..HEADER)?;
        let [directory, generation, salt, sealed] =
            [16, 24, 32, 40].map(|offset| u64::from_le_bytes(field(&bytes, offset)));
        Ok(Header { version, directory, generation, salt, sealed })
    }
}

pub(super) fn unreadable(path: &Path, error: ReadError) -> Error {
    let kind = match error {
        ReadError::Io(_) => ErrorKind::Io,
        ReadError::Damaged { .. } => ErrorKind::Damaged,
        ReadError::UnknownRecord { .. } => ErrorKind::Mismatch,
    };
    Error::in_file(kind, path, error)
}
