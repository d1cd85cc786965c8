//! The failures that a client sees.

use quorate_core::balance::{Refused, requests::Stop};

/// Why a request got no response. `E` is the error type of the hosts' services.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Error<E> {
    /// No host was available.
    #[error("no host is available: {0}")]
    Refused(Refused),
    /// The last attempt timed out. The [`Stop`] says why there was no further retry.
    #[error("the request timed out (not retried: {0})")]
    Late(Stop),
    /// The last attempt failed with this error. The [`Stop`] says why there was no further retry.
    #[error("the last host failed (not retried: {1}): {0}")]
    Host(#[source] E, Stop),
}

/// The boxed error of a host, which is this error's source. The `BoxError` of an
/// [`HttpBalance`](crate::HttpBalance) holds an `Error<HostError>`.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct HostError(#[source] pub(crate) tower::BoxError);
