//! `/v1/agent/service/register` and `/v1/agent/check/register`: the services and checks of this server's own node.

use crate::consul::definitions::{self, CHECK_FIELDS};
use crate::consul::input::{self, Input};
use crate::consul::reply::{Answer, Reply, ensure};
use crate::consul::settings::{SERVER_SERVICE, address_tags};
use crate::consul::{api::Api, call::Call};
use crate::probes;
use quorate_core::balance::catalog::{Check, Definition, Operation, Refusal, SERVER_CHECK, Status, Target};

const SERVICE_FIELDS: &str =
    "ID Name Tags Address Port TaggedAddresses Meta Weights EnableTagOverride Check Checks Token";

/// Consul's limit and default.
const MIN_INTERVAL_MS: u64 = 1_000;
const DEFAULT_TIMEOUT_MS: u64 = 10_000;
const DEFAULT_DAMPING_MS: u64 = 60_000;

pub(super) async fn service(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let input = Input::body(&body);
    let node = call.node();
    let mut service = definitions::service(input, &node, "Name")?;
    input.only(SERVICE_FIELDS)?;
    ensure(!service.name.is_empty(), 400, "Missing service name")?;
    ensure(
        !service.id.eq_ignore_ascii_case(SERVER_SERVICE),
        400,
        "The service ID \"consul\" is reserved for the server",
    )?;
    definitions::validate_service(&service).map_err(|why| Reply::text(400, why))?;
    definitions::validate_meta(&service.meta)
        .map_err(|why| Reply::text(400, format!("Invalid Service Meta: {why}")))?;
    for tag in address_tags(&service.address) {
        if let Err(at) = service.tagged_addresses.binary_search_by(|(other, ..)| other.as_str().cmp(tag)) {
            service.tagged_addresses.insert(at, ((*tag).into(), service.address.clone(), service.port));
        }
    }

    let first = Some(input.field("Check")?).filter(|check| !check.is_empty());
    let inputs: Vec<Input> = first.into_iter().chain(input.field("Checks")?.items()?).collect();
    let mut operations = vec![Operation::put(service.clone())];
    let mut checks = Vec::new();

    for (number, input) in (1..).zip(&inputs) {
        refuse_unsupported(*input).and(input.only(CHECK_FIELDS))?;
        let suffix = if inputs.len() > 1 { format!(":{number}") } else { String::new() };
        let id = input.text_or("CheckID", &format!("service:{}{suffix}", service.id))?;
        let mut check = runnable(
            call,
            *input,
            &id,
            &service.id,
            "Status for checks must 'passing', 'warning', 'critical'",
        )?;
        check.name = input.text_or("Name", &format!("Service '{}' check", service.name))?;
        checks.push(id);
        operations.push(Operation::Define(check.into()));
    }

    if call.flag("replace-existing-checks") == Some(true) {
        operations.push(Operation::RetainChecks { node, service: service.id, checks });
    }
    api.write(operations).await??;
    Ok(Reply::done())
}

pub(super) async fn check(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let input = Input::body(&body);
    let name = input.text("Name")?;
    ensure(!name.is_empty(), 400, "Missing check name")?;
    refuse_unsupported(input)?;

    let mut check =
        runnable(call, input, &input.text_or("ID", &name)?, &input.text("ServiceID")?, "Bad check status")?;
    check.name = name;
    api.write(vec![Operation::Define(check.into())]).await?.map_err(|refusal| match refusal {
        Refusal::Missing(Target::Service(_, id)) => {
            Reply::text(500, format!("ServiceID {id:?} does not exist"))
        }
        other => other.into(),
    })?;
    Ok(Reply::done())
}

fn refuse_unsupported(check: Input) -> Result<(), Reply> {
    for field in ["Args", "ScriptArgs", "Script", "DockerContainerID", "AliasNode", "AliasService"] {
        let text = format_args!("Only HTTP, TCP, gRPC and TTL checks are supported, but {field} is set");
        ensure(check.field(field)?.is_empty(), 400, text)?;
    }
    Ok(())
}

/// A check that this server can run, with the defaults filled in.
fn runnable(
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

    let mut it = definitions::definition(input)?;
    let mut check = Check::new(&call.settings.node, id, service, Status::Critical);
    check.status = definitions::status(&input.text_or("Status", "critical")?)
        .ok_or_else(|| Reply::text(400, bad_status))?;
    validate(&it).map_err(|why| Reply::text(400, format!("Invalid check: {why}")))?;
    for (ms, least) in
        [(&mut it.interval_ms, MIN_INTERVAL_MS), (&mut it.deregister_ms, call.settings.min_deregister_ms)]
    {
        *ms = if *ms == 0 { 0 } else { least.max(*ms) };
    }

    for (ms, default) in [(&mut it.timeout_ms, DEFAULT_TIMEOUT_MS), (&mut it.damping_ms, DEFAULT_DAMPING_MS)]
    {
        *ms = if *ms == 0 { default } else { *ms };
    }

    (check.notes, check.kind, check.definition) = (input.text("Notes")?, definitions::kind(&it), it.into());
    Ok(check)
}

fn validate(it: &Definition) -> Result<(), String> {
    let probes = [&it.http, &it.tcp, &it.grpc].iter().any(|target| !target.is_empty());
    match (probes, it.interval_ms, it.ttl_ms) {
        (_, 1.., 1..) => Err("Interval and TTL cannot both be specified".to_owned()),
        (true, 0, _) => Err("Interval must be > 0 for Script, HTTP, or TCP checks".to_owned()),
        (false, _, 0) => Err("TTL must be > 0 for TTL checks".to_owned()),
        (true, ..) => probes::validate(it),
        (false, ..) => Ok(()),
    }
}
