//! Reads and verifies a directory. Nothing here changes it.

use super::directory::Directory;
use super::format::{HEADER, Header, LOG, NEW_LOG, SEAL, unreadable};
use super::layout::Layout;
use crate::error::{Error, ErrorKind};
use crate::identity::Identity;
use quorate_machine::Machine;
use quorate_wire::log::{BATCH_HEADER, Batch, ReadError, Reader, decode};
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;

/// An identity has at most this size, because it fits into a handshake.
const MAX_IDENTITY_BYTES: u64 = 64 << 10;

/// The identity in a directory, without reading the state behind it; `None` if no machine has run there, or it is
/// damaged. No checksum is verified, so the result is only good for a later [`read`], which compares it.
pub(crate) fn stored_identity(directory: &Path) -> Option<Identity> {
    fs::metadata(directory.join(SEAL)).ok()?;
    let mut file = File::open(directory.join(LOG)).ok()?;
    file.seek(SeekFrom::Start((HEADER + BATCH_HEADER) as u64)).ok()?;

    let mut bytes = Vec::new();
    file.take(MAX_IDENTITY_BYTES).read_to_end(&mut bytes).ok()?;
    let (record, _) = postcard::take_from_bytes::<&[u8]>(&bytes).ok()?;
    postcard::from_bytes(record).ok()
}

pub(crate) fn log_size(directory: &Path) -> Option<u64> {
    fs::metadata(directory.join(LOG)).ok().map(|metadata| metadata.len())
}

/// The state of a directory on which no node is running.
pub(crate) fn inspect<M: Machine>(
    path: &Path,
    identity: &Identity,
    layout: Layout<M>,
) -> Result<M::Durable, Error> {
    match read(&Directory::lock(path)?, identity, layout)? {
        Some((_, durable)) => Ok(durable),
        None => Err(Error::in_file(ErrorKind::Invalid, path, "the directory is empty")),
    }
}

/// The header of the log, and the fold of its records; `None` if no machine has run on the directory.
pub(super) fn read<M: Machine>(
    directory: &Directory,
    identity: &Identity,
    layout: Layout<M>,
) -> Result<Option<(Header, M::Durable)>, Error> {
    let lost = |name, what| Error::in_file(ErrorKind::Damaged, &directory.path.join(name), what);
    let seal = open(directory, SEAL)?.map(|(seal, _)| seal);
    let Some((header, file)) = open(directory, LOG)? else {
        if seal.is_some() {
            return Err(lost(LOG, "the file is missing"));
        }
        return check_empty(directory).map(|()| None);
    };

    let sealed = match seal {
        Some(seal) if seal.directory != header.directory || seal.generation > header.generation => {
            return Err(lost(LOG, "the file is older than the seal, or comes from another directory"));
        }
        Some(seal) if seal.generation == header.generation => seal.sealed,
        // A crash came between a checkpoint and its seal.
        _ => header.sealed,
    };

    let path = directory.path.join(LOG);
    let failed = |error| unreadable(&path, error);
    let mut reader = Reader::new(file, header.salt, 1).map_err(failed)?;
    let Some(checkpoint) = reader.next_batch().map_err(failed)? else {
        return Err(failed(ReadError::damaged(
            HEADER as u64,
            "the checkpoint is incomplete or fails its checksum",
        )));
    };

    let mut durable = read_checkpoint(&path, checkpoint, identity, layout)?;
    while let Some(batch) = reader.next_batch().map_err(failed)? {
        let fold = |offset, record| {
            M::persist(&mut durable, &(layout.decode_write)((offset, record))?);
            Ok(())
        };
        batch.for_each_encoded(fold).map_err(failed)?;
    }
    let end = reader.finish(sealed).map_err(failed)?;

    if seal.is_none() {
        // Only the very first start can crash before there is a seal.
        let is_unused = header.generation == 1 && end.next_batch == 2 && end.torn == 0;
        return if is_unused { Ok(None) } else { Err(lost(SEAL, "the file is missing")) };
    }
    if end.torn > 0 {
        tracing::warn!(file = %path.display(), offset = end.offset, "cutting a batch that a crash has torn");
    }
    Ok(Some((header, durable)))
}

fn open(directory: &Directory, name: &'static str) -> Result<Option<(Header, File)>, Error> {
    let path = directory.path.join(name);
    match File::open(&path) {
        Ok(file) => Ok(Some((Header::read(&path, &file)?, file))),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(directory.failed("open", name)(error)),
    }
}

/// Checks the identity before it decodes the state, whose type depends on it.
fn read_checkpoint<M: Machine>(
    path: &Path,
    batch: Batch,
    identity: &Identity,
    layout: Layout<M>,
) -> Result<M::Durable, Error> {
    let failed = |error| unreadable(path, error);
    let mut records = Vec::new();
    let collect = |offset, record| {
        records.push((offset, record));
        Ok(())
    };
    batch.for_each_encoded(collect).map_err(failed)?;
    let [(identity_offset, stored), state, ref further @ ..] = records[..] else {
        return Err(failed(ReadError::UnknownRecord { offset: batch.offset }));
    };

    let stored: Identity = decode(identity_offset, stored).map_err(failed)?;
    let refused = |reason| Error::in_file(ErrorKind::Mismatch, path, reason);
    identity.check_reads(&stored.completed_by(identity)).map_err(refused)?;
    if stored.node != identity.node {
        return Err(refused(format!(
            "it belongs to node {}, but this is node {}",
            stored.node, identity.node
        )));
    }
    (layout.decode_state)(state, further).map_err(failed)
}

fn check_empty(directory: &Directory) -> Result<(), Error> {
    let failed = directory.failed("list", "");
    for entry in fs::read_dir(&directory.path).map_err(&failed)? {
        let name = entry.map_err(&failed)?.file_name().to_string_lossy().into_owned();
        if name != NEW_LOG && name != "lost+found" && !name.starts_with('.') {
            let message = format!("a new directory must be empty, but this one holds {name:?}");
            return Err(Error::in_file(ErrorKind::Mismatch, &directory.path, message));
        }
    }
    Ok(())
}
