//! Turns a client's password or certificate into an identity. The node decides what an identity may do.

use crate::system::text::Secret;
use base64::prelude::{BASE64_STANDARD, Engine};
use constant_time_eq::constant_time_eq;
use quorate_auth::digest_md5::{Challenge, Verified};
use quorate_auth::x509;
use quorate_core::node::{Identity, Schemes};
use sha1::{Digest, Sha1};
use std::collections::BTreeMap;

/// The passwords of SASL users, by name.
pub(crate) type Users = BTreeMap<String, Secret>;

/// The settings for the schemes `sasl`, `x509` and `ensemble`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Authentication {
    /// Whether each scheme is configured. As in ZooKeeper, a new access list may not name it otherwise.
    pub(crate) has_sasl: bool,
    pub(crate) has_x509: bool,
    /// With the scheme `ensemble`: the names by which a client may ask for this cluster. If there are none, any name fits.
    pub(crate) ensemble_names: Option<Vec<String>>,
    pub(crate) users: Users,
    /// Each is `sasl:NAME` or `x509:SUBJECT`.
    pub(crate) super_users: Vec<String>,
    pub(crate) required: Schemes,
    /// Whether a client keeps its connection after a failed exchange.
    pub(crate) tolerates_failed_sasl: bool,
}

impl Authentication {
    pub(super) fn lacks_scheme(&self, scheme: &str) -> bool {
        (scheme == "sasl" && !self.has_sasl) || (scheme == "x509" && !self.has_x509)
    }

    /// The identity of a client whose certificate TLS has verified.
    pub(super) fn certified_identity(&self, certificate: &[u8]) -> Option<Identity> {
        let subject = x509::subject(certificate).filter(|_| self.has_x509)?;
        let is_super = self.super_users.contains(&format!("x509:{subject}"));
        Some(Identity::X509 { subject, is_super })
    }
}

/// How far one connection has authenticated.
#[derive(Default)]
pub(super) struct Login {
    pub(super) has_certificate: bool,
    sasl: Exchange,
}

#[derive(Default)]
enum Exchange {
    #[default]
    NotBegun,
    Challenged(Challenge),
    /// A connection has one attempt.
    Ended,
}

impl Login {
    pub(super) fn new(has_certificate: bool) -> Login {
        Login { has_certificate, sasl: Exchange::NotBegun }
    }

    /// Takes the client's next SASL token. Returns the server's, and at the end the client's identity. An error is for the log.
    pub(super) fn exchange(
        &mut self,
        token: &[u8],
        settings: &Authentication,
    ) -> Result<(String, Option<Identity>), String> {
        match std::mem::replace(&mut self.sasl, Exchange::Ended) {
            Exchange::NotBegun if token.is_empty() => {
                let mut nonce = [0; 16];
                getrandom::fill(&mut nonce).map_err(|error| format!("cannot draw a nonce: {error}"))?;

                let challenge = Challenge::new(nonce);
                let token = challenge.token();
                self.sasl = Exchange::Challenged(challenge);
                Ok((token, None))
            }
            Exchange::Challenged(challenge) => {
                let password_of =
                    |user: &str| settings.users.get(user).map(|Secret(password)| password.as_str());
                let Verified { user, token, .. } =
                    challenge.verify(token, password_of).map_err(|failure| failure.to_string())?;

                let is_super = settings.super_users.contains(&format!("sasl:{user}"));
                Ok((token, Some(Identity::Sasl { user, is_super })))
            }
            Exchange::NotBegun => {
                Err("expected DIGEST-MD5, got another mechanism, such as Kerberos".to_owned())
            }
            Exchange::Ended => Err("the exchange has already ended".to_owned()),
        }
    }
}

/// The identity of a client that has sent `user:password`: the user, and the Base64 of the SHA-1 of the whole text.
pub(super) fn digest_identity(credentials: &[u8], super_digest: Option<&str>) -> Identity {
    let user = credentials.split(|byte| *byte == b':').next().unwrap_or_default();
    let digest = BASE64_STANDARD.encode(Sha1::digest(credentials));
    let id = format!("{}:{digest}", String::from_utf8_lossy(user));
    if super_digest.is_some_and(|known| constant_time_eq(known.as_bytes(), id.as_bytes())) {
        Identity::Super(id)
    } else {
        Identity::Digest(id)
    }
}
