//! The errors of nodes and replicas.

use std::fmt::Display;
use std::path::Path;

const UNKNOWN: &str = "the outcome is unknown: ";

/// Why a node did not start, has stopped, or did not answer a call.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    kind: ErrorKind,
    message: String,
    /// Whether a file could not grow. Unlike a failed sync, that loses nothing, and may be tried again.
    pub(crate) is_out_of_space: bool,
}

/// The class of an [`Error`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum ErrorKind {
    /// A setting or a command is invalid.
    Invalid,
    /// Another node is using the directory.
    Locked,
    /// The directory belongs to another node, cluster or version, or has other settings.
    Mismatch,
    /// The directory has lost data that was synced.
    Damaged,
    /// The disk has failed, or the node cannot listen on its address.
    Io,
    /// The machine or a callback has panicked.
    Panicked,
    /// The call had no effect: the node has stopped or has too many calls in flight, the disks are full, or a query
    /// timed out.
    Unavailable,
    /// The call timed out, or was interrupted. It may have taken effect, and may still do so later.
    OutcomeUnknown,
    /// The replica's history differs from that of a majority of the voters, as it can after a disk was reverted to an
    /// older copy. The directory keeps its data, which can be exported, but no replica starts on it again.
    Diverged,
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, message: impl Display) -> Error {
        Error { kind, message: message.to_string(), is_out_of_space: false }
    }

    pub(crate) fn invalid(message: impl Display) -> Error {
        Error::new(ErrorKind::Invalid, message)
    }

    pub(crate) fn in_file(kind: ErrorKind, path: &Path, message: impl Display) -> Error {
        Error::new(kind, format_args!("{}: {message}", path.display()))
    }

    pub(crate) fn outcome_unknown(reason: impl Display) -> Error {
        Error::new(ErrorKind::OutcomeUnknown, format_args!("{UNKNOWN}{reason}"))
    }

    pub(crate) fn out_of_space(self) -> Error {
        Error { is_out_of_space: true, ..self }
    }

    pub(crate) fn with_hint(self, hint: &str) -> Error {
        Error::new(self.kind, format_args!("{self}; {hint}"))
    }

    /// The failure of a call that has no effect in any case.
    pub(crate) fn without_effect(self) -> Error {
        Error::new(ErrorKind::Unavailable, self.message.trim_start_matches(UNKNOWN))
    }

    /// The class of this error.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }
}
