//! The gRPC statuses that the proxy gives itself.

use crate::headers::Refusal;
use http::{HeaderMap, HeaderValue, Response, StatusCode, header::CONTENT_TYPE};
use tower::BoxError;

const DEADLINE_EXCEEDED: u16 = 4;
const UNIMPLEMENTED: u16 = 12;
const INTERNAL: u16 = 13;
const UNAVAILABLE: u16 = 14;

fn status(code: u16, message: &'static str) -> HeaderMap {
    let mut fields = HeaderMap::new();
    fields.insert("grpc-status", code.into());
    fields.insert("grpc-message", HeaderValue::from_static(message));
    fields
}

/// A response with only a gRPC status. A client would take an HTTP status of 504 for UNAVAILABLE, and might retry.
pub(crate) fn refuse(refusal: &Refusal) -> Response<String> {
    let code = match refusal.status {
        StatusCode::GATEWAY_TIMEOUT | StatusCode::REQUEST_TIMEOUT => DEADLINE_EXCEEDED,
        StatusCode::BAD_GATEWAY | StatusCode::SERVICE_UNAVAILABLE => UNAVAILABLE,
        StatusCode::NOT_FOUND => UNIMPLEMENTED,
        _ => INTERNAL,
    };

    let mut response = Response::new(String::new());
    *response.headers_mut() = status(code, refusal.reason);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
    response
}

/// The trailers for a response that broke off. A reset of its stream is passed on instead, because the client
/// derives a status from the reason.
pub(crate) fn trailers_after(error: BoxError) -> Result<HeaderMap, BoxError> {
    if error.downcast_ref().is_some_and(h2::Error::is_reset) {
        return Err(error);
    }
    Ok(status(UNAVAILABLE, "the connection to the instance failed"))
}
