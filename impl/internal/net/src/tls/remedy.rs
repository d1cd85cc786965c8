//! Explains why a certificate is refused.

use rustls::{CertificateError, Error};

/// The error's text, with the cause and the remedy if it concerns a certificate.
pub fn explain(error: &Error) -> String {
    match error {
        Error::InvalidCertificate(cause) => format!("{error}; {}", remedy(cause)),
        _ => error.to_string(),
    }
}

fn remedy(cause: &CertificateError) -> &'static str {
    use CertificateError as Cause;

    // rustls passes some errors of its verifier on without a variant of its own.
    let is_named = |name| format!("{cause:?}").contains(name);
    match cause {
        Cause::Other(_) if is_named("UnsupportedCertVersion") => {
            "it is an X.509 version 1 certificate. Issue it again with an extension, which gives version 3: write \
             `subjectAltName=DNS:HOST` into a file, and add `-extfile FILE` to `openssl x509 -req`"
        }
        Cause::Other(_) if is_named("CaUsedAsEndEntity") => {
            "it is marked as an authority. Issue it again with `basicConstraints=CA:FALSE`"
        }
        Cause::UnknownIssuer | Cause::BadSignature => {
            "no trusted authority has signed it. Add its authority to the trusted ones, or its intermediates to its chain. \
             An authority needs `basicConstraints=CA:TRUE`; any other trusted certificate admits only itself"
        }
        Cause::Expired | Cause::ExpiredContext { .. } => "renew it",
        Cause::NotValidYet | Cause::NotValidYetContext { .. } => {
            "check the clocks of this host and of the issuer"
        }
        Cause::NotValidForName | Cause::NotValidForNameContext { .. } => {
            "issue it again with that name in `subjectAltName`; the common name does not count"
        }
        Cause::InvalidPurpose | Cause::InvalidPurposeContext { .. } => {
            "issue it again with that purpose in `extendedKeyUsage`"
        }
        Cause::UnsupportedSignatureAlgorithmContext { .. }
        | Cause::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
            "sign it with SHA-256 or SHA-384, and with RSA of at least 2,048 bits, P-256 or P-384"
        }
        _ => "issue it again as X.509 version 3, with only standard critical extensions",
    }
}
