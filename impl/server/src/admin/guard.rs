//! The access control of the admin API.

use crate::address::Address;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, header, uri::Authority};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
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

impl Access {
    /// The access on one port. The client's address does not count, since a local proxy may forward remote requests.
    pub(super) fn on(self, listener: SocketAddr) -> Access {
        match self {
            Access::Loopback if !listener.ip().is_loopback() => {
                Access::Closed("this port is not on loopback")
            }
            access => access,
        }
    }

    fn check(self, headers: &HeaderMap) -> Result<(), String> {
        match self {
            Access::Token(expected) => match bearer(headers) {
                Some(token) if blake3::hash(token.as_bytes()) == expected => Ok(()),
                Some(_) => Err("the admin token is wrong".to_owned()),
                None => Err("the admin token is required: pass --token-file, or send `Authorization: Bearer`".to_owned()),
            },
            Access::Loopback if is_local_program(headers) => Ok(()),
            Access::Loopback => Err(
                "without --admin-token-file, the admin API refuses browsers, proxies and hosts other than loopback".to_owned()
            ),
            Access::Closed(reason) => {
                Err(format!("the admin API is off, because {reason}. Give the server a token with --admin-token-file"))
            }
        }
    }
}

fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

/// A page can remove neither `Origin` nor `Sec-Fetch-Site`. After DNS rebinding its requests may lack both, but have its own `Host`.
fn is_local_program(headers: &HeaderMap) -> bool {
    let host = headers.get(header::HOST).and_then(|host| Authority::try_from(host.as_bytes()).ok());
    host.is_some_and(|host| Address::new(host.host(), 0).is_ok_and(|address| address.is_loopback()))
        && !["origin", "sec-fetch-site", "forwarded", "x-forwarded-for"]
            .iter()
            .any(|name| headers.contains_key(*name))
}

pub(super) async fn guard(State(access): State<Access>, request: Request, next: Next) -> Response {
    match access.check(request.headers()) {
        Ok(()) => next.run(request).await,
        Err(reason) => (StatusCode::FORBIDDEN, reason).into_response(),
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
        let admits =
            |address: &str| accesses.map(|it| it.on(address.parse().unwrap()).check(&headers).is_ok());
        assert_eq!(["127.0.0.1:1", "[::1]:1"].map(admits), [[true, true, false]; 2]);
        assert_eq!(["0.0.0.0:1", "[::]:1", "192.0.2.1:1"].map(admits), [[false, true, false]; 3]);
    }
}
