//! The records in Consul's JSON. Whether an empty value is null, empty or omitted differs from field to field there.

use super::object::{Fields, List, Map, Object, object};
use super::{duration, extras};
use crate::engine::probes::TLS_SCHEME;
use base64::prelude::{BASE64_STANDARD, Engine};
use quorate_core::catalog::{
    Check, Definition, Entry, Indexes, Instance, Name, Node, Pairs, Service, Session, Status,
};
use serde::Serialize;

pub(crate) fn status(status: Status) -> &'static str {
    match status {
        Status::Passing => "passing",
        Status::Warning => "warning",
        Status::Critical => "critical",
    }
}

pub(super) fn map(pairs: &Pairs) -> impl Serialize {
    Map(extras::visible(pairs).map(|(key, value)| (key, value)))
}

fn map_or_null(pairs: &Pairs) -> impl Serialize {
    extras::visible(pairs).next().is_some().then(|| map(pairs))
}

fn non_empty(text: &Name) -> Option<&Name> {
    (!text.is_empty()).then_some(text)
}

fn indexed(object: Object<impl Fields>, indexes: Indexes) -> impl Serialize {
    object.with("CreateIndex", indexes.created).with("ModifyIndex", indexes.modified)
}

/// The fields that a node has both alone and within an instance of the catalog.
fn node_fields(node: &Node, datacenter: &str) -> Object<impl Fields> {
    object()
        .with("ID", &node.id)
        .with("Node", &node.name)
        .with("Address", &node.address)
        .with("Datacenter", datacenter)
        .with("TaggedAddresses", map_or_null(&node.tagged_addresses))
}

pub(super) fn node(node: &Node, datacenter: &str) -> impl Serialize {
    let fields = node_fields(node, datacenter).with("Meta", map_or_null(&node.meta));
    indexed(fields.optional("Locality", extras::locality(&node.meta)), node.indexes)
}

fn addresses(service: &Service) -> Option<impl Serialize> {
    let all = service
        .tagged_addresses
        .iter()
        .map(|(tag, address, port)| (tag, object().with("Address", address).with("Port", port)));
    (!service.tagged_addresses.is_empty()).then_some(Map(all))
}

fn weights(service: &Service) -> impl Serialize {
    object().with("Passing", service.passing_weight).with("Warning", service.warning_weight)
}

fn proxy() -> impl Serialize {
    object().with("MeshGateway", object()).with("Expose", object())
}

/// The fields that an instance has in both the catalog's and the agent's responses.
fn service_fields(service: &Service) -> Object<impl Fields> {
    object()
        .with("ID", &service.id)
        .with("Service", &service.name)
        .with("Tags", &service.tags)
        .with("Address", &service.address)
        .optional("TaggedAddresses", addresses(service))
        .with("Port", service.port)
        .optional("SocketPath", extras::socket_path(&service.meta))
        .optional("Locality", extras::locality(&service.meta))
        .with("Weights", weights(service))
        .with("EnableTagOverride", service.tag_override)
}

pub(super) fn service(service: &Service) -> impl Serialize {
    let fields = service_fields(service).with("Meta", map_or_null(&service.meta));
    indexed(fields.with("Proxy", proxy()).with("Connect", object()), service.indexes)
}

pub(super) fn agent_service(service: &Service) -> Object<impl Fields> {
    service_fields(service).with("Meta", map(&service.meta))
}

/// An instance and its node in one object.
pub(super) fn catalog_service(instance: &Instance, datacenter: &str) -> impl Serialize {
    let service = &instance.service;
    let fields = node_fields(&instance.node, datacenter)
        .with("NodeMeta", map_or_null(&instance.node.meta))
        .with("ServiceKind", "")
        .with("ServiceID", &service.id)
        .with("ServiceName", &service.name)
        .with("ServiceTags", &service.tags)
        .with("ServiceAddress", &service.address)
        .optional("ServiceTaggedAddresses", addresses(service))
        .with("ServiceWeights", weights(service))
        .with("ServiceMeta", map(&service.meta))
        .with("ServicePort", service.port)
        .optional("ServiceSocketPath", extras::socket_path(&service.meta))
        .optional("ServiceLocality", extras::locality(&service.meta))
        .with("ServiceEnableTagOverride", service.tag_override)
        .with("ServiceProxy", proxy())
        .with("ServiceConnect", object());
    indexed(fields, service.indexes)
}

