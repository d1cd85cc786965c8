//! Replaces the contents of a data directory, and keeps the old files in a subdirectory. The directory itself may be a mount point.
//!
//! The new files are written to `.staged`. Renaming that to `.incoming` commits the replacement, and the next start carries it out.
//! Each of its steps can be repeated after a crash.

use super::disk::Disk;
use super::format::{ASIDE_PREFIX, CUT_PREFIX, Name};
use super::origin;
use anyhow::{Context, Result};
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use tracing::warn;

const STAGED: &str = ".staged";
const INCOMING: &str = ".incoming";
/// Within those, it collects the old files. It is gone before the first new file moves.
const OUTGOING: &str = ".outgoing";

/// A replacement that has no effect yet. Dropping it deletes its files.
pub(crate) struct Staged {
    data_dir: PathBuf,
}

impl Staged {
    pub(crate) fn new(data_dir: &Path) -> Result<Staged> {
        let staged = Staged { data_dir: data_dir.to_owned() };
        let dir = staged.dir();
        let context = || format!("cannot write {}", dir.display());

        if dir.exists() {
            fs::remove_dir_all(&dir).with_context(context)?;
        }
        DirBuilder::new().recursive(true).mode(0o700).create(dir.join(OUTGOING)).with_context(context)?;
        Ok(staged)
    }

    /// The directory for the new files.
    pub(crate) fn dir(&self) -> PathBuf {
        self.data_dir.join(STAGED)
    }

    pub(crate) fn commit(self) -> io::Result<()> {
        sync(&self.dir())?;
        fs::rename(self.dir(), self.data_dir.join(INCOMING))?;
        sync(&self.data_dir)
    }
}

impl Drop for Staged {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(self.dir());
    }
}

/// Carries out a committed replacement. Returns whether there was one.
pub(crate) fn finish(data_dir: &Path) -> Result<bool> {
    if !data_dir.join(INCOMING).exists() {
        return Ok(false);
    }

    let _lock = Disk::lock_existing(data_dir)?;
    exchange(data_dir).with_context(|| format!("cannot replace the files in {}", data_dir.display()))?;
    Ok(true)
}

fn exchange(data_dir: &Path) -> io::Result<()> {
    let incoming = data_dir.join(INCOMING);
    let outgoing = incoming.join(OUTGOING);

    if outgoing.exists() {
        move_files(data_dir, &outgoing)?;
        if outgoing.read_dir()?.next().is_none() {
            fs::remove_dir(&outgoing)?;
        } else {
            let aside = unused_name(data_dir);
            fs::rename(&outgoing, &aside)?;
            warn!("the previous files are kept in {}; delete them once they are not needed", aside.display());
        }
        sync(data_dir)?;
        sync(&incoming)?;
    }

    move_files(&incoming, data_dir)?;
    fs::remove_dir(&incoming)?;
    sync(data_dir)
}

fn unused_name(data_dir: &Path) -> PathBuf {
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let mut names = (now..).map(|time| data_dir.join(format!("{ASIDE_PREFIX}{time}")));
    names.find(|path| !path.exists()).expect("the names do not end")
}

/// Moves the files that storage has written. Those of the operator, such as `myid`, stay.
fn move_files(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)?.collect::<io::Result<Vec<_>>>()? {
        let name = entry.file_name().to_string_lossy().into_owned();
        if Name::parse(&name).is_some() || origin::is_marker(&name) || name.starts_with(CUT_PREFIX) {
            fs::rename(entry.path(), to.join(name))?;
        }
    }
    sync(to)?;
    sync(from)
}

fn sync(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_interrupted_replacement_is_finished_at_the_next_start() {
        let steps = [
            ("manifest", ".incoming/.outgoing/manifest"),
            ("origin.toml", ".incoming/.outgoing/origin.toml"),
            (".incoming/.outgoing", "aside-1"),
            (".incoming/manifest", "manifest"),
            (".incoming/origin.toml", "origin.toml"),
        ];
        let names = ["manifest", "origin.toml"];

        for done in 0..=steps.len() {
            let temporary = tempfile::tempdir().unwrap();
            let dir = temporary.path();
            let staged = Staged::new(dir).unwrap();
            fs::write(dir.join("myid"), "1").unwrap();
            for name in names {
                fs::write(dir.join(name), "old").unwrap();
                fs::write(staged.dir().join(name), "new").unwrap();
            }
            assert!(!finish(dir).unwrap());

            staged.commit().unwrap();
            for (from, to) in &steps[..done] {
                fs::rename(dir.join(from), dir.join(to)).unwrap();
            }
            assert!(finish(dir).unwrap() && !finish(dir).unwrap() && dir.join("myid").exists());

            let aside = dir
                .read_dir()
                .unwrap()
                .map(|entry| entry.unwrap().path())
                .find(|path| path.is_dir())
                .unwrap();
            for name in names {
                assert_eq!(
                    [dir, &aside].map(|dir| fs::read_to_string(dir.join(name)).unwrap()),
                    ["new", "old"]
                );
            }
        }
    }
}
