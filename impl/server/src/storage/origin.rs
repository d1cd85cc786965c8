//! Whether a cluster is *new*: founded by releases with format 2. Any other keeps the defaults that it was founded with.
//!
//! The configuration depends on the answer before the log is read, so a file in the data directory holds it. An empty server
//! presumes that its cluster is new, until it has asked the members.

use super::{Identity, Storage};
use anyhow::{Context, Result};
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// Every release tolerates this name in a data directory.
const MARKER: &str = "origin.toml";
const CONTENTS: &str =
    "# Keep this file with the data. Without it, some settings need --opt-in.\nfirst_format = 2\n";

/// A server's place in its cluster, and whether that cluster is new.
pub(crate) struct Origin {
    pub(crate) identity: Identity,
    pub(crate) is_new_cluster: bool,
}

pub(crate) fn is_new_cluster(data_dir: &Path) -> bool {
    !Storage::exists(data_dir) || data_dir.join(MARKER).exists()
}

/// Records the answer in a directory that is about to be used for the first time. Does nothing to any other.
pub(crate) fn record(data_dir: &Path, origin: &Origin) -> Result<()> {
    if Storage::exists(data_dir) {
        return Ok(());
    }

    let _lock = Storage::reserve(data_dir, &origin.identity)?;
    set_marker(data_dir, origin.is_new_cluster)
        .with_context(|| format!("cannot write {}", data_dir.join(MARKER).display()))
}

fn set_marker(data_dir: &Path, is_present: bool) -> io::Result<()> {
    let path = data_dir.join(MARKER);
    if path.exists() {
        fs::remove_file(&path)?;
    }
    if is_present {
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
        file.write_all(CONTENTS.as_bytes())?;
        file.sync_all()?;
    }
    File::open(data_dir)?.sync_all()
}
