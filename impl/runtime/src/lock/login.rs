//! The credentials of the lock client, and the servers' refusals of them.

use std::fmt;

/// ZooKeeper's error for a client that lacks a required identity.
pub(super) const AUTH_REQUIRED: i32 = -124;

#[derive(Clone, Copy)]
pub(super) enum Scheme {
    Sasl,
    Digest,
}

#[derive(Clone)]
pub(super) struct Login {
    pub(super) scheme: Scheme,
    pub(super) user: String,
    pub(super) password: String,
}

/// Omits the password.
impl fmt::Debug for Login {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Login").field("user", &self.user).finish_non_exhaustive()
    }
}

/// A refusal that another attempt would only repeat.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub(super) enum Denial {
    #[error("the server requires authentication")]
    Required,
    #[error("the server refuses the user, the password or the scheme (error {0}); its log has the reason")]
    Refused(i32),
    #[error("the server has not confirmed the password")]
    Unconfirmed,
}
