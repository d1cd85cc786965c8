//! The names and bytes of the files: format version 1. Every later release must read it.
//!
//! A file is a header followed by batches. Integers are little-endian, and checksums are CRC-32 (IEEE).
//!
//! | offset | bytes | file header |
//! |--:|--:|---|
//! | 0 | 8 | `quorated` |
//! | 8 | 4 | the format version |
//! | 12 | 4 | the checksum of the bytes before. These 16 bytes keep their layout in every version |
//! | 16 | 2 | the kind: 1 manifest, 2 segment, 3 snapshot |
//! | 18 | 2 | the node id |
//! | 20 | 16 | the cluster id |
//! | 36 | 8 | the configuration number |
//! | 44 | 8 | the directory id |
//! | 52 | 8 | the number in the file's name; 0 for the manifest |
//! | 60 | 8 | the salt |
//! | 68 | 8 | the number of the first batch |
//! | 76 | 8 | for a segment, the first segment to replay; else 0 |
//! | 84 | 8 | for a segment, the snapshot to load before that; else 0 |
//! | 92 | 4 | the checksum of the bytes from offset 16 |
//!
//! [`quorate_wire::log`] gives the bytes of a batch. The last batch of a segment may be followed by a [`mark`], and by zeros.

use super::error::Problem;
use quorate_machine::NodeId;
use quorate_wire::log::field;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::ops::Range;

pub(super) use quorate_wire::log::{BATCH_HEADER, BatchBuffer, mark};

const MAGIC: [u8; 8] = *b"quorated";
pub(super) const VERSION: u32 = 1;
pub(super) const FILE_HEADER: usize = 96;

/// The leading bytes of a cluster id that always come from the configuration. The others may be drawn at
/// random, or come from a restore or an import.
pub(crate) const CONFIGURED_ID_BYTES: usize = 8;

/// Begins the name of a file with the bytes that recovery has cut from the log.
pub(super) const CUT_PREFIX: &str = "cut-batch-";
/// A file without contents, which is deleted when the disk is full.
pub(super) const RESERVE: &str = ".reserve";
/// Begins the name of a subdirectory with files that were replaced.
pub(super) const ASIDE_PREFIX: &str = "aside-";

/// The bytes of a file header that every version has.
const PREAMBLE: usize = 16;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Kind {
    Manifest = 1,
    Segment = 2,
    Snapshot = 3,
}

impl Kind {
    const ALL: [Kind; 3] = [Kind::Manifest, Kind::Segment, Kind::Snapshot];

    fn word(self) -> &'static str {
        match self {
            Kind::Manifest => "manifest",
            Kind::Segment => "segment",
            Kind::Snapshot => "snapshot",
        }
    }
}

/// The name of a file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Name {
    Final(Kind, u64),
    Temporary(Kind),
}

impl Name {
    pub(super) const MANIFEST: Name = Name::Final(Kind::Manifest, 0);

    /// Accepts exactly the texts that `Display` writes, by comparing with each candidate.
    pub(super) fn parse(text: &str) -> Option<Name> {
        let number = text.split_once('-').and_then(|(_, number)| number.parse().ok()).unwrap_or(0);
        let mut names =
            Kind::ALL.into_iter().flat_map(|kind| [Name::Final(kind, number), Name::Temporary(kind)]);
        names.find(|name| name.to_string() == text)
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Name::Final(Kind::Manifest, _) => f.write_str(Kind::Manifest.word()),
            Name::Final(kind, number) => write!(f, "{}-{number:010}", kind.word()),
            Name::Temporary(kind) => write!(f, "{}.tmp", kind.word()),
        }
    }
}

