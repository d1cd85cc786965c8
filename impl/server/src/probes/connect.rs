//! The connection of a probe, with or without TLS.

use crate::address::Address;
use hyper_util::rt::TokioIo;
use quorate_core::balance::catalog::Definition;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme};
use std::sync::{Arc, LazyLock};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

pub(super) type Error = Box<dyn std::error::Error + Send + Sync>;

pub(super) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// Trusts the system's authorities, or those in `SSL_CERT_FILE` and `SSL_CERT_DIR`.
#[allow(deprecated, reason = "ring has no post-quantum key exchange, but builds with only a C compiler")]
static TLS: LazyLock<ClientConfig> = LazyLock::new(|| {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    let builder = ClientConfig::builder_with_provider(rustls::crypto::ring::default_provider().into());
    let builder = builder.with_safe_default_protocol_versions().expect("ring supports the default versions");
    let mut config = builder.with_root_certificates(roots).with_no_client_auth();
    // Every probe must see the certificate.
    config.resumption = rustls::client::Resumption::disabled();
    config
});

/// With `tls`, the connection uses the settings of that check, and offers that application protocol.
pub(super) async fn connect(
    address: &Address,
    tls: Option<(&Definition, &str)>,
) -> Result<TokioIo<Box<dyn Stream>>, Error> {
    let stream = TcpStream::connect((address.host.as_str(), address.port)).await?;
    let Some((definition, protocol)) = tls else { return Ok(TokioIo::new(Box::new(stream))) };
    let mut config = TLS.clone();
    config.alpn_protocols = vec![protocol.into()];
    if definition.tls_skip_verify {
        config.dangerous().set_certificate_verifier(Arc::new(AnyCertificate));
    }

    let name =
        if definition.tls_name.is_empty() { address.host.clone() } else { definition.tls_name.to_string() };
    let handshake = Box::pin(TlsConnector::from(Arc::new(config)).connect(name.try_into()?, stream));
    Ok(TokioIo::new(Box::new(handshake.await?)))
}

/// Runs an exchange while its connection is driven. Dropping the future closes the connection.
pub(super) async fn drive<T>(connection: impl Future, exchange: impl Future<Output = T>) -> T {
    let connection = async {
        connection.await;
        std::future::pending().await
    };
    tokio::select! {
        result = exchange => result,
        never = connection => never,
    }
}

/// The verifier for `TLSSkipVerify`.
#[derive(Debug)]
struct AnyCertificate;

type Verified<T> = Result<T, rustls::Error>;

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer,
        _: &[CertificateDer],
        _: &ServerName,
        _: &[u8],
        _: UnixTime,
    ) -> Verified<ServerCertVerified> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer,
        _: &DigitallySignedStruct,
    ) -> Verified<HandshakeSignatureValid> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer,
        _: &DigitallySignedStruct,
    ) -> Verified<HandshakeSignatureValid> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        TLS.crypto_provider().signature_verification_algorithms.supported_schemes()
    }
}
