//! Releases the locks on the files of a crashed host, which its stopped threads never close.

use super::{Disks, Inode, path_of};
use crate::simulation::run::{HostId, Names};
use std::fs::{self, File};
use std::io;
use std::os::fd::RawFd;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

impl Disks {
    pub(in super::super) fn release_flocks(&mut self, host: HostId) {
        for (_, (_, file)) in self.locks.extract_if(.., |_, (owner, _)| *owner == Some(host)) {
            let _ = file.unlock();
        }
    }

    /// The host locks a range of this file with `fcntl`.
    pub(in super::super) fn record_range_lock(&mut self, host: HostId, fd: RawFd) {
        if let Ok(file) = fs::metadata(path_of(fd)) {
            self.range_locks.insert((host, file.ino()));
        }
    }

    /// Such locks belong to a whole process, so libraries such as SQLite list their own in a static, by inode. That
    /// list survives a simulated crash. A new inode is on no list, and has no lock.
    pub(in super::super) fn release_range_locks(&mut self, host: HostId) -> io::Result<()> {
        let locked = Vec::from_iter(self.range_locks.extract_if(.., |(owner, _)| *owner == host));
        for (_, inode) in locked {
            let files = self.survivors(host, Names::Kept)?.into_iter().filter(|file| file.inode == inode);
            self.replace_inode(inode, &Vec::from_iter(files.map(|file| file.path)))?;
        }
        Ok(())
    }

    /// Replaces a file that has these `names` by a copy, which is as synced as the original.
    fn replace_inode(&mut self, old: Inode, names: &[PathBuf]) -> io::Result<()> {
        let Some((first, others)) = names.split_first() else { return Ok(()) };
        let Some(mut node) = self.nodes.remove(&old) else { return Ok(()) };

        for name in names {
            fs::remove_file(name)?;
        }
        fs::copy(node.path(), first)?;
        for name in others {
            fs::hard_link(first, name)?;
        }

        self.stamps.copy(&node.path(), first);
        node.handle = File::open(first)?;
        let new = node.handle.metadata()?.ino();
        self.nodes.insert(new, node);

        let entries = self.nodes.values_mut().flat_map(|node| node.synced_entries.values_mut());
        let moved = self.moves.iter_mut().map(|moved| &mut moved.inode);
        for inode in entries.chain(moved).filter(|inode| **inode == old) {
            *inode = new;
        }
        Ok(())
    }
}
