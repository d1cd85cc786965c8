//! Knows which host holds a lock on a file, and releases those of a crashed host, whose stopped threads close nothing.

use super::{Disks, Inode, path_of};
use crate::simulation::run::{HostId, Names};
use std::collections::btree_map::Entry;
use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

fn inode_of(fd: RawFd) -> Option<Inode> {
    fs::metadata(path_of(fd)).ok().map(|file| file.ino())
}

impl Disks {
    pub(in super::super) fn release_locks(&mut self, host: HostId) {
        for (_, (_, release)) in self.locks.extract_if(.., |_, (owner, _)| *owner == Some(host)) {
            release();
        }
        self.process_locks.retain(|(_, owner), _| *owner != Some(host));
        for owner in self.open.values_mut() {
            owner.take_if(|owner| *owner == host);
        }
    }

    pub(in super::super) fn file_of_process(&mut self, host: Option<HostId>, fd: RawFd) -> Option<RawFd> {
        let file = match self.process_locks.entry((inode_of(fd)?, host)) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(File::options().read(true).write(true).open(path_of(fd)).ok()?),
        };
        Some(file.as_raw_fd())
    }

    pub(in super::super) fn locking_host(
        &self,
        fd: RawFd,
        is_wanted: impl Fn(RawFd) -> bool,
    ) -> Option<HostId> {
        let inode = inode_of(fd)?;
        let mut files = self.process_locks.iter().filter(|((other, _), _)| *other == inode);
        files.find(|(_, file)| is_wanted(file.as_raw_fd())).and_then(|((_, host), _)| *host)
    }

    /// As on Linux, a process that closes any descriptor of a file loses all its locks of `F_SETLK` there.
    pub(in super::super) fn release_locks_of_process(&mut self, host: Option<HostId>, fd: RawFd) {
        if !self.process_locks.is_empty()
            && let Some(inode) = inode_of(fd)
        {
            self.process_locks.remove(&(inode, host));
        }
    }

    /// The host locks a range of this file with `fcntl`.
    pub(in super::super) fn record_range_lock(&mut self, host: HostId, fd: RawFd) {
        self.range_locks.extend(inode_of(fd).map(|inode| (host, inode)));
    }

    /// Such locks belong to a whole process, so libraries such as SQLite list their own in a static, by inode. That
    /// list survives a simulated crash. A new inode is on no list, and has no lock. But a host that shares the file
    /// would be left with the old one.
    pub(in super::super) fn release_range_locks(&mut self, host: HostId) -> io::Result<()> {
        let locked = Vec::from_iter(self.range_locks.extract_if(.., |(owner, _)| *owner == host));
        for (_, inode) in locked {
            if self.is_shared(inode) {
                continue;
            }
            let files = self.survivors(host, Names::Kept)?.into_iter().filter(|file| file.inode == inode);
            self.replace_inode(inode, &Vec::from_iter(files.map(|file| file.path)))?;
        }
        Ok(())
    }

    /// Whether a living host has the file open for writing, and so could lock it.
    fn is_shared(&self, inode: Inode) -> bool {
        self.open.iter().any(|(fd, host)| host.is_some() && inode_of(*fd) == Some(inode))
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
