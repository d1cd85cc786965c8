//! The requests of the admin commands. An error is a message for the user.

use crate::http::Remote;
use crate::system::text;
use anyhow::{Result, anyhow, bail};
use axum::http::{Method, Request, StatusCode, header};
use bytes::Bytes;
use quorate_net::client::{self, Body};
use serde::de::DeserializeOwned;

pub(super) const PREFIX: &str = "/admin/v1";
const MAX_REPLY_BYTES: usize = 1 << 20;

impl Remote {
    /// Sends a request for a path below [`PREFIX`], and decodes the JSON of its response.
    pub(super) async fn call<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        json: Option<serde_json::Value>,
    ) -> Result<T> {
        let body = self.send(method, path, json).await?;
        let bytes = self.collect(body).await?;
        serde_json::from_slice(&bytes)
            .map_err(|error| anyhow!("{}: unexpected response: {error}", self.address()))
    }

    /// Sends a request on a new connection, and returns the body of a successful response.
    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        json: Option<serde_json::Value>,
    ) -> Result<Body> {
        let request = self.request(method, path, json)?;
        let stream = Box::new(self.connect().await?);
        let response = self.with_timeout(client::send(stream, request)).await.map_err(|error| {
            anyhow!("{error}. Is that the server's HTTP port, and is the server still running?")
        })?;

        let (head, body) = response.into_parts();
        if head.status.is_success() {
            return Ok(body);
        }

        let address = self.address();
        let explanation = self.collect(body).await?;
        match String::from_utf8_lossy(&explanation).trim() {
            "" if head.status == StatusCode::NOT_FOUND => {
                bail!("{address} has no admin API; is it an older release?")
            }
            "" => bail!("{address} answered {}", head.status),
            message => bail!("{message}"),
        }
    }

    /// Builds a request for a path below [`PREFIX`], with the admin token if a file names one.
    fn request(&self, method: Method, path: &str, json: Option<serde_json::Value>) -> Result<Request<Bytes>> {
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{PREFIX}{path}"))
            .header(header::HOST, self.address().to_string());

        if let Some(token_file) = &self.token_file {
            let token = text::read_token(token_file)?;
            request = request.header(header::AUTHORIZATION, [b"Bearer ", token.as_slice()].concat());
        }

        let body = json.map(|json| json.to_string()).unwrap_or_default();
        Ok(request.body(body.into())?)
    }

    async fn collect(&self, body: Body) -> Result<Bytes> {
        let collected = self.with_timeout(body.collect(MAX_REPLY_BYTES)).await?;
        Ok(collected.to_bytes())
    }
}
