//! Switches threads between two uses of a file, where another thread of the host can tell.
//!
//! A read or a seek is a place to switch if the thread has already used that file in its turn. Whether that matters is
//! known only later in the run: when another thread changes the file, or moves the same position. The search gets only
//! the switches that have mattered, so threads with files of their own cost no runs.
//!
//! Likewise, a host may step aside before a change for another that is about to start, or to poll a task. That matters
//! if another host then uses the same folder, at the same time.

use super::Kernel;
use super::deviations::Moment;
use super::net::Errno;
use super::threads::ThreadId;
use crate::simulation::run::{Deviation, HostId, Millis, Position};
use std::collections::BTreeSet;
use std::os::fd::RawFd;
use std::path::{Path, PathBuf};

/// What a call does with an open file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    /// It reads at an offset of its own.
    ReadAt,
    /// It reads at the file's position, and so moves that.
    Read,
    Seek,
    Change,
}

#[derive(Default)]
pub(super) struct Sharing {
    /// The files that the running thread has used in its turn.
    pub(super) used: BTreeSet<PathBuf>,
    /// The files whose position may be shared by several descriptors.
    duplicated: BTreeSet<PathBuf>,
    /// The offered switches that no other thread has noticed yet.
    unnoticed: Vec<Switch>,
    /// Those that no other host has noticed yet.
    unnoticed_by_hosts: Vec<HostSwitch>,
}

struct HostSwitch {
    at: Position,
    host: Option<HostId>,
    time: Millis,
    folders: Vec<PathBuf>,
}

struct Switch {
    at: Position,
    host: HostId,
    thread: ThreadId,
    path: PathBuf,
    /// The descriptor whose position the call uses, for as long as it is open.
    positioned: Option<RawFd>,
}

impl Sharing {
    pub(super) fn close(&mut self, fd: RawFd) {
        for switch in &mut self.unnoticed {
            switch
                .positioned
                .take_if(|positioned| *positioned == fd && !self.duplicated.contains(&switch.path));
        }
    }

    pub(super) fn unnoticed_positions(&self) -> BTreeSet<Position> {
        let of_hosts = self.unnoticed_by_hosts.iter().map(|switch| switch.at);
        self.unnoticed.iter().map(|switch| switch.at).chain(of_hosts).collect()
    }
}

impl Kernel {
    /// The host of a living caller, if it has started a second thread.
    fn threaded_host(&self) -> Option<HostId> {
        let host = self.threads.current().host.filter(|_| self.alive().is_ok())?;
        (self.hosts[host].process.threads_started > 1).then_some(host)
    }

    pub(crate) fn duplicate_file(&mut self, fd: RawFd) {
        self.sharing.duplicated.extend(Kernel::path_of_open_file(fd).ok());
    }

    /// The place before a change of the located `paths`. Returns a deviation that makes the change fail.
    pub(super) fn change_point(
        &mut self,
        moment: Moment,
        when: &str,
        paths: &[PathBuf],
    ) -> Result<Option<Deviation>, Errno> {
        let known = self.journal.run.offers.len();
        let fault = self.file_point(moment, when)?;

        let mut offers = self.journal.run.offers[known..].iter().map(|offer| offer.choice);
        if let Some(switch) = offers.find(|choice| choice.deviation == Deviation::Yield)
            && !self.may_yield()
        {
            let folders = paths.iter().filter_map(|path| self.disks.folder_of(path)).cloned().collect();
            let switch = HostSwitch { at: switch.at, host: self.current, time: self.now, folders };
            self.sharing.unnoticed_by_hosts.push(switch);
        }
        Ok(fault)
    }

    /// Notices the switches of other hosts that a use of `path` makes matter. An allocator may call this.
    pub(crate) fn use_folder(&mut self, path: &Path) {
        let switches = &mut self.sharing.unnoticed_by_hosts;
        let is_rival = |switch: &HostSwitch| self.current.is_some() && switch.host != self.current;
        let first_of_now = switches.partition_point(|switch| switch.time < self.now);
        let notices = |switch: &mut HostSwitch| {
            is_rival(switch) && switch.folders.iter().any(|folder| path.starts_with(folder))
        };
        switches.extract_if(first_of_now.., notices).for_each(drop);
    }

    /// Precedes a read or a seek. Fails with `WAIT` if the thread must step aside first, or with the error of a fault.
    pub(crate) fn before_read(&mut self, fd: RawFd, access: Access) -> Result<(), Errno> {
        let may_fail = access != Access::Seek && self.may_fail_reads();
        if self.threaded_host().is_none() && !may_fail && self.sharing.unnoticed_by_hosts.is_empty() {
            return Ok(());
        }

        let Ok(path) = Kernel::path_of_open_file(fd) else { return Ok(()) };
        self.use_folder(&path);
        if may_fail {
            self.admit_read("reads", &path)?;
        }
        self.switch_before_read(fd, path, access)
    }

    fn switch_before_read(&mut self, fd: RawFd, path: PathBuf, access: Access) -> Result<(), Errno> {
        let Some(host) = self.threaded_host() else { return Ok(()) };
        let Some(name) = self.disks.name_of(&path) else { return Ok(()) };
        if !self.use_file(fd, &path, access) {
            self.log_file_call(if access == Access::Seek { "seeks in" } else { "reads" }, || name);
            return Ok(());
        }

        let offers = self.journal.run.offers.len();
        let when = format!("before it {} {name}", if access == Access::Seek { "seeks in" } else { "reads" });
        let possible = |kernel: &mut Kernel| Vec::from_iter(kernel.may_yield().then_some(Deviation::Yield));
        match self.call_point(&when, possible) {
            Some(Deviation::Yield) => return Err(self.step_aside()),
            Some(_) => return Err(self.diverge()),
            None => {}
        }

        if let Some(offer) = self.journal.run.offers.get(offers) {
            let at = offer.choice.at;
            let positioned = (access != Access::ReadAt).then_some(fd);
            self.sharing.unnoticed.push(Switch { at, host, thread: self.threads.running, path, positioned });
        }
        Ok(())
    }

    /// Notices the switches that this use makes matter. Returns whether the thread has used the file before in its turn.
    pub(super) fn use_file(&mut self, fd: RawFd, path: &Path, access: Access) -> bool {
        let Some(host) = self.threaded_host() else { return false };
        let is_duplicated = self.sharing.duplicated.contains(path);
        let notices = |switch: &Switch| {
            let shares_position = switch.positioned.is_some_and(|other| other == fd || is_duplicated);
            let conflicts = access == Access::Change || access != Access::ReadAt && shares_position;
            conflicts && switch.host == host && switch.thread != self.threads.running && switch.path == path
        };

        self.sharing.unnoticed.retain(|switch| !notices(switch));
        !self.sharing.used.insert(path.to_owned())
    }
}
