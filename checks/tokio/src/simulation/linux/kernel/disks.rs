//! The hosts' folders, and what a power cut leaves of them.
//!
//! The files are real. A sync saves a copy of a file's bytes or of a directory's entries, and a power cut mixes
//! those copies with the current state.

use crate::simulation::run::{Bytes, HostId, Names};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, DirBuilder, File, Permissions};
use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

type Inode = u64;
type Entries = BTreeMap<OsString, Inode>;

#[derive(Default)]
pub(crate) struct Disks {
    root: Option<PathBuf>,
    folders: BTreeMap<HostId, PathBuf>,
    nodes: BTreeMap<Inode, Node>,
    /// The descriptors on which each host has called `flock`, each with a duplicate.
    pub(super) locks: BTreeMap<RawFd, (Option<HostId>, File)>,
}

struct Node {
    /// Keeps a deleted file readable, and its inode number from being reused.
    handle: File,
    synced_bytes: Vec<u8>,
    synced_entries: Entries,
}

/// A file or a directory after a power cut.
#[derive(Clone, PartialEq)]
struct Survivor {
    path: PathBuf,
    inode: Inode,
    permissions: Permissions,
    /// `None` for a directory.
    bytes: Option<Vec<u8>>,
}

pub(super) fn path_of(fd: RawFd) -> PathBuf {
    format!("/proc/self/fd/{fd}").into()
}

impl Drop for Disks {
    fn drop(&mut self) {
        if let Some(root) = &self.root {
            let _ = fs::remove_dir_all(root);
        }
    }
}

fn create_root(parent: &Path) -> io::Result<PathBuf> {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    loop {
        let root =
            parent.join(format!("quorate-{:08x}-{:012x}", std::process::id(), NEXT.fetch_add(1, Relaxed)));
        match DirBuilder::new().mode(0o700).create(&root) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            result => return result.and_then(|()| root.canonicalize()),
        }
    }
}

impl Disks {
    pub(crate) fn folder(&mut self, host: HostId) -> io::Result<PathBuf> {
        let root = match self.root.take() {
            Some(root) => root,
            // A file system in memory is several times faster.
            None => create_root(Path::new("/dev/shm")).or_else(|_| create_root(&std::env::temp_dir()))?,
        };
        let folder = self.root.insert(root).join(host.to_string());
        if self.folders.insert(host, folder.clone()).is_none() {
            fs::create_dir(&folder)?;
        }
        Ok(folder)
    }

    /// The name of a canonical path within its host's folder; `None` if it is outside all of them.
    pub(super) fn name_of(&self, path: &Path) -> Option<String> {
        let name = self.folders.values().find_map(|folder| path.strip_prefix(folder).ok())?;
        Some(if name.as_os_str().is_empty() { "its folder".to_owned() } else { name.display().to_string() })
    }

    /// The root's path differs between runs, and a trace must not.
    pub(crate) fn without_root(&self, text: &str) -> String {
        match self.root.as_deref().and_then(Path::to_str) {
            Some(root) => text.replace(root, "…"),
            None => text.to_owned(),
        }
    }

    /// Releases the locks of a crashed host, even if it has leaked their files.
    pub(super) fn unlock_all(&mut self, host: HostId) {
        for (_, (_, file)) in self.locks.extract_if(.., |_, (owner, _)| *owner == Some(host)) {
            let _ = file.unlock();
        }
    }

    fn track(&mut self, path: &Path) -> io::Result<(Inode, &mut Node)> {
        let handle = File::open(path)?;
        let inode = handle.metadata()?.ino();
        let node = Node { handle, synced_bytes: Vec::new(), synced_entries: Entries::new() };
        Ok((inode, self.nodes.entry(inode).or_insert(node)))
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

    pub(super) fn sync(&mut self, path: &Path) -> io::Result<()> {
        if !path.is_dir() {
            self.track(path)?.1.synced_bytes = fs::read(path)?;
            return Ok(());
        }
        self.track(path)?.1.synced_entries = self.entries(path)?;

        // Without this, a program that keeps replacing a file would run out of descriptors.
        let named: BTreeSet<Inode> =
            self.nodes.values().flat_map(|node| node.synced_entries.values().copied()).collect();
        self.nodes.retain(|inode, node| named.contains(inode) || !node.is_deleted());
        Ok(())
    }

    fn sync_tree(&mut self, path: &Path) -> io::Result<()> {
        if path.is_dir() {
            for name in self.entries(path)?.into_keys() {
                self.sync_tree(&path.join(name))?;
            }
        }
        self.sync(path)
    }

    pub(super) fn sync_everything(&mut self) -> io::Result<()> {
        self.folders.clone().values().try_for_each(|folder| self.sync_tree(folder))
    }

    /// What keeps its name in a power cut, with its current bytes; parents first.
    fn survivors(&mut self, host: HostId, names: Names) -> io::Result<Vec<Survivor>> {
        let mut survivors: Vec<Survivor> = Vec::new();
        let Some(folder) = self.folders.get(&host).filter(|folder| folder.is_dir()).cloned() else {
            return Ok(survivors);
        };

        let mut pending = vec![(self.track(&folder)?.0, folder)];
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
            let bytes = metadata.is_file().then(|| fs::read(&source)).transpose()?;
            survivors.push(Survivor { path, inode, permissions: metadata.permissions(), bytes });
        }
        Ok(survivors)
    }

