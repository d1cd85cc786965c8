//! Closes the files that runs leave open, unless a static may own them.
//!
//! A stopped thread never closes its files, so a search would run out of descriptors. But if a static owns one, as a
//! global logger does, its number must not be given to another file. Nothing tells the two apart, except that threads
//! leave a file of the same name in run after run. So a check keeps all files of a name while they are few. Beyond that,
//! it keeps the first and the latest, because a static holds on to its first file or replaces it in every run. It also
//! keeps any that a later run writes to.

use super::real::{close_leaked, make_room_for_files};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::fd::RawFd;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// Up to this many files of one name may each belong to a static.
const MAX_STATICS: usize = 16;

/// A descriptor, and the path of its file. No other run has that path.
type OpenFile = (RawFd, PathBuf);

/// The files of one name that the runs of one check have left.
struct Series {
    count: usize,
    /// Those that may be closed when another run leaves more.
    closable: Vec<OpenFile>,
}

struct Leftovers {
    series: BTreeMap<(u64, String), Series>,
    /// How many descriptors are kept in all.
    kept: usize,
}

static LEFTOVERS: Mutex<Leftovers> = Mutex::new(Leftovers { series: BTreeMap::new(), kept: 0 });

/// Keeps these descriptors for ever, because a run has used them after their own.
pub(super) fn keep(inherited: &BTreeSet<RawFd>) {
    if inherited.is_empty() {
        return;
    }
    for series in LEFTOVERS.lock().unwrap_or_else(PoisonError::into_inner).series.values_mut() {
        series.closable.retain(|(fd, _)| !inherited.contains(fd));
    }
}

/// A run of `check` has ended, whose files were below `root`. Returns whether enough descriptors are left.
pub(super) fn retire(check: u64, root: &Path) -> bool {
    let found = open_files_below(root);
    let mut leftovers = LEFTOVERS.lock().unwrap_or_else(PoisonError::into_inner);
    for (name, files) in found {
        leftovers.kept += files.len();
        let key = (check, name);
        let Some(series) = leftovers.series.get_mut(&key) else {
            leftovers.series.insert(key, Series { count: files.len(), closable: Vec::new() });
            continue;
        };

        series.count += files.len();
        if series.count <= MAX_STATICS {
            series.closable.extend(files);
            continue;
        }

        for (fd, path) in std::mem::replace(&mut series.closable, files) {
            leftovers.kept -= 1;
            // If its owner has closed it, the number may belong to another file by now.
            if target_of(fd).is_some_and(|target| target == path) {
                close_leaked(fd);
            }
        }
    }
    make_room_for_files(2 * leftovers.kept as u64)
}

fn target_of(fd: RawFd) -> Option<PathBuf> {
    fs::read_link(format!("/proc/self/fd/{fd}")).ok()
}

fn open_files_below(root: &Path) -> BTreeMap<String, Vec<OpenFile>> {
    let mut files: BTreeMap<String, Vec<OpenFile>> = BTreeMap::new();
    for entry in fs::read_dir("/proc/self/fd").into_iter().flatten().flatten() {
        if let Ok(fd) = entry.file_name().to_string_lossy().parse()
            && let Some(target) = target_of(fd)
            && let Ok(name) = target.strip_prefix(root)
        {
            files.entry(lasting_part(name)).or_default().push((fd, target));
        }
    }
    files
}

/// The part of a path that is the same in every run: the host's folder, and the name without numbers, hexadecimal ids
/// and random suffixes.
fn lasting_part(path: &Path) -> String {
    let text = path.to_string_lossy();
    let (folder, name) = text.split_once('/').unwrap_or((&text, ""));
    let name = name.split(".tmp").next().unwrap_or_default();

    let is_id = |word: &&str| word.len() >= 4 && word.chars().all(|character| character.is_ascii_hexdigit());
    let words = name.split(|character: char| !character.is_alphanumeric()).filter(|word| !is_id(word));
    let letters = words.flat_map(str::chars).filter(|character| !character.is_ascii_digit());
    format!("{folder}/{}", String::from_iter(letters))
}
