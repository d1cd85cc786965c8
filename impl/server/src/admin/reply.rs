//! The responses of the admin API.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;

/// The message of an error is printed by the command.
pub(super) type Answer = Result<Response, (StatusCode, String)>;

pub(super) fn json(value: &impl Serialize) -> Answer {
    let body =
        serde_json::to_string(value).map_err(|it| (StatusCode::INTERNAL_SERVER_ERROR, it.to_string()))?;
    Ok(([(header::CONTENT_TYPE, "application/json")], body).into_response())
}
