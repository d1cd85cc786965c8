//! The HTTP client of the admin commands. An error is a message for the user.

use crate::address::Address;
use crate::text;
use crate::tls::{self, Pem, Stream};
use axum::http::{Method, Request, StatusCode, header};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper_util::rt::TokioIo;
use serde::de::DeserializeOwned;
use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;
use tokio::net::TcpStream;

pub(super) const PREFIX: &str = "/admin/v1";
const MAX_REPLY_BYTES: usize = 1 << 20;

/// The flags that name a running server.
#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Connection")]
pub(crate) struct Remote {
    /// A server's HTTP port, as HOST:PORT or https://HOST:PORT
    #[arg(long, global = true, value_name = "URL", default_value = "127.0.0.1:8500", value_parser = parse_url)]
    addr: (bool, Address),
    /// A file with the server's admin token
    #[arg(long, global = true, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// The authorities of the server's certificate; implies HTTPS [default: those of the system]
    #[arg(long, global = true, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// A client certificate, if the server requires one; implies HTTPS
    #[arg(long, global = true, value_name = "FILE")]
    cert_file: Option<PathBuf>,
    /// The key of that certificate [default: the same file]
    #[arg(long, global = true, value_name = "FILE", requires = "cert_file")]
    key_file: Option<PathBuf>,
    /// The longest time for which the server may be silent
    #[arg(long, global = true, value_name = "MS", default_value_t = 120_000)]
    timeout_ms: u32,
}

/// Whether the scheme is HTTPS, and the address.
fn parse_url(url: &str) -> Result<(bool, Address), String> {
    match url.trim_end_matches('/').split_once("://").unwrap_or(("http", url)) {
        (scheme @ ("http" | "https"), address) => {
            Ok((scheme == "https", address.parse::<Address>().map_err(|error| format!("{error:#}"))?))
        }
        (scheme, _) => Err(format!("expected http or https, got {scheme:?}")),
    }
}

impl Remote {
    /// Sends a request for a path below [`PREFIX`], and decodes the JSON of its response.
    pub(super) async fn call<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: Option<serde_json::Value>,
    ) -> Result<T, String> {
        let bytes = self.collect(self.send(method, path, body).await?).await?;
        serde_json::from_slice(&bytes)
            .map_err(|error| format!("{}: unexpected response: {error}", self.addr.1))
    }

    /// Sends a request on a new connection, and returns the body of a successful response.
    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<serde_json::Value>,
    ) -> Result<Incoming, String> {
        let address = &self.addr.1;
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{PREFIX}{path}"))
            .header(header::HOST, address.to_string());
        if let Some(path) = &self.token_file {
            request = request.header(
                header::AUTHORIZATION,
                [b"Bearer ", &*text::read_token(path).map_err(|error| format!("{error:#}"))?].concat(),
            );
        }

        let body = Full::<Bytes>::from(body.map(|body| body.to_string()).unwrap_or_default());
        let request = request.body(body).map_err(|error| error.to_string())?;
        let stream = TokioIo::new(self.connect().await?);
        let (mut sender, connection) = self.wait(hyper::client::conn::http1::handshake(stream)).await?;
        tokio::spawn(connection);

        let hint =
            |error| format!("{error}. Is that the server's HTTP port, and is the server still running?");
        let (head, body) = self.wait(sender.send_request(request)).await.map_err(hint)?.into_parts();
        if head.status.is_success() {
            return Ok(body);
        }

        Err(match String::from_utf8_lossy(&self.collect(body).await?).trim() {
            "" if head.status == StatusCode::NOT_FOUND => {
                format!("{address} has no admin API; is it an older release?")
            }
            "" => format!("{address} answered {}", head.status),
            message => message.to_owned(),
        })
    }

    async fn connect(&self) -> Result<Stream, String> {
        let (is_https, Address { host, port }) = &self.addr;
        let read = |path: &Option<PathBuf>| path.as_deref().map(Pem::read).transpose();
        let ca = read(&self.ca_file)?;
        let cert = read(&self.cert_file)?;
        let key = read(&self.key_file)?;
        let stream = self.wait(TcpStream::connect((host.as_str(), *port))).await?;
        if !is_https && ca.is_none() && cert.is_none() {
            return Ok(Stream::Plain(stream));
        }

        let identity = cert.as_ref().map(|cert| (cert, key.as_ref().unwrap_or(cert)));
        self.wait(tls::connect(tls::client_config(ca.as_ref(), identity)?, host, stream)).await
    }

    async fn collect(&self, body: Incoming) -> Result<Bytes, String> {
        Ok(self.wait(Limited::new(body, MAX_REPLY_BYTES).collect()).await?.to_bytes())
    }

    /// Applies the timeout to one step, and describes its error with the address and all causes.
    pub(super) async fn wait<T, E>(&self, step: impl Future<Output = Result<T, E>>) -> Result<T, String>
    where
        E: Into<Box<dyn Error + Send + Sync>>,
    {
        let address = &self.addr.1;
        let limit = Duration::from_millis(self.timeout_ms.into());
        let result = tokio::time::timeout(limit, step).await;
        result.map_err(|_| format!("{address}: no answer within {limit:?}"))?.map_err(|error| {
            let error: Box<dyn Error> = error.into();
            let causes = std::iter::successors(Some(&*error), |&error| error.source());
            causes.fold(address.to_string(), |text, cause| format!("{text}: {cause}"))
        })
    }
}
