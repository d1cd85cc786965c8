//! A disk with a page cache, whose operations can fail, and which can lose power.
//!
//! A power loss keeps any subset of the unsynced sectors and of the unsynced changes of names. A sector may also be torn into a mix of old
//! and new bytes, and a file that has grown may show stale blocks. A failed sync writes some sectors, and forgets that the others are dirty.

use crate::storage::directory::{Directory, File, Source};
use fastrand::Rng;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Cursor, ErrorKind, Read, Seek, SeekFrom};
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard};

/// The contents of a directory.
pub(super) type Files = BTreeMap<String, Vec<u8>>;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fault {
    /// The process dies in the middle of the operation.
    Crash,
    /// The operation fails, and later ones succeed.
    Error(ErrorKind),
}

/// The syncs that a planted defect leaves out.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Skipped {
    FileSyncs,
    DirectorySyncs,
}

#[derive(Clone)]
pub(super) struct Simulated(Arc<Mutex<State>>);

struct State {
    rng: Rng,
    sector: usize,
    inodes: Vec<Inode>,
    names: BTreeMap<String, usize>,
    durable_names: BTreeMap<String, usize>,
    unsynced_names: Vec<NameChange>,
    /// The files that wait to be removed in the background.
    doomed: Vec<String>,
    /// A fault, after this many successful operations.
    fault: Option<(usize, Fault)>,
    is_dead: bool,
    skipped: Option<Skipped>,
    /// The most dirty bytes that one sync of a file has written.
    largest_sync: usize,
    bytes_written: u64,
}

#[derive(Default)]
struct Inode {
    cached: Vec<u8>,
    durable: Vec<u8>,
    dirty: BTreeSet<usize>,
}

/// An atomic change: the inode loses one name, gets another, or both.
struct NameChange {
    inode: usize,
    from: Option<String>,
    to: Option<String>,
}

impl NameChange {
    fn apply(&self, names: &mut BTreeMap<String, usize>) {
        names.retain(|name, inode| (Some(name), *inode) != (self.from.as_ref(), self.inode));
        names.extend(self.to.clone().map(|to| (to, self.inode)));
    }
}

impl Inode {
    fn soil(&mut self, bytes: Range<usize>, sector: usize) {
        self.dirty.extend(bytes.start / sector..bytes.end.div_ceil(sector));
    }

    fn take_dirty(&mut self, sector: usize) -> Vec<Range<usize>> {
        let length = self.cached.len().min(self.durable.len());
        let sectors = std::mem::take(&mut self.dirty).into_iter();
        sectors.map(|at| (at * sector).min(length)..((at + 1) * sector).min(length)).collect()
    }

    fn write_all(&mut self, sector: usize) {
        self.durable.resize(self.cached.len(), 0);
        for bytes in self.take_dirty(sector) {
            self.durable[bytes.clone()].copy_from_slice(&self.cached[bytes]);
        }
    }

    fn write_some(&mut self, sector: usize, rng: &mut Rng) {
        let (old, new) = (self.durable.len(), self.cached.len());
        let length = [old, new, new, rng.usize(old.min(new)..=old.max(new))][rng.usize(..4)];
        let is_stale = rng.bool();
        self.durable.resize_with(length, || if is_stale { rng.u8(..) } else { 0 });
        let kept_percent = rng.u8(..=100);
        for bytes in self.take_dirty(sector) {
            if rng.u8(..100) < kept_percent {
                self.durable[bytes.clone()].copy_from_slice(&self.cached[bytes]);
            } else if rng.u8(..4) == 0 {
                bytes.filter(|_| rng.bool()).for_each(|at| self.durable[at] = self.cached[at]);
            }
        }
    }
}

impl State {
    /// Begins an operation. Between two operations the background thread may get its turn.
    fn begin(&mut self) -> io::Result<()> {
        if self.is_dead {
            return Err(io::Error::other("the process is dead"));
        }
        if !self.doomed.is_empty() && self.rng.u8(..3) == 0 {
            let name = self.doomed.swap_remove(self.rng.usize(..self.doomed.len()));
            self.rename(&name, None)?;
        }
        match self.fault.take() {
            None => {}
            Some((0, Fault::Error(kind))) => return Err(kind.into()),
            Some((0, Fault::Crash)) => {
                self.is_dead = true;
                return Err(io::Error::other("the process dies"));
            }
            Some((left, fault)) => self.fault = Some((left - 1, fault)),
        }
        Ok(())
    }

    fn inode(&self, name: &str) -> io::Result<usize> {
        self.names.get(name).copied().ok_or(ErrorKind::NotFound.into())
    }

    fn change(&mut self, change: NameChange) {
        change.apply(&mut self.names);
        self.unsynced_names.push(change);
    }

    fn rename(&mut self, from: &str, to: Option<&str>) -> io::Result<()> {
        let inode = self.inode(from)?;
        self.change(NameChange { inode, from: Some(from.to_owned()), to: to.map(str::to_owned) });
        Ok(())
    }
}

impl Simulated {
    pub(super) fn new(seed: u64) -> Simulated {
        Simulated::holding(&Files::new(), seed)
    }

