//! The credentials of `quorated lock`, and the servers' refusals of them.

use crate::system::text::Secret;

/// ZooKeeper's error for a client that lacks a required identity.
pub(super) const AUTH_REQUIRED: i32 = -124;

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub(super) enum Scheme {
    /// SASL with DIGEST-MD5
    Sasl,
    /// The scheme `digest`, which sends the password in plain text
    Digest,
}

#[derive(Clone)]
pub(super) struct Login {
    pub(super) scheme: Scheme,
    pub(super) user: String,
    pub(super) password: Secret,
}

/// A refusal that another attempt would only repeat.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub(super) enum Denial {
    #[error(
        "the server requires authentication: pass --user and --password-file with its --auth-scheme, or --cert-file"
    )]
    Required,
    #[error("the server refuses the user, the password or the scheme (error {0}); its log has the reason")]
    Refused(i32),
    #[error("the server has not confirmed the password")]
    Unconfirmed,
}
