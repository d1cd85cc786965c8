//! The TLS set-up of every client and server: rustls with ring, and certificates from PEM files.

mod certificate;
mod own;
mod pem;
mod remedy;
mod trust;
mod unverified;

pub use own::{Flaw, FlawKind, Role, can_serve, flaws_for_anybody, flaws_for_peers};
pub use pem::{Pem, PemError};
pub use remedy::explain;
pub use trust::TrustStore;
pub use unverified::skip_verification;

use der::{Decode, asn1::AnyRef};
use rustls::client::{Resumption, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier, danger::ClientCertVerifier};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, ServerConfig, SupportedProtocolVersion};
use std::{io, sync::Arc, time::Duration};
use tokio::net::TcpStream;
use tokio_rustls::{TlsConnector, client::TlsStream};

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// A certificate chain with its private key.
pub type Identity = Arc<SingleCertAndKey>;

#[allow(deprecated, reason = "ring has no post-quantum key exchange, but builds with only a C compiler")]
fn provider() -> Arc<CryptoProvider> {
    rustls::crypto::ring::default_provider().into()
}

/// Pairs a certificate chain with its key. Both may be in one file.
pub fn identity(cert: &Pem, key: &Pem) -> Result<Identity, PemError> {
    let chain = cert.certificates()?;
    let signer = provider().key_provider.load_private_key(key.private_key()?).map_err(|_| {
        key.error(
            "this kind of key is not supported; use RSA of 2,048 to 4,096 bits, P-256, P-384 or Ed25519",
        )
    })?;

    // The comparison in rustls would refuse a version 1 certificate, which is for the other side to judge.
    let certified =
        certificate::public_key(&chain[0]).ok_or_else(|| cert.error("a certificate is malformed"))?;
    if signer.public_key().is_some_and(|own| AnyRef::from_der(&own) != Ok(certified)) {
        let cert_path = cert.path.display();
        return Err(key.error(format_args!("this is not the key of the first certificate in {cert_path}")));
    }
    Ok(Arc::new(CertifiedKey::new(chain, signer).into()))
}

/// Whether a name or an IP address is among the certificate's subject alternative names.
pub fn is_for_host(certificate: &CertificateDer, host: &str) -> bool {
    let Ok(name) = ServerName::try_from(without_zone(host)) else { return false };
    ParsedCertificate::try_from(certificate).is_ok_and(|parsed| verify_server_name(&parsed, &name).is_ok())
}

/// A certificate names an IPv6 address without its zone.
fn without_zone(host: &str) -> &str {
    host.split_once('%').map_or(host, |(ip, _zone)| ip)
}

/// The system's authorities, or those in `SSL_CERT_FILE` and `SSL_CERT_DIR`.
pub fn system_authorities() -> TrustStore {
    TrustStore::new(rustls_native_certs::load_native_certs().certs)
}

/// A client that trusts these authorities. It resumes no session, so each connection checks the server's certificate.
pub fn client_config(authorities: TrustStore, identity: Option<Identity>) -> ClientConfig {
    let builder = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .expect("ring supports the default versions")
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(authorities));

    let mut config = match identity {
        Some(identity) => builder.with_client_cert_resolver(identity),
        None => builder.with_no_client_auth(),
    };
    config.resumption = Resumption::disabled();
    config
}

/// Requires a client certificate from an authority in `ca`. Without `ca`, every client is admitted.
pub fn client_verifier(ca: Option<&Pem>) -> Result<Arc<dyn ClientCertVerifier>, PemError> {
    let Some(ca) = ca else { return Ok(WebPkiClientVerifier::no_client_auth()) };
    Ok(Arc::new(ca.authorities()?))
}

/// A server that presents `identity`, and admits the clients that `verifier` accepts.
pub fn server_config(identity: Identity, verifier: Arc<dyn ClientCertVerifier>) -> ServerConfig {
    server_config_for(rustls::DEFAULT_VERSIONS, identity, verifier)
}

/// Like [`server_config`], without TLS 1.2.
pub fn tls13_server_config(identity: Identity, verifier: Arc<dyn ClientCertVerifier>) -> ServerConfig {
    server_config_for(&[&rustls::version::TLS13], identity, verifier)
}

fn server_config_for(
    versions: &[&'static SupportedProtocolVersion],
    identity: Identity,
    verifier: Arc<dyn ClientCertVerifier>,
) -> ServerConfig {
    ServerConfig::builder_with_provider(provider())
        .with_protocol_versions(versions)
        .expect("ring supports the default versions")
        .with_client_cert_verifier(verifier)
        .with_cert_resolver(identity)
}

/// Performs a client's handshake. The server must have a certificate for `host`, which is a name or an IP address
/// without brackets.
pub async fn connect(
    config: Arc<ClientConfig>,
    host: &str,
    stream: TcpStream,
) -> io::Result<TlsStream<TcpStream>> {
    let name = ServerName::try_from(without_zone(host).to_owned())
        .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;

    // The box keeps the large state of the handshake out of the caller's future.
    Box::pin(TlsConnector::from(config).connect(name, stream)).await
}

/// Awaits a handshake within its timeout, and explains a failure.
pub async fn finish_handshake<T>(handshake: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    let error = match tokio::time::timeout(HANDSHAKE_TIMEOUT, handshake).await {
        Ok(Ok(stream)) => return Ok(stream),
        Ok(Err(error)) => error,
        Err(_elapsed) => io::ErrorKind::TimedOut.into(),
    };

    let reason = match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(rustls::Error::InvalidMessage(_)) => format!("{error} (does the other side use TLS?)"),
        Some(inner) => explain(inner),
        None => error.to_string(),
    };
    Err(io::Error::new(error.kind(), format!("the TLS handshake failed: {reason}")))
}
