//! The changes that a crash must not treat as usual: those through a map, which no call reveals, and those of a
//! client, which lives on.

use super::{Disks, Unsynced};
use crate::simulation::run::{Length, Sectors};
use std::io;
use std::path::Path;

impl Disks {
    /// Must precede each shared map of a file that is open for writing.
    pub(in super::super) fn map(&mut self, path: &Path) -> io::Result<()> {
        let (_, node) = self.track(path)?;
        node.bytes.map(&node.handle)
    }

    /// Must precede the destructors of a crashed host. Their calls have no effect, but their writes to a map would.
    pub(in super::super) fn copy_mapped_files(&mut self) -> io::Result<()> {
        for (inode, node) in self.nodes.iter().filter(|(_, node)| node.bytes.is_mapped()) {
            self.copies.push((*inode, Unsynced::copy_of(&node.handle)?));
        }
        Ok(())
    }

    pub(in super::super) fn restore_mapped_files(&mut self) -> io::Result<()> {
        for (inode, copy) in std::mem::take(&mut self.copies) {
            let node = &self.nodes[&inode];
            if let Some(changes) = copy.changes(&node.handle, self.sector_size)? {
                node.tear(&copy, &changes, Sectors::Before(0), Length::Synced)?;
            }
        }
        Ok(())
    }

    /// Catches up with the changes that no call has announced.
    pub(super) fn prepare_for_cut(&mut self) -> io::Result<()> {
        if self.nodes.values().any(|node| node.bytes.is_mapped()) {
            self.losses.clear();
        }
        self.spared.extend(self.mapped_by_clients.iter().cloned());
        self.save_spared()
    }

    /// Syncs what clients have changed, with the names that lead to it, but no other entry of those directories.
    pub(in super::super) fn save_spared(&mut self) -> io::Result<()> {
        for path in std::mem::take(&mut self.spared) {
            if path.is_file() {
                self.sync(&path, 0..u64::MAX)?;
            }
            for entry in path.ancestors() {
                let Some(parent) = entry.parent().filter(|parent| self.owner_of(parent).is_some()) else {
                    break;
                };
                if parent.is_dir() {
                    self.sync_entry(parent, entry)?;
                }
            }
        }
        Ok(())
    }

    pub(super) fn sync_entry(&mut self, parent: &Path, entry: &Path) -> io::Result<()> {
        let name = entry.file_name().unwrap_or_default();
        if entry.is_file() || entry.is_dir() {
            let inode = self.track(entry)?.0;
            self.track(parent)?.1.synced_entries.insert(name.to_owned(), inode);
        } else {
            self.track(parent)?.1.synced_entries.remove(name);
        }
        Ok(())
    }
}