/// The fields that all files of a directory have in common.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Owner {
    pub(super) cluster: [u8; 16],
    pub(super) node: NodeId,
    /// Always 0. Changes of the membership are records of the log.
    pub(super) configuration: u64,
    /// Drawn at random when the directory is created.
    pub(super) directory: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Header {
    pub(super) owner: Owner,
    pub(super) kind: Kind,
    pub(super) number: u64,
    pub(super) salt: u64,
    pub(super) first_batch: u64,
    /// The newest segment up to this one that begins with a checkpoint, or else segment 1.
    pub(super) base: u64,
    /// The snapshot of that checkpoint; 0 if there is none.
    pub(super) snapshot: u64,
}

impl Header {
    pub(super) fn new(owner: Owner, kind: Kind, number: u64, salt: u64) -> Header {
        Header { owner, kind, number, salt, first_batch: 1, base: 0, snapshot: 0 }
    }

    pub(super) fn name(&self) -> Name {
        Name::Final(self.kind, self.number)
    }

    /// The bytes of the header, in the layout that the module's first table gives.
    pub(super) fn encode(&self) -> Vec<u8> {
        let Header { owner, kind, number, salt, first_batch, base, snapshot } = *self;
        let mut bytes = [&MAGIC[..], &VERSION.to_le_bytes()].concat();
        bytes.extend(crc32fast::hash(&bytes).to_le_bytes());

        bytes.extend((kind as u16).to_le_bytes());
        bytes.extend(owner.node.0.to_le_bytes());
        bytes.extend(owner.cluster);
        for field in [owner.configuration, owner.directory, number, salt, first_batch, base, snapshot] {
            bytes.extend(field.to_le_bytes());
        }

        bytes.extend(crc32fast::hash(&bytes[PREAMBLE..]).to_le_bytes());
        bytes
    }

    /// Decodes the first [`FILE_HEADER`] bytes of a file, or all bytes of a shorter one. The
    /// offsets are those of the module's first table.
    pub(super) fn decode(bytes: &[u8]) -> Result<Header, Problem> {
        if !bytes.starts_with(&MAGIC) {
            return Err(Problem::Foreign);
        }

        check_header_part(bytes, 0..PREAMBLE)?;
        let found = u32::from_le_bytes(field(bytes, 8));
        if found != VERSION {
            return Err(Problem::Version { found, known: VERSION });
        }

        check_header_part(bytes, PREAMBLE..FILE_HEADER)?;
        let u16_at = |offset| u16::from_le_bytes(field(bytes, offset));
        let u64_at = |offset| u64::from_le_bytes(field(bytes, offset));

        let kind = Kind::ALL.into_iter().find(|kind| *kind as u16 == u16_at(16)).ok_or(Problem::Foreign)?;
        let number = u64_at(52);
        let base = u64_at(76);
        if kind == Kind::Segment && !(1..=number).contains(&base) {
            return Err(Problem::damaged(0, format!("segment {number} cannot continue segment {base}")));
        }

        let owner = Owner {
            node: NodeId(u16_at(18)),
            cluster: field(bytes, 20),
            configuration: u64_at(36),
            directory: u64_at(44),
        };
        Ok(Header {
            owner,
            kind,
            number,
            salt: u64_at(60),
            first_batch: u64_at(68),
            base,
            snapshot: u64_at(84),
        })
    }
}

/// Checks that this part of a file header exists, and ends in its checksum.
fn check_header_part(bytes: &[u8], part: Range<usize>) -> Result<(), Problem> {
    match bytes.get(part).and_then(|part| part.split_last_chunk()) {
        Some((fields, checksum)) if crc32fast::hash(fields) == u32::from_le_bytes(*checksum) => Ok(()),
        _ => Err(Problem::damaged(0, "its header is incomplete or fails its checksum")),
    }
}

/// The first record of the manifest.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Manifest {
    pub(super) members: Vec<u64>,
    pub(super) voters: u16,
    /// This segment, or a later one, exists. 0 while the directory is being created.
    pub(super) segment: u64,
    /// Every batch of the log before this one was durable.
    pub(super) next_batch: u64,
}

/// A further record of the manifest. Append new variants.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Supplement {
    /// The directory was created for a running cluster, by the server with this id.
    Joined(u64),
}
