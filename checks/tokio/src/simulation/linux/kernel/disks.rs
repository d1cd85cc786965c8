//! The hosts' folders, and what a power cut leaves of them.
//!
//! The files are real. A sync of a directory saves its entries, `sectors` saves the bytes that a write replaces, and
//! a power cut mixes those copies with the current state. `damage` describes the result, and `locks` releases those
//! of a crashed host. `stamps` has the times of the files, and `unseen` deals with maps and with the changes of clients.
//! `elsewhere` says whose disk has a file outside the servers' folders.

mod damage;
mod elsewhere;
mod locks;
mod stamps;
mod unseen;

pub(super) use elsewhere::temporary_name;
pub(crate) use stamps::{Times, file_id};

use super::sectors::{Changes, Unsynced};
use crate::history::hash;
use crate::simulation::run::{Bytes, HostId, Length, Names, Sectors};
use crate::simulation::settings::Settings;
use rustix::fs::{AtFlags, CWD, linkat};
use stamps::Stamps;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, DirBuilder, File, Permissions};
use std::io;
use std::ops::Range;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// Deleted files are forgotten after each sync of a directory, and whenever this many more are tracked.
const PRUNE_INTERVAL: usize = 64;

type Inode = u64;

/// Releases the locks of an open file, although a stopped thread keeps it open.
pub(super) type Release = Box<dyn FnOnce() + Send>;

type Entries = BTreeMap<OsString, Inode>;

pub(crate) struct Disks {
    sector_size: usize,
    /// The time at which the folders count as created.
    start: Duration,
    pub(crate) stamps: Stamps,
    root: Option<PathBuf>,
    folders: BTreeMap<HostId, PathBuf>,
    /// What each host, or the test itself, gets as its temporary folder.
    temporary: BTreeMap<Option<HostId>, PathBuf>,
    /// The host that has last changed each path outside the servers' folders.
    writers: BTreeMap<PathBuf, HostId>,
    nodes: BTreeMap<Inode, Node>,
    /// The renames between two directories, of which neither has been synced since.
    moves: Vec<Move>,
    /// The results of [`Disks::distinct_losses`] since the last change.
    pub(super) losses: BTreeMap<HostId, Vec<(Names, Bytes)>>,
    /// What clients have just changed in the folders of other hosts, and the files that they have mapped there.
    pub(super) spared: BTreeSet<PathBuf>,
    pub(super) mapped_by_clients: BTreeSet<PathBuf>,
    /// The mapped files as they were before the destructors of a crashed host ran.
    copies: Vec<(Inode, Unsynced)>,
    /// The descriptors whose open file each host has locked.
    pub(super) locks: BTreeMap<RawFd, (Option<HostId>, Release)>,
    /// For each file that a process has locked with `F_SETLK`, the open file that holds those locks.
    process_locks: BTreeMap<(Inode, Option<HostId>), File>,
    /// The files on which each host has locked a range.
    range_locks: BTreeSet<(HostId, Inode)>,
    /// The descriptors that the program has opened for writing, and not closed, each with its host.
    pub(crate) open: BTreeMap<RawFd, Option<HostId>>,
    /// The descriptors of other runs to which this one has written.
    pub(crate) inherited: BTreeSet<RawFd>,
}

struct Node {
    /// Keeps a deleted file readable, and its inode number from being reused.
    handle: File,
    bytes: Unsynced,
    synced_entries: Entries,
}

struct Move {
    inode: Inode,
    /// Each is a directory and a name in it.
    from: (Inode, OsString),
    to: (Inode, OsString),
}

/// A file or a directory after a power cut.
#[derive(Clone, PartialEq)]
struct Survivor {
    path: PathBuf,
    inode: Inode,
    permissions: Permissions,
    is_file: bool,
}

pub(crate) fn path_of(fd: RawFd) -> PathBuf {
    format!("/proc/self/fd/{fd}").into()
}

impl Drop for Disks {
    fn drop(&mut self) {
        if let Some(root) = &self.root {
            let _ = fs::remove_dir_all(root);
        }
    }
}

