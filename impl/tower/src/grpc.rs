//! The headers of gRPC over HTTP/2 that concern a balancer.

use http::{HeaderMap, HeaderName, HeaderValue, header::CONTENT_TYPE};
use std::time::Duration;

static STATUS: HeaderName = HeaderName::from_static("grpc-status");
static TIMEOUT: HeaderName = HeaderName::from_static("grpc-timeout");

/// A timeout has at most eight digits.
const MAX_COUNT: u32 = 99_999_999;

const UNITS: [(char, Duration); 6] = [
    ('n', Duration::from_nanos(1)),
    ('u', Duration::from_micros(1)),
    ('m', Duration::from_millis(1)),
    ('S', Duration::from_secs(1)),
    ('M', Duration::from_secs(60)),
    ('H', Duration::from_secs(3_600)),
];

/// The timeout that a client has given its gRPC call.
///
/// ```
/// use quorate_tower::GrpcTimeout;
///
/// let mut call = http::Request::post("/reports/Build").header("grpc-timeout", "2M").body(()).unwrap();
/// if let Some(timeout) = GrpcTimeout::of(call.headers()) {
///     call.extensions_mut().insert(timeout);
/// }
/// ```
///
/// With this request extension, an [`HttpBalance`](crate::HttpBalance) waits that long even if its own timeouts
/// are shorter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct GrpcTimeout {
    /// The time from the start of the call to its deadline.
    pub duration: Duration,
}

impl GrpcTimeout {
    /// Reads `grpc-timeout`. `None` if it is missing or malformed.
    pub fn of(headers: &HeaderMap) -> Option<GrpcTimeout> {
        timeout(headers).map(|duration| GrpcTimeout { duration })
    }
}

pub(crate) fn is_grpc(headers: &HeaderMap) -> bool {
    headers.get(CONTENT_TYPE).is_some_and(|value| value.as_bytes().starts_with(b"application/grpc"))
}

/// The status code in trailers, or in the head of a response without messages.
pub(crate) fn status(headers: &HeaderMap) -> Option<u32> {
    headers.get(&STATUS)?.to_str().ok()?.parse().ok()
}

/// The timeout of a call. A malformed one is left for the host to refuse.
pub(crate) fn timeout(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(&TIMEOUT)?.to_str().ok()?;
    let (digits, unit) =
        UNITS.iter().find_map(|(letter, unit)| Some((text.strip_suffix(*letter)?, *unit)))?;
    let count: u32 = digits.parse().ok()?;
    (count <= MAX_COUNT).then(|| unit * count)
}

/// Sets the timeout, in the finest unit that can express it.
pub(crate) fn set_timeout(headers: &mut HeaderMap, timeout: Duration) {
    let Some((letter, unit)) = UNITS.iter().find(|(_, unit)| timeout <= *unit * MAX_COUNT) else { return };
    let text = format!("{}{letter}", (timeout.as_nanos() / unit.as_nanos()).max(1));
    headers.insert(&TIMEOUT, HeaderValue::try_from(text).expect("digits and a letter are a valid value"));
}
