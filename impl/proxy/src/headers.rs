//! Validates and rewrites the heads of messages, as RFC 9110, section 7.6 asks of a gateway.

use crate::client::{Client, MAX_HEAD_BYTES};
use http::{
    HeaderMap, HeaderName, HeaderValue, Method, Request, StatusCode, Uri, Version,
    header::{
        AUTHORIZATION, CONNECTION, CONTENT_LENGTH, CONTENT_TYPE, COOKIE, Entry, HOST, MAX_FORWARDS, TE,
        TRANSFER_ENCODING, UPGRADE, VIA,
    },
    uri::{Authority, PathAndQuery},
};
use hyper::body::{Body, Incoming};
use std::time::Duration;

/// A response that the proxy gives itself.
pub(crate) struct Refusal {
    pub(crate) status: StatusCode,
    pub(crate) reason: &'static str,
}

impl Refusal {
    pub(crate) fn new(status: StatusCode, reason: &'static str) -> Refusal {
        Refusal { status, reason }
    }
}

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const FORWARDED_PREFIX: HeaderName = HeaderName::from_static("x-forwarded-prefix");
const FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");
const KEEP_ALIVE: HeaderName = HeaderName::from_static("keep-alive");

const HTTP: HeaderValue = HeaderValue::from_static("http");
const HTTPS: HeaderValue = HeaderValue::from_static("https");

/// Whether there is a header of this name. For a head of usual size, comparing all names is faster than hashing one.
#[inline]
pub(crate) fn has(headers: &HeaderMap, name: HeaderName) -> bool {
    headers.keys().any(|other| *other == name)
}

