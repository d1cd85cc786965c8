//! HTTP probes: 2xx passes, 429 warns, and anything else fails.

use super::OUTPUT_BYTES;
use super::connect::{connect_plain, connect_tls};
use super::options::Options;
use super::url::Url;
use crate::client::{self, Body};
use anyhow::{Result, bail};
use base64::prelude::{BASE64_STANDARD, Engine};
use hyper::body::Bytes;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{HeaderMap, Method, Request, Response};
use quorate_core::catalog::{Definition, Status};
use std::fmt;

const MAX_REDIRECTS: usize = 10;

pub(super) struct Target<'d> {
    definition: &'d Definition,
    method: Method,
    url: Url,
    headers: HeaderMap,
    body: &'d str,
}

impl Target<'_> {
    /// Validates a check's URL, headers and method. Credentials in the URL become Basic
    /// authentication.
    pub(super) fn parse(definition: &Definition) -> Result<Target<'_>> {
        let url = Url::parse(&definition.http)?;

        let mut headers = HeaderMap::new();
        for (name, value) in &definition.headers {
            match (name.parse::<HeaderName>(), value.parse::<HeaderValue>()) {
                (Ok(name), Ok(value)) => headers.try_append(name, value)?,
                _ => bail!("the header {name:?} has an invalid name or value"),
            };
        }

        if !url.credentials.is_empty() {
            let credentials: Vec<u8> = percent_encoding::percent_decode_str(&url.credentials).collect();
            let authorization = format!("Basic {}", BASE64_STANDARD.encode(credentials));
            headers.try_insert(header::AUTHORIZATION, authorization.parse()?)?;
        }

        let method = if definition.method.is_empty() { Method::GET } else { definition.method.parse()? };
        Ok(Target { definition, method, url, headers, body: &definition.body })
    }

    /// Follows redirects, and returns the check's status and output.
    pub(super) async fn probe(mut self, options: &Options) -> Result<(Status, String)> {
        for _ in 0..=MAX_REDIRECTS {
            let (head, body) = self.send(options).await?.into_parts();
            let output = read_output(body).await;
            let code = head.status.as_u16();

            if matches!(code, 301..=303 | 307 | 308)
                && !self.definition.ignores_redirects
                && let Some(location) = head.headers.get(header::LOCATION)
            {
                self.redirect(code, location.to_str()?)?;
                continue;
            }

            let status = match code {
                200..=299 => Status::Passing,
                300..=399 if options.passes_redirects => Status::Passing,
                429 => Status::Warning,
                _ => Status::Critical,
            };
            return Ok((status, format!("{} Output: {output}", head.status)));
        }

        bail!("stopped after {MAX_REDIRECTS} redirects")
    }

    /// Points the next request at `location`.
    fn redirect(&mut self, code: u16, location: &str) -> Result<()> {
        let next = self.url.join(location)?;

        // The headers may hold credentials for the first host.
        if next.address.host != self.url.address.host {
            self.headers.clear();
        }

        // Only 307 and 308 keep the method and the body.
        if code <= 303 && self.method != Method::HEAD {
            self.method = Method::GET;
            self.body = "";
        }

        self.url = next;
        Ok(())
    }

    /// Sends the request on a new connection.
    async fn send(&self, options: &Options) -> Result<Response<Body>> {
        let mut request = self.request()?;
        let protocol = if options.is_http2 { "h2" } else { "http/1.1" };
        let stream = if self.url.is_https {
            connect_tls(&self.url.address, self.definition, options, Some(protocol)).await?
        } else {
            connect_plain(&self.url.address).await?
        };
        if !options.is_http2 {
            return Ok(client::send(stream, request).await?);
        }

        // HTTP/2 has the host in the URI.
        let scheme = if self.url.is_https { "https" } else { "http" };
        let host = request.headers_mut().remove(header::HOST).expect("every request has a host");
        request.headers_mut().remove(header::CONNECTION);
        *request.uri_mut() = format!("{scheme}://{}{}", host.to_str()?, self.url.path_and_query).parse()?;
        Ok(client::send_http2(stream, request).await?)
    }

    /// Builds the request. The check's own headers take precedence over Consul's default ones.
    fn request(&self) -> Result<Request<Bytes>> {
        let body = Bytes::from(self.body.to_owned());
        let mut request = Request::builder().method(&self.method).uri(&self.url.path_and_query).body(body)?;
        request.headers_mut().clone_from(&self.headers);

        let defaults = [
            (header::HOST, self.url.host_header.as_str()),
            (header::USER_AGENT, "Consul Health Check"),
            (header::ACCEPT, "text/plain, text/*, */*"),
            (header::CONNECTION, "close"),
        ];
        for (name, value) in defaults {
            request.headers_mut().try_entry(name)?.or_try_insert(value.parse()?)?;
        }

        // hyper omits the length of an empty body, but a service may require it for these methods.
        if self.body.is_empty() && matches!(self.method, Method::POST | Method::PUT | Method::PATCH) {
            request.headers_mut().try_insert(header::CONTENT_LENGTH, 0.into())?;
        }

        Ok(request)
    }
}

/// The start of a body, as text. An error only cuts it short, because the status code decides the check.
async fn read_output(mut body: Body) -> String {
    let mut output = Vec::new();
    while output.len() < OUTPUT_BYTES
        && let Ok(Some(chunk)) = body.chunk().await
    {
        let room = OUTPUT_BYTES - output.len();
        output.extend(chunk.iter().take(room));
    }
    String::from_utf8_lossy(&output).into_owned()
}

/// The method and the URL, without credentials.
impl fmt::Display for Target<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "HTTP {} {}", self.method, self.url)
    }
}
