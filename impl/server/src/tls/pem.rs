//! Reads certificates and keys. Each error names its file.

use crate::text;
use der::asn1::{AnyRef, GeneralizedTime, UtcTime};
use der::{Decode, SliceReader, Tag, Tagged};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, RootCertStore};
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[allow(deprecated, reason = "ring has no post-quantum key exchange, but builds with only a C compiler")]
pub(super) fn provider() -> Arc<CryptoProvider> {
    rustls::crypto::ring::default_provider().into()
}

/// The contents of a PEM file.
#[derive(PartialEq, Eq)]
pub(crate) struct Pem {
    path: PathBuf,
    text: String,
}

impl Pem {
    pub(crate) fn read(path: &Path) -> Result<Pem, String> {
        Ok(Pem { path: path.to_owned(), text: text::read(path).map_err(|error| format!("{error:#}"))? })
    }

    pub(super) fn error(&self, message: impl std::fmt::Display) -> String {
        format!("{}: {message}", self.path.display())
    }

    /// There is at least one.
    pub(super) fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, String> {
        match CertificateDer::pem_slice_iter(self.text.as_bytes()).collect::<Result<Vec<_>, _>>() {
            Ok(all) if all.is_empty() => {
                Err(self.error("expected a certificate in PEM format; convert a JKS or PKCS #12 store first"))
            }
            read => read.map_err(|error| self.error(format_args!("invalid PEM: {error}"))),
        }
    }

    pub(super) fn authorities(&self) -> Result<RootCertStore, String> {
        let mut roots = RootCertStore::empty();
        for certificate in self.certificates()? {
            roots.add(certificate).map_err(|error| self.error(error))?;
        }
        Ok(roots)
    }

    /// This certificate chain with its private key.
    pub(super) fn with_key(&self, key: &Pem) -> Result<Arc<SingleCertAndKey>, String> {
        let chain = self.certificates()?;
        let secret = PrivateKeyDer::from_pem_slice(key.text.as_bytes())
            .map_err(|_| key.error("expected a private key in PEM format, without a password"))?;
        match CertifiedKey::from_der(chain, secret, &provider()) {
            Ok(pair) => Ok(Arc::new(pair.into())),
            Err(rustls::Error::InconsistentKeys(_)) => Err(key.error(format_args!(
                "this is not the key of the first certificate in {}",
                self.path.display()
            ))),
            Err(rustls::Error::InvalidCertificate(error)) => Err(self.error(error)),
            Err(error) => Err(key.error(error)),
        }
    }

    /// The Unix time at which the first of the certificates expires.
    pub(super) fn expiry(&self) -> Result<u64, String> {
        self.certificates()?.iter().try_fold(u64::MAX, |first, certificate| {
            Ok(first.min(not_after(certificate).ok_or_else(|| self.error("a certificate is malformed"))?))
        })
    }
}

/// Reads `tbsCertificate.validity.notAfter` (RFC 5280, section 4.1).
fn not_after(certificate: &[u8]) -> Option<u64> {
    fn fields(sequence: AnyRef<'_>) -> impl Iterator<Item = AnyRef<'_>> {
        let mut reader = SliceReader::new(sequence.value()).ok();
        std::iter::from_fn(move || AnyRef::decode(reader.as_mut()?).ok())
    }

    let signed = fields(AnyRef::from_der(certificate).ok()?).next()?;
    // The sequences before the validity are the signature algorithm and the issuer.
    let time = fields(fields(signed).filter(|field| field.tag() == Tag::Sequence).nth(2)?).nth(1)?;
    let since_epoch = match time.tag() {
        Tag::UtcTime => time.decode_as::<UtcTime>().ok()?.to_unix_duration(),
        _ => time.decode_as::<GeneralizedTime>().ok()?.to_unix_duration(),
    };
    Some(since_epoch.as_secs())
}

/// Trusts `ca`, or else the system's authorities. `identity` is a certificate chain and its key.
pub(crate) fn client_config(
    ca: Option<&Pem>,
    identity: Option<(&Pem, &Pem)>,
) -> Result<Arc<ClientConfig>, String> {
    let roots = ca.map(Pem::authorities).transpose()?.unwrap_or_else(|| {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        roots
    });

    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
    let builder = builder.expect("ring supports the default versions").with_root_certificates(roots);
    let mut config = match identity {
        Some((cert, key)) => builder.with_client_cert_resolver(cert.with_key(key)?),
        None => builder.with_no_client_auth(),
    };
    config.resumption = rustls::client::Resumption::disabled();
    Ok(config.into())
}
