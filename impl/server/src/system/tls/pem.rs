//! Reads PEM files.

use crate::system::text;
use quorate_net::tls::Pem;
use std::path::Path;

/// Reads a PEM file in any encoding that a configuration file may have.
pub(crate) fn read_pem(path: &Path) -> anyhow::Result<Pem> {
    let contents = text::read(path)?;
    Ok(Pem::new(path, contents.into_bytes()))
}
