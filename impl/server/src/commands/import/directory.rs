//! Finds the snapshots and the logs in ZooKeeper's directories.

use anyhow::{Context, Result, ensure};
use std::path::{Path, PathBuf};

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DataFile {
    /// The zxid in the file's name: the first transaction of a log, or the last one before a snapshot began.
    pub(super) zxid: u64,
    pub(super) path: PathBuf,
}

/// The files of one kind, oldest first. There is at least one.
pub(super) fn list(dir: &Path, prefix: &str) -> Result<Vec<DataFile>> {
    // The user may name the data directory, or the subdirectory in which ZooKeeper keeps its files.
    let versioned = dir.join("version-2");
    let dir = if versioned.exists() { &versioned } else { dir };
    let cannot_read = || format!("cannot read {}", dir.display());

    let mut files = Vec::new();
    for entry in dir.read_dir().with_context(cannot_read)? {
        let path = entry.with_context(cannot_read)?.path();
        if let Some(zxid) = zxid_in_name(&path, prefix) {
            files.push(DataFile { zxid, path });
        }
    }
    ensure!(!files.is_empty(), "{} has no file {prefix}*", dir.display());

    files.sort();
    Ok(files)
}

fn zxid_in_name(path: &Path, prefix: &str) -> Option<u64> {
    let name = path.file_name()?.to_str()?;
    let digits = name.strip_prefix(prefix)?.trim_end_matches(".gz").trim_end_matches(".snappy");
    u64::from_str_radix(digits, 16).ok()
}
