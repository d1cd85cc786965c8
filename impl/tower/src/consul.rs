//! Follows a service in `quorated` or Consul, with blocking queries of `/v1/health/service`.
//!
//! ```
//! use quorate_tower::{Hosts, consul::Watch};
//!
//! async fn follow<S>(hosts: Hosts<S>, connect: fn(&str) -> S) {
//!     let mut watch = Watch::new(["127.0.0.1:8500"], "web");
//!     loop {
//!         match watch.next().await {
//!             Ok(instances) => hosts.replace(instances, connect),
//!             Err(error) => eprintln!("keeping the last list: {error}"),
//!         }
//!     }
//! }
//! ```

use crate::{config::HostSettings, hash::zone_id};
use http::{Request, StatusCode, header::HOST};
use http_body_util::{BodyExt, Limited};
use hyper_util::rt::TokioIo;
use serde::Deserialize;
use std::{collections::BTreeMap, fmt, io, net::Ipv6Addr, pin::Pin, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
    time::{Instant, sleep_until, timeout},
};
use tower::BoxError;

/// How long a server may hold a query, and how much longer it may take to connect or to answer.
const WAIT: Duration = Duration::from_secs(20);
const GRACE: Duration = Duration::from_secs(5);
/// The least time between the starts of two queries, after an answer and after an error.
const PACE: Duration = Duration::from_millis(50);
const RETRY: Duration = Duration::from_millis(500);
const MAX_ANSWER_BYTES: usize = 256 << 20;

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

type Connecting = Pin<Box<dyn Future<Output = io::Result<Box<dyn Stream>>> + Send>>;

/// A client that follows the instances of one service.
///
/// An instance has the weight that `Weights` gives its status, and the [zone](zone_id) that its `Meta.zone` names.
/// A critical instance is unhealthy. It is also draining if it is in maintenance, or if a critical check has no
/// output, which is how one looks before its first result.
pub struct Watch {
    servers: Vec<String>,
    path: String,
    token: Option<String>,
    connect: Option<Box<dyn Fn(String) -> Connecting + Send + Sync>>,
    index: u64,
    earliest: Instant,
}

impl Watch {
    /// Follows `service` at these servers, each given as `host:port`. After an error it moves to the next one.
    pub fn new(servers: impl IntoIterator<Item: Into<String>>, service: &str) -> Watch {
        let servers = servers.into_iter().map(Into::into).collect();
        let path = format!("/v1/health/service/{}?wait={}s", encode(service), WAIT.as_secs());
        Watch { servers, path, token: None, connect: None, index: 0, earliest: Instant::now() }
    }

    /// Sends this token with each query.
    #[must_use]
    pub fn with_token(self, token: &str) -> Watch {
        Watch { token: Some(token.to_owned()), ..self }
    }

    /// Selects only the instances that have this tag.
    #[must_use]
    pub fn with_tag(self, tag: &str) -> Watch {
        Watch { path: format!("{}&tag={}", self.path, encode(tag)), ..self }
    }

    /// Connects to a server with this function, for example to use TLS.
    #[must_use]
    pub fn with_connector<F, T>(self, connect: impl Fn(String) -> F + Send + Sync + 'static) -> Watch
    where
        F: Future<Output = io::Result<T>> + Send + 'static,
        T: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let connect = move |server| -> Connecting {
            let connecting = connect(server);
            Box::pin(async { Ok(Box::new(connecting.await?) as Box<dyn Stream>) })
        };
        Watch { connect: Some(Box::new(connect)), ..self }
    }