/// The comma-separated items in all headers of this name. Most messages have none, so callers ask [`has`] first.
fn tokens(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &[u8]> {
    headers.get_all(name).into_iter().flat_map(split)
}

fn split(value: &HeaderValue) -> impl Iterator<Item = &[u8]> {
    value.as_bytes().split(|byte| *byte == b',').map(<[u8]>::trim_ascii)
}

#[inline]
fn has_token(headers: &HeaderMap, name: HeaderName, token: &str) -> bool {
    has(headers, name.clone())
        && tokens(headers, name).any(|found| found.eq_ignore_ascii_case(token.as_bytes()))
}

/// Other upgrades are not forwarded. With `h2c`, for example, later requests would bypass the routes.
pub(crate) fn is_websocket(headers: &HeaderMap) -> bool {
    has_token(headers, UPGRADE, "websocket") && has_token(headers, CONNECTION, "upgrade")
}

pub(crate) fn set_websocket(headers: &mut HeaderMap) {
    headers.insert(CONNECTION, HeaderValue::from_static("upgrade"));
    headers.insert(UPGRADE, HeaderValue::from_static("websocket"));
}

pub(crate) fn is_grpc(headers: &HeaderMap) -> bool {
    let suffix =
        headers.get(CONTENT_TYPE).and_then(|value| value.as_bytes().strip_prefix(b"application/grpc"));
    matches!(suffix, Some([] | [b'+' | b';', ..]))
}

/// Whether a request has credentials after which an instance may trust every request on the same connection.
pub(crate) fn authenticates_connection(headers: &HeaderMap) -> bool {
    // `Nego` covers Negotiate and Nego2.
    const SCHEMES: [&[u8]; 4] = [b"NTLM", b"Nego", b"Kerberos", b"CredSSP"];

    has(headers, AUTHORIZATION)
        && tokens(headers, AUTHORIZATION).any(|credentials| {
            SCHEMES.iter().any(|scheme| {
                credentials.get(..scheme.len()).is_some_and(|start| start.eq_ignore_ascii_case(scheme))
            })
        })
}

/// The idle time that a response announces, as in `Keep-Alive: timeout=5, max=100`.
pub(crate) fn keep_alive_timeout(headers: &HeaderMap) -> Option<Duration> {
    if !has(headers, KEEP_ALIVE) {
        return None;
    }

    tokens(headers, KEEP_ALIVE).find_map(|parameter| {
        let (name, value) = str::from_utf8(parameter).ok()?.split_once('=')?;
        let seconds = value.trim_matches([' ', '"']).parse().ok()?;
        name.trim().eq_ignore_ascii_case("timeout").then(|| Duration::from_secs(seconds))
    })
}

/// Whether the body has a transfer coding that hyper does not decode.
pub(crate) fn has_unknown_coding(headers: &HeaderMap) -> bool {
    if !has(headers, TRANSFER_ENCODING) {
        return false;
    }

    let mut codings = tokens(headers, TRANSFER_ENCODING);
    let is_chunked = codings.next().is_some_and(|first| first.eq_ignore_ascii_case(b"chunked"));
    !is_chunked || codings.next().is_some()
}

/// Removes every header whose lower-case name is unwanted.
fn remove_if(headers: &mut HeaderMap, is_unwanted: impl Fn(&str) -> bool) {
    while let Some(name) = headers.keys().find(|name| is_unwanted(name.as_str())).cloned() {
        // `Transfer-Encoding` overrides `Content-Length`, which must not take effect without it.
        if name == TRANSFER_ENCODING {
            headers.remove(CONTENT_LENGTH);
        }
        headers.remove(name);
    }
}

/// Removes the headers that `Connection` names, and those that always concern only one connection.
pub(crate) fn remove_hop_by_hop(headers: &mut HeaderMap) {
    if has(headers, CONNECTION) {
        remove_connection(headers);
    }

    remove_if(headers, |name| {
        matches!(name, "keep-alive" | "te" | "transfer-encoding" | "upgrade")
            || matches!(name, "proxy-connection" | "proxy-authenticate" | "proxy-authorization")
    });
}

/// Removes `Connection`, and the headers that it names.
fn remove_connection(headers: &mut HeaderMap) {
    let Entry::Occupied(connection) = headers.entry(CONNECTION) else { return };

    // Two names are left to `remove_if`: the common `keep-alive`, so that this list usually needs no allocation, and
    // `transfer-encoding`, which must take `Content-Length` with it.
    let mut named = Vec::new();
    for value in connection.iter().filter(|value| !value.as_bytes().eq_ignore_ascii_case(b"keep-alive")) {
        let names = split(value).filter_map(|token| HeaderName::from_bytes(token).ok());
        named.extend(names.filter(|name| name != TRANSFER_ENCODING));
    }

    connection.remove();
    for name in named {
        headers.remove(name);
    }
}

fn is_forwarding(name: &str) -> bool {
    name.starts_with("x-forwarded-") || matches!(name, "forwarded" | "x-real-ip")
}

/// Removes the fields that would change a message's meaning if its recipient merged the trailers into the head.
pub(crate) fn remove_forbidden_trailers(trailers: &mut HeaderMap) {
    remove_hop_by_hop(trailers);
    remove_if(trailers, |name| {
        is_forwarding(name)
            || matches!(name, "content-encoding" | "content-length" | "content-range" | "content-type")
            || matches!(name, "authorization" | "set-cookie" | "host")
            || matches!(name, "cache-control" | "max-forwards" | "trailer")
    });
}

/// Whether the path has a segment `.` or `..`, with which it could leave its route's prefix at the instance.
pub(crate) fn has_dot_segment(path: &str) -> bool {
    if !path.bytes().any(|byte| matches!(byte, b'.' | b'%')) {
        return false;
    }

    let decoded: &str = if path.contains('%') {
        &path.to_ascii_lowercase().replace("%2e", ".").replace("%2f", "/").replace("%5c", "/")
    } else {
        path
    };

    // Some servers take a backslash as a separator, or ignore a segment's parameters after `;`.
    decoded.split(['/', '\\']).any(|segment| matches!(segment, "." | "..") || segment.starts_with("..;"))
}

/// Checks a request, and returns the host and port that it is for.
pub(crate) fn validate(request: &Request<Incoming>) -> Result<Authority, Refusal> {
    let headers = request.headers();
    let header_bytes: usize = headers.iter().map(|(name, value)| name.as_str().len() + value.len()).sum();
    if header_bytes > MAX_HEAD_BYTES {
        return Err(Refusal::new(StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE, "the headers exceed 64 KiB"));
    }

    if matches!(*request.method(), Method::CONNECT | Method::TRACE) {
        return Err(Refusal::new(StatusCode::NOT_IMPLEMENTED, "CONNECT and TRACE are not supported"));
    }
    if has_unknown_coding(headers) {
        return Err(Refusal::new(
            StatusCode::NOT_IMPLEMENTED,
            "the only supported transfer coding is chunked",
        ));
    }
    if !has_valid_target(request) {
        return Err(Refusal::new(
            StatusCode::BAD_REQUEST,
            "expected a path or an absolute URL as the target",
        ));
    }
    if has_dot_segment(request.uri().path()) {
        return Err(Refusal::new(StatusCode::BAD_REQUEST, "the path must not have the segments . and .."));
    }

    // Each pass through a quorated proxy adds to `Via`, so many of them indicate a loop.
    if has(headers, VIA) && tokens(headers, VIA).filter(|hop| hop.ends_with(b" quorated")).count() >= 8 {
        return Err(Refusal::new(
            StatusCode::LOOP_DETECTED,
            "the request has already passed this proxy 8 times",
        ));
    }

    match target_authority(request) {
        Some(authority) if !authority.as_str().contains('@') => Ok(authority),
        _ => Err(Refusal::new(StatusCode::BAD_REQUEST, "expected one valid Host header")),
    }
}

/// A bare authority is a target only for CONNECT, and `*` only for OPTIONS (RFC 9112, section 3.2).
fn has_valid_target(request: &Request<Incoming>) -> bool {
    let uri = request.uri();
    match uri.path() {
        "*" => request.method() == Method::OPTIONS && uri.query().is_none(),
        path => path.starts_with('/'),
    }
}

/// The authority in the URI, or else in the `Host` header. `None` if it is missing, invalid or repeated.
fn target_authority(request: &Request<Incoming>) -> Option<Authority> {
    let mut hosts = request.headers().get_all(HOST).into_iter();
    let host = hosts.next();
    if hosts.next().is_some() {
        return None;
    }

    match (request.uri().authority(), host) {
        (Some(authority), _) => Some(authority.clone()),
        (None, Some(host)) => Authority::try_from(host.as_bytes()).ok(),
        // HTTP/1.0 does not require a host.
        (None, None) if request.version() == Version::HTTP_10 => {
            Some(Authority::from_static("unknown.invalid"))
        }
        (None, None) => None,
    }
}

/// Counts this hop in an OPTIONS request, or answers the request if it may go no further.
pub(crate) fn decrement_max_forwards(request: &mut Request<Incoming>) -> Result<(), Refusal> {
    if request.method() == Method::OPTIONS
        && let Some(value) = request.headers_mut().get_mut(MAX_FORWARDS)
        && let Some(hops) = value.to_str().ok().and_then(|text| text.parse::<u64>().ok())
    {
        if hops == 0 {
            return Err(Refusal::new(StatusCode::OK, "Max-Forwards is 0"));
        }
        *value = HeaderValue::from(hops - 1);
    }
    Ok(())
}

/// Merges all headers of this name into one.
fn join(headers: &mut HeaderMap, name: HeaderName, separator: &[u8]) {
    let values = Vec::from_iter(headers.get_all(&name).into_iter().map(HeaderValue::as_bytes));
    if values.len() > 1 {
        let joined = values.join(separator).try_into().expect("each part is a valid header value");
        headers.insert(name, joined);
    }
}

/// Removes the headers that concern only the client's connection. `TE: trailers` stays, because gRPC needs it.
pub(crate) fn remove_client_hop(headers: &mut HeaderMap) {
    let takes_trailers = has_token(headers, TE, "trailers");
    remove_hop_by_hop(headers);
    if takes_trailers {
        headers.insert(TE, HeaderValue::from_static("trailers"));
        headers.insert(CONNECTION, HeaderValue::from_static("te"));
    }
}

/// Adds `X-Forwarded-For`, `X-Forwarded-Proto` and `Via`. What an untrusted client claims about its origin is removed.
pub(crate) fn add_forwarding_headers(request: &mut Request<Incoming>, client: &Client, is_trusted: bool) {
    let version = request.version();
    let headers = request.headers_mut();
    if !is_trusted {
        remove_if(headers, is_forwarding);
    }

    let has_earlier_hops = headers.append(FORWARDED_FOR, client.address.clone());
    if has_earlier_hops {
        join(headers, FORWARDED_FOR, b", ");
    }

    let scheme = if client.is_tls { HTTPS } else { HTTP };
    headers.entry(FORWARDED_PROTO).or_insert(scheme);

    let via = match version {
        Version::HTTP_10 => const { HeaderValue::from_static("1.0 quorated") },
        Version::HTTP_2 => const { HeaderValue::from_static("2 quorated") },
        _ => const { HeaderValue::from_static("1.1 quorated") },
    };
    headers.append(VIA, via);
}

/// HTTP/2 may split the cookies into several headers, but HTTP/1.1 allows only one.
pub(crate) fn join_cookies(request: &mut Request<Incoming>) {
    if request.version() == Version::HTTP_2 {
        join(request.headers_mut(), COOKIE, b"; ");
    }
}

fn path_and_query(uri: &Uri) -> PathAndQuery {
    uri.path_and_query().cloned().unwrap_or(PathAndQuery::from_static("/"))
}

/// Removes the prefix by which a request was routed, and adds it to `X-Forwarded-Prefix`.
pub(crate) fn strip_prefix(request: &mut Request<Incoming>, prefix: &str) -> http::Result<()> {
    let target = path_and_query(request.uri());
    // The request may escape other bytes than the route does, so segments are counted.
    let path = target.path();
    let next_slash = path.match_indices('/').nth(prefix.matches('/').count());
    let prefix = next_slash.map_or(path, |(end, _)| &path[..end]);
    let rest = target.as_str().strip_prefix(prefix).unwrap_or(target.as_str());
    let rest = rest.strip_prefix('/').unwrap_or(rest);

    let mut parts = request.uri().clone().into_parts();
    parts.path_and_query = Some(format!("/{rest}").try_into()?);
    *request.uri_mut() = Uri::from_parts(parts)?;

    request.headers_mut().append(FORWARDED_PREFIX, prefix.try_into()?);
    join(request.headers_mut(), FORWARDED_PREFIX, b"");
    Ok(())
}

/// Gives a request the form of HTTP/2, which has the authority in the URI.
pub(crate) fn convert_to_http2(
    request: &mut Request<Incoming>,
    authority: Authority,
    is_tls: bool,
) -> http::Result<()> {
    *request.version_mut() = Version::HTTP_2;
    remove_if(request.headers_mut(), |name| matches!(name, "host" | "connection"));

    let scheme = if is_tls { "https" } else { "http" };
    let path = path_and_query(request.uri());
    *request.uri_mut() = Uri::builder().scheme(scheme).authority(authority).path_and_query(path).build()?;
    Ok(())
}

/// Gives a request the form of HTTP/1.1, which has the authority in the `Host` header.
pub(crate) fn convert_to_http1(request: &mut Request<Incoming>, authority: &Authority) -> http::Result<()> {
    *request.version_mut() = Version::HTTP_11;
    if request.uri().authority().is_some() || !has(request.headers(), HOST) {
        request.headers_mut().insert(HOST, authority.as_str().try_into()?);
        *request.uri_mut() = path_and_query(request.uri()).into();
    }

    let has_unknown_length = !request.body().is_end_stream() && request.body().size_hint().exact().is_none();
    if has_unknown_length {
        // Without this header, hyper would drop the body of a GET.
        request.headers_mut().insert(TRANSFER_ENCODING, HeaderValue::from_static("chunked"));
    }

    // Some servers answer 411 to these methods without a length.
    if request.body().is_end_stream()
        && matches!(*request.method(), Method::POST | Method::PUT | Method::PATCH)
    {
        request.headers_mut().insert(CONTENT_LENGTH, HeaderValue::from_static("0"));
    }
    Ok(())
}
