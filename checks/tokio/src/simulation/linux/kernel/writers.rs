//! Follows who writes to which folder. A server's folder is the disk of one machine, so a power cut stops all servers that
//! write there. Any other file is on the disk of its last writer. A client never stops, so it keeps what it has written.
//!
//! Hosts that use the same folder are like processes on one machine:
//!
//! * A power cut of the folder's owner also stops the other servers that have written there, and they restart with it.
//!   A server that only reads runs on, even if it opens a file for writing.
//! * A client never stops, so each file that it changes counts as synced, with its name.
//! * Before each change of a file, a host may wait for all others, even for one that is about to start. So one
//!   deviation finds a race for a lock file. No host is interrupted between two reads or lookups of paths.
//! * `File::lock`, `flock` and the locks of `fcntl` exclude other hosts, and wait in simulated time. A crash releases
//!   them. `fcntl` never reports a deadlock, so the waiting client never finishes.
//! * `SQLite` lists its locks by inode, in a static that all hosts share. So a call of `fcntl` from C code that holds a
//!   mutex locks for all hosts together. After a crash, a file that the host has locked with `fcntl` has a new inode,
//!   unless another host has it open for writing.

use super::Kernel;
use super::disks::temporary_name;
use super::host::Death;
use crate::simulation::run::{Fault, HostId, Millis, WrittenFile};
use std::path::Path;

impl Kernel {
    /// The running host is about to create, change or remove what is at this located path.
    pub(super) fn record_writer(&mut self, path: &Path) {
        let Some(writer) = self.current else { return };
        self.written.insert((path.to_owned(), writer));

        match self.server_with(path) {
            None => self.on_disks(|disks| disks.record_writer(path, writer)),
            Some(owner) if owner == writer => {}
            Some(_) if self.hosts[writer].is_client() => drop(self.disks.spared.insert(path.to_owned())),
            Some(owner) => drop(self.hosts[owner].sharers.insert(writer)),
        }
    }

    /// The server whose folder contains a located path.
    fn server_with(&self, path: &Path) -> Option<HostId> {
        self.disks.owner_of(path).filter(|owner| !self.hosts[*owner].is_client())
    }

    /// Dooms the other servers that have written to the folder of `owner`, which loses power.
    pub(super) fn doom_sharers(&mut self, owner: HostId, downtime: Option<Millis>) {
        for sharer in self.hosts[owner].sharers.clone() {
            if self.hosts[sharer].is_up() {
                self.doom(sharer, Death::PowerCutOf(owner), downtime);
                self.lose_unsent_packets(sharer);
                // The owner is buried first, and must not take the files of this host for open.
                self.disks.release_locks(sharer);
            }
        }
    }

    pub(super) fn list_written_files(&mut self) {
        if self.settings.budget(Fault::PowerCut) == 0 && self.journal.run.outages.is_empty() {
            return;
        }
        for (path, writer) in std::mem::take(&mut self.written) {
            let owner = self.disks.owner_of(&path).map(|owner| &self.hosts[owner]);
            let machine = &self.hosts[self.server_with(&path).unwrap_or(writer)];
            let writer = &self.hosts[writer];
            let place = match owner {
                Some(owner) => {
                    format!(
                        "{} in the folder of {}",
                        self.disks.name_of(&path).unwrap_or_default(),
                        owner.name
                    )
                }
                None => temporary_name(&path),
            };

            let exposed_to = (!writer.is_client()).then(|| machine.name.clone());
            self.journal.run.written_files.insert(WrittenFile {
                writer: writer.name.clone(),
                place,
                exposed_to,
            });
        }
    }
}
