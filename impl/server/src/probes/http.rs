//! HTTP probes: 2xx passes, 429 warns, and anything else fails.

use super::OUTPUT_BYTES;
use super::connect::{Error, connect, drive};
use crate::address::{Address, parse_port};
use base64::prelude::{BASE64_STANDARD, Engine};
use http_body_util::BodyExt;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::http::response::Parts;
use hyper::{HeaderMap, Method, Request, Uri};
use quorate_core::balance::catalog::{Definition, Status};
use std::fmt;

const MAX_REDIRECTS: usize = 10;

pub(super) struct Target<'d> {
    definition: &'d Definition,
    method: Method,
    url: Url,
    headers: HeaderMap,
    body: &'d str,
}

struct Url {
    scheme: &'static str,
    /// `USER:PASSWORD`, or nothing.
    credentials: String,
    /// The host and the port, as they were written.
    authority: String,
    address: Address,
    path: String,
}

impl Url {
    fn parse(text: &str) -> Result<Url, Error> {
        let invalid = || format!("expected a URL that begins with http:// or https://, got {text:?}");
        let uri: Uri = text.parse().map_err(|_| invalid())?;
        let (scheme, default_port) = match uri.scheme_str() {
            Some("http") => ("http", 80),
            Some("https") => ("https", 443),
            _ => return Err(invalid().into()),
        };

        let whole = uri.authority().ok_or_else(invalid)?;
        let (credentials, authority) = whole.as_str().rsplit_once('@').unwrap_or(("", whole.as_str()));
        let port = authority[whole.host().len()..].strip_prefix(':').map_or(Ok(default_port), parse_port)?;
        let address = Address::new(if whole.host().is_empty() { "localhost" } else { whole.host() }, port)?;
        let path = uri.query().map_or(uri.path().to_owned(), |query| format!("{}?{query}", uri.path()));

        Ok(Url {
            scheme,
            credentials: credentials.to_owned(),
            authority: authority.to_owned(),
            address,
            path,
        })
    }

    fn join(&self, location: &str) -> Result<Url, Error> {
        let Url { scheme, authority, .. } = self;
        let path = self.path.split('?').next().unwrap_or_default();
        let base = match location.as_bytes() {
            [b'/', b'/', ..] => format!("{scheme}:"),
            [b'/', ..] => format!("{scheme}://{authority}"),
            [b'?', ..] => format!("{scheme}://{authority}{path}"),
            _ if location.split('/').next().is_some_and(|first| first.ends_with(':')) => String::new(),
            _ => format!("{scheme}://{authority}{}", path.trim_end_matches(|c| c != '/')),
        };
        Url::parse(&(base + location))
    }
}

impl Target<'_> {
    pub(super) fn of(definition: &Definition) -> Result<Target<'_>, Error> {
        let url = Url::parse(&definition.http)?;
        let mut headers = HeaderMap::new();
        for (name, value) in &definition.headers {
            let pair = name.parse::<HeaderName>().ok().zip(value.parse::<HeaderValue>().ok());
            let (name, value) =
                pair.ok_or_else(|| format!("the header {name:?} has an invalid name or value"))?;
            headers.try_append(name, value)?;
        }

        if !url.credentials.is_empty() {
            let plain: Vec<u8> = percent_encoding::percent_decode_str(&url.credentials).collect();
            headers.try_insert(
                header::AUTHORIZATION,
                format!("Basic {}", BASE64_STANDARD.encode(plain)).parse()?,
            )?;
        }

        let method = if definition.method.is_empty() { Method::GET } else { definition.method.parse()? };
        Ok(Target { definition, method, url, headers, body: &definition.body })
    }

    pub(super) async fn probe(mut self) -> Result<(Status, String), Error> {
        for _ in 0..=MAX_REDIRECTS {
            let (head, body) = self.send().await?;
            let location = head.headers.get(header::LOCATION).filter(|_| !self.definition.ignores_redirects);
            let status = match (head.status.as_u16(), location) {
                (code @ (301..=303 | 307 | 308), Some(location)) => {
                    self.redirect(code, location.to_str()?)?;
                    continue;
                }
                (200..=299, _) => Status::Passing,
                (429, _) => Status::Warning,
                _ => Status::Critical,
            };
            return Ok((status, format!("{} Output: {}", head.status, String::from_utf8_lossy(&body))));
        }
        Err(format!("stopped after {MAX_REDIRECTS} redirects").into())
    }

    fn redirect(&mut self, code: u16, location: &str) -> Result<(), Error> {
        let next = self.url.join(location)?;
        // The headers may hold credentials for the first host.
        if next.address.host != self.url.address.host {
            self.headers.clear();
        }

        if code <= 303 && self.method != Method::HEAD {
            self.method = Method::GET;
            self.body = "";
        }

        self.url = next;
        Ok(())
    }

    /// Returns the head of the response, and the start of its body.
    async fn send(&self) -> Result<(Parts, Vec<u8>), Error> {
        let mut request =
            Request::builder().method(&self.method).uri(&self.url.path).body(self.body.to_owned())?;
        request.headers_mut().clone_from(&self.headers);

        let defaults = [
            (header::HOST, self.url.authority.as_str()),
            (header::USER_AGENT, "Consul Health Check"),
            (header::ACCEPT, "text/plain, text/*, */*"),
            (header::CONNECTION, "close"),
        ];

        for (name, value) in defaults {
            request.headers_mut().try_entry(name)?.or_try_insert(value.parse()?)?;
        }
        let stream =
            connect(&self.url.address, (self.url.scheme == "https").then_some((self.definition, "http/1.1")))
                .await?;
        let (mut sender, connection) = hyper::client::conn::http1::handshake(stream).await?;

        drive(connection, async {
            let (head, mut body) = sender.send_request(request).await?.into_parts();
            let mut start = Vec::new();
            while start.len() < OUTPUT_BYTES
                && let Some(Ok(frame)) = body.frame().await
            {
                start.extend(frame.into_data().unwrap_or_default().iter().take(OUTPUT_BYTES - start.len()));
            }
            Ok((head, start))
        })
        .await
    }
}

/// The method and the URL, without credentials.
impl fmt::Display for Target<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "HTTP {} {}://{}{}", self.method, self.url.scheme, self.url.authority, self.url.path)
    }
}
