//! Reads nodes, services and checks from request bodies.

use super::input::Input;
use super::reply::{Reply, ensure};
use quorate_core::balance::catalog::{Check, Definition, Name, Node, Pairs, Service, Status};

/// The fields that [`definition`] reads, and the others of a check within a service's registration.
pub(super) const CHECK_FIELDS: &str = "HTTP Method Header Body DisableRedirects TCP GRPC GRPCUseTLS TLSServerName TLSSkipVerify Interval \
    Timeout TTL DeregisterCriticalServiceAfter SuccessBeforePassing FailuresBeforeWarning FailuresBeforeCritical FlapsBeforeDamping \
    DampingPeriod BackOff CheckID Name Status Notes OutputMaxSize";

pub(super) fn status(text: &str) -> Option<Status> {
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

pub(super) fn node(input: Input, meta: &'static str) -> Result<Node, Reply> {
    let mut node = Node::new(&input.text("Node")?, &input.text("Address")?);
    (node.id, node.tagged_addresses, node.meta) =
        (input.text("ID")?, input.pairs("TaggedAddresses")?, input.pairs(meta)?);
    Ok(node)
}

pub(super) fn validate_node(node: &Node) -> Result<(), &'static str> {
    match node.id.len() {
        _ if node.name.is_empty() => Err("Must provide node"),
        36 if !is_uuid(&node.id) => Err("Bad node ID: uuid is improperly formatted"),
        0 | 36 => Ok(()),
        _ => Err("Bad node ID: uuid string is wrong length"),
    }
}

/// An instance on this node. `name` is the field with the name of its service.
pub(super) fn service(input: Input, node: &str, name: &'static str) -> Result<Service, Reply> {
    for field in ["Kind", "Proxy", "Connect"] {
        ensure(
            input.field(field)?.is_empty(),
            400,
            format_args!("Connect is not supported, but {field} is set"),
        )?;
    }

    let name = input.text(name)?;
    let mut service = Service::new(node, &input.text_or("ID", &name)?, &name);
    (service.tags, service.meta) = (input.texts("Tags")?, input.pairs("Meta")?);
    (service.address, service.port) = (input.text("Address")?, input.number("Port")?);
    service.tag_override = input.flag("EnableTagOverride")?;
    for (tag, it) in input.field("TaggedAddresses")?.entries()? {
        service.tagged_addresses.push((tag.into(), it.text("Address")?, it.number("Port")?));
    }

    // Consul's Go client sends two zeros to the catalog for weights that were not set.
    if let Some(weights) = input.field("Weights")?.given().filter(|weights| !weights.is_empty()) {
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

pub(super) fn validate_service(service: &Service) -> Result<(), &'static str> {
    match service.address.as_str() {
        _ if service.name.is_empty() => Err("Must provide service name with ID"),
        "0.0.0.0" | "::" | "[::]" => Err("Invalid service address"),
        _ => Ok(()),
    }
}

pub(super) fn validate_meta(meta: &Pairs) -> Result<(), String> {
    if meta.len() > 64 {
        return Err("Node metadata cannot contain more than 64 key/value pairs".to_owned());
    }

    for (key, value) in meta {
        let rules = [
            (key.is_empty(), "Key cannot be blank"),
            (
                key.chars().any(|c| !c.is_ascii_alphanumeric() && c != '_' && c != '-'),
                "Key contains invalid characters",
            ),
            (key.len() > 128, "Key is too long (limit: 128 characters)"),
            (key.starts_with("consul-"), "Key prefix 'consul-' is reserved for internal use"),
            (value.len() > 512, "Value is too long (limit: 512 characters)"),
        ];
        if let Some((_, why)) = rules.iter().find(|(is_broken, _)| *is_broken) {
            return Err(format!("Couldn't load metadata pair ('{key}', '{value}'): {why}"));
        }
    }
    Ok(())
}

pub(super) fn definition(input: Input) -> Result<Definition, Reply> {
    let mut it = Definition::default();
    (it.http, it.method, it.body) = (input.text("HTTP")?, input.text("Method")?, input.text("Body")?);
    for (name, values) in input.field("Header")?.entries()? {
        for value in values.items()? {
            it.headers.push((name.into(), value.as_text()?));
        }
    }

    it.ignores_redirects = input.flag("DisableRedirects")?;
    (it.tcp, it.grpc, it.grpc_tls) = (input.text("TCP")?, input.text("GRPC")?, input.flag("GRPCUseTLS")?);
    (it.tls_name, it.tls_skip_verify) = (input.text("TLSServerName")?, input.flag("TLSSkipVerify")?);
    (it.interval_ms, it.timeout_ms, it.ttl_ms) =
        (input.ms("Interval")?, input.ms("Timeout")?, input.ms("TTL")?);
    it.deregister_ms = input.ms("DeregisterCriticalServiceAfter")?;
    it.successes = input.number("SuccessBeforePassing")?;
    it.warnings = input.number("FailuresBeforeWarning")?;
    it.failures = input.number("FailuresBeforeCritical")?;
    (it.flaps, it.damping_ms) = (input.number("FlapsBeforeDamping")?, input.ms("DampingPeriod")?);
    it.backs_off = input.flag("BackOff")?;
    Ok(it)
}

/// Consul's `Type` of a check; empty if nothing could run it.
pub(super) fn kind(it: &Definition) -> Name {
    let probes = [("http", &it.http), ("tcp", &it.tcp), ("grpc", &it.grpc)];
    let probe = probes.into_iter().find(|(_, target)| it.interval_ms > 0 && !target.is_empty());
    probe.map_or(if it.ttl_ms > 0 { "ttl" } else { "" }, |(kind, _)| kind).into()
}

/// A check that is only stored. It is on this node, unless it names another.
pub(super) fn stored_check(input: Input, node: &str) -> Result<Check, Reply> {
    let name = input.text("Name")?;
    let text = input.text_or("Status", "critical")?;
    let status = status(&text).ok_or_else(|| Reply::text(400, format!("Invalid check status: '{text}'")))?;
    let mut check = Check::new(
        &input.text_or("Node", node)?,
        &input.text_or("CheckID", &name)?,
        &input.text("ServiceID")?,
        status,
    );

    check.definition = definition(input.field("Definition")?)?.into();
    (check.name, check.notes, check.output) = (name, input.text("Notes")?, input.text("Output")?);
    check.kind = input.text_or("Type", &kind(&check.definition))?;
    Ok(check)
}
