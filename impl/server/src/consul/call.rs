//! An authorised request, with its parameters.

use super::duration;
use super::reply::{Answer, Reply, ensure};
use super::settings::{Access, CLOSED, Settings};
use axum::http::{Method, request::Parts};
use quorate_core::balance::catalog::{Instance, Name, Node};
use quorate_core::node::Consistency;
use serde::Serialize;
use std::num::IntErrorKind;
use std::sync::Arc;
use std::time::Duration;

const DEFAULT_WAIT: Duration = Duration::from_secs(300);
const MAX_WAIT: Duration = Duration::from_secs(600);

#[derive(Clone)]
pub(super) struct Call {
    pub(super) settings: Arc<Settings>,
    pub(super) method: Method,
    /// The decoded path.
    pub(super) path: String,
    /// The part of it after the endpoint: a name, an id or a key.
    pub(super) name: Name,
    parameters: Vec<(Name, Name)>,
    pub(super) body: Vec<u8>,
}

impl Call {
    pub(super) fn authorize(head: &Parts, settings: &Arc<Settings>) -> Result<Call, Reply> {
        let path = percent_encoding::percent_decode_str(head.uri.path()).decode_utf8();
        let path = path.map_err(|_| Reply::text(400, "The path is not UTF-8"))?.into_owned();
        let pairs = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes());
        let mut parameters: Vec<(Name, Name)> =
            pairs.map(|(name, value)| (name.into(), value.into())).collect();
        let header = |name: &str| head.headers.get(name)?.to_str().ok();
        if header("accept").is_some_and(|types| types.starts_with("text/plain")) {
            parameters.push(("format".into(), "text".into()));
        }

        let method = head.method.clone();
        let name = Name::default();
        let body = Vec::new();
        let call = Call { settings: Arc::clone(settings), method, path, name, parameters, body };

        match settings.access {
            Access::Open => {}
            Access::Closed => return Err(Reply::text(403, CLOSED)),
            Access::Token(expected) => {
                let scheme = header("authorization").and_then(|value| value.split_once(' '));
                let bearer = scheme
                    .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"))
                    .map(|(_, token)| token.trim());
                let token = call.value("token").or(header("x-consul-token")).or(bearer);
                let token = token
                    .ok_or_else(|| Reply::text(403, "Permission denied: send the token in X-Consul-Token"))?;
                ensure(blake3::hash(token.as_bytes()) == expected, 403, "ACL not found: the token is wrong")?;
            }
        }
        Ok(call)
    }

    fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.parameters.iter().filter(move |(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    pub(super) fn get(&self, name: &'static str) -> Option<&str> {
        self.all(name).next()
    }

    pub(super) fn has(&self, name: &'static str) -> bool {
        self.get(name).is_some()
    }

    /// The parameter, unless it is empty.
    pub(super) fn value(&self, name: &'static str) -> Option<&str> {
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

    pub(super) fn number(&self, name: &'static str) -> Result<Option<u64>, Reply> {
        let Some(text) = self.get(name) else { return Ok(None) };
        text.parse::<u64>().map(Some).map_err(|error| {
            let why = if *error.kind() == IntErrorKind::PosOverflow {
                "value out of range"
            } else {
                "invalid syntax"
            };
            Reply::text(500, format!("strconv.ParseUint: parsing {text:?}: {why}"))
        })
    }

    /// Fails if more than one of these parameters is given.
    pub(super) fn exclusive(&self, names: &[&'static str]) -> Result<(), Reply> {
        if names.iter().filter(|name| self.has(name)).count() < 2 {
            return Ok(());
        }
        let mut pairs: Vec<_> = self.parameters.iter().filter(|(name, _)| name != "token").collect();
        pairs.sort();
        let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
        Err(Reply::text(400, format!("Conflicting flags: {query}")))
    }

    /// The name in the path, which must not be empty.
    pub(super) fn named(&self, what: &str) -> Result<Name, Reply> {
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

    /// A bound on staleness is met by not being stale.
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

    /// The index and the longest wait of a blocking query.
    pub(super) fn blocking(&self) -> Result<(u64, Duration), Reply> {
        let wait = self
            .value("wait")
            .map_or(Ok(0), duration::parse)
            .map_err(|_| Reply::text(400, "Invalid wait time"))?;
        let index =
            self.value("index").map_or(Ok(0), str::parse).map_err(|_| Reply::text(400, "Invalid index"))?;
        Ok((index, if wait > 0 { MAX_WAIT.min(Duration::from_nanos(wait as u64)) } else { DEFAULT_WAIT }))
    }

    /// The path and the parameters on which the body of a read's response can depend.
    pub(super) fn identity(&self) -> (String, Vec<(Name, Name)>) {
        let matters =
            |name: &str| !matches!(name, "index" | "hash" | "wait" | "stale" | "consistent" | "token");
        (self.path.clone(), self.parameters.iter().filter(|(name, _)| matters(name)).cloned().collect())
    }

    /// Whether the node has every `node-meta`.
    pub(super) fn selects_node(&self, node: &Node) -> bool {
        let mut wanted = self.all("node-meta").map(|pair| pair.split_once(':').unwrap_or((pair, "")));
        wanted.all(|wanted| node.meta.iter().any(|(key, value)| (key.as_str(), value.as_str()) == wanted))
    }

    /// Whether the instance has every `node-meta` and every `tag`.
    pub(super) fn selects(&self, instance: &Instance) -> bool {
        self.selects_node(&instance.node) && self.all("tag").all(|tag| instance.has_tag(tag))
    }

    /// Sorts the rows of the node `near` first. No other distances are known.
    pub(super) fn by_distance<T>(&self, rows: impl Iterator<Item = T>, node: impl Fn(&T) -> &Node) -> Vec<T> {
        let mut rows: Vec<T> = rows.collect();
        if let Some(near) =
            self.value("near").map(|near| if near == "_agent" { &self.settings.node } else { near })
        {
            rows.sort_by_key(|row| !node(row).name.eq_ignore_ascii_case(near));
        }
        rows
    }

    pub(super) fn json(&self, value: impl Serialize) -> Answer {
        let body = serde_json::to_vec(&value).and_then(|body| self.indent(body));
        body.map(Reply::json)
            .map_err(|error| Reply::text(500, format!("Cannot encode the response: {error}")))
    }

    fn indent(&self, body: Vec<u8>) -> serde_json::Result<Vec<u8>> {
        if !self.has("pretty") {
            return Ok(body);
        }
        Ok(format!("{:#}\n", serde_json::from_slice::<serde_json::Value>(&body)?).into_bytes())
    }
}
