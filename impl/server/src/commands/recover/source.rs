//! The backup that `--backup` names.

use crate::storage::backup::Backup;
use anyhow::{Context, Result};
use std::fs::File;
use std::io::{self, Read};
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};

const PIECE_BYTES: u64 = 1 << 20;

pub(super) enum Source {
    /// Read and verified, so that the operator sees it before confirming.
    Verified(Box<Backup>),
    /// Only passed on, which takes no memory. The servers verify it.
    Streamed(File, PathBuf),
}

impl Source {
    /// `-` is standard input. The file is read once, since it may be a pipe.
    pub(super) fn open(path: &Path, needs_confirmation: bool) -> Result<Source> {
        let file = if path == "-" {
            io::stdin().as_fd().try_clone_to_owned().map(File::from)
        } else {
            File::open(path)
        };
        let file = file.with_context(|| unreadable(path))?;
        if !needs_confirmation {
            return Ok(Source::Streamed(file, path.to_owned()));
        }

        let backup = Backup::from_file(file).with_context(|| path.display().to_string())?;
        Ok(Source::Verified(Box::new(backup)))
    }

    pub(super) fn describe(&self) -> String {
        match self {
            Source::Verified(backup) => backup.headline(),
            Source::Streamed(..) => "the backup".to_owned(),
        }
    }

    /// The bytes of the backup, in pieces that are not empty.
    pub(super) fn into_pieces(self) -> Box<dyn Iterator<Item = Result<Vec<u8>>>> {
        match self {
            Source::Verified(backup) => Box::new(backup.encode().map(Ok)),
            Source::Streamed(file, path) => Box::new(std::iter::from_fn(move || {
                read_piece(&file).with_context(|| unreadable(&path)).transpose()
            })),
        }
    }
}

/// `None` at the end of the file.
fn read_piece(file: &File) -> io::Result<Option<Vec<u8>>> {
    let mut piece = Vec::new();
    let length = file.take(PIECE_BYTES).read_to_end(&mut piece)?;
    Ok((length > 0).then_some(piece))
}

fn unreadable(path: &Path) -> String {
    format!("cannot read {}", path.display())
}
