//! Creates a data directory that begins with a snapshot.
//!
//! The manifest comes last. Recovery refuses data without one, so an interrupted attempt never passes for a complete or an empty one.

use super::disk::Disk;
use super::error::{Problem, StorageError};
use super::format::{BatchBuffer, Header, Kind, Name, Owner};
use super::{Identity, Storage, recover, write_manifest};
use quorate_core::node::Seed;
use std::path::Path;

impl Storage {
    /// Writes a new data directory that holds the seed's state.
    ///
    /// # Errors
    /// A directory that is locked or not new is left as it was. After a failed write, the new files are removed if possible.
    pub(crate) fn seed(dir: &Path, identity: &Identity, seed: &Seed) -> Result<(), StorageError> {
        Storage::seed_on(Disk::lock(dir)?, identity, seed)
    }

    /// Like [`Storage::seed`], on a directory that is already locked.
    pub(super) fn seed_on(mut disk: Disk, identity: &Identity, seed: &Seed) -> Result<(), StorageError> {
        if let Some(name) = own_files(&disk)?.first() {
            return Err(disk.error(name, Problem::NotEmpty));
        }
        // This refuses the files of other programs.
        recover::read(&disk, identity, None)?;

        let result = write(&mut disk, identity, seed);
        if result.is_err() {
            let _ = remove_own_files(&mut disk);
        }
        result
    }
}

fn remove_own_files(disk: &mut Disk) -> Result<(), StorageError> {
    for name in own_files(disk)? {
        disk.remove(name)?;
    }
    Ok(())
}

fn own_files(disk: &Disk) -> Result<Vec<Name>, StorageError> {
    Ok(disk.list()?.iter().filter_map(|name| Name::parse(name)).collect())
}

/// Writes the snapshot, a segment with its checkpoint, and the manifest.
fn write(disk: &mut Disk, identity: &Identity, seed: &Seed) -> Result<(), StorageError> {
    let Identity { cluster, node, .. } = *identity;
    let owner = Owner { cluster, node, configuration: 0, directory: disk.random()? };
    // Epoch 0 would mean that the log has none. Snapshots and segments are numbered from 1.
    let epoch = disk.random()?.max(1);
    let (chunks, checkpoint) = seed.records(epoch);

    let mut snapshot = disk.create(Header::new(owner, Kind::Snapshot, 1, disk.random()?))?;
    for chunk in &chunks {
        disk.append(&mut snapshot, &mut BatchBuffer::of(chunk))?;
    }
    disk.publish(&mut snapshot)?;

    let header = Header { base: 1, snapshot: 1, ..Header::new(owner, Kind::Segment, 1, disk.random()?) };
    let segment = disk.create_with(header, &mut BatchBuffer::of(&checkpoint))?;
    write_manifest(disk, identity, owner, 1, segment.next_batch())
}
