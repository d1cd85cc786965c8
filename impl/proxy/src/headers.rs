//! Validates and rewrites the heads of messages, as RFC 9110, section 7.6 asks of a gateway.

use crate::client::{Client, MAX_HEAD_BYTES};
use http::{
    HeaderMap, HeaderName, HeaderValue, Method, Request, StatusCode, Uri, Version,
    header::{
        CONNECTION, CONTENT_LENGTH, COOKIE, EXPECT, HOST, MAX_FORWARDS, TE, TRANSFER_ENCODING, UPGRADE, VIA,
    },
    uri::{Authority, PathAndQuery},
};
use hyper::body::{Body, Incoming};

/// The status and the text of a response that the proxy gives itself.
pub(crate) type Refusal = (StatusCode, &'static str);

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");

fn tokens(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &[u8]> {
    let values = headers.get_all(name).into_iter();
    values.flat_map(|value| value.as_bytes().split(|byte| *byte == b',')).map(<[u8]>::trim_ascii)
}

fn has_token(headers: &HeaderMap, name: HeaderName, token: &str) -> bool {
    tokens(headers, name).any(|found| found.eq_ignore_ascii_case(token.as_bytes()))
}

/// Other upgrades are not forwarded. With `h2c`, for example, later requests would bypass the routes.
pub(crate) fn is_websocket(headers: &HeaderMap) -> bool {
    has_token(headers, UPGRADE, "websocket") && has_token(headers, CONNECTION, "upgrade")
}

pub(crate) fn set_websocket(headers: &mut HeaderMap) {
    headers.insert(CONNECTION, HeaderValue::from_static("upgrade"));
    headers.insert(UPGRADE, HeaderValue::from_static("websocket"));
}

/// Whether the body has a transfer coding that hyper does not decode.
pub(crate) fn has_unknown_coding(headers: &HeaderMap) -> bool {
    let mut codings = tokens(headers, TRANSFER_ENCODING);
    codings.next().is_some_and(|first| !first.eq_ignore_ascii_case(b"chunked") || codings.next().is_some())
}

fn remove_if(headers: &mut HeaderMap, is_unwanted: impl Fn(&str) -> bool) {
    while let Some(name) = headers.keys().find(|name| is_unwanted(name.as_str())).cloned() {
        if name == TRANSFER_ENCODING {
            headers.remove(CONTENT_LENGTH);
        }
        headers.remove(name);
    }
}

pub(crate) fn remove_hop_by_hop(headers: &mut HeaderMap) {
    let named = tokens(headers, CONNECTION).filter(|token| !token.eq_ignore_ascii_case(b"keep-alive"));
    let named =
        named.filter_map(|token| HeaderName::from_bytes(token).ok()).filter(|name| name != TRANSFER_ENCODING);
    for name in Vec::from_iter(named) {
        headers.remove(name);
    }

    remove_if(headers, |name| {
        matches!(name, "connection" | "keep-alive" | "te" | "transfer-encoding" | "upgrade")
            || matches!(name, "proxy-connection" | "proxy-authenticate" | "proxy-authorization")
    });
}

/// Whether the path has a segment `.` or `..`, with which it could leave its route's prefix at the instance.
fn has_dot_segment(path: &str) -> bool {
    let has = |path: &str| {
        path.split(['/', '\\']).any(|segment| matches!(segment, "." | "..") || segment.starts_with("..;"))
    };
    if !path.contains('%') {
        return has(path);
    }
    has(&path.to_ascii_lowercase().replace("%2e", ".").replace("%2f", "/").replace("%5c", "/"))
}

/// Checks a request, and returns the host and port that it is for.
pub(crate) fn validate(request: &Request<Incoming>) -> Result<Authority, Refusal> {
    let headers = request.headers();
    let uri = request.uri();
    if headers.iter().map(|(name, value)| name.as_str().len() + value.len()).sum::<usize>() > MAX_HEAD_BYTES {
        return Err((StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE, "the headers exceed 64 KiB"));
    } else if matches!(*request.method(), Method::CONNECT | Method::TRACE) {
        return Err((StatusCode::NOT_IMPLEMENTED, "CONNECT and TRACE are not supported"));
    } else if has_unknown_coding(headers) {
        return Err((StatusCode::NOT_IMPLEMENTED, "the only supported transfer coding is chunked"));
    } else if has_dot_segment(uri.path()) {
        return Err((StatusCode::BAD_REQUEST, "the path must not have the segments . and .."));
    } else if tokens(headers, VIA).filter(|hop| hop.ends_with(b" quorated")).count() >= 8 {
        return Err((StatusCode::LOOP_DETECTED, "the request has already passed this proxy 8 times"));
    }

    let mut hosts = headers.get_all(HOST).into_iter();
    let authority = match (uri.authority(), hosts.next(), hosts.next()) {
        (Some(authority), _, None) => Some(authority.clone()),
        (None, Some(host), None) => Authority::try_from(host.as_bytes()).ok(),
        (None, None, _) if request.version() == Version::HTTP_10 => {
            Some(Authority::from_static("unknown.invalid"))
        }
        _ => None,
    };
    authority
        .filter(|it| !it.as_str().contains('@'))
        .ok_or((StatusCode::BAD_REQUEST, "expected one valid Host header"))
}

/// Counts this hop in an OPTIONS request, or answers the request if it may go no further.
pub(crate) fn count_hop(request: &mut Request<Incoming>) -> Result<(), Refusal> {
    if request.method() == Method::OPTIONS
        && let Some(value) = request.headers_mut().get_mut(MAX_FORWARDS)
        && let Some(hops) = value.to_str().ok().and_then(|text| text.parse::<u64>().ok())
    {
        *value = hops.checked_sub(1).ok_or((StatusCode::OK, "Max-Forwards is 0"))?.into();
    }
    Ok(())
}

fn join(headers: &mut HeaderMap, name: HeaderName, separator: &[u8]) {
    let values = Vec::from_iter(headers.get_all(&name).into_iter().map(HeaderValue::as_bytes));
    if values.len() > 1 {
        let joined = values.join(separator).try_into().expect("each part is a valid header value");
        headers.insert(name, joined);
    }
}

/// Replaces the headers of the client's hop by those that describe it.
pub(crate) fn describe_hop(request: &mut Request<Incoming>, client: &Client, is_trusted: bool) {
    let version = request.version();
    let headers = request.headers_mut();
    let takes_trailers = has_token(headers, TE, "trailers");
    remove_hop_by_hop(headers);
    if takes_trailers {
        headers.insert(TE, HeaderValue::from_static("trailers"));
        headers.insert(CONNECTION, HeaderValue::from_static("te"));
    }

    // hyper sends `100 Continue` itself, when the body is first read.
    headers.remove(EXPECT);
    if !is_trusted {
        remove_if(headers, |name| {
            name.starts_with("x-forwarded-") || matches!(name, "forwarded" | "x-real-ip")
        });
    }

    if headers.append(FORWARDED_FOR, client.address.clone()) {
        join(headers, FORWARDED_FOR, b", ");
    }
    headers.entry(FORWARDED_PROTO).or_insert(HeaderValue::from_static(if client.is_tls {
        "https"
    } else {
        "http"
    }));

    let via = match version {
        Version::HTTP_10 => "1.0 quorated",
        Version::HTTP_2 => "2 quorated",
        _ => "1.1 quorated",
    };

    headers.append(VIA, HeaderValue::from_static(via));
    if version == Version::HTTP_2 {
        join(headers, COOKIE, b"; ");
    }
}

/// Gives a request the form that the instance's HTTP version needs.
pub(crate) fn address(
    request: &mut Request<Incoming>,
    authority: Authority,
    is_http2: bool,
) -> http::Result<()> {
    let path = |uri: &Uri| uri.path_and_query().cloned().unwrap_or(PathAndQuery::from_static("/"));
    *request.version_mut() = if is_http2 { Version::HTTP_2 } else { Version::HTTP_11 };
    if is_http2 {
        remove_if(request.headers_mut(), |name| matches!(name, "host" | "connection"));
        *request.uri_mut() =
            Uri::builder().scheme("http").authority(authority).path_and_query(path(request.uri())).build()?;
        return Ok(());
    }

    if request.uri().authority().is_some() || !request.headers().contains_key(HOST) {
        request.headers_mut().insert(HOST, authority.as_str().try_into()?);
        *request.uri_mut() = path(request.uri()).into();
    }

    // Without this header, hyper would drop the body of a GET.
    if !request.body().is_end_stream() && request.body().size_hint().exact().is_none() {
        request.headers_mut().insert(TRANSFER_ENCODING, HeaderValue::from_static("chunked"));
    }
    Ok(())
}
