//! Parses certificates and keys.

use super::remedy::explain;
use der::asn1::{AnyRef, GeneralizedTime, UtcTime};
use der::{Decode, SliceReader, Tag, Tagged};
use rustls::RootCertStore;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject};
use std::fmt::Display;
use std::path::{Path, PathBuf};

/// Why a PEM file cannot be used. The message names the file.
#[derive(Debug, thiserror::Error)]
#[error("{path}: {reason}")]
pub struct PemError {
    path: PathBuf,
    reason: String,
}

/// The contents of a PEM file.
#[derive(PartialEq, Eq)]
pub struct Pem {
    pub(super) path: PathBuf,
    contents: Vec<u8>,
}

impl Pem {
    /// Wraps what was read from `path`. Nothing is parsed yet.
    pub fn new(path: &Path, contents: Vec<u8>) -> Pem {
        Pem { path: path.to_owned(), contents }
    }

    /// An error about this file.
    pub fn error(&self, reason: impl Display) -> PemError {
        PemError { path: self.path.clone(), reason: reason.to_string() }
    }

    /// The certificates in the file. There is at least one.
    pub fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, PemError> {
        let certificates = CertificateDer::pem_slice_iter(&self.contents)
            .collect::<Result<Vec<_>, _>>()
            .map_err(|error| self.error(format_args!("invalid PEM: {error}")))?;

        if certificates.is_empty() {
            return Err(self.error("expected a certificate in PEM format, but found none"));
        }
        Ok(certificates)
    }

    /// The certificates in the file, as trusted authorities.
    pub fn authorities(&self) -> Result<RootCertStore, PemError> {
        let mut roots = RootCertStore::empty();
        for certificate in self.certificates()? {
            roots.add(certificate).map_err(|error| self.error(explain(&error)))?;
        }
        Ok(roots)
    }

    pub(super) fn private_key(&self) -> Result<PrivateKeyDer<'static>, PemError> {
        PrivateKeyDer::from_pem_slice(&self.contents).map_err(|_| {
            self.error(
                "expected a private key in PEM format, without a password (`openssl pkey` removes one)",
            )
        })
    }

    /// The earliest Unix time at which one of the certificates expires.
    pub fn expiry(&self) -> Result<u64, PemError> {
        let mut earliest = u64::MAX;
        for certificate in self.certificates()? {
            let expiry = not_after(&certificate).ok_or_else(|| self.error("a certificate is malformed"))?;
            earliest = earliest.min(expiry);
        }
        Ok(earliest)
    }
}

/// The sequences in `tbsCertificate`: the signature algorithm, the issuer, the validity, the subject and the public key.
fn sequences(certificate: &[u8]) -> Option<impl Iterator<Item = AnyRef<'_>>> {
    let tbs_certificate = fields(AnyRef::from_der(certificate).ok()?).next()?;
    Some(fields(tbs_certificate).filter(|field| field.tag() == Tag::Sequence))
}

pub(super) fn public_key(certificate: &[u8]) -> Option<AnyRef<'_>> {
    sequences(certificate)?.nth(4)
}

/// Reads `tbsCertificate.validity.notAfter` (RFC 5280, section 4.1), as a Unix time.
fn not_after(certificate: &[u8]) -> Option<u64> {
    let validity = sequences(certificate)?.nth(2)?;
    let not_after = fields(validity).nth(1)?;

    let since_epoch = match not_after.tag() {
        Tag::UtcTime => not_after.decode_as::<UtcTime>().ok()?.to_unix_duration(),
        _ => not_after.decode_as::<GeneralizedTime>().ok()?.to_unix_duration(),
    };
    Some(since_epoch.as_secs())
}

/// The fields of a DER sequence, up to the first malformed one.
fn fields(sequence: AnyRef<'_>) -> impl Iterator<Item = AnyRef<'_>> {
    let mut reader = SliceReader::new(sequence.value()).ok();
    std::iter::from_fn(move || AnyRef::decode(reader.as_mut()?).ok())
}