    fn is_changed(&self, file: &Survivor) -> bool {
        file.bytes.as_ref().is_some_and(|bytes| *bytes != self.nodes[&file.inode].synced_bytes)
    }

    fn tear_all(&self, mut survivors: Vec<Survivor>, kept: Bytes) -> Vec<Survivor> {
        for (index, file) in survivors.iter_mut().filter(|file| self.is_changed(file)).enumerate() {
            let synced = &self.nodes[&file.inode].synced_bytes;
            file.bytes = file.bytes.take().map(|current| tear(synced, current, kept, index));
        }
        survivors
    }

    /// One power cut for each different state of the disk that it can leave.
    pub(super) fn distinct_losses(&mut self, host: HostId) -> io::Result<Vec<(Names, Bytes)>> {
        use Bytes::{AllButLast, FirstHalf, Kept, Lost, LostIn, OnlyLength, SecondHalf};
        let mut images = Vec::new();
        let mut losses = Vec::new();
        for names in [Names::Kept, Names::Lost, Names::OnlyDeletions] {
            let survivors = self.survivors(host, names)?;
            let single_files = (0..survivors.iter().filter(|file| self.is_changed(file)).count()).map(LostIn);
            for bytes in
                [Kept, Lost, FirstHalf, AllButLast, OnlyLength, SecondHalf].into_iter().chain(single_files)
            {
                let image = self.tear_all(survivors.clone(), bytes);
                if !images.contains(&image) {
                    images.push(image);
                    losses.push((names, bytes));
                }
            }
        }
        Ok(losses)
    }

    pub(super) fn cut_power(&mut self, host: HostId, names: Names, bytes: Bytes) -> io::Result<()> {
        let survivors = self.survivors(host, names)?;
        let image = self.tear_all(survivors, bytes);
        let Some(folder) = image.first() else { return Ok(()) };

        fs::remove_dir_all(&folder.path)?;
        for (index, survivor) in image.iter().enumerate() {
            match (image[..index].iter().find(|other| other.inode == survivor.inode), &survivor.bytes) {
                (Some(other), _) => fs::hard_link(&other.path, &survivor.path)?,
                (None, Some(bytes)) => fs::write(&survivor.path, bytes)?,
                (None, None) => fs::create_dir(&survivor.path)?,
            }
        }
        for survivor in &image {
            fs::set_permissions(&survivor.path, survivor.permissions.clone())?;
        }
        self.sync_tree(&folder.path)
    }
}

impl Node {
    fn is_deleted(&self) -> bool {
        self.handle.metadata().is_ok_and(|metadata| metadata.nlink() == 0)
    }
}

/// The bytes of the changed file with this `index`, if only a part of the changed range has reached the disk.
fn tear(synced: &[u8], current: Vec<u8>, kept: Bytes, index: usize) -> Vec<u8> {
    let differs = |offset: &usize| synced.get(*offset) != current.get(*offset);
    // Comparing blocks first is much faster in a build without optimisation.
    let blocks = (0..current.len()).step_by(64).map(|start| start..current.len().min(start + 64));
    let mut changed =
        blocks.filter(|block| synced.get(block.clone()) != current.get(block.clone())).flatten();
    let start = changed.clone().find(differs).unwrap_or(0);
    let end = changed.rfind(differs).map_or(0, |last| last + 1);

    let written = match kept {
        Bytes::Lost => return synced.to_vec(),
        Bytes::LostIn(lost) if lost == index => return synced.to_vec(),
        Bytes::Kept | Bytes::LostIn(_) => return current,
        Bytes::FirstHalf => start..start.midpoint(end),
        Bytes::SecondHalf => start.midpoint(end)..end,
        Bytes::AllButLast => start..end.saturating_sub(1),
        Bytes::OnlyLength => 0..0,
    };
    let mut torn = synced.to_vec();
    torn.resize(if kept == Bytes::OnlyLength { current.len() } else { written.end.max(synced.len()) }, 0);
    torn[written.clone()].copy_from_slice(&current[written]);
    torn
}