/// How the name of each root of this process begins.
fn root_prefix() -> String {
    format!("quorate-{:08x}-", std::process::id())
}

/// Whether `path` is, or was, below the root of any run of this process.
pub(super) fn is_of_a_run(path: &Path) -> bool {
    let prefix = root_prefix();
    path.iter().any(|name| name.as_encoded_bytes().starts_with(prefix.as_bytes()))
}

fn create_root(parent: &Path) -> io::Result<PathBuf> {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    loop {
        let root = parent.join(format!("{}{:012x}", root_prefix(), NEXT.fetch_add(1, Relaxed)));
        match DirBuilder::new().mode(0o700).create(&root) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            result => return result.and_then(|()| root.canonicalize()),
        }
    }
}

impl Disks {
    pub(super) fn new(settings: &Settings) -> Disks {
        Disks {
            sector_size: settings.sector_size,
            start: settings.start,
            stamps: Stamps::default(),
            root: None,
            folders: BTreeMap::new(),
            temporary: BTreeMap::new(),
            writers: BTreeMap::new(),
            nodes: BTreeMap::new(),
            moves: Vec::new(),
            losses: BTreeMap::new(),
            spared: BTreeSet::new(),
            mapped_by_clients: BTreeSet::new(),
            copies: Vec::new(),
            locks: BTreeMap::new(),
            process_locks: BTreeMap::new(),
            range_locks: BTreeSet::new(),
            open: BTreeMap::new(),
            inherited: BTreeSet::new(),
        }
    }

    pub(crate) fn root(&self) -> Option<&Path> {
        self.root.as_deref()
    }

    /// The path of an entry of the root, which is created at its first use.
    fn in_root(&mut self, name: &str) -> io::Result<PathBuf> {
        let root = match self.root.take() {
            Some(root) => root,
            // A file system in memory is several times faster.
            None => create_root(Path::new("/dev/shm")).or_else(|_| create_root(&std::env::temp_dir()))?,
        };
        Ok(self.root.insert(root).join(name))
    }

    /// A file outside all folders that contains `text`.
    pub(super) fn file_with(&mut self, text: &str) -> io::Result<PathBuf> {
        let path = self.in_root(&format!("text-{:x}", hash(&text)))?;
        fs::write(&path, text).map(|()| path)
    }

    fn create_folder(&mut self, name: &str) -> io::Result<PathBuf> {
        let folder = self.in_root(name)?;
        fs::create_dir(&folder)?;
        self.stamps.create(&folder, self.start);
        Ok(folder)
    }

    pub(crate) fn folder(&mut self, host: HostId) -> io::Result<PathBuf> {
        if !self.folders.contains_key(&host) {
            let folder = self.create_folder(&host.to_string())?;
            self.folders.insert(host, folder);
        }
        Ok(self.folders[&host].clone())
    }

    pub(super) fn temporary_folder(&mut self, host: Option<HostId>) -> io::Result<PathBuf> {
        if !self.temporary.contains_key(&host) {
            let folder = self.create_folder(&format!("tmp{}", self.temporary.len()))?;
            self.temporary.insert(host, folder);
        }
        Ok(self.temporary[&host].clone())
    }

    /// The folder, or the temporary folder, that contains a canonical path.
    pub(super) fn folder_of(&self, path: &Path) -> Option<&PathBuf> {
        self.folders.values().chain(self.temporary.values()).find(|folder| path.starts_with(folder))
    }

    /// The host whose folder contains a canonical path.
    pub(super) fn owner_of(&self, path: &Path) -> Option<HostId> {
        self.folders.iter().find(|(_, folder)| path.starts_with(folder)).map(|(host, _)| *host)
    }

