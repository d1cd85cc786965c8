//! Writes a backup file, which gets its name only once it is durable and verified.

use super::Backup;
use anyhow::{Context, Result, bail};
use std::fs::File;
use std::io::Write;
use std::path::Path;
use tempfile::NamedTempFile;

pub(crate) struct Output<'p> {
    path: &'p Path,
    dir: &'p Path,
    file: NamedTempFile,
}

impl<'p> Output<'p> {
    pub(crate) fn create(path: &'p Path) -> Result<Output<'p>> {
        if path.symlink_metadata().is_ok() {
            bail!("{} exists; a backup overwrites nothing", path.display());
        }

        let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let file =
            NamedTempFile::with_prefix_in(".quorated-backup-", dir).with_context(|| cannot_write(path))?;
        Ok(Output { path, dir, file })
    }

    pub(crate) fn write(&mut self, bytes: &[u8]) -> Result<()> {
        self.file.write_all(bytes).with_context(|| cannot_write(self.path))
    }

    /// Verifies and publishes the file, and returns its summary.
    pub(crate) fn finish(self) -> Result<String> {
        let Output { path, dir, file } = self;
        file.as_file().sync_all().with_context(|| cannot_write(path))?;
        let backup = Backup::read(file.path())?;

        file.persist_noclobber(path).map_err(|failure| failure.error).with_context(|| cannot_write(path))?;
        // The new name is durable only once its directory is synced.
        File::open(dir).and_then(|dir| dir.sync_all()).with_context(|| cannot_write(path))?;
        Ok(backup.to_string())
    }
}

fn cannot_write(path: &Path) -> String {
    format!("cannot write {}", path.display())
}
