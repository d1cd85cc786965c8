//! Decides which certificates a trust store admits. Only a CA issues certificates; any other entry authenticates
//! only itself. rustls alone would take every entry for a CA.

use super::certificate::is_authority;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{self, CryptoProvider};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, RootCertStore, SignatureScheme,
};
use std::sync::Arc;

const UNKNOWN_ISSUER: Error = Error::InvalidCertificate(CertificateError::UnknownIssuer);

/// Verifies the certificates of clients and of servers.
#[derive(Debug)]
pub struct TrustStore {
    provider: Arc<CryptoProvider>,
    entries: Arc<RootCertStore>,
    authorities: Arc<RootCertStore>,
    /// The entries that are no CAs.
    leaves: Vec<CertificateDer<'static>>,
    subjects: Vec<DistinguishedName>,
    /// Whether a client may connect without a certificate.
    pub is_certificate_optional: bool,
    /// Whether a listed client is admitted even if its issuer is not listed, as in Java.
    pub trusts_listed_clients: bool,
    /// A name that a server's certificate may have instead of the one that was dialed.
    pub server_alias: Option<ServerName<'static>>,
}

impl TrustStore {
    /// Skips malformed certificates.
    pub(super) fn new(certificates: Vec<CertificateDer<'static>>) -> TrustStore {
        let entries = anchors(certificates.clone());
        let (authorities, leaves) =
            certificates.into_iter().partition(|entry| is_authority(entry) == Some(true));
        TrustStore {
            provider: super::provider(),
            subjects: entries.subjects(),
            entries,
            authorities: anchors(authorities),
            leaves,
            is_certificate_optional: false,
            trusts_listed_clients: false,
            server_alias: None,
        }
    }

    /// The entries that authenticate only themselves.
    pub fn leaves(&self) -> &[CertificateDer<'static>] {
        &self.leaves
    }

    /// The entries that may have signed this certificate.
    fn issuers_of(&self, certificate: &CertificateDer) -> Arc<RootCertStore> {
        Arc::clone(if self.leaves.contains(certificate) { &self.entries } else { &self.authorities })
    }
}

fn anchors(certificates: Vec<CertificateDer<'static>>) -> Arc<RootCertStore> {
    let mut anchors = RootCertStore::empty();
    anchors.add_parsable_certificates(certificates);
    anchors.into()
}

/// The methods that both of rustls's traits have.
macro_rules! verify_signatures {
    ($($method:ident),*) => {
        $(fn $method(
            &self,
            message: &[u8],
            certificate: &CertificateDer,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            crypto::$method(message, certificate, signature, &self.provider.signature_verification_algorithms)
        })*

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            self.provider.signature_verification_algorithms.supported_schemes()
        }
    };
}

impl ServerCertVerifier for TrustStore {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer,
        intermediates: &[CertificateDer],
        name: &ServerName,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let issuers = self.issuers_of(certificate);
        // Building fails only without issuers.
        let verifier = WebPkiServerVerifier::builder_with_provider(issuers, self.provider.clone()).build();
        let verifier = verifier.or(Err(UNKNOWN_ISSUER))?;
        let verify = |name| verifier.verify_server_cert(certificate, intermediates, name, ocsp, now);

        match (verify(name), &self.server_alias) {
            (Err(_), Some(alias)) => verify(alias),
            (verdict, _) => verdict,
        }
    }

    verify_signatures!(verify_tls12_signature, verify_tls13_signature);
}

impl ClientCertVerifier for TrustStore {
    fn verify_client_cert(
        &self,
        certificate: &CertificateDer,
        intermediates: &[CertificateDer],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let issuers = self.issuers_of(certificate);
        let verifier = WebPkiClientVerifier::builder_with_provider(issuers, self.provider.clone()).build();
        let is_listed = self.trusts_listed_clients && self.leaves.contains(certificate);

        match verifier.or(Err(UNKNOWN_ISSUER))?.verify_client_cert(certificate, intermediates, now) {
            // The verifier looks for an issuer only after it has checked the dates and the purpose.
            Err(error) if is_listed && error == UNKNOWN_ISSUER => Ok(ClientCertVerified::assertion()),
            verdict => verdict,
        }
    }

    fn client_auth_mandatory(&self) -> bool {
        !self.is_certificate_optional
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.subjects
    }

    verify_signatures!(verify_tls12_signature, verify_tls13_signature);
}
