//! The file of an export: format version 1. Every later release must read it. Every function blocks.
//!
//! The bytes `qrexport` and the version (four bytes, little-endian) are followed by [batches](quorate_wire::log) with the salt
//! 0, which are numbered from 1 and have one record each. The first is the [`Manifest`], and the others are the chunks.

use super::format::unreadable;
use crate::error::{Error, ErrorKind};
use quorate_machine::Plain;
use quorate_wire::log::{BatchBuffer, ReadError, Reader, field};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{self, Path};

const MAGIC: &[u8] = b"qrexport";
const VERSION: u32 = 1;
const SALT: u64 = 0;

#[derive(Serialize, Deserialize)]
pub(crate) struct Manifest {
    /// A random number, which tells this export from every other.
    pub(crate) id: u64,
    pub(crate) cluster: String,
    /// The application's version of its types.
    pub(crate) version: u32,
    /// The state is that after the entries before this index.
    pub(crate) index: u64,
    pub(crate) chunks: u32,
}

/// The file gets its name only once it is complete and durable.
pub(crate) fn write<K: Plain>(
    path: &Path,
    manifest: &Manifest,
    chunk: impl Fn(u32) -> K,
) -> Result<(), Error> {
    let failed = |error: io::Error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            Error::in_file(ErrorKind::Invalid, path, "the file exists, and an export replaces none")
        }
        _ => Error::in_file(ErrorKind::Io, path, format_args!("cannot write: {error}")),
    };
    if path.symlink_metadata().is_ok() {
        return Err(failed(io::ErrorKind::AlreadyExists.into()));
    }
    let path = path::absolute(path).map_err(failed)?;
    let temporary = path.with_added_extension(format!("{:016x}.tmp", manifest.id));

    let write_all = || {
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(&temporary)?;
        file.write_all(&[MAGIC, &VERSION.to_le_bytes()].concat())?;
        file.write_all(BatchBuffer::of(manifest).finish(SALT, 1))?;
        for at in 0..manifest.chunks {
            file.write_all(BatchBuffer::of(&chunk(at)).finish(SALT, u64::from(at) + 2))?;
        }
        file.sync_all()?;

        // An export that cannot be read must fail now, and not when it is needed.
        let verified = ExportFile::open(&temporary).and_then(|file| file.for_each_chunk(drop::<K>));
        verified.map_err(io::Error::other)?;
        rename_without_replacing(&temporary, &path)?;
        File::open(path.parent().unwrap_or(&path))?.sync_all()
    };
    write_all().map_err(|error| {
        let _ = fs::remove_file(&temporary);
        failed(error)
    })
}

/// Another export may have taken the name meanwhile. A link fails then, where a rename would replace that file.
fn rename_without_replacing(from: &Path, to: &Path) -> io::Result<()> {
    match fs::hard_link(from, to) {
        Ok(()) => fs::remove_file(from),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Err(error),
        // The file system has no links, so an empty file reserves the name.
        Err(_) => File::create_new(to).and_then(|_| fs::rename(from, to)),
    }
}

/// An export of which only the manifest has been read.
pub(crate) struct ExportFile<'a> {
    pub(crate) manifest: Manifest,
    pub(crate) path: &'a Path,
    reader: Reader<File>,
}

impl ExportFile<'_> {
    pub(crate) fn open(path: &Path) -> Result<ExportFile<'_>, Error> {
        let failed = |error| unreadable(path, error);
        let file = File::open(path).map_err(|error| failed(error.into()))?;
        let mut preamble = Vec::new();
        (&file).take(12).read_to_end(&mut preamble).map_err(|error| failed(error.into()))?;
        if preamble.len() < 12 || !preamble.starts_with(MAGIC) {
            return Err(Error::in_file(ErrorKind::Invalid, path, "the file is not an export"));
        }

        let version = u32::from_le_bytes(field(&preamble, MAGIC.len()));
        if version != VERSION {
            let message =
                format!("the export has format version {version}, but this release reads only {VERSION}");
            return Err(Error::in_file(ErrorKind::Mismatch, path, message));
        }

        let mut reader = Reader::new(file, SALT, 1).map_err(failed)?;
        let Some(manifest) = next_record(&mut reader).map_err(failed)? else {
            return Err(failed(ReadError::damaged(12, "its manifest is incomplete or fails its checksum")));
        };
        Ok(ExportFile { manifest, path, reader })
    }

    pub(crate) fn for_each_chunk<K: Plain>(self, mut visit: impl FnMut(K)) -> Result<(), Error> {
        let ExportFile { manifest, path, mut reader } = self;
        let failed = |error| unreadable(path, error);
        for _ in 0..manifest.chunks {
            let Some(chunk) = next_record(&mut reader).map_err(failed)? else { break };
            visit(chunk);
        }
        reader.finish(u64::from(manifest.chunks) + 2).map_err(failed)?;
        Ok(())
    }
}

/// The record of the next batch; `None` if that is missing or damaged.
fn next_record<T: DeserializeOwned>(reader: &mut Reader<File>) -> Result<Option<T>, ReadError> {
    let Some(batch) = reader.next_batch()? else { return Ok(None) };
    let mut record = None;
    batch.for_each(|_, decoded| {
        record = Some(decoded);
        Ok(())
    })?;
    record.map(Some).ok_or(ReadError::UnknownRecord { offset: batch.offset })
}