    /// A disk on which these files are durable.
    pub(super) fn holding(files: &Files, seed: u64) -> Simulated {
        let mut rng = Rng::with_seed(seed);
        let inode =
            |bytes: &Vec<u8>| Inode { cached: bytes.clone(), durable: bytes.clone(), ..Inode::default() };
        let names: BTreeMap<String, usize> = files.keys().cloned().zip(0..).collect();
        Simulated(Arc::new(Mutex::new(State {
            // Small sectors tear small batches too.
            sector: [32, 512][rng.usize(..2)],
            rng,
            inodes: files.values().map(inode).collect(),
            durable_names: names.clone(),
            names,
            unsynced_names: Vec::new(),
            doomed: Vec::new(),
            fault: None,
            is_dead: false,
            skipped: None,
            largest_sync: 0,
            bytes_written: 0,
        })))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    fn begin(&self) -> io::Result<MutexGuard<'_, State>> {
        let mut state = self.state();
        state.begin().map(|()| state)
    }

    /// The files as a process sees them, without those that wait to be removed.
    pub(super) fn files(&self) -> Files {
        let state = self.state();
        let names = state.names.iter().filter(|(name, _)| !state.doomed.contains(name));
        names.map(|(name, inode)| (name.clone(), state.inodes[*inode].cached.clone())).collect()
    }

    pub(super) fn largest_sync(&self) -> usize {
        self.state().largest_sync
    }

    pub(super) fn bytes_written(&self) -> u64 {
        self.state().bytes_written
    }

    pub(super) fn skip(&self, skipped: Option<Skipped>) {
        self.state().skipped = skipped;
    }

    pub(super) fn fail_after(&self, operations: usize, fault: Fault) {
        self.state().fault = Some((operations, fault));
    }

    pub(super) fn is_fault_pending(&self) -> bool {
        self.state().fault.is_some()
    }

    /// A new process starts. The page cache stays.
    pub(super) fn restart(&self) {
        let mut state = self.state();
        state.doomed.clear();
        (state.fault, state.is_dead) = (None, false);
    }

    pub(super) fn lose_power(&self) {
        self.restart();
        let state = &mut *self.state();
        for change in state.unsynced_names.drain(..).filter(|_| state.rng.bool()) {
            change.apply(&mut state.durable_names);
        }
        state.names = state.durable_names.clone();
        for inode in state.names.values() {
            let inode = &mut state.inodes[*inode];
            inode.write_some(state.sector, &mut state.rng);
            inode.cached = inode.durable.clone();
        }
    }
}

impl Directory for Simulated {
    fn list(&self) -> io::Result<Vec<String>> {
        Ok(self.begin()?.names.keys().cloned().collect())
    }

    fn read(&self, name: &str) -> io::Result<Box<dyn Source>> {
        let state = self.begin()?;
        Ok(Box::new(Reading(self.clone(), Cursor::new(state.inodes[state.inode(name)?].cached.clone()))))
    }

    fn inode(&self, name: &str) -> io::Result<u64> {
        Ok(self.state().inode(name)? as u64)
    }

    fn create(&self, name: &str) -> io::Result<Box<dyn File>> {
        let mut state = self.begin()?;
        let inode = state.inode(name).unwrap_or_else(|_| {
            let inode = state.inodes.len();
            state.inodes.push(Inode::default());
            state.change(NameChange { inode, from: None, to: Some(name.to_owned()) });
            inode
        });
        state.inodes[inode].cached.clear();
        Ok(Box::new(Writing(self.clone(), inode)))
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        Ok(Box::new(Writing(self.clone(), self.begin()?.inode(name)?)))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.begin()?.rename(from, Some(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.begin()?.rename(name, None)
    }

    fn remove_later(&self, name: String) {
        self.state().doomed.push(name);
    }

    fn is_removing(&self) -> bool {
        !self.state().doomed.is_empty()
    }

    fn free_space(&self) -> bool {
        false
    }

    fn sync(&self) -> io::Result<()> {
        let mut state = self.begin()?;
        if state.skipped != Some(Skipped::DirectorySyncs) {
            state.unsynced_names.clear();
            state.durable_names = state.names.clone();
        }
        Ok(())
    }

    fn random(&self) -> io::Result<u64> {
        Ok(self.begin()?.rng.u64(..))
    }
}

struct Reading(Simulated, Cursor<Vec<u8>>);

impl Read for Reading {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        self.0.state().begin()?;
        self.1.read(bytes)
    }
}

impl Seek for Reading {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.1.seek(to)
    }
}

struct Writing(Simulated, usize);

impl File for Writing {
    fn inode(&self) -> io::Result<u64> {
        Ok(self.1 as u64)
    }

    /// A write that fails is a short one.
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let state = &mut *self.0.state();
        let (was_dead, result) = (state.is_dead, state.begin());
        let length = if result.is_ok() { bytes.len() } else { state.rng.usize(..=bytes.len()) };
        if !was_dead {
            let (inode, range) = (&mut state.inodes[self.1], offset as usize..offset as usize + length);
            inode.soil(range.start.min(inode.cached.len())..range.end, state.sector);
            inode.cached.resize(inode.cached.len().max(range.end), 0);
            inode.cached[range].copy_from_slice(&bytes[..length]);
            state.bytes_written += length as u64;
        }
        result
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        let inode = &mut self.0.begin()?.inodes[self.1];
        assert!(length as usize <= inode.cached.len(), "storage only shortens files");
        inode.cached.truncate(length as usize);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        let state = &mut *self.0.state();
        let result = state.begin();
        let inode = &mut state.inodes[self.1];
        if result.is_ok() && state.skipped != Some(Skipped::FileSyncs) {
            state.largest_sync = state.largest_sync.max(inode.dirty.len() * state.sector);
            inode.write_all(state.sector);
        } else if result.is_err() && !state.is_dead {
            inode.write_some(state.sector, &mut state.rng);
        }
        result
    }
}
