//! Which releases founded a cluster. A cluster keeps the defaults that it was founded with, and its operator must confirm
//! the settings that those releases ignored.
//!
//! The configuration depends on the answer before the log is read, so files in the data directory hold it. An empty server
//! presumes the latest generation, until it has asked the members.

use super::format::ASIDE_PREFIX;
use super::{Identity, Storage};
use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// Each generation has the defaults of the one before, and more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
pub(crate) enum Generation {
    /// Releases up to 0.1.2.
    #[default]
    First,
    /// Release 0.1.3.
    Format2,
    /// Later releases, which read start scripts and restrict the other ports.
    Strict,
}

/// The file that each generation adds, with its setting. Every release tolerates these names in a data directory.
const MARKERS: [(Generation, &str, &str); 2] = [
    (Generation::Format2, "origin.toml", "first_format = 2"),
    (Generation::Strict, "strict.toml", "strict = true"),
];

pub(super) fn is_marker(name: &str) -> bool {
    MARKERS.iter().any(|(_, marker, _)| *marker == name)
}

impl Generation {
    pub(crate) const LATEST: Generation = Generation::Strict;

    pub(crate) fn of(data_dir: &Path) -> Generation {
        if !Storage::exists(data_dir) {
            return Generation::LATEST;
        }

        let present = MARKERS.iter().take_while(|(_, name, _)| data_dir.join(name).exists());
        present.last().map_or(Generation::First, |(generation, ..)| *generation)
    }

    /// Whether the cluster is *new* to the node: founded by releases with format 2.
    pub(crate) fn is_new_cluster(self) -> bool {
        self >= Generation::Format2
    }
}

/// A server's place in its cluster, and the generation of that cluster.
pub(crate) struct Origin {
    pub(crate) identity: Identity,
    pub(crate) generation: Generation,
}

/// Whether a server has data in this directory, or has put its data aside there.
pub(crate) fn was_used(data_dir: &Path) -> bool {
    let mut entries = data_dir.read_dir().into_iter().flatten().flatten();
    Storage::exists(data_dir)
        || entries.any(|entry| entry.file_name().to_string_lossy().starts_with(ASIDE_PREFIX))
}

/// Records the answer in a directory that is about to be used for the first time. Does nothing to any other.
pub(crate) fn record(data_dir: &Path, origin: &Origin) -> Result<()> {
    if Storage::exists(data_dir) {
        return Ok(());
    }

    let _lock = Storage::reserve(data_dir, &origin.identity)?;
    for (generation, name, setting) in MARKERS {
        set_marker(data_dir, name, (origin.generation >= generation).then_some(setting))
            .with_context(|| format!("cannot write {}", data_dir.join(name).display()))?;
    }
    Ok(())
}

fn set_marker(data_dir: &Path, name: &str, setting: Option<&str>) -> io::Result<()> {
    let path = data_dir.join(name);
    if path.exists() {
        fs::remove_file(&path)?;
    }
    if let Some(setting) = setting {
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
        writeln!(
            file,
            "# Keep this file with the data. Without it, some settings need --opt-in.\n{setting}"
        )?;
        file.sync_all()?;
    }
    File::open(data_dir)?.sync_all()
}
