//! The files outside the servers' folders: those in a temporary folder, or in that of a client.
//!
//! Several servers may keep their stores side by side there, and must lose power one by one. So each file and directory
//! is on the disk of the host that has changed it last. A directory in which several hosts write is on none.

use super::{Disks, Inode};
use crate::simulation::run::{HostId, Names};
use std::io;
use std::ops::Bound::{Included, Unbounded};
use std::path::{Path, PathBuf};

/// How a message names what is at `path`.
pub(in super::super) fn temporary_name(path: &Path) -> String {
    // tempfile draws other names in each run.
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    format!("{} in a temporary folder", if name.starts_with(".tmp") { ".tmp…" } else { &name })
}

impl Disks {
    /// Must precede each change of `path`. What another host has left there is not the writer's to lose.
    pub(in super::super) fn record_writer(&mut self, path: &Path, writer: HostId) -> io::Result<()> {
        let nearest = path.ancestors().find_map(|ancestor| self.writers.get(ancestor).copied());
        if self.writers_within(path).chain(nearest).any(|other| other != writer) {
            self.writers.retain(|written, _| !written.starts_with(path));
            self.sync_with_name(path)?;
        }
        self.writers.insert(path.to_owned(), writer);
        Ok(())
    }

    fn writers_within(&self, path: &Path) -> impl Iterator<Item = HostId> {
        let from_here = self.writers.range::<Path, _>((Included(path), Unbounded));
        from_here.take_while(move |(written, _)| written.starts_with(path)).map(|(_, writer)| *writer)
    }

    /// The outermost paths that are on the disk of `host`. Its own folder is the first.
    pub(super) fn tops(&self, host: HostId) -> Vec<PathBuf> {
        let mut tops = Vec::from_iter(self.folders.get(&host).cloned());
        for path in self.writers.keys() {
            let is_within_top = tops.last().is_some_and(|top| path.starts_with(top));
            if !is_within_top && self.writers_within(path).all(|writer| writer == host) {
                tops.push(path.clone());
            }
        }
        tops
    }

    /// What has the name `top` after a power cut.
    pub(super) fn survivor_at(&mut self, top: &Path, names: Names) -> io::Result<Option<Inode>> {
        let current = if top.is_file() || top.is_dir() { Some(self.track(top)?.0) } else { None };
        let Some(parent) = self.parent_of(top) else { return Ok(current) };

        let name = top.file_name().unwrap_or_default();
        let synced = self.track(parent)?.1.synced_entries.get(name).copied();
        Ok(match names {
            Names::Kept => current,
            Names::Lost => synced,
            Names::OnlyDeletions => synced.filter(|old| current.is_some() || !self.nodes[old].is_deleted()),
        })
    }

    /// Syncs everything at `path`, and its name, but no other entry of its directory.
    pub(super) fn sync_with_name(&mut self, path: &Path) -> io::Result<()> {
        if path.is_file() || path.is_dir() {
            self.sync_tree(path)?;
        }
        if let Some(parent) = self.parent_of(path) {
            self.sync_entry(parent, path)?;
        }
        Ok(())
    }

    /// The directory that has the name of `path`, unless that is a whole folder, or the directory is gone.
    fn parent_of<'a>(&self, path: &'a Path) -> Option<&'a Path> {
        path.parent().filter(|parent| self.folder_of(parent).is_some() && parent.is_dir())
    }
}
