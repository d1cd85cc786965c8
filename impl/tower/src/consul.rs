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
use bytes::Bytes;
use http::{Request, StatusCode, header::HOST};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use quorate_core::balance::Condition;
use quorate_net::client::{self, Transport};
use quorate_net::tcp;
use serde::Deserialize;
use std::{collections::BTreeMap, fmt, io, net::Ipv6Addr, pin::Pin, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    time::{Instant, sleep_until, timeout},
};
use tower::BoxError;

/// How long a server may hold a query, and how much longer it may take to connect or to answer.
const WAIT: Duration = Duration::from_secs(20);
const GRACE: Duration = Duration::from_secs(5);
/// The wait if there are other servers. A hung server looks like one that holds the query, until the wait has passed.
const FAILOVER_WAIT: Duration = Duration::from_secs(4);
/// How long a first query may take before a stale list is asked for.
const QUORUM_WAIT: Duration = Duration::from_secs(2);
/// The least time between the starts of two queries, after an answer and after an error.
const MIN_INTERVAL: Duration = Duration::from_millis(50);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
const MAX_ANSWER_BYTES: usize = 256 << 20;
/// The part of an error's body that is reported.
const EXCERPT_BYTES: usize = 200;

type Connecting = Pin<Box<dyn Future<Output = io::Result<Box<dyn Transport>>> + Send>>;

/// A client that follows the instances of one service.
///
/// An instance has the weight that `Weights` gives its status, and the [zone](zone_id) that its `Meta.zone` names.
/// A critical instance is unhealthy. It is also draining if it is in maintenance, or if a critical check has no
/// output, which is how one looks before its first result.
pub struct Watch {
    servers: Vec<String>,
    path: String,
    wait: Duration,
    token: Option<String>,
    connect: Option<Box<dyn Fn(String) -> Connecting + Send + Sync>>,
    /// The index of the last list. With 0, the next query does not block.
    index: u64,
    next_query_at: Instant,
    has_listed: bool,
}

/// An instance in the list of [`Watch::next_tagged`].
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct TaggedHost {
    /// The instance's `host:port`.
    pub address: String,
    /// Its weight, zone and health.
    pub settings: HostSettings,
    /// Its tags.
    pub tags: Vec<String>,
}

