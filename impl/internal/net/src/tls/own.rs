//! Tests a process's own certificate as the other side of a connection will.
//!
//! Each requirement is judged apart from the others. So an expired certificate can be compared with its successor.

use super::certificate::validity;
use super::remedy::explain;
use super::trust::TrustStore;
use rustls::client::{danger::ServerCertVerifier, verify_server_name};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::{ParsedCertificate, danger::ClientCertVerifier};
use rustls::{CertificateError, Error};
use std::fmt;
use std::time::Duration;

/// The side of a connection on which a certificate is shown.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Role {
    /// The side that dials.
    Client,
    /// The side that accepts.
    Server,
}

/// A requirement that a certificate does not meet.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum FlawKind {
    /// It has expired, or a certificate of its chain has.
    Expired,
    /// It is not valid yet, or the clock is behind.
    NotValidYet,
    /// Its issuer, purpose or form is refused in this role.
    Refused(Role),
    /// It lacks the name that is dialed.
    Name,
}

/// A reason for which the other side will refuse a certificate. It is displayed with the remedy.
#[derive(Clone, Debug)]
pub struct Flaw {
    /// The requirement that is not met.
    pub kind: FlawKind,
    reason: String,
}

impl fmt::Display for Flaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.reason)
    }
}

impl Flaw {
    fn expired(not_after: u64) -> Flaw {
        let reason = format!("a certificate has expired, at Unix time {not_after}; renew it");
        Flaw { kind: FlawKind::Expired, reason }
    }

    fn not_valid_yet(not_before: u64) -> Flaw {
        let reason =
            format!("a certificate is not valid yet, before Unix time {not_before}; check this host's clock");
        Flaw { kind: FlawKind::NotValidYet, reason }
    }

    fn refused(role: Role, error: &Error) -> Flaw {
        let purpose = match role {
            Role::Client => "client use (clientAuth)",
            Role::Server => "server use (serverAuth)",
        };
        let reason = format!("the certificate is not valid for {purpose}: {}", explain(error));
        Flaw { kind: FlawKind::Refused(role), reason }
    }
}

/// Why peers that trust these authorities will refuse a chain, in either role.
///
/// `host` is the name or address that they dial. If it is unknown, the certificate needs at least one name.
///
/// # Panics
/// If the chain is empty.
pub fn flaws_for_peers(chain: &[CertificateDer], trusted: &TrustStore, host: Option<&str>) -> Vec<Flaw> {
    let mut flaws = Vec::new();
    for role in [Role::Client, Role::Server] {
        if let Err(error) = verify_at_any_time(chain, trusted, role, &mut flaws) {
            flaws.push(Flaw::refused(role, &error));
        }
    }
    flaws.extend(name_flaw(&chain[0], host));
    flaws
}

/// Why anybody will refuse a chain in this role, whichever authorities they trust and whichever name they dial.
///
/// # Panics
/// If the chain is empty.
pub fn flaws_for_anybody(chain: &[CertificateDer<'static>], role: Role) -> Vec<Flaw> {
    let now = UnixTime::now().as_secs();
    let mut flaws = Vec::new();
    for period in chain.iter().filter_map(|certificate| validity(certificate)) {
        if now > *period.end() {
            add_once(&mut flaws, Flaw::expired(*period.end()));
        } else if now < *period.start() {
            add_once(&mut flaws, Flaw::not_valid_yet(*period.start()));
        }
    }

    // Only the purpose counts, because other libraries accept forms that rustls does not.
    let verdict = verify_at_any_time(chain, &TrustStore::new(chain.to_vec()), role, &mut flaws);
    if let Err(error @ Error::InvalidCertificate(CertificateError::InvalidPurposeContext { .. })) = verdict {
        flaws.push(Flaw::refused(role, &error));
    }
    flaws
}

/// Whether a peer that dials the owner of this chain would accept it, apart from its names and dates.
pub fn can_serve(chain: &[CertificateDer], trusted: &TrustStore) -> bool {
    !chain.is_empty() && verify_at_any_time(chain, trusted, Role::Server, &mut Vec::new()).is_ok()
}

fn add_once(flaws: &mut Vec<Flaw>, flaw: Flaw) {
    if flaws.iter().all(|known| known.kind != flaw.kind) {
        flaws.push(flaw);
    }
}

/// Verifies a chain at the nearest time at which its dates hold. If that is not now, `flaws` gets the reason.
fn verify_at_any_time(
    chain: &[CertificateDer],
    trusted: &TrustStore,
    role: Role,
    flaws: &mut Vec<Flaw>,
) -> Result<(), Error> {
    let mut verdict = verify(chain, trusted, role, UnixTime::now());

    // Each certificate of the chain may move the time once.
    for _ in chain {
        let (time, flaw): (u64, fn(u64) -> Flaw) = match &verdict {
            Err(Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. })) => {
                (not_after.as_secs(), Flaw::expired)
            }
            Err(Error::InvalidCertificate(CertificateError::NotValidYetContext { not_before, .. })) => {
                (not_before.as_secs(), Flaw::not_valid_yet)
            }
            _ => break,
        };
        add_once(flaws, flaw(time));
        verdict = verify(chain, trusted, role, UnixTime::since_unix_epoch(Duration::from_secs(time)));
    }
    verdict
}

/// Verifies all but the name.
fn verify(chain: &[CertificateDer], trusted: &TrustStore, role: Role, time: UnixTime) -> Result<(), Error> {
    let (leaf, intermediates) = (&chain[0], &chain[1..]);
    if role == Role::Client {
        return trusted.verify_client_cert(leaf, intermediates, time).map(drop);
    }

    // The verifier compares the name last.
    match trusted.verify_server_cert(leaf, intermediates, &any_name(), &[], time) {
        Err(Error::InvalidCertificate(CertificateError::NotValidForNameContext { .. })) => Ok(()),
        verdict => verdict.map(drop),
    }
}

fn name_flaw(certificate: &CertificateDer, host: Option<&str>) -> Option<Flaw> {
    let name = match host {
        Some(host) => ServerName::try_from(super::without_zone(host)).ok()?,
        None => any_name(),
    };

    // A certificate that cannot be parsed is refused in both roles already.
    let error = verify_server_name(&ParsedCertificate::try_from(certificate).ok()?, &name).err()?;
    let has_names = matches!(
        &error,
        Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. }) if !presented.is_empty()
    );
    if host.is_none() && has_names {
        return None;
    }

    let reason =
        format!("the certificate is not valid for {}: {}", host.unwrap_or("any host"), explain(&error));
    Some(Flaw { kind: FlawKind::Name, reason })
}

fn any_name() -> ServerName<'static> {
    std::net::IpAddr::from([0; 4]).into()
}
