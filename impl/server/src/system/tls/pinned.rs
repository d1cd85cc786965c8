//! Admits a client whose own certificate is in the trust store, as Java does.

use quorate_net::tls::{Pem, PemError};
use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};
use std::sync::Arc;

#[derive(Debug)]
pub(super) struct Pinned {
    trusted: Vec<CertificateDer<'static>>,
    by_authority: Arc<dyn ClientCertVerifier>,
}

impl Pinned {
    pub(super) fn new(trusted: &Pem, by_authority: Arc<dyn ClientCertVerifier>) -> Result<Pinned, PemError> {
        Ok(Pinned { trusted: trusted.certificates()?, by_authority })
    }
}

impl ClientCertVerifier for Pinned {
    /// The verifier looks for an issuer only after it has checked the dates and the purpose.
    fn verify_client_cert(
        &self,
        certificate: &CertificateDer,
        intermediates: &[CertificateDer],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let is_listed = self.trusted.iter().any(|trusted| trusted[..] == certificate[..]);
        match self.by_authority.verify_client_cert(certificate, intermediates, now) {
            Err(Error::InvalidCertificate(CertificateError::UnknownIssuer)) if is_listed => {
                Ok(ClientCertVerified::assertion())
            }
            verdict => verdict,
        }
    }

    fn client_auth_mandatory(&self) -> bool {
        self.by_authority.client_auth_mandatory()
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.by_authority.root_hint_subjects()
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.by_authority.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.by_authority.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.by_authority.supported_verify_schemes()
    }
}