    /// The `host:port` and the settings of every instance. After the first list, it waits up to 20 s for a change.
    ///
    /// # Errors
    /// If a server gives no list. Call it again: it limits its own rate.
    pub async fn next(&mut self) -> Result<Vec<(String, HostSettings)>, BoxError> {
        sleep_until(self.earliest).await;
        let began = Instant::now();
        self.earliest = began + RETRY;

        let server =
            self.servers.first().ok_or("expected the address of at least one registry server")?.clone();
        let limit = if self.index == 0 { GRACE } else { WAIT + GRACE };
        match timeout(limit, self.query(&server)).await.unwrap_or_else(|late| Err(late.into())) {
            Ok((index, entries)) => {
                // A lower index is accepted, because the registry may have been restored.
                self.index = index.max(1);
                self.earliest = began + PACE;
                let mut hosts: Vec<_> = entries.iter().map(Entry::host).collect();
                // Of two instances at one address, the last one counts.
                hosts.sort_by_key(|(_, settings)| settings.is_healthy);
                Ok(hosts)
            }
            Err(error) => {
                self.index = 0;
                self.servers.rotate_left(1);
                Err(format!("the registry at {server} gave no list: {error}").into())
            }
        }
    }

    async fn query(&self, server: &str) -> Result<(u64, Vec<Entry>), BoxError> {
        let stream = match &self.connect {
            Some(connect) => connect(server.to_owned()).await?,
            None => Box::new(TcpStream::connect(server).await?),
        };
        let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection);

        let mut request = Request::get(format!("{}&index={}", self.path, self.index)).header(HOST, server);
        if let Some(token) = &self.token {
            request = request.header("x-consul-token", token);
        }

        let (head, body) = sender.send_request(request.body(String::new())?).await?.into_parts();
        let body = Limited::new(body, MAX_ANSWER_BYTES).collect().await?.to_bytes();
        if head.status != StatusCode::OK {
            return Err(format!(
                "{}: {:?}",
                head.status,
                String::from_utf8_lossy(&body[..body.len().min(200)])
            )
            .into());
        }

        let index = head.headers.get("x-consul-index").ok_or("expected the header X-Consul-Index")?;
        Ok((index.to_str()?.parse()?, serde_json::from_slice(&body)?))
    }
}

impl fmt::Debug for Watch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Watch")
            .field("servers", &self.servers)
            .field("path", &self.path)
            .finish_non_exhaustive()
    }
}

fn encode(text: &str) -> String {
    let byte = |byte: u8| {
        if byte.is_ascii_alphanumeric() { char::from(byte).into() } else { format!("%{byte:02X}") }
    };
    text.bytes().map(byte).collect()
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Entry {
    node: Node,
    service: Instance,
    checks: Option<Vec<Check>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Node {
    address: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Instance {
    address: Option<String>,
    #[serde(default)]
    port: u16,
    weights: Option<Weights>,
    meta: Option<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Weights {
    passing: u32,
    warning: u32,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Check {
    #[serde(rename = "CheckID")]
    id: String,
    status: String,
    #[serde(default)]
    output: String,
}

impl Entry {
    fn host(&self) -> (String, HostSettings) {
        let Instance { address, port, weights, meta } = &self.service;
        let host = address.as_ref().filter(|address| !address.is_empty()).unwrap_or(&self.node.address);
        let name = if host.parse::<Ipv6Addr>().is_ok() {
            format!("[{host}]:{port}")
        } else {
            format!("{host}:{port}")
        };

        let failing = || self.checks.iter().flatten().filter(|check| check.status != "passing");
        let critical = || failing().filter(|check| check.status != "warning");
        let is_withheld = |Check { id, output, .. }: &Check| {
            id == "_node_maintenance" || id.starts_with("_service_maintenance:") || output.is_empty()
        };
        let is_healthy = critical().next().is_none();
        let is_warning = is_healthy && failing().next().is_some();
        let weight = weights.as_ref().map_or(1, |it| if is_warning { it.warning } else { it.passing });
        let zone = meta.as_ref().and_then(|meta| meta.get("zone")).map_or(0, |name| zone_id(name));
        (name, HostSettings { weight, zone, is_healthy, is_draining: critical().any(is_withheld) })
    }
}
