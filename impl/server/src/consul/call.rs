//! An authorised request, with its parameters.

use super::cache::CacheKey;
use super::duration;
use super::input::{NO_PEERING, require_default_tenant};
use super::reply::{Answer, Reply, ensure};
use super::rounded;
use super::settings::Settings;
use crate::access::{Access, Denial, Level, Resource, Scope};
use axum::http::{Method, Uri, request::Parts};
use quorate_core::catalog::{Instance, Name, Node};
use quorate_core::node::Consistency;
use serde::Serialize;
use std::num::IntErrorKind;
use std::sync::Arc;
use std::time::Duration;

const DEFAULT_WAIT: Duration = Duration::from_secs(300);
const MAX_WAIT: Duration = Duration::from_secs(600);
/// A client with a rounded index may have missed a change already. With the jitter, it waits for a second at most.
const MAX_ROUNDED_WAIT: Duration = Duration::from_millis(940);

#[derive(Clone)]
pub(crate) struct Call {
    pub(crate) settings: Arc<Settings>,
    pub(crate) token: Option<Name>,
    /// Whether the caller has sent no token, so that `token` is its agent's default one.
    pub(super) inherits_token: bool,
    /// What the caller may read and write.
    pub(crate) scope: Arc<Scope>,
    pub(super) method: Method,
    /// The path and the query, as they were sent.
    pub(super) uri: Uri,
    /// The decoded path.
    pub(super) path: String,
    /// The part of it after the endpoint: a name, an id or a key.
    pub(super) name: Name,
    parameters: Vec<(Name, Name)>,
    pub(super) body: Vec<u8>,
}

/// The parameters of a blocking query.
pub(super) struct Blocking {
    /// The index of the result that the client has; 0 if it has none. If the client has rounded it, the lowest one
    /// that it may be.
    pub(super) seen: u64,
    /// The highest one that it may be.
    pub(super) seen_at_most: u64,
    /// The longest wait for a newer result.
    pub(super) wait: Duration,
}

fn header<'h>(head: &'h Parts, name: &str) -> Option<&'h str> {
    head.headers.get(name)?.to_str().ok()
}

fn bearer_token(head: &Parts) -> Option<&str> {
    let (scheme, token) = header(head, "authorization")?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

/// The value of the parameter `format` for which the header `Accept` stands.
fn accepted_format(head: &Parts) -> Option<&'static str> {
    let types = header(head, "accept")?;
    if types.contains("application/openmetrics-text") || types.contains("version=0.0.4") {
        return Some("prometheus");
    }
    types.starts_with("text/plain").then_some("text")
}

impl Call {
    /// Parses the head of a request, and checks its token. The name and the body are left empty.
    pub(crate) fn authorize(head: &Parts, settings: &Arc<Settings>) -> Result<Call, Reply> {
        let call = Call::parse(head, settings)?;
        let scope = call.or_public(settings.access.scope_of(call.token.as_deref()))?;
        call.admit(head, scope)
    }

    /// Parses the head of a request. It has no rights until it is [admitted](Self::admit).
    pub(super) fn parse(head: &Parts, settings: &Arc<Settings>) -> Result<Call, Reply> {
        let path = percent_encoding::percent_decode_str(head.uri.path()).decode_utf8();
        let path = path.map_err(|_| Reply::text(400, "The path is not UTF-8"))?.into_owned();

        let pairs = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes());
        let mut parameters: Vec<(Name, Name)> =
            pairs.map(|(name, value)| (name.into(), value.into())).collect();
        // As a parameter, the header becomes part of the cache key.
        if let Some(format) = accepted_format(head) {
            parameters.push(("format".into(), format.into()));
        }

