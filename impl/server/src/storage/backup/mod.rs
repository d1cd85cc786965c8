//! The backup file: format version 1. Every later release must read it. Integers are little-endian.
//!
//! | offset | bytes | contents |
//! |--:|--:|---|
//! | 0 | 8 | `qrbackup` |
//! | 8 | 8 | the format version |
//! | 16 | 8 | the Unix time of the backup, in seconds |
//! | 24 | 8 | the id of the server that took it |
//! | 32 | 8 | flags: 1 if it was taken without a quorum's confirmation, 2 if its cluster has the strict defaults |
//! | 40 | 8 | the number of executed slots |
//! | 48 | 8 | the number of chunks |
//! | 56 | | each chunk: a length of 8 bytes, and a `node::Chunk` in postcard's encoding |
//! | | 32 | the BLAKE3 hash of all bytes before |

pub(crate) mod offline;
mod output;
#[cfg(test)]
mod tests;

pub(crate) use output::Output;

use super::origin::Generation;
use anyhow::{Context, Result};
use quorate_core::catalog::Query;
use quorate_core::node::{Chunk, State};
use quorate_core::paxos::{Slot, Snapshot};
use quorate_machine::Replicated;
use std::io::{self, BufReader, Read};
use std::path::Path;
use std::{fmt, fs::File};

const MAGIC: u64 = u64::from_le_bytes(*b"qrbackup");
const VERSION: u64 = 1;
const STALE: u64 = 1;
const STRICT: u64 = 2;

#[derive(PartialEq, Debug)]
pub(crate) struct Backup {
    pub(crate) unix_time: u64,
    pub(crate) server: u64,
    pub(crate) is_stale: bool,
    pub(crate) generation: Generation,
    pub(crate) state: State,
}

#[derive(Debug, thiserror::Error)]
enum Problem {
    #[error("cannot read the file")]
    Io(#[from] io::Error),
    #[error("the file is not a backup of quorated, or its beginning is damaged")]
    Foreign,
    #[error("expected format version {VERSION}, got {0}: the backup is damaged, or needs a newer release")]
    Version(u64),
    #[error("the backup is truncated or damaged: it ends unexpectedly after {0} bytes")]
    Truncated(u64),
    #[error("the backup is damaged: its checksum is wrong")]
    Checksum,
    #[error("the backup is intact, but this release cannot read its state; use the release that took it")]
    Unknown,
}

impl Backup {
    /// The bytes of the file, in pieces that are encoded on demand.
    pub(crate) fn encode(&self) -> impl Iterator<Item = Vec<u8>> + use<> {
        let Snapshot { upto, chunks } = self.state.to_snapshot();
        let stale = if self.is_stale { STALE } else { 0 };
        let strict = if self.generation >= Generation::Strict { STRICT } else { 0 };
        let header =
            [MAGIC, VERSION, self.unix_time, self.server, stale | strict, upto.0, chunks.len() as u64];
        let header_bytes = header.map(u64::to_le_bytes).concat();
        let mut pieces = std::iter::once(header_bytes).chain(chunks.into_iter().map(encode_chunk));

        // The last piece is the hash of all others. Taking the hasher ends the iteration.
        let mut hasher = Some(blake3::Hasher::new());
        std::iter::from_fn(move || match pieces.next() {
            Some(piece) => {
                hasher.as_mut()?.update(&piece);
                Some(piece)
            }
            None => Some(hasher.take()?.finalize().as_bytes().to_vec()),
        })
    }

    /// A phrase by which an operator recognises the backup.
    pub(crate) fn headline(&self) -> String {
        let date = self.date().map_or_else(|| "an unknown date".to_owned(), |date| date.to_string());
        format!(
            "the backup of {date}, at zxid {:#x}, with {} znodes and {} Consul keys",
            self.state.zxid().0,
            self.state.tree().node_count(),
            self.state.catalog().entries("").count()
        )
    }

    fn date(&self) -> Option<der::DateTime> {
        der::DateTime::from_unix_duration(std::time::Duration::from_secs(self.unix_time)).ok()
    }

