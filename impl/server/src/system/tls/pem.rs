//! Reads PEM files.

use crate::system::text;
use quorate_net::tls::Pem;
use std::path::Path;

pub(crate) fn read_pem(path: &Path) -> anyhow::Result<Pem> {
    Ok(Pem::new(path, &text::read_bytes(path)?))
}

/// Names the entries of a trust store that cannot issue certificates.
pub(crate) fn log_leaves(trusted: &Pem) -> anyhow::Result<()> {
    for leaf in trusted.authorities()?.leaves() {
        let subject = quorate_auth::x509::subject(leaf).unwrap_or_default();
        let text =
            "is no CA, so the certificates that it has signed are refused, unless this file lists them too";
        tracing::info!("{}", trusted.error(format_args!("{subject:?} {text}")));
    }
    Ok(())
}
