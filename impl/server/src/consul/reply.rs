//! A response.

use crate::access::Denial;
use axum::body::Body;
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;

/// An error is a reply too, so that `?` can return it.
pub(crate) type Answer = Result<Reply, Reply>;

#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Reply {
    pub(super) status: u16,
    pub(super) body: Bytes,
    is_json: bool,
    headers: Vec<(HeaderName, HeaderValue)>,
}

pub(super) const INDEX: HeaderName = HeaderName::from_static("x-consul-index");
pub(super) const KNOWN_LEADER: HeaderName = HeaderName::from_static("x-consul-knownleader");
pub(super) const LAST_CONTACT: HeaderName = HeaderName::from_static("x-consul-lastcontact");
pub(super) const CONSISTENCY: HeaderName = HeaderName::from_static("x-consul-effective-consistency");
pub(super) const CONTENT_HASH: HeaderName = HeaderName::from_static("x-consul-contenthash");
pub(super) const REASON: HeaderName = HeaderName::from_static("x-consul-reason");

impl Reply {
    pub(crate) fn text(status: u16, body: impl Into<Bytes>) -> Reply {
        Reply { status, body: body.into(), is_json: false, headers: Vec::new() }
    }

    pub(super) fn done() -> Reply {
        Reply::text(200, "")
    }

    pub(super) fn json(body: Vec<u8>) -> Reply {
        Reply { is_json: true, ..Reply::text(200, body.into_boxed_slice()) }
    }

    pub(super) fn with_status(self, status: u16) -> Reply {
        Reply { status, ..self }
    }

    /// Adds a header, unless its value has characters that a header cannot carry.
    pub(super) fn with(mut self, name: HeaderName, value: impl TryInto<HeaderValue>) -> Reply {
        if let Ok(value) = value.try_into() {
            self.headers.push((name, value));
        }
        self
    }

    pub(super) fn has_header(&self, wanted_name: &HeaderName, wanted_value: &str) -> bool {
        self.headers.iter().any(|(name, value)| name == wanted_name && value == wanted_value)
    }

    pub(super) fn is_server_error(&self) -> bool {
        self.status == 500
    }
}

/// Fails with this status and text unless the condition holds.
pub(crate) fn ensure(holds: bool, status: u16, text: impl std::fmt::Display) -> Result<(), Reply> {
    if holds { Ok(()) } else { Err(Reply::text(status, text.to_string())) }
}

impl From<Denial> for Reply {
    fn from(denial: Denial) -> Reply {
        Reply::text(403, denial.to_string())
    }
}

impl IntoResponse for Reply {
    fn into_response(self) -> Response {
        let mut response = Response::new(Body::from(self.body));
        *response.status_mut() =
            StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);

        let headers = response.headers_mut();
        headers.reserve(self.headers.len() + 3);
        if self.is_json {
            headers.insert(header::CONTENT_TYPE, const { HeaderValue::from_static("application/json") });
        } else {
            // Errors and raw values hold users' text, which a browser must not take for a page.
            headers.insert(
                header::CONTENT_TYPE,
                const { HeaderValue::from_static("text/plain; charset=utf-8") },
            );
            headers.insert(header::X_CONTENT_TYPE_OPTIONS, const { HeaderValue::from_static("nosniff") });
        }

        headers.extend(self.headers);
        response
    }
}