    /// Reads and verifies a whole file.
    pub(crate) fn read(path: &Path) -> Result<Backup> {
        let context = || path.display().to_string();
        let file = File::open(path).map_err(Problem::Io).with_context(context)?;
        Backup::from_file(file).with_context(context)
    }

    /// Like [`Backup::read`], from the current position of an open file.
    pub(crate) fn from_file(file: File) -> Result<Backup> {
        Ok(Backup::decode(BufReader::new(file))?)
    }

    /// Parses the layout above. Each chunk is decoded at once, so that the data is never in memory in both forms. A chunk
    /// that does not decode is reported only after the hash, which tells damage from an unknown format.
    fn decode(source: impl Read) -> Result<Backup, Problem> {
        let mut input = Input { source, hasher: blake3::Hasher::new() };
        match (input.number()?, input.number()?) {
            (MAGIC, VERSION) => {}
            (MAGIC, version) => return Err(Problem::Version(version)),
            _ => return Err(Problem::Foreign),
        }

        let unix_time = input.number()?;
        let server = input.number()?;
        let flags = input.number()?;
        let upto = Slot(input.number()?);
        let chunk_count = input.number()?;

        let mut chunks: Vec<Chunk> = Vec::new();
        for _ in 0..chunk_count {
            let length = input.number()?;
            if let Some(chunk) = quorate_wire::decode(&input.bytes(length)?) {
                chunks.push(chunk);
            }
        }

        let computed_hash = input.hasher.finalize();
        let stored_hash = input.bytes(32)?;
        if computed_hash != *stored_hash || !input.is_at_end()? {
            return Err(Problem::Checksum);
        }

        if chunks.len() as u64 != chunk_count {
            return Err(Problem::Unknown);
        }
        let state = State::from_snapshot(&Snapshot { upto, chunks }).ok_or(Problem::Unknown)?;

        let generation = if flags & STRICT != 0 {
            Generation::Strict
        } else if state.is_new_cluster() {
            Generation::Format2
        } else {
            Generation::First
        };
        Ok(Backup { unix_time, server, is_stale: flags & STALE != 0, generation, state })
    }
}

/// A chunk with its length in front.
fn encode_chunk(chunk: Chunk) -> Vec<u8> {
    let mut bytes = vec![0; 8];
    quorate_wire::encode(&chunk, &mut bytes);

    let length = bytes.len() as u64 - 8;
    bytes[..8].copy_from_slice(&length.to_le_bytes());
    bytes
}

/// A reader that hashes what it reads.
struct Input<R> {
    source: R,
    hasher: blake3::Hasher,
}

impl<R: Read> Input<R> {
    /// The length is untrusted, so it reserves no memory.
    fn bytes(&mut self, length: u64) -> Result<Vec<u8>, Problem> {
        let mut bytes = Vec::new();
        self.source.by_ref().take(length).read_to_end(&mut bytes)?;
        self.hasher.update(&bytes);
        if bytes.len() as u64 == length { Ok(bytes) } else { Err(Problem::Truncated(self.hasher.count())) }
    }

    fn is_at_end(&mut self) -> io::Result<bool> {
        Ok(self.source.read(&mut [0])? == 0)
    }

    fn number(&mut self) -> Result<u64, Problem> {
        Ok(u64::from_le_bytes(self.bytes(8)?.try_into().expect("8 bytes were read")))
    }
}

/// The output of `quorated snapshot inspect`.
impl fmt::Display for Backup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let tree = self.state.tree();
        let catalog = self.state.catalog();
        if let Some(time) = self.date() {
            writeln!(f, "taken: {time}")?;
        }

        writeln!(f, "server: {}\nstale: {}\nzxid: {:#x}", self.server, self.is_stale, self.state.zxid().0)?;
        let counts = [
            ("nodes", tree.node_count()),
            ("ephemeral nodes", tree.ephemeral_count()),
            ("sessions", tree.session_count()),
            ("Consul keys", catalog.entries("").count()),
            ("Consul instances", catalog.query(&Query::Services).instances.len()),
            ("Consul sessions", catalog.query(&Query::Sessions).sessions.len()),
        ];
        for (name, count) in counts {
            writeln!(f, "{name}: {count}")?;
        }
        Ok(())
    }
}
