//! Writes one generation of the log. Every function blocks.

use super::directory::Directory;
use super::format::{HEADER, Header, LOG, NEW_LOG, NEW_SEAL, SEAL};
use super::layout::Layout;
use crate::error::Error;
use crate::identity::Identity;
use quorate_machine::{Machine, Plain};
use quorate_wire::log::{BATCH_HEADER, BatchBuffer, mark};
use std::any::type_name;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::sync::Arc;

/// The most zeros that are written ahead of the log. A sync of written space is faster, as it updates no metadata.
const PREALLOCATE: u64 = 256 << 10;

/// Linux caches a larger write in larger units, and each later commit would dirty a whole unit.
static ZEROS: [u8; 8 << 10] = [0; _];

/// A batch of this size gains less from preallocation than the zeros cost.
const LARGE_BATCH: usize = 32 << 10;

/// Large data is synced in pieces of this size, since a commit may have to wait for any sync on its file system.
const PIECE: usize = 4 << 20;

pub(super) struct Log {
    pub(super) directory: Arc<Directory>,
    pub(super) header: Header,
    pub(super) checkpoint_end: u64,
    /// The end of the last batch.
    pub(super) end: u64,
    allocated: u64,
    /// The number of fixed settings in the identity that the log holds.
    pub(super) setting_count: usize,
    /// Whether the volume had no space for the last seal.
    pub(super) lacks_seal: bool,
    next_batch: u64,
    file: File,
    name: &'static str,
}

impl Log {
    /// Writes a checkpoint to a temporary file.
    pub(super) fn create<M: Machine>(
        directory: Arc<Directory>,
        header: Header,
        identity: &Identity,
        durable: &M::Durable,
        layout: Layout<M>,
    ) -> Result<Log, Error> {
        let mut checkpoint = BatchBuffer::of(identity);
        (layout.push_state)(durable, &mut checkpoint);
        let header = Header { version: (layout.version)(durable), ..header };

        let file = directory.create(NEW_LOG)?;
        let end = (HEADER + checkpoint.len()) as u64;
        let log = Log {
            directory,
            header,
            checkpoint_end: end,
            end,
            allocated: end,
            setting_count: identity.fixed.len(),
            lacks_seal: false,
            next_batch: 2,
            file,
            name: NEW_LOG,
        };
        log.write_at(0, &header.encode())?;
        log.write_in_pieces(HEADER as u64, checkpoint.finish(header.salt, 1))?;
        Ok(log)
    }

    /// Replaces the previous generation by this one.
    pub(super) fn publish(&mut self) -> Result<(), Error> {
        self.sync()?;
        self.directory.rename(NEW_LOG, LOG)?;
        self.name = LOG;
        self.seal()
    }

    /// One group commit. If it runs out of space, the same batch must be the next to be committed.
    pub(super) fn commit(&mut self, batch: &mut BatchBuffer) -> Result<(), Error> {
        self.write_in_pieces(self.end, batch.finish(self.header.salt, self.next_batch))?;
        self.end += batch.len() as u64;
        self.next_batch += 1;

        if self.end + BATCH_HEADER as u64 > self.allocated && batch.len() < LARGE_BATCH {
            fits(self.preallocate())?;
        }

        self.sync()?;
        fits(self.write_at(self.end, &mark(self.header.salt, self.next_batch)))?;
        Ok(())
    }

    fn preallocate(&mut self) -> Result<(), Error> {
        let zeros = self.end.min(PREALLOCATE);
        for offset in (0..zeros).step_by(ZEROS.len()) {
            self.write_at(self.end + offset, &ZEROS[..ZEROS.len().min((zeros - offset) as usize)])?;
        }
        self.allocated = self.end + zeros;
        Ok(())
    }

    /// Records that every batch so far is durable, if there is space for that. An older seal stays valid.
    pub(super) fn seal(&mut self) -> Result<(), Error> {
        self.lacks_seal = !fits(self.write_seal())?;
        Ok(())
    }

    pub(super) fn write_seal(&self) -> Result<(), Error> {
        self.check_named().map_err(self.directory.failed("find", LOG))?;

        let mut file = self.directory.create(NEW_SEAL)?;
        let seal = Header { sealed: self.next_batch, ..self.header };
        file.write_all(&seal.encode()).map_err(self.directory.failed_to_grow("write", NEW_SEAL))?;
        file.sync_data().map_err(self.directory.failed("sync", NEW_SEAL))?;
        self.directory.rename(NEW_SEAL, SEAL)
    }

    /// A deleted file would still take writes.
    fn check_named(&self) -> io::Result<()> {
        if fs::metadata(self.directory.path.join(LOG))?.ino() != self.file.metadata()?.ino() {
            return Err(io::Error::other("the file was replaced while the node was running"));
        }
        Ok(())
    }

    pub(super) fn sync(&self) -> Result<(), Error> {
        self.file.sync_data().map_err(self.directory.failed("sync", self.name))
    }

    /// Leaves the last piece unsynced.
    fn write_in_pieces(&self, offset: u64, bytes: &[u8]) -> Result<(), Error> {
        for (index, piece) in bytes.chunks(PIECE).enumerate() {
            if index > 0 {
                self.sync()?;
            }
            self.write_at(offset + (index * PIECE) as u64, piece)?;
        }
        Ok(())
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> Result<(), Error> {
        self.file.write_all_at(bytes, offset).map_err(self.directory.failed_to_grow("write", self.name))
    }
}

/// Whether a write had the space that it needs.
pub(super) fn fits(result: Result<(), Error>) -> Result<bool, Error> {
    match result {
        Err(error) if error.is_out_of_space => Ok(false),
        result => result.map(|()| true),
    }
}

/// A value as a disk or a peer would give it back, and its encoded size. Fails unless the encoding can be decoded.
pub(crate) fn round_trip<T: Plain>(value: &T) -> Result<(T, usize), Error> {
    let bytes = postcard::to_vec(value).ok();
    let decoded = bytes.and_then(|bytes| Some((quorate_wire::decode(&bytes)?, bytes.len())));
    decoded.ok_or_else(|| {
        Error::invalid(format_args!(
            "a value of {} cannot be stored: postcard does not support serde's `flatten`, `tag`, `untagged` \
             and `skip_serializing_if`",
            type_name::<T>()
        ))
    })
}
