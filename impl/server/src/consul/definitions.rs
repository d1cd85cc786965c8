//! Reads nodes, services and checks from request bodies.

use super::extras;
use super::input::Input;
use super::reply::{Reply, ensure};
use crate::engine::probes::{OUTPUT_BYTES, TLS_SCHEME};
use quorate_core::catalog::{Check, Definition, Name, Node, Pairs, Service, Status};

/// The fields that [`read_definition`] reads, and the others of a check within a service's registration.
pub(super) const CHECK_FIELDS: &str = "HTTP Method Header Body DisableRedirects TCP GRPC GRPCUseTLS TLSServerName TLSSkipVerify Interval \
    Timeout TTL DeregisterCriticalServiceAfter SuccessBeforePassing FailuresBeforeWarning FailuresBeforeCritical FlapsBeforeDamping \
    DampingPeriod BackOff CheckID Name Status Notes OutputMaxSize TCPUseTLS H2PingUseTLS Shell Namespace Partition";

/// Why a node or a service cannot be registered, in Consul's words.
#[derive(Debug, thiserror::Error)]
pub(super) enum InvalidRecord {
    #[error("Must provide node")]
    UnnamedNode,
    #[error("Bad node ID: uuid is improperly formatted")]
    NodeIdFormat,
    #[error("Bad node ID: uuid string is wrong length")]
    NodeIdLength,
    #[error("Must provide service name with ID")]
    UnnamedService,
    #[error("Invalid service address")]
    WildcardAddress,
    #[error("Node metadata cannot contain more than 64 key/value pairs")]
    TooMuchMeta,
    #[error("Couldn't load metadata pair ('{key}', '{value}'): {reason}")]
    MetaPair { key: Name, value: Name, reason: &'static str },
}

pub(super) fn parse_status(text: &str) -> Option<Status> {
    match text {
        "passing" => Some(Status::Passing),
        "warning" => Some(Status::Warning),
        "critical" => Some(Status::Critical),
        _ => None,
    }
}

pub(super) fn is_uuid(text: &str) -> bool {
    text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
        && text.chars().all(|c| c == '-' || c.is_ascii_hexdigit())
}

/// Reads a node. Its metadata is in `meta_field`, whose name differs between endpoints.
pub(super) fn read_node(input: Input, meta_field: &'static str) -> Result<Node, Reply> {
    input.deny_other_tenants()?;

    let mut node = Node::new(&input.text("Node")?, &input.text("Address")?);
    node.id = input.text("ID")?;
    node.tagged_addresses = input.pairs("TaggedAddresses")?;
    node.meta = extras::read_meta(input, meta_field)?;
    Ok(node)
}

/// A node needs a name. Its id is optional.
pub(super) fn validate_node(node: &Node) -> Result<(), InvalidRecord> {
    const UUID_LENGTH: usize = 36;

    if node.name.is_empty() {
        Err(InvalidRecord::UnnamedNode)
    } else if node.id.is_empty() || is_uuid(&node.id) {
        Ok(())
    } else if node.id.len() == UUID_LENGTH {
        Err(InvalidRecord::NodeIdFormat)
    } else {
        Err(InvalidRecord::NodeIdLength)
    }
}

/// Reads the registration of a service instance on the catalog node `node`. The service's name is
/// in `name_field`: `Name` for the agent's endpoint, and `Service` for the catalog and
/// transactions. The id defaults to that name.
pub(super) fn read_service(input: Input, node: &str, name_field: &'static str) -> Result<Service, Reply> {
    input.deny_other_tenants()?;
    input.deny_fields("Ports", "An instance has only one Port")?;
    input.deny_fields("Kind Proxy Connect", "Connect is not supported")?;
    // Even an empty object asks for a sidecar.
    let sidecar = input.field("Connect")?.field("SidecarService")?;
    ensure(sidecar.given().is_none(), 400, "Connect is not supported, but SidecarService is set")?;

    let name = input.text(name_field)?;
    let mut service = Service::new(node, &input.text_or("ID", &name)?, &name);
    service.tags = input.texts("Tags")?;
    service.meta = extras::read_meta(input, "Meta")?;
    service.address = input.text("Address")?;
    service.port = input.number("Port")?;
    service.tag_override = input.flag("EnableTagOverride")?;
    for (tag, tagged) in input.field("TaggedAddresses")?.entries()? {
        service.tagged_addresses.push((tag.into(), tagged.text("Address")?, tagged.number("Port")?));
    }

    // Consul's Go client sends two zeros for weights that were not set. Those count as empty, so
    // the default weights stay.
    let weights = input.field("Weights")?;
    if !weights.is_empty() {
        let passing: i64 = weights.number("Passing")?;
        let warning: i64 = weights.number("Warning")?;
        ensure(passing > 0, 400, "Invalid Weights: Passing must be greater than 0")?;
        ensure(warning >= 0, 400, "Invalid Weights: Warning must be greater or equal than 0")?;
        ensure(
            passing.max(warning) <= 65_535,
            400,
            "Invalid Weights: DNS Weight must be between 0 and 65535",
        )?;
        service.passing_weight = passing as u16;
        service.warning_weight = warning as u16;
    }
    Ok(service)
}

/// A service needs a name, and its address must not be a wildcard.
pub(super) fn validate_service(service: &Service) -> Result<(), InvalidRecord> {
    if service.name.is_empty() {
        return Err(InvalidRecord::UnnamedService);
    }
    if matches!(service.address.as_str(), "0.0.0.0" | "::" | "[::]") {
        return Err(InvalidRecord::WildcardAddress);
    }
    Ok(())
}

/// Applies Consul's limits on the number, characters and lengths of metadata pairs.
pub(super) fn validate_meta(meta: &Pairs) -> Result<(), InvalidRecord> {
    if extras::visible(meta).count() > 64 {
        return Err(InvalidRecord::TooMuchMeta);
    }

    for (key, value) in extras::visible(meta) {
        let reason = if key.is_empty() {
            "Key cannot be blank"
        } else if key.chars().any(|c| !c.is_ascii_alphanumeric() && c != '_' && c != '-') {
            "Key contains invalid characters"
        } else if key.len() > 128 {
            "Key is too long (limit: 128 characters)"
        } else if key.starts_with("consul-") {
            "Key prefix 'consul-' is reserved for internal use"
        } else if value.len() > 512 {
            "Value is too long (limit: 512 characters)"
        } else {
            continue;
        };
        return Err(InvalidRecord::MetaPair { key: key.clone(), value: value.clone(), reason });
    }
    Ok(())
}

/// Fails for the kinds and options of checks that are not implemented.
pub(super) fn deny_unsupported_check(check: Input) -> Result<(), Reply> {
    check.deny_other_tenants()?;
    check.deny_fields(
        "Args ScriptArgs Script DockerContainerID AliasNode AliasService UDP H2PING OSService SessionName",
        "Only HTTP, TCP, gRPC and TTL checks are supported",
    )?;
    check.deny_fields("ProxyHTTP ProxyGRPC", "Connect is not supported")?;

    // By default, Consul too lowers a higher limit to this one.
    let limit: usize = check.number("OutputMaxSize")?;
    ensure(
        limit == 0 || limit >= OUTPUT_BYTES,
        400,
        format_args!("OutputMaxSize must be at least {OUTPUT_BYTES}, got {limit}"),
    )
}

/// Reads how a check is run: its target, its timing and its thresholds.
pub(super) fn read_definition(input: Input) -> Result<Definition, Reply> {
    let mut definition = Definition::default();
    definition.http = input.text("HTTP")?;
    definition.method = input.text("Method")?;
    definition.body = input.text("Body")?;
    for (name, values) in input.field("Header")?.entries()? {
        for value in values.items()? {
            definition.headers.push((name.into(), value.as_text()?));
        }
    }
    definition.ignores_redirects = input.flag("DisableRedirects")?;

    definition.tcp = input.text("TCP")?;
    if input.flag("TCPUseTLS")? && !definition.tcp.is_empty() {
        definition.tcp = format!("{TLS_SCHEME}{}", definition.tcp).into();
    }
    definition.grpc = input.text("GRPC")?;
    definition.grpc_tls = input.flag("GRPCUseTLS")?;
    definition.tls_name = input.text("TLSServerName")?;
    definition.tls_skip_verify = input.flag("TLSSkipVerify")?;

    definition.interval_ms = input.ms("Interval")?;
    definition.timeout_ms = input.ms("Timeout")?;
    definition.ttl_ms = input.ms("TTL")?;
    definition.deregister_ms = input.ms("DeregisterCriticalServiceAfter")?;

    definition.successes = input.number("SuccessBeforePassing")?;
    definition.warnings = input.number("FailuresBeforeWarning")?;
    definition.failures = input.number("FailuresBeforeCritical")?;
    definition.flaps = input.number("FlapsBeforeDamping")?;
    definition.damping_ms = input.ms("DampingPeriod")?;
    definition.backs_off = input.flag("BackOff")?;
    Ok(definition)
}

/// Consul's `Type` of a check; empty if nothing could run it.
pub(super) fn kind(definition: &Definition) -> Name {
    let probes = [("http", &definition.http), ("tcp", &definition.tcp), ("grpc", &definition.grpc)];
    for (kind, target) in probes {
        if definition.interval_ms > 0 && !target.is_empty() {
            return kind.into();
        }
    }
    if definition.ttl_ms > 0 { "ttl".into() } else { Name::default() }
}

/// Reads a check that is registered through the catalog, so that no server runs it. It belongs to
/// `node`, unless it names another.
pub(super) fn read_stored_check(input: Input, node: &str) -> Result<Check, Reply> {
    input.deny_other_tenants()?;
    input.deny_fields("ExposedPort", "Connect is not supported")?;
    deny_unsupported_check(input.field("Definition")?)?;

    let name = input.text("Name")?;
    let text = input.text_or("Status", "critical")?;
    let status =
        parse_status(&text).ok_or_else(|| Reply::text(400, format!("Invalid check status: '{text}'")))?;
    let mut check = Check::new(
        &input.text_or("Node", node)?,
        &input.text_or("CheckID", &name)?,
        &input.text("ServiceID")?,
        status,
    );

    check.definition = read_definition(input.field("Definition")?)?.into();
    check.name = name;
    check.notes = input.text("Notes")?;
    check.output = input.text("Output")?;
    check.kind = input.text_or("Type", &kind(&check.definition))?;
    Ok(check)
}