    /// The name of a canonical path within its host's folder; `None` if it is outside all of them.
    pub(super) fn name_of(&self, path: &Path) -> Option<String> {
        let Some(name) = self.folders.values().find_map(|folder| path.strip_prefix(folder).ok()) else {
            return self.folder_of(path).map(|_| "a temporary file".to_owned());
        };
        Some(match name.file_name().map(|last| last.to_string_lossy()) {
            None => "its folder".to_owned(),
            // Linux names it by its inode, which differs between runs.
            Some(last) if last.starts_with('#') && last.ends_with(" (deleted)") => {
                "an unnamed file".to_owned()
            }
            Some(_) => name.display().to_string(),
        })
    }

    /// The root's path differs between runs, and a trace must not.
    pub(crate) fn without_root(&self, text: &str) -> String {
        match self.root.as_deref().and_then(Path::to_str) {
            Some(root) => text.replace(root, "…"),
            None => text.to_owned(),
        }
    }

    fn track(&mut self, path: &Path) -> io::Result<(Inode, &mut Node)> {
        let inode = fs::metadata(path)?.ino();
        let node = match self.nodes.entry(inode) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(Node {
                handle: File::open(path)?,
                bytes: Unsynced::default(),
                synced_entries: Entries::new(),
            }),
        };
        Ok((inode, node))
    }

    /// Without this, a program that keeps replacing a file would run out of descriptors.
    fn prune(&mut self) {
        let synced = self.nodes.values().flat_map(|node| node.synced_entries.values().copied());
        let named: BTreeSet<Inode> = synced.chain(self.moves.iter().map(|moved| moved.inode)).collect();
        self.nodes.retain(|inode, node| named.contains(inode) || !node.is_deleted());
    }

    /// Must precede each change of these bytes of a file.
    pub(super) fn save(&mut self, path: &Path, range: Range<u64>) -> io::Result<()> {
        if self.nodes.len() % PRUNE_INTERVAL == PRUNE_INTERVAL - 1 {
            self.prune();
        }
        let (_, node) = self.track(path)?;
        node.bytes.save(&node.handle, range)
    }

    /// Must precede each removal of these bytes of a file.
    pub(super) fn save_data(&mut self, path: &Path, range: Range<u64>) -> io::Result<()> {
        let (_, node) = self.track(path)?;
        node.bytes.save_data(&node.handle, range)
    }

    /// Must follow each rename.
    pub(super) fn record_rename(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let mut entry = |path: &Path| -> io::Result<_> {
            let directory = self.track(path.parent().unwrap_or(path))?.0;
            Ok((directory, path.file_name().unwrap_or_default().to_owned()))
        };
        if from.parent() != to.parent() && (to.is_file() || to.is_dir()) {
            let from = entry(from)?;
            let target = entry(to)?;
            let inode = self.track(to)?.0;
            self.moves.push(Move { inode, from, to: target });
        }
        Ok(())
    }

    /// A rename is one change, so a sync of either directory saves it in both.
    fn sync_moves(&mut self, directory: Inode) {
        for Move { inode, from, to } in
            self.moves.extract_if(.., |moved| moved.from.0 == directory || moved.to.0 == directory)
        {
            if let Some(source) = self.nodes.get_mut(&from.0)
                && source.synced_entries.get(&from.1) == Some(&inode)
            {
                source.synced_entries.remove(&from.1);
            }
            if let Some(target) = self.nodes.get_mut(&to.0) {
                target.synced_entries.insert(to.1, inode);
            }
        }
    }

    fn entries(&mut self, directory: &Path) -> io::Result<Entries> {
        let mut entries = Entries::new();
        for entry in fs::read_dir(directory)? {
            let entry = entry?;
            // A raw system call may have made a link that leads out of the folder.
            if entry.file_type().is_ok_and(|kind| kind.is_file() || kind.is_dir()) {
                entries.insert(entry.file_name(), self.track(&entry.path())?.0);
            }
        }
        Ok(entries)
    }

    pub(super) fn sync(&mut self, path: &Path, range: Range<u64>) -> io::Result<()> {
        self.losses.clear();
        let (inode, node) = self.track(path)?;
        if !path.is_dir() {
            return node.bytes.sync(&node.handle, range);
        }
        self.sync_moves(inode);
        self.track(path)?.1.synced_entries = self.entries(path)?;
        self.prune();
        Ok(())
    }

    pub(super) fn fail_sync(&mut self, path: &Path, range: Range<u64>) -> io::Result<()> {
        self.track(path).map(|(_, node)| node.bytes.fail_sync(range))
    }

    fn sync_tree(&mut self, path: &Path) -> io::Result<()> {
        if path.is_dir() {
            for name in self.entries(path)?.into_keys() {
                self.sync_tree(&path.join(name))?;
            }
        }
        self.sync(path, 0..u64::MAX)
    }

    pub(super) fn sync_everything(&mut self) -> io::Result<()> {
        let folders = Vec::from_iter(self.folders.values().chain(self.temporary.values()).cloned());
        folders.iter().filter(|folder| folder.is_dir()).try_for_each(|folder| self.sync_tree(folder))
    }

    /// What keeps its name in a power cut; parents first.
    fn survivors(&mut self, host: HostId, names: Names) -> io::Result<Vec<Survivor>> {
        let mut survivors: Vec<Survivor> = Vec::new();
        let mut pending = Vec::new();
        for top in self.tops(host).into_iter().rev() {
            pending.extend(self.survivor_at(&top, names)?.map(|inode| (inode, top)));
        }

        while let Some((inode, path)) = pending.pop() {
            let handle = &self.nodes[&inode].handle;
            let metadata = handle.metadata()?;
            let source = path_of(handle.as_raw_fd());
            if metadata.is_dir() {
                // A moved directory may be listed by both of its parents.
                if survivors.iter().any(|survivor| survivor.inode == inode) {
                    continue;
                }
                let current = self.entries(&source)?;
                let mut entries = self.nodes[&inode].synced_entries.clone();
                match names {
                    Names::Kept => entries = current,
                    Names::Lost => {}
                    Names::OnlyDeletions => {
                        entries.retain(|name, child| {
                            current.contains_key(name) || !self.nodes[child].is_deleted()
                        });
                    }
                }
                pending.extend(entries.into_iter().rev().map(|(name, child)| (child, path.join(name))));
            }
            survivors.push(Survivor {
                path,
                inode,
                permissions: metadata.permissions(),
                is_file: metadata.is_file(),
            });
        }
        Ok(survivors)
    }

    fn changed_files(&self, survivors: &[Survivor]) -> io::Result<Vec<(Inode, Changes)>> {
        let mut changed: Vec<(Inode, Changes)> = Vec::new();
        for file in survivors.iter().filter(|survivor| survivor.is_file) {
            let node = &self.nodes[&file.inode];
            // A file may have several names.
            if changed.iter().all(|(inode, _)| *inode != file.inode) {
                let changes = node.bytes.changes(&node.handle, self.sector_size)?;
                changed.extend(changes.map(|changes| (file.inode, changes)));
            }
        }
        Ok(changed)
    }

    /// One power cut for each different state of the disk that is tried. The first loses nothing.
    pub(super) fn distinct_losses(&mut self, host: HostId) -> io::Result<Vec<(Names, Bytes)>> {
        self.prepare_for_cut()?;
        if let Some(known) = self.losses.get(&host) {
            return Ok(known.clone());
        }

        let mut trees = Vec::new();
        let mut losses = Vec::new();
        for names in [Names::Kept, Names::Lost, Names::OnlyDeletions] {
            let survivors = self.survivors(host, names)?;
            if !trees.contains(&survivors) {
                let changed = self.changed_files(&survivors)?;
                losses.extend(byte_losses(&changed).into_iter().map(|bytes| (names, bytes)));
                trees.push(survivors);
            }
        }
        self.losses.insert(host, losses.clone());
        Ok(losses)
    }

    /// Returns a sentence for each file that is damaged.
    pub(super) fn cut_power(&mut self, host: HostId, names: Names, bytes: Bytes) -> io::Result<Vec<String>> {
        self.prepare_for_cut()?;
        let current = self.survivors(host, Names::Kept)?;
        let survivors = self.survivors(host, names)?;

        let mut damage = self.lost_names(&current, &survivors);

        for (index, (inode, changes)) in self.changed_files(&survivors)?.iter().enumerate() {
            let (kept, length) = match bytes {
                Bytes::Torn(torn, kept, length) if torn == index => (kept, length),
                Bytes::LostIn(lost) if lost != index => continue,
                Bytes::KeptIn(kept) if kept == index => continue,
                Bytes::Kept | Bytes::Torn(..) => continue,
                Bytes::Lost | Bytes::LostIn(_) | Bytes::KeptIn(_) => (Sectors::Before(0), Length::Synced),
            };
            let node = &self.nodes[inode];
            let loss = node.bytes.loss(&node.handle, changes, kept, length)?;
            damage.extend(self.lost_bytes(&survivors, *inode, &loss));
            node.tear(&node.bytes, changes, kept, length)?;
        }
        if survivors != current {
            self.rebuild(host, &survivors)?;
        }

        for survivor in &survivors {
            self.track(&survivor.path)?.1.bytes.forget();
        }
        self.moves.retain(|moved| current.iter().all(|file| file.inode != moved.inode));
        for top in self.tops(host) {
            self.sync_with_name(&top)?;
        }
        Ok(damage)
    }

    /// Replaces everything on the disk of `host` by the `survivors`.
    fn rebuild(&mut self, host: HostId, survivors: &[Survivor]) -> io::Result<()> {
        let old = self.in_root("old")?;
        fs::create_dir(&old)?;
        for (index, top) in
            self.tops(host).iter().enumerate().filter(|(_, top)| top.is_file() || top.is_dir())
        {
            fs::rename(top, old.join(index.to_string()))?;
        }
        for (index, survivor) in survivors.iter().enumerate() {
            match survivors[..index].iter().find(|other| other.inode == survivor.inode) {
                Some(other) => fs::hard_link(&other.path, &survivor.path)?,
                None if survivor.is_file => self.nodes[&survivor.inode].restore(&survivor.path)?,
                None => fs::create_dir(&survivor.path)?,
            }
        }

        for survivor in survivors {
            fs::set_permissions(&survivor.path, survivor.permissions.clone())?;
            self.stamps.copy(&self.nodes[&survivor.inode].path(), &survivor.path);
        }
        fs::remove_dir_all(old)
    }
}

