//! The reasons why storage refuses a directory or fails.

use quorate_wire::log::ReadError;
use std::io;
use std::path::{Path, PathBuf};

/// A failure of storage, with the file or directory that it concerns.
#[derive(Debug, thiserror::Error)]
#[error("{}: {problem}", path.display())]
pub(crate) struct StorageError {
    pub(super) path: PathBuf,
    pub(super) problem: Problem,
}

impl StorageError {
    pub(super) fn new(path: &Path, problem: Problem) -> StorageError {
        StorageError { path: path.to_owned(), problem }
    }

    pub(crate) fn is_full(&self) -> bool {
        matches!(&self.problem, Problem::Io(_, error) if is_full(error))
    }

    /// Whether the directory has lost some of its data.
    pub(crate) fn is_damage(&self) -> bool {
        matches!(self.problem, Problem::Damaged { .. } | Problem::Missing(_) | Problem::Foreign)
    }
}

pub(super) fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

#[derive(Debug, thiserror::Error)]
pub(super) enum Problem {
    #[error("cannot {0}: {1}")]
    Io(&'static str, io::Error),
    #[error("the data directory is locked by another process")]
    Locked,
    #[error("a new data directory must be empty, but it holds this file")]
    NotEmpty,
    #[error("this is ZooKeeper's data; `quorated import` converts it into another data directory")]
    ZooKeeper,
    #[error("the file does not begin with quorated's signature; it is damaged or belongs to another program")]
    Foreign,
    #[error(
        "the file has format version {found}, but this release reads only version {known}; use a newer release"
    )]
    Version { found: u32, known: u32 },
    #[error("the file belongs to another {what}: this server expects {expected}, but the file has {found}")]
    Mismatch { what: &'static str, expected: String, found: String },
    #[error("the file is missing, although {0}")]
    Missing(String),
    #[error("the file was deleted, moved or replaced while the server was running")]
    Deleted,
    #[error("the directory holds no log of quorated")]
    NoLog,
    #[error("the file is damaged at offset {offset}: {what}")]
    Damaged { offset: u64, what: String },
    #[error(
        "the record at offset {offset} is intact, but of an unknown kind; use the newer release that wrote it"
    )]
    UnknownRecord { offset: u64 },
    #[error("storage has failed earlier, and accepts no more writes")]
    Poisoned,
    #[error("internal error: the node wrote {0}")]
    Misuse(&'static str),
}

impl From<ReadError> for Problem {
    fn from(error: ReadError) -> Problem {
        match error {
            ReadError::Io(error) => Problem::Io("read", error),
            ReadError::Damaged { offset, what } => Problem::Damaged { offset, what },
            ReadError::UnknownRecord { offset } => Problem::UnknownRecord { offset },
        }
    }
}

impl Problem {
    pub(super) fn io(action: &'static str) -> impl Fn(io::Error) -> Problem {
        move |error| Problem::Io(action, error)
    }

    pub(super) fn damaged(offset: u64, what: impl Into<String>) -> Problem {
        Problem::Damaged { offset, what: what.into() }
    }
}
