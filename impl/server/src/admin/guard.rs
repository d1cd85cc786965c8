//! The access control of the admin API.

use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, header, uri::Authority};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use quorate_net::address::Address;
use std::net::SocketAddr;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Access {
    /// Requests whose bearer token has this hash. Hashes are compared in constant time.
    Token(blake3::Hash),
    /// Local programs other than browsers.
    Loopback,
    /// No requests, for this reason.
    Closed(&'static str),
}

/// Why a request is refused.
#[derive(Debug, thiserror::Error)]
enum Denial {
    #[error("the admin token is wrong")]
    WrongToken,
    #[error("the admin token is required: pass --token-file, or send `Authorization: Bearer`")]
    MissingToken,
    #[error(
        "without --admin-token-file, the admin API refuses browsers, proxies and hosts other than loopback"
    )]
    NotLocal,
    #[error("the admin API is off, because {0}. Give the server a token with --admin-token-file")]
    Closed(&'static str),
}

impl Access {
    /// The access on one port. The client's address does not count, since a local proxy may forward remote requests.
    pub(super) fn for_listener(self, listener: SocketAddr) -> Access {
        match self {
            Access::Loopback if !listener.ip().is_loopback() => {
                Access::Closed("this port is not on loopback")
            }
            access => access,
        }
    }

    /// Decides from a request's headers whether it may use the admin API.
    fn check(self, headers: &HeaderMap) -> Result<(), Denial> {
        match self {
            Access::Token(expected) => match bearer_token(headers) {
                Some(token) if blake3::hash(token.as_bytes()) == expected => Ok(()),
                Some(_) => Err(Denial::WrongToken),
                None => Err(Denial::MissingToken),
            },
            Access::Loopback if is_local_program(headers) => Ok(()),
            Access::Loopback => Err(Denial::NotLocal),
            Access::Closed(reason) => Err(Denial::Closed(reason)),
        }
    }
}

fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let authorization = headers.get(header::AUTHORIZATION)?.to_str().ok()?;
    let (scheme, token) = authorization.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

/// Whether a request names a loopback host, and comes from neither a browser nor a proxy.
///
/// A page can remove neither `Origin` nor `Sec-Fetch-Site`. After DNS rebinding its requests may lack both, but have its own `Host`.
fn is_local_program(headers: &HeaderMap) -> bool {
    let is_browser = headers.contains_key("origin") || headers.contains_key("sec-fetch-site");
    let is_proxy = headers.contains_key("forwarded") || headers.contains_key("x-forwarded-for");
    has_loopback_host(headers) && !is_browser && !is_proxy
}

fn has_loopback_host(headers: &HeaderMap) -> bool {
    let Some(host) = headers.get(header::HOST) else { return false };
    let Ok(authority) = Authority::try_from(host.as_bytes()) else { return false };
    Address::new(authority.host(), 0).is_ok_and(|address| address.is_loopback())
}

pub(super) async fn guard(State(access): State<Access>, request: Request, next: Next) -> Response {
    match access.check(request.headers()) {
        Ok(()) => next.run(request).await,
        Err(denial) => (StatusCode::FORBIDDEN, denial.to_string()).into_response(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_beyond_loopback_needs_a_token() {
        let headers = [(header::HOST, "localhost"), (header::AUTHORIZATION, "Bearer right")];
        let headers = headers.into_iter().map(|(name, value)| (name, value.parse().unwrap())).collect();
        let accesses =
            [Access::Loopback, Access::Token(blake3::hash(b"right")), Access::Token(blake3::hash(b"other"))];
        let admits = |address: &str| {
            accesses.map(|access| access.for_listener(address.parse().unwrap()).check(&headers).is_ok())
        };
        assert_eq!(["127.0.0.1:1", "[::1]:1"].map(admits), [[true, true, false]; 2]);
        assert_eq!(["0.0.0.0:1", "[::]:1", "192.0.2.1:1"].map(admits), [[false, true, false]; 3]);
    }
}