        let call = Call {
            settings: Arc::clone(settings),
            token: None,
            inherits_token: false,
            scope: Scope::none(),
            method: head.method.clone(),
            uri: head.uri.clone(),
            path,
            name: Name::default(),
            parameters,
            body: Vec::new(),
        };
        let tokens = [call.value("token"), header(head, "x-consul-token"), bearer_token(head)];
        let token = tokens.into_iter().flatten().find(|token| !token.is_empty()).map(Name::from);
        Ok(Call { token, ..call })
    }

    /// As in Consul, `/v1/status` needs no token: clients and health checks wait for a leader there.
    pub(super) fn or_public(&self, scope: Result<Arc<Scope>, Denial>) -> Result<Arc<Scope>, Denial> {
        let is_public =
            self.method == Method::GET && matches!(&*self.path, "/v1/status/leader" | "/v1/status/peers");
        match scope {
            Err(Denial::MissingToken | Denial::WrongToken) if is_public => Ok(Scope::none()),
            other => other,
        }
    }

    /// Gives the request the scope of its token.
    pub(super) fn admit(self, head: &Parts, scope: Arc<Scope>) -> Result<Call, Reply> {
        // An open server accepts any token, so there a token says nothing about its sender.
        if self.token.is_none() || matches!(self.settings.access, Access::Open) {
            self.settings.browsers.check(&head.headers)?;
        }
        self.deny_other_tenants(head)?;
        Ok(Call { scope, ..self })
    }

    /// A request of the program itself.
    pub(super) fn put(settings: &Arc<Settings>, path: &'static str, body: Vec<u8>) -> Call {
        Call {
            settings: Arc::clone(settings),
            token: None,
            inherits_token: false,
            scope: Scope::all(),
            method: Method::PUT,
            uri: Uri::from_static(path),
            path: path.to_owned(),
            name: Name::default(),
            parameters: Vec::new(),
            body,
        }
    }

    /// Fails for a request that is meant for another namespace, partition or cluster.
    fn deny_other_tenants(&self, head: &Parts) -> Result<(), Reply> {
        let require_default = |name: &str, value: &str| {
            let reads_all = value == "*" && self.method == Method::GET;
            if reads_all { Ok(()) } else { require_default_tenant(name, value) }
        };

        for (name, value) in &self.parameters {
            match name.as_str() {
                "ns" | "namespace" | "ap" | "partition" => require_default(name, value)?,
                "peer" | "sg" | "sameness-group" => {
                    ensure(value.is_empty(), 400, format_args!("{NO_PEERING}, but {name} is set"))?;
                }
                _ => {}
            }
        }
        for name in ["x-consul-namespace", "x-consul-partition"] {
            for value in head.headers.get_all(name) {
                require_default(name, &String::from_utf8_lossy(value.as_bytes()))?;
            }
        }
        Ok(())
    }

    /// Requires a right to this server or agent itself.
    pub(super) fn require_agent(&self, level: Level) -> Result<(), Reply> {
        Ok(self.scope.require(Resource::Agent, &self.settings.node, level)?)
    }

    pub(super) fn may_block(&self) -> bool {
        self.method == Method::GET && (self.has("index") || self.has("hash"))
    }

    /// Turns a blocking query into a plain read.
    pub(super) fn stop_blocking(&mut self) {
        self.parameters.retain(|(name, _)| name != "index" && name != "hash");
    }

    /// Every value of a parameter.
    fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.parameters.iter().filter(move |(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    /// The first value of a parameter.
    pub(crate) fn get(&self, name: &'static str) -> Option<&str> {
        self.all(name).next()
    }

    pub(super) fn has(&self, name: &'static str) -> bool {
        self.get(name).is_some()
    }

    /// The parameter, unless it is empty.
    pub(crate) fn value(&self, name: &'static str) -> Option<&str> {
        self.get(name).filter(|value| !value.is_empty())
    }

    /// A parameter as a boolean, which is true if it has no value; `None` if it is invalid.
    pub(super) fn flag(&self, name: &'static str) -> Option<bool> {
        match self.get(name) {
            Some("" | "1" | "t" | "T" | "true" | "True" | "TRUE") => Some(true),
            None | Some("0" | "f" | "F" | "false" | "False" | "FALSE") => Some(false),
            Some(_) => None,
        }
    }

    /// A parameter as a number. The error has the text of Go's parser, as in Consul.
    pub(crate) fn number(&self, name: &'static str) -> Result<Option<u64>, Reply> {
        let Some(text) = self.get(name) else { return Ok(None) };
        text.parse::<u64>().map(Some).map_err(|error| {
            let reason = if *error.kind() == IntErrorKind::PosOverflow {
                "value out of range"
            } else {
                "invalid syntax"
            };
            Reply::text(500, format!("strconv.ParseUint: parsing {text:?}: {reason}"))
        })
    }

    /// Fails if more than one of these parameters is given.
    pub(super) fn exclusive(&self, names: &[&'static str]) -> Result<(), Reply> {
        if names.iter().filter(|name| self.has(name)).count() < 2 {
            return Ok(());
        }

        // The error repeats the query, but must not reveal the token.
        let mut pairs: Vec<_> = self.parameters.iter().filter(|(name, _)| name != "token").collect();
        pairs.sort();
        let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
        Err(Reply::text(400, format!("Conflicting flags: {query}")))
    }

    /// The name in the path, which must not be empty.
    pub(super) fn required_name(&self, what: &str) -> Result<Name, Reply> {
        ensure(!self.name.is_empty(), 400, format_args!("Missing {what}"))?;
        Ok(self.name.clone())
    }

    /// This server's node.
    pub(super) fn node(&self) -> Name {
        self.settings.node.as_str().into()
    }

    /// Fails unless the name is empty, or that of this datacenter.
    pub(super) fn check_datacenter(&self, name: &str) -> Result<(), Reply> {
        ensure(name.is_empty() || name == self.settings.datacenter, 500, "No path to datacenter")
    }

    /// The consistency mode that the parameters ask for. `stale` with a bound `max_stale` gets the
    /// default mode, which meets any bound.
    pub(super) fn consistency(&self) -> Result<Consistency, Reply> {
        match (self.has("stale"), self.has("consistent")) {
            (true, true) => {
                Err(Reply::text(400, "Cannot specify ?stale with ?consistent, conflicting semantics."))
            }
            (true, _) if !self.has("max_stale") => Ok(Consistency::Stale),
            (_, true) => Ok(Consistency::Consistent),
            _ => Ok(Consistency::Default),
        }
    }

    /// Parses the parameters `index` and `wait`. A wait that is missing or not positive gets the
    /// default.
    pub(super) fn blocking(&self) -> Result<Blocking, Reply> {
        let wait = match self.value("wait").map(duration::parse) {
            Some(Ok(ns)) if ns > 0 => Duration::from_nanos(ns as u64).min(MAX_WAIT),
            Some(Ok(_)) | None => DEFAULT_WAIT,
            Some(Err(_)) => return Err(Reply::text(400, "Invalid wait time")),
        };
        let index = self.value("index").unwrap_or("0");
        if let Ok(seen) = index.parse() {
            return Ok(Blocking { seen, seen_at_most: seen, wait });
        }

        let range = rounded::range(index).ok_or_else(|| Reply::text(400, "Invalid index"))?;
        Ok(Blocking { seen: *range.start(), seen_at_most: *range.end(), wait: wait.min(MAX_ROUNDED_WAIT) })
    }

    /// The parameter `cas`, which is the index on which a write depends.
    pub(super) fn cas(&self) -> Result<Option<u64>, Reply> {
        match self.get("cas") {
            Some(text) if rounded::range(text).is_some() => Err(rounded::refusal("cas", text)),
            _ => self.number("cas"),
        }
    }

    pub(super) fn cache_key(&self) -> CacheKey {
        let affects_body =
            |name: &str| !matches!(name, "index" | "hash" | "wait" | "stale" | "consistent" | "token");
        let parameters = self.parameters.iter().filter(|(name, _)| affects_body(name)).cloned().collect();
        CacheKey { path: self.path.clone(), parameters, scope: self.scope.digest() }
    }

    /// Whether the node has every `node-meta`.
    pub(super) fn selects_node(&self, node: &Node) -> bool {
        self.all("node-meta").all(|pair| {
            let (wanted_key, wanted_value) = pair.split_once(':').unwrap_or((pair, ""));
            node.meta.iter().any(|(key, value)| key == wanted_key && value == wanted_value)
        })
    }

    /// Whether the instance has every `node-meta` and every `tag`.
    pub(super) fn selects(&self, instance: &Instance) -> bool {
        self.selects_node(&instance.node) && self.all("tag").all(|tag| instance.has_tag(tag))
    }

    /// Sorts the rows of the node `near` first. No other distances are known.
    pub(super) fn by_distance<T>(&self, rows: impl Iterator<Item = T>, node: impl Fn(&T) -> &Node) -> Vec<T> {
        let mut rows: Vec<T> = rows.collect();
        if let Some(near) = self.value("near") {
            let nearest = if near == "_agent" { &self.settings.node } else { near };
            rows.sort_by_key(|row| !node(row).name.eq_ignore_ascii_case(nearest));
        }
        rows
    }

    pub(crate) fn json(&self, value: impl Serialize) -> Answer {
        let body = serde_json::to_vec(&value).and_then(|body| self.indent(body));
        body.map(Reply::json)
            .map_err(|error| Reply::text(500, format!("Cannot encode the response: {error}")))
    }

    /// Indents a JSON body if the request has the parameter `pretty`.
    fn indent(&self, body: Vec<u8>) -> serde_json::Result<Vec<u8>> {
        if !self.has("pretty") {
            return Ok(body);
        }
        let value: serde_json::Value = serde_json::from_slice(&body)?;
        Ok(format!("{value:#}\n").into_bytes())
    }
}
