//! The errors of the lock client.

/// Why a lock was not acquired.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// An address, a path, a file or a setting cannot be used.
    #[error("{0}")]
    Invalid(String),
    /// No server can be reached, or none has answered within the session timeout.
    #[error("no server opens a session: {0}")]
    Unreachable(String),
    /// The client lacks the kind of credentials that the server demands.
    #[error("the server requires authentication")]
    AuthenticationRequired,
    /// The server has refused the credentials, or has not shown that it knows the password.
    #[error("{0}")]
    AuthenticationFailed(String),
    /// The cluster has refused a request, for example because of an access list or a quota.
    #[error("{0}")]
    Refused(quorate_core::lock::Error),
    /// The lock was revoked before it could be used.
    #[error("another client has deleted this one's node")]
    Deleted,
    /// The wait has ended while another client was ahead in the queue.
    #[error("another client holds the lock")]
    Busy,
    /// The wait has ended without an answer from the servers.
    #[error("timed out: {0}")]
    TimedOut(String),
    /// The tokio runtime has shut down.
    #[error("the task of the lock's session has stopped")]
    Stopped,
}

impl Error {
    pub(super) fn invalid(cause: impl ToString) -> Error {
        Error::Invalid(cause.to_string())
    }
}
