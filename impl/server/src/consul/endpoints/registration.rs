//! `/v1/agent/service/register` and `/v1/agent/check/register`: the services and checks of this server's own node.

use crate::consul::definitions::{self, CHECK_FIELDS};
use crate::consul::input::{self, Input};
use crate::consul::reply::{Answer, Reply, ensure};
use crate::consul::settings::{SERVER_SERVICE, address_tags};
use crate::consul::{api::Api, call::Call};
use crate::engine::probes;
use quorate_core::catalog::{Check, Definition, Operation, Refusal, SERVER_CHECK, Service, Target};

const SERVICE_FIELDS: &str = "ID Name Tags Address Port TaggedAddresses Meta Weights EnableTagOverride Check Checks Token \
    Locality SocketPath Namespace Partition";

/// Consul's limit and default.
const MIN_INTERVAL_MS: u64 = 1_000;
const DEFAULT_TIMEOUT_MS: u64 = 10_000;
const DEFAULT_DAMPING_MS: u64 = 60_000;

/// Registers an instance and its checks in one transaction. With `replace-existing-checks`, its
/// other checks are deleted.
pub(super) async fn service(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let input = Input::body(&body);
    let node = call.node();
    let mut service = definitions::read_service(input, &node, "Name")?;
    input.deny_unknown_fields(SERVICE_FIELDS)?;
    validate_service(&service)?;
    add_default_tagged_addresses(&mut service);

    let checks = embedded_checks(call, input, &service)?;
    let check_ids = checks.iter().map(|check| check.id.clone()).collect();
    let service_id = service.id.clone();

    let mut operations = vec![Operation::put(service)];
    for check in checks {
        operations.push(Operation::Define(check.into()));
    }
    if call.flag("replace-existing-checks") == Some(true) {
        operations.push(Operation::RetainChecks { node, service: service_id, checks: check_ids });
    }

    api.write(call, operations).await??;
    Ok(Reply::done())
}

/// Applies the agent's rules for a service, which are stricter than the catalog's.
fn validate_service(service: &Service) -> Result<(), Reply> {
    ensure(!service.name.is_empty(), 400, "Missing service name")?;
    ensure(
        !service.id.eq_ignore_ascii_case(SERVER_SERVICE),
        400,
        "The service ID \"consul\" is reserved for the server",
    )?;
    definitions::validate_service(service).map_err(|error| Reply::text(400, error.to_string()))?;
    definitions::validate_meta(&service.meta)
        .map_err(|error| Reply::text(400, format!("Invalid Service Meta: {error}")))
}

/// Repeats an IP address under the standard tags that are not set. The list stays sorted.
fn add_default_tagged_addresses(service: &mut Service) {
    for &tag in address_tags(&service.address) {
        if let Err(index) = service.tagged_addresses.binary_search_by(|(other, ..)| other.as_str().cmp(tag)) {
            service.tagged_addresses.insert(index, (tag.into(), service.address.clone(), service.port));
        }
    }
}

/// The checks in the fields `Check` and `Checks`. Their default ids are numbered if there are several.
fn embedded_checks(call: &Call, registration: Input, service: &Service) -> Result<Vec<Check>, Reply> {
    const BAD_STATUS: &str = "Status for checks must 'passing', 'warning', 'critical'";

    let mut inputs = Vec::new();
    let single = registration.field("Check")?;
    if !single.is_empty() {
        inputs.push(single);
    }
    inputs.extend(registration.field("Checks")?.items()?);

    let mut checks = Vec::new();
    for (number, &input) in (1..).zip(&inputs) {
        definitions::deny_unsupported_check(input)?;
        input.deny_unknown_fields(CHECK_FIELDS)?;

        let suffix = if inputs.len() > 1 { format!(":{number}") } else { String::new() };
        let id = input.text_or("CheckID", &format!("service:{}{suffix}", service.id))?;
        let mut check = runnable_check(call, input, &id, &service.id, BAD_STATUS)?;
        check.name = input.text_or("Name", &format!("Service '{}' check", service.name))?;
        checks.push(check);
    }
    Ok(checks)
}

/// Registers a check that this server runs, for its node or for the instance in `ServiceID`.
pub(super) async fn check(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let input = Input::body(&body);
    let name = input.text("Name")?;
    ensure(!name.is_empty(), 400, "Missing check name")?;
    definitions::deny_unsupported_check(input)?;
    // With a misspelt `ServiceID`, the check would hide every instance of the node.
    input.deny_unknown_fields(&format!("{CHECK_FIELDS} ID ServiceID Token"))?;

    let id = input.text_or("ID", &name)?;
    let mut check = runnable_check(call, input, &id, &input.text("ServiceID")?, "Bad check status")?;
    check.name = name;

    api.write(call, vec![Operation::Define(check.into())]).await?.map_err(|refusal| match refusal {
        Refusal::Missing(Target::Service(_, id)) => {
            Reply::text(500, format!("ServiceID {id:?} does not exist"))
        }
        other => other.into(),
    })?;
    Ok(Reply::done())
}

/// Reads a check that this server can run, and fills in the defaults. `service` is empty for a
/// check of the node. `bad_status` is the error text for an invalid status, which differs between
/// endpoints.
fn runnable_check(
    call: &Call,
    input: Input,
    id: &str,
    service: &str,
    bad_status: &'static str,
) -> Result<Check, Reply> {
    ensure(
        !id.eq_ignore_ascii_case(SERVER_CHECK),
        400,
        "The check ID \"serfHealth\" is reserved for the server",
    )?;

    let mut definition = definitions::read_definition(input)?;
    let status_text = input.text_or("Status", "critical")?;
    let status = definitions::parse_status(&status_text).ok_or_else(|| Reply::text(400, bad_status))?;
    validate_definition(&definition)?;
    apply_defaults(&mut definition, call.settings.min_deregister_ms);

    let mut check = Check::new(&call.settings.node, id, service, status);
    check.notes = input.text("Notes")?;
    check.kind = definitions::kind(&definition);
    check.definition = definition.into();
    Ok(check)
}

/// Raises durations to their minimums, and fills in the default ones. A duration of 0 is not set.
fn apply_defaults(definition: &mut Definition, min_deregister_ms: u64) {
    if definition.interval_ms > 0 {
        definition.interval_ms = definition.interval_ms.max(MIN_INTERVAL_MS);
    }
    if definition.deregister_ms > 0 {
        definition.deregister_ms = definition.deregister_ms.max(min_deregister_ms);
    }

    if definition.timeout_ms == 0 {
        definition.timeout_ms = DEFAULT_TIMEOUT_MS;
    }
    if definition.damping_ms == 0 {
        definition.damping_ms = DEFAULT_DAMPING_MS;
    }
}

/// A check needs either a target and an interval, or a TTL.
fn validate_definition(definition: &Definition) -> Result<(), Reply> {
    let has_target = !definition.http.is_empty() || !definition.tcp.is_empty() || !definition.grpc.is_empty();
    let has_interval = definition.interval_ms > 0;
    let has_ttl = definition.ttl_ms > 0;

    ensure(!(has_interval && has_ttl), 400, "Invalid check: Interval and TTL cannot both be specified")?;
    if has_target {
        ensure(has_interval, 400, "Invalid check: Interval must be > 0 for Script, HTTP, or TCP checks")?;
        probes::validate(definition).map_err(|error| Reply::text(400, format!("Invalid check: {error:#}")))
    } else {
        ensure(has_ttl, 400, "Invalid check: TTL must be > 0 for TTL checks")
    }
}
