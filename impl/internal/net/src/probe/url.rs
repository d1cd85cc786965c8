//! The URL of an HTTP probe.

use crate::address::{Address, parse_port};
use anyhow::{Result, anyhow};
use hyper::Uri;
use oxiri::{Iri, IriRef};
use std::fmt;

/// An absolute HTTP or HTTPS URL.
pub struct Url {
    pub(super) is_https: bool,
    /// `USER:PASSWORD`, or nothing.
    pub(super) credentials: String,
    /// The host and the port, as they were written.
    pub(super) host_header: String,
    pub(super) address: Address,
    /// The target of the request.
    pub path_and_query: String,
}

impl Url {
    /// Parses an absolute HTTP or HTTPS URL. An empty host means `localhost`, a space is encoded, and a fragment is
    /// dropped.
    pub fn parse(text: &str) -> Result<Url> {
        let invalid = || anyhow!("expected a URL that begins with http:// or https://, got {text:?}");
        let uri: Uri = text.replace(' ', "%20").parse().map_err(|_| invalid())?;
        let is_https = match uri.scheme_str() {
            Some("http") => false,
            Some("https") => true,
            _ => return Err(invalid()),
        };

        let authority = uri.authority().ok_or_else(invalid)?;
        let (credentials, host_and_port) =
            authority.as_str().rsplit_once('@').unwrap_or(("", authority.as_str()));
        let host = if authority.host().is_empty() { "localhost" } else { authority.host() };

        // `Authority::port` would treat an invalid port as an absent one.
        let after_host = &host_and_port[authority.host().len()..];
        let port = match after_host.strip_prefix(':') {
            Some(port) => parse_port(port)?,
            None if is_https => 443,
            None => 80,
        };

        Ok(Url {
            is_https,
            credentials: credentials.to_owned(),
            host_header: host_and_port.to_owned(),
            address: Address::new(host, port)?,
            path_and_query: match uri.query() {
                Some(query) => format!("{}?{query}", uri.path()),
                None => uri.path().to_owned(),
            },
        })
    }

    /// Resolves the `Location` of a redirect against this URL (RFC 3986, section 5.2).
    pub fn join(&self, location: &str) -> Result<Url> {
        // Servers send characters that the RFC forbids, such as `|` and `[`. So only `parse` validates the result.
        let base = Iri::parse_unchecked(self.to_string());
        let resolved = base.resolve_unchecked(&IriRef::parse_unchecked(location));
        Url::parse(resolved.as_str())
    }
}

/// The URL without its credentials.
impl fmt::Display for Url {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.is_https { "https" } else { "http" };
        write!(f, "{scheme}://{}{}", self.host_header, self.path_and_query)
    }
}
