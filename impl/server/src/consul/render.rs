//! The records in Consul's JSON. Whether an empty value is null, empty or omitted differs from field to field there.

use super::duration;
use super::object::{Fields, List, Map, Object, object};
use base64::prelude::{BASE64_STANDARD, Engine};
use quorate_core::balance::catalog::{
    Check, Definition, Entry, Indexes, Instance, Name, Node, Pairs, Service, Session, Status,
};
use serde::Serialize;

pub(super) fn status(status: Status) -> &'static str {
    match status {
        Status::Passing => "passing",
        Status::Warning => "warning",
        Status::Critical => "critical",
    }
}

pub(super) fn map(pairs: &Pairs) -> impl Serialize {
    Map(pairs.iter().map(|(key, value)| (key, value)))
}

fn map_or_null(pairs: &Pairs) -> impl Serialize {
    (!pairs.is_empty()).then(|| map(pairs))
}

fn text(text: &Name) -> Option<&Name> {
    (!text.is_empty()).then_some(text)
}

fn indexed(object: Object<impl Fields>, indexes: Indexes) -> impl Serialize {
    object.with("CreateIndex", indexes.created).with("ModifyIndex", indexes.modified)
}

fn node_fields(it: &Node, datacenter: &str) -> Object<impl Fields> {
    let named = object().with("ID", &it.id).with("Node", &it.name).with("Address", &it.address);
    named.with("Datacenter", datacenter).with("TaggedAddresses", map_or_null(&it.tagged_addresses))
}

pub(super) fn node(it: &Node, datacenter: &str) -> impl Serialize {
    indexed(node_fields(it, datacenter).with("Meta", map_or_null(&it.meta)), it.indexes)
}

fn addresses(it: &Service) -> Option<impl Serialize> {
    let all = it
        .tagged_addresses
        .iter()
        .map(|(tag, address, port)| (tag, object().with("Address", address).with("Port", port)));
    (!it.tagged_addresses.is_empty()).then_some(Map(all))
}

fn weights(it: &Service) -> impl Serialize {
    object().with("Passing", it.passing_weight).with("Warning", it.warning_weight)
}

fn proxy() -> impl Serialize {
    object().with("MeshGateway", object()).with("Expose", object())
}

fn service_fields(it: &Service) -> Object<impl Fields> {
    let named = object().with("ID", &it.id).with("Service", &it.name).with("Tags", &it.tags);
    let located =
        named.with("Address", &it.address).optional("TaggedAddresses", addresses(it)).with("Port", it.port);
    located.with("Weights", weights(it)).with("EnableTagOverride", it.tag_override)
}

pub(super) fn service(it: &Service) -> impl Serialize {
    let fields = service_fields(it).with("Meta", map_or_null(&it.meta));
    indexed(fields.with("Proxy", proxy()).with("Connect", object()), it.indexes)
}

pub(super) fn agent_service(it: &Service) -> Object<impl Fields> {
    service_fields(it).with("Meta", map(&it.meta))
}

/// An instance and its node in one object.
pub(super) fn catalog_service(instance: &Instance, datacenter: &str) -> impl Serialize {
    let it = &instance.service;
    let fields = node_fields(&instance.node, datacenter)
        .with("NodeMeta", map_or_null(&instance.node.meta))
        .with("ServiceKind", "")
        .with("ServiceID", &it.id)
        .with("ServiceName", &it.name)
        .with("ServiceTags", &it.tags)
        .with("ServiceAddress", &it.address)
        .optional("ServiceTaggedAddresses", addresses(it))
        .with("ServiceWeights", weights(it))
        .with("ServiceMeta", map(&it.meta))
        .with("ServicePort", it.port)
        .with("ServiceEnableTagOverride", it.tag_override)
        .with("ServiceProxy", proxy())
        .with("ServiceConnect", object());
    indexed(fields, it.indexes)
}

pub(super) fn health(it: &Instance, datacenter: &str) -> impl Serialize {
    let checks = List(it.checks.iter().map(|it| check(it)));
    object()
        .with("Node", node(&it.node, datacenter))
        .with("Service", service(&it.service))
        .with("Checks", checks)
}

/// The definition of a check that a server runs is not shown, since its headers may hold credentials.
pub(super) fn check(it: &Check) -> impl Serialize {
    let fields = object()
        .with("Node", &it.node)
        .with("CheckID", &it.id)
        .with("Name", &it.name)
        .with("Status", status(it.status))
        .with("Notes", &it.notes)
        .with("Output", &it.output)
        .with("ServiceID", &it.service)
        .with("ServiceName", &it.service_name)
        .with("ServiceTags", &it.service_tags)
        .with("Type", &it.kind)
        .optional("Definition", it.defined.map(|_| object()))
        .optional("Definition", it.defined.is_none().then(|| definition(&it.definition)));
    indexed(fields, it.indexes)
}

fn definition(it: &Definition) -> impl Serialize {
    let time = |ms: u64| (ms > 0).then(|| duration::format(ms));
    let headers = it.headers.chunk_by(|one, next| one.0 == next.0);
    let headers = headers.map(|same| (&same[0].0, List(same.iter().map(|(_, value)| value))));
    object()
        .optional("Interval", time(it.interval_ms))
        .optional("Timeout", time(it.timeout_ms))
        .optional("DeregisterCriticalServiceAfter", time(it.deregister_ms))
        .optional("HTTP", text(&it.http))
        .optional("TLSSkipVerify", it.tls_skip_verify.then_some(true))
        .optional("Header", (!it.headers.is_empty()).then_some(Map(headers)))
        .optional("Method", text(&it.method))
        .optional("Body", text(&it.body))
        .optional("TCP", text(&it.tcp))
        .optional("GRPC", text(&it.grpc))
        .optional("GRPCUseTLS", it.grpc_tls.then_some(true))
        .optional("TTL", (it.ttl_ms > 0).then_some(it.ttl_ms.saturating_mul(duration::MS)))
}

pub(super) fn entry(it: &Entry, has_value: bool) -> impl Serialize {
    let value = (has_value && !it.value.is_empty()).then(|| BASE64_STANDARD.encode(&it.value));
    let fields = object().with("LockIndex", it.lock_index).with("Key", &it.key).with("Flags", it.flags);
    indexed(fields.with("Value", value).optional("Session", text(&it.session)), it.indexes)
}

pub(super) fn session(it: &Session) -> impl Serialize {
    let service_checks = it.service_checks.iter().map(|id| object().with("ID", id).with("Namespace", ""));
    let fields = object()
        .with("ID", &it.id)
        .with("Name", &it.name)
        .with("Node", &it.node)
        .with("LockDelay", it.lock_delay_ns)
        .with("Behavior", if it.deletes { "delete" } else { "release" })
        .with("TTL", &it.ttl)
        .with("NodeChecks", &it.node_checks)
        .with("ServiceChecks", (!it.service_checks.is_empty()).then_some(List(service_checks)))
        .optional("Checks", (!it.checks.is_empty()).then_some(&it.checks));
    indexed(fields, it.indexes)
}
