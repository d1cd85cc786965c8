//! Parses certificates and keys.

use super::certificate::validity;
use super::remedy::explain;
use super::trust::TrustStore;
use crate::text;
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
    text: String,
}

impl Pem {
    /// Wraps what was read from `path`. Nothing is parsed yet.
    pub fn new(path: &Path, contents: &[u8]) -> Pem {
        // Around the sections, OpenSSL writes names in Latin-1. Within one, a replaced byte is invalid Base64.
        let (text, _) = text::decode_lossy(contents);
        Pem { path: path.to_owned(), text: text.into_owned() }
    }

    /// An error about this file.
    pub fn error(&self, reason: impl Display) -> PemError {
        PemError { path: self.path.clone(), reason: reason.to_string() }
    }

    /// The certificates in the file. There is at least one.
    pub fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, PemError> {
        let certificates = CertificateDer::pem_slice_iter(self.text.as_bytes())
            .collect::<Result<Vec<_>, _>>()
            .map_err(|error| self.error(format_args!("invalid PEM: {error}")))?;

        if certificates.is_empty() {
            return Err(self.error("expected a certificate in PEM format, but found none"));
        }
        Ok(certificates)
    }

    /// The certificates in the file, as a trust store.
    pub fn authorities(&self) -> Result<TrustStore, PemError> {
        let certificates = self.certificates()?;
        for certificate in &certificates {
            RootCertStore::empty().add(certificate.clone()).map_err(|error| self.error(explain(&error)))?;
        }
        Ok(TrustStore::new(certificates))
    }

    pub(super) fn private_key(&self) -> Result<PrivateKeyDer<'static>, PemError> {
        PrivateKeyDer::from_pem_slice(self.text.as_bytes()).map_err(|_| {
            self.error(
                "expected a private key in PEM format, without a password (`openssl pkey` removes one)",
            )
        })
    }

    /// The earliest Unix time at which one of the certificates expires.
    pub fn expiry(&self) -> Result<u64, PemError> {
        let mut earliest = u64::MAX;
        for certificate in self.certificates()? {
            let period = validity(&certificate).ok_or_else(|| self.error("a certificate is malformed"))?;
            earliest = earliest.min(*period.end());
        }
        Ok(earliest)
    }
}