impl Watch {
    /// Follows `service` at these servers, each given as `host:port`. After an error, or 9 s without an answer, it
    /// moves to the next one.
    pub fn new(servers: impl IntoIterator<Item: Into<String>>, service: &str) -> Watch {
        let servers: Vec<String> = servers.into_iter().map(Into::into).collect();
        let wait = if servers.len() > 1 { FAILOVER_WAIT } else { WAIT };
        let path = format!("/v1/health/service/{}?wait={}s", encode(service), wait.as_secs());
        Watch {
            servers,
            path,
            wait,
            token: None,
            connect: None,
            index: 0,
            next_query_at: Instant::now(),
            has_listed: false,
        }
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

    /// Never gives a stale list, which suits a caller that already has a list.
    #[must_use]
    pub fn without_stale_list(self) -> Watch {
        Watch { has_listed: true, ..self }
    }

    /// Connects to a server with this function, for example to use TLS.
    #[must_use]
    pub fn with_connector<F, T>(self, connect: impl Fn(String) -> F + Send + Sync + 'static) -> Watch
    where
        F: Future<Output = io::Result<T>> + Send + 'static,
        T: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let connect_boxed = move |server| -> Connecting {
            let connecting = connect(server);
            Box::pin(async {
                let stream: Box<dyn Transport> = Box::new(connecting.await?);
                Ok(stream)
            })
        };
        Watch { connect: Some(Box::new(connect_boxed)), ..self }
    }

    /// The `host:port` and the settings of every instance. After the first list, it waits up to 20 s for a change,
    /// or 4 s if it has several servers. If the registry has no quorum, the first list is a stale one.
    ///
    /// # Errors
    /// If a server gives no list. Call it again: it limits its own rate.
    pub async fn next(&mut self) -> Result<Vec<(String, HostSettings)>, BoxError> {
        let hosts = self.next_tagged().await?;
        Ok(hosts.into_iter().map(|host| (host.address, host.settings)).collect())
    }

    /// Like [`Watch::next`], with the tags of each instance, so that one watch can serve several selections.
    ///
    /// # Errors
    /// If a server gives no list.
    pub async fn next_tagged(&mut self) -> Result<Vec<TaggedHost>, BoxError> {
        sleep_until(self.next_query_at).await;
        let began = Instant::now();
        self.next_query_at = began + RETRY_INTERVAL;

        let server =
            self.servers.first().ok_or("expected the address of at least one registry server")?.clone();

        match self.list(&server).await {
            Ok(Listing { index, entries }) => {
                // A lower index is accepted, because the registry may have been restored.
                self.index = index;
                self.has_listed = true;
                self.next_query_at = began + MIN_INTERVAL;

                let mut hosts: Vec<_> = entries.into_iter().map(TaggedHost::from_entry).collect();
                // Of two instances at one address the last one counts, so the healthy ones come last.
                hosts.sort_by_key(|host| host.settings.is_healthy);
                Ok(hosts)
            }
            Err(error) => {
                self.index = 0;
                self.servers.rotate_left(1);
                Err(format!("the registry at {server} gave no list: {error}").into())
            }
        }
    }

    /// Asks one server. Only the first list may be stale, since a later one could undo newer changes.
    async fn list(&self, server: &str) -> Result<Listing, BoxError> {
        if self.has_listed {
            // Index 0 asks for the list at once. With any other, the server may hold the query.
            let limit = if self.index == 0 { GRACE } else { self.wait + GRACE };
            return timeout(limit, self.query(server, "")).await?;
        }

        if let Ok(Ok(listing)) = timeout(QUORUM_WAIT, self.query(server, "")).await {
            return Ok(listing);
        }

        let stale = timeout(GRACE, self.query(server, "&stale")).await??;
        // A server that has not caught up since its start may know no service at all.
        if stale.entries.is_empty() {
            return Err("it has only a stale list, which is empty".into());
        }
        Ok(Listing { index: 0, ..stale })
    }

    /// Sends one query on a new connection. The server holds it until the list is newer than
    /// `self.index`, or the wait ends.
    async fn query(&self, server: &str, consistency: &str) -> Result<Listing, BoxError> {
        let stream = match &self.connect {
            Some(connect) => connect(server.to_owned()).await?,
            None => Box::new(tcp::connect(server).await?),
        };

        let mut request =
            Request::get(format!("{}{consistency}&index={}", self.path, self.index)).header(HOST, server);
        if let Some(token) = &self.token {
            request = request.header("x-consul-token", token);
        }

        let response = client::send(stream, request.body(Bytes::new())?).await?;
        let (head, body) = response.into_parts();
        let body = body.collect(MAX_ANSWER_BYTES).await?.to_bytes();
        if head.status != StatusCode::OK {
            let excerpt = String::from_utf8_lossy(&body[..body.len().min(EXCERPT_BYTES)]);
            return Err(format!("{}: {excerpt:?}", head.status).into());
        }

        // `quorated` says so if a list is empty because the token may read none of it.
        if let Some(reason) = head.headers.get("x-consul-reason") {
            return Err(reason.to_str()?.into());
        }

        let index = head.headers.get("x-consul-index").ok_or("expected the header X-Consul-Index")?;
        Ok(Listing { index: index.to_str()?.parse::<u64>()?.max(1), entries: serde_json::from_slice(&body)? })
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

impl TaggedHost {
    fn from_entry(entry: Entry) -> TaggedHost {
        TaggedHost {
            address: entry.address(),
            settings: entry.settings(),
            tags: entry.service.tags.unwrap_or_default(),
        }
    }
}

fn encode(text: &str) -> impl fmt::Display {
    utf8_percent_encode(text, NON_ALPHANUMERIC)
}

/// The answer to a query.
struct Listing {
    index: u64,
    entries: Vec<Entry>,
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
    tags: Option<Vec<String>>,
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
    /// The instance's `host:port`. Without a host of its own, it has that of its node.
    fn address(&self) -> String {
        let host = match &self.service.address {
            Some(address) if !address.is_empty() => address,
            _ => &self.node.address,
        };
        let port = self.service.port;

        if host.parse::<Ipv6Addr>().is_ok() { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
    }

    /// Derives the balancer's settings from the instance's checks, weights and `Meta.zone`, by the
    /// rules at [`Watch`].
    fn settings(&self) -> HostSettings {
        let checks = self.checks.as_deref().unwrap_or_default();
        let conditions =
            checks.iter().map(|check| Condition::of_check(&check.id, &check.status, &check.output));
        let condition = conditions.max().unwrap_or_default();

        let weight = match &self.service.weights {
            Some(weights) if condition == Condition::Warning => weights.warning,
            Some(weights) => weights.passing,
            None => 1,
        };
        let zone_name = self.service.meta.as_ref().and_then(|meta| meta.get("zone"));
        let zone = zone_name.map_or(0, |name| zone_id(name));

        HostSettings::default().with_weight(weight).with_zone(zone).with_condition(condition)
    }
}
