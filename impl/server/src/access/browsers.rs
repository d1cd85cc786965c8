//! Keeps foreign web pages from using the rights that a request has without a token.

use super::Denial;
use axum::http::{HeaderMap, uri::Authority};
use quorate_net::address::Address;
use std::net::IpAddr;

/// The pages that may send such requests.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Browsers {
    Any,
    SameOrigin,
    /// The origin must also have a name that nobody else can point at loopback (DNS rebinding).
    Loopback {
        has_public_https: bool,
    },
}

impl Browsers {
    pub(crate) fn check(self, headers: &HeaderMap) -> Result<(), Denial> {
        if matches!(self, Browsers::Any) || !is_browser(headers) {
            return Ok(());
        }

        let host = text(headers, "host").unwrap_or_default();
        let site = text(headers, "sec-fetch-site");
        let is_own =
            |origin: &str| origin.split_once("://").is_some_and(|(_, rest)| rest.eq_ignore_ascii_case(host));
        if !matches!(site, None | Some("same-origin" | "none")) || !text(headers, "origin").is_none_or(is_own)
        {
            return Err(Denial::ForeignOrigin);
        }

        if let Browsers::Loopback { has_public_https } = self {
            // Beyond localhost, browsers send `Sec-Fetch-Site` only over HTTPS, where the certificate vouches for the name.
            let is_certified = has_public_https && site.is_some();
            if !is_certified && !needs_no_dns(host) {
                return Err(Denial::ForeignHost);
            }
        }
        Ok(())
    }
}

fn text<'h>(headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
    Some(headers.get(name)?.to_str().unwrap_or_default())
}

/// Other programs may reach loopback under any name, such as an alias in `/etc/hosts`.
fn is_browser(headers: &HeaderMap) -> bool {
    ["origin", "sec-fetch-site", "referer", "accept-language"]
        .into_iter()
        .any(|name| headers.contains_key(name))
        || text(headers, "user-agent").is_some_and(|agent| agent.starts_with("Mozilla/"))
}

fn needs_no_dns(host: &str) -> bool {
    let Ok(authority) = host.parse::<Authority>() else { return false };
    let Ok(address) = Address::new(authority.host(), 0) else { return false };
    address.is_loopback() || address.host.parse::<IpAddr>().is_ok()
}
