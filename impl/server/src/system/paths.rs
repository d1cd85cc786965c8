//! Whether this process could write to a path. Nothing is written.

use anyhow::{Context, Result, ensure};
use rustix::fs::{Access, access};
use std::path::{Path, absolute};

/// The directory and its ancestors may be missing.
pub(crate) fn require_writable_dir(dir: &Path) -> Result<()> {
    let dir = absolute(dir)?;
    let existing = dir.ancestors().find(|path| path.symlink_metadata().is_ok()).unwrap_or(&dir);
    ensure!(existing.is_dir(), "{} is not a directory", existing.display());
    require(existing, Access::WRITE_OK | Access::EXEC_OK)
}

/// The file may be missing, but its directory must exist.
pub(crate) fn require_writable_file(file: &Path) -> Result<()> {
    let file = absolute(file)?;
    ensure!(!file.is_dir(), "{} is a directory", file.display());
    match file.parent() {
        Some(dir) if !file.exists() => require(dir, Access::WRITE_OK | Access::EXEC_OK),
        _ => require(&file, Access::WRITE_OK),
    }
}

fn require(path: &Path, rights: Access) -> Result<()> {
    access(path, rights).with_context(|| format!("cannot write to {}", path.display()))
}