pub(super) fn health(instance: &Instance, datacenter: &str) -> impl Serialize {
    let checks = List(instance.checks.iter().map(AsRef::as_ref).map(check));
    object()
        .with("Node", node(&instance.node, datacenter))
        .with("Service", service(&instance.service))
        .with("Checks", checks)
}

/// The definition of a check that a server runs is not shown, since its headers may hold credentials.
pub(super) fn check(check: &Check) -> impl Serialize {
    let is_run_by_server = check.defined.is_some();
    let fields = object()
        .with("Node", &check.node)
        .with("CheckID", &check.id)
        .with("Name", &check.name)
        .with("Status", status(check.status))
        .with("Notes", &check.notes)
        .with("Output", &check.output)
        .with("ServiceID", &check.service)
        .with("ServiceName", &check.service_name)
        .with("ServiceTags", &check.service_tags)
        .with("Type", &check.kind)
        // Exactly one of these two is written.
        .optional("Definition", is_run_by_server.then(object))
        .optional("Definition", (!is_run_by_server).then(|| definition(&check.definition)));
    indexed(fields, check.indexes)
}

/// How a check is run. Fields that are not set are omitted.
fn definition(definition: &Definition) -> impl Serialize {
    let time = |ms: u64| (ms > 0).then(|| duration::format(ms));
    let tls_address = definition.tcp.strip_prefix(TLS_SCHEME);
    // The values of one header are adjacent.
    let groups = definition.headers.chunk_by(|(name, _), (next_name, _)| name == next_name);
    let headers = groups.map(|group| {
        let (name, _) = &group[0];
        (name, List(group.iter().map(|(_, value)| value)))
    });

    object()
        .optional("Interval", time(definition.interval_ms))
        .optional("Timeout", time(definition.timeout_ms))
        .optional("DeregisterCriticalServiceAfter", time(definition.deregister_ms))
        .optional("HTTP", non_empty(&definition.http))
        .optional("TLSSkipVerify", definition.tls_skip_verify.then_some(true))
        .optional("Header", (!definition.headers.is_empty()).then_some(Map(headers)))
        .optional("Method", non_empty(&definition.method))
        .optional("Body", non_empty(&definition.body))
        .optional("DisableRedirects", definition.ignores_redirects.then_some(true))
        .optional("TLSServerName", non_empty(&definition.tls_name))
        .optional("TCP", tls_address.or(non_empty(&definition.tcp).map(Name::as_str)))
        .optional("TCPUseTLS", tls_address.is_some().then_some(true))
        .optional("GRPC", non_empty(&definition.grpc))
        .optional("GRPCUseTLS", definition.grpc_tls.then_some(true))
        .optional("TTL", (definition.ttl_ms > 0).then_some(definition.ttl_ms.saturating_mul(duration::MS)))
}

/// A key with its metadata. Its value is null if it is empty, or unless `has_value`.
pub(super) fn entry(entry: &Entry, has_value: bool) -> impl Serialize {
    let value = (has_value && !entry.value.is_empty()).then(|| BASE64_STANDARD.encode(&entry.value));
    let fields =
        object().with("LockIndex", entry.lock_index).with("Key", &entry.key).with("Flags", entry.flags);
    indexed(fields.with("Value", value).optional("Session", non_empty(&entry.session)), entry.indexes)
}

pub(super) fn session(session: &Session) -> impl Serialize {
    let service_checks =
        session.service_checks.iter().map(|id| object().with("ID", id).with("Namespace", ""));
    let fields = object()
        .with("ID", &session.id)
        .with("Name", &session.name)
        .with("Node", &session.node)
        .with("LockDelay", session.lock_delay_ns)
        .with("Behavior", if session.deletes { "delete" } else { "release" })
        .with("TTL", &session.ttl)
        .with("NodeChecks", &session.node_checks)
        .with("ServiceChecks", (!session.service_checks.is_empty()).then_some(List(service_checks)))
        .optional("Checks", (!session.checks.is_empty()).then_some(&session.checks));
    indexed(fields, session.indexes)
}
