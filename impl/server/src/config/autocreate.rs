//! ZooKeeper's guards against a start with an empty tree when the volume with the data is missing.

use crate::storage::{Storage, origin};
use anyhow::{Context, Result, bail};
use std::io::ErrorKind;
use std::path::Path;

/// The file with which an operator marks an empty directory as new. ZooKeeper's `zkServer-initialize.sh` creates it too.
const MARK: &str = "initialize";

#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub(crate) struct Autocreate {
    /// `datadir.autocreate=false`: an unmarked directory is refused, unless a server has used it.
    pub(super) needs_directory: bool,
    /// `db.autocreate=false`: an unmarked directory without data founds no cluster.
    pub(super) needs_data: bool,
}

impl Autocreate {
    /// Whether the server must get its data from a running cluster.
    pub(super) fn must_join(self, data_dir: &Path) -> bool {
        self.needs_data && !Storage::exists(data_dir) && !data_dir.join(MARK).exists()
    }

    /// Fails if the directory looks like the mount point of a missing volume.
    pub(super) fn check(self, data_dir: &Path, has_peers: bool) -> Result<()> {
        let mark = data_dir.join(MARK);
        let key = if self.needs_directory && !origin::was_used(data_dir) && !mark.exists() {
            "datadir.autocreate"
        } else if self.must_join(data_dir) && !has_peers {
            "db.autocreate"
        } else {
            return Ok(());
        };

        bail!(
            "{} holds no data, and {key} is false. Is its volume mounted? To start without data, create the file {}",
            data_dir.display(),
            mark.display()
        )
    }

    /// Removes the mark from a directory that has data now, so that a later loss of that data is noticed.
    pub(crate) fn remove_mark(self, data_dir: &Path) -> Result<()> {
        if self == Autocreate::default() {
            return Ok(());
        }

        let mark = data_dir.join(MARK);
        match std::fs::remove_file(&mark) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            result => result.with_context(|| format!("cannot remove {}", mark.display())),
        }
    }
}
