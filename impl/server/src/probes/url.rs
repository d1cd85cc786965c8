//! The URL of an HTTP probe.

use crate::address::{Address, parse_port};
use anyhow::{Result, anyhow};
use hyper::Uri;
use oxiri::{Iri, IriRef};
use std::fmt;

pub(super) struct Url {
    pub(super) is_https: bool,
    /// `USER:PASSWORD`, or nothing.
    pub(super) credentials: String,
    /// The host and the port, as they were written.
    pub(super) host_header: String,
    pub(super) address: Address,
    pub(super) path_and_query: String,
}

impl Url {
    /// Parses an absolute HTTP or HTTPS URL. An empty host means `localhost`, and a fragment is
    /// dropped.
    pub(super) fn parse(text: &str) -> Result<Url> {
        let invalid = || anyhow!("expected a URL that begins with http:// or https://, got {text:?}");
        let uri: Uri = text.parse().map_err(|_| invalid())?;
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
    pub(super) fn join(&self, location: &str) -> Result<Url> {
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

#[cfg(test)]
mod tests {
    use super::*;

    fn join(location: &str) -> Result<String> {
        let base = Url::parse("http://user:secret@web:81/a/b?old=/x")?;
        Ok(base.join(location)?.to_string())
    }

    #[test]
    fn a_location_is_resolved_against_the_url_of_the_request() {
        for (location, expected) in [
            ("../ok", "http://web:81/ok"),
            ("../../../ok", "http://web:81/ok"),
            ("..", "http://web:81/"),
            (".", "http://web:81/a/"),
            ("./x", "http://web:81/a/x"),
            ("x", "http://web:81/a/x"),
            ("/x/./y/../z", "http://web:81/x/z"),
            ("?q", "http://web:81/a/b?q"),
            ("x?next=http://other/../y", "http://web:81/a/x?next=http://other/../y"),
            ("", "http://web:81/a/b?old=/x"),
            ("#part", "http://web:81/a/b?old=/x"),
            ("x#part/../y", "http://web:81/a/x"),
            ("//other", "http://other/"),
            ("//[::1]:82?q", "http://[::1]:82/?q"),
            ("HTTPS://other/x/../y", "https://other/y"),
        ] {
            assert_eq!(join(location).unwrap(), expected, "{location:?}");
        }
    }

    #[test]
    fn a_location_may_have_unescaped_characters() {
        for location in ["/x?ids[]=1|2", "/{x}", "/100%", "/x?q=%zz^"] {
            assert_eq!(join(location).unwrap(), format!("http://web:81{location}"));
        }
    }

    #[test]
    fn a_location_without_an_http_address_is_refused() {
        for location in ["ftp://other/x", "mailto:x@other", "//other:99999/", "//[::1", "//", "http:"] {
            assert!(join(location).is_err(), "{location:?}");
        }
    }

    /// The library does not validate what the checked service has sent, and must not panic on it.
    #[test]
    fn every_short_location_gives_an_error_or_a_path_without_dot_segments() {
        let base = Url::parse("http://web/a/b?q").unwrap();
        let mut locations = vec![String::new()];

        for _length in 1..=5 {
            locations = locations
                .iter()
                .flat_map(|start| "a/.:?#@[]".chars().map(move |next| format!("{start}{next}")))
                .collect();
            for location in &locations {
                let Ok(url) = base.join(location) else { continue };
                let path = url.path_and_query.split('?').next().unwrap();
                assert!(!path.split('/').any(|segment| matches!(segment, "." | "..")), "{location:?}: {url}");
            }
        }
    }
}