fn byte_losses(changed: &[(Inode, Changes)]) -> Vec<Bytes> {
    let mut losses = vec![Bytes::Kept];
    losses.extend((!changed.is_empty()).then_some(Bytes::Lost));
    for (index, (_, changes)) in changed.iter().enumerate() {
        // With fewer files, these would repeat earlier ones.
        losses.extend((changed.len() > 1).then_some(Bytes::LostIn(index)));
        losses.extend((changed.len() > 2).then_some(Bytes::KeptIn(index)));
        losses.extend(changes.tears().into_iter().map(|(kept, length)| Bytes::Torn(index, kept, length)));
    }
    losses
}

impl Node {
    fn is_deleted(&self) -> bool {
        self.handle.metadata().is_ok_and(|metadata| metadata.nlink() == 0)
    }

    fn path(&self) -> PathBuf {
        path_of(self.handle.as_raw_fd())
    }

    /// Gives the file a name. Linux cannot link a file that has lost all its names, so that one is copied.
    fn restore(&self, name: &Path) -> io::Result<()> {
        if linkat(CWD, self.path(), CWD, name, AtFlags::SYMLINK_FOLLOW).is_err() {
            fs::copy(self.path(), name)?;
        }
        Ok(())
    }

    fn tear(&self, bytes: &Unsynced, changes: &Changes, kept: Sectors, length: Length) -> io::Result<()> {
        // The program may have made the file read-only.
        let permissions = self.handle.metadata()?.permissions();
        self.handle.set_permissions(Permissions::from_mode(0o600))?;
        bytes.tear(&File::options().write(true).open(self.path())?, changes, kept, length)?;
        self.handle.set_permissions(permissions)
    }
}
