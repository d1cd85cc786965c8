//! `/v1/agent`: the lists, reports, maintenance and removals of this server's own node.

use crate::consul::input::{self, Input};
use crate::consul::reply::{Answer, CONTENT_HASH, Reply, ensure};
use crate::consul::selectors::{CHECK, Filter, SERVICE};
use crate::consul::settings::SERVER_SERVICE;
use crate::consul::{api::Api, call::Call, definitions, object::Map, render};
use crate::engine::probes::OUTPUT_BYTES;
use quorate_core::catalog::{Check, Condition, Found, Name, Operation, SERVER_CHECK, Status, Target};

/// `GET /v1/agent/services`: this node's instances by id, without the server's own.
pub(super) fn services(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, SERVICE)?;
    let rows = found
        .instances
        .iter()
        .map(|instance| (&instance.service.id, render::agent_service(&instance.service)));
    call.json(Map(rows.filter(|(id, row)| *id != SERVER_SERVICE && filter.keeps(row))))
}

/// `GET /v1/agent/checks`: this node's checks by id, without the server's own.
pub(super) fn checks(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, CHECK)?;
    let rows = found.checks.iter().map(|(_, check)| (&check.id, render::check(check)));
    call.json(Map(rows.filter(|(id, row)| *id != SERVER_CHECK && filter.keeps(row))))
}

/// `GET /v1/agent/service/ID`: one instance. The index of its last change serves as the content
/// hash on which clients block.
pub(super) fn service(call: &Call, found: &Found) -> Answer {
    let Some(instance) = found.instances.first() else {
        return Err(Reply::text(404, format!("unknown service ID: {}", call.name)));
    };

    let hash = format!("{:016x}", instance.service.indexes.modified);
    let body = render::agent_service(&instance.service).with("ContentHash", &hash);
    Ok(call.json(body)?.with(CONTENT_HASH, &hash))
}

pub(super) async fn deregister_service(api: &Api, call: &Call) -> Answer {
    ensure(!call.name.is_empty(), 500, "ServiceID missing")?;
    let is_reserved = call.name.eq_ignore_ascii_case(SERVER_SERVICE);
    deregister(api, call, Target::Service(call.node(), call.name.clone()), is_reserved).await
}

pub(super) async fn deregister_check(api: &Api, call: &Call) -> Answer {
    ensure(!call.name.is_empty(), 500, "CheckID missing")?;
    let is_reserved = call.name.eq_ignore_ascii_case(SERVER_CHECK);
    deregister(api, call, Target::Check(call.node(), call.name.clone()), is_reserved).await
}

/// The agent does not list the server's own service and check, and treats them as absent.
async fn deregister(api: &Api, call: &Call, target: Target, is_reserved: bool) -> Answer {
    if !is_reserved {
        api.write(call, vec![Operation::Delete(target, None)]).await??;
    }
    Ok(Reply::done())
}

/// `PUT /v1/agent/check/update/ID`: sets a TTL check to the status and output in the body.
pub(super) async fn update(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let text = Input::body(&body).text("Status")?;
    let output = Input::body(&body).text("Output")?;
    let status = definitions::parse_status(&text)
        .ok_or_else(|| Reply::text(400, format!("Invalid check status: '{text}'")))?;
    report(api, call, status, Some(&output)).await
}

/// Sets the status of a TTL check.
pub(super) async fn report(api: &Api, call: &Call, status: Status, output: Option<&str>) -> Answer {
    let output = truncate_output(output.unwrap_or_default());
    let report =
        Operation::Report { node: call.node(), check: call.name.clone(), defined: None, status, output };

    if api.write(call, vec![report]).await?.is_ok() {
        return Ok(Reply::done());
    }

    // Clients take 404 as the signal to register again.
    let id = &call.name;
    let (status, text) =
        match api.write(call, vec![Operation::Get(Target::Check(call.node(), id.clone()))]).await? {
            Ok(_) => (500, format!("CheckID {id:?} does not have associated TTL")),
            Err(_) => (404, format!("Unknown check ID {id:?}")),
        };
    Err(Reply::text(status, text))
}

fn truncate_output(output: &str) -> Name {
    if output.len() <= OUTPUT_BYTES {
        return output.into();
    }
    let start = &output[..output.floor_char_boundary(OUTPUT_BYTES)];
    format!("{start} ... (captured {} of {} bytes)", start.len(), output.len()).into()
}

/// Turns maintenance mode on or off for the instance with the id `service`, or for the node if that
/// is empty. As in Consul, the mode is a critical check with a reserved id.
pub(super) async fn maintenance(api: &Api, call: &Call, service: &str) -> Answer {
    let value = call.get("enable").ok_or_else(|| Reply::text(400, "Missing value for enable"))?;
    let enable = match call.flag("enable") {
        Some(enable) if !value.is_empty() => enable,
        _ => return Err(Reply::text(400, format!("Invalid value for enable: {value:?}"))),
    };

    let (owner, id) = match service {
        "" => (Target::Node(call.node()), "_node_maintenance".to_owned()),
        _ => (Target::Service(call.node(), service.into()), format!("_service_maintenance:{service}")),
    };
    let change = if enable {
        Operation::Put(maintenance_check(call, &id, service).into(), Condition::Missing)
    } else {
        Operation::Delete(Target::Check(call.node(), id.into()), None)
    };

    // The read makes the transaction fail if the owner does not exist.
    match api.write(call, vec![Operation::Get(owner), change]).await? {
        Ok(_) => Ok(Reply::done()),
        Err(_) => Err(Reply::text(404, format!("No service registered with ID {service:?}"))),
    }
}

/// The critical check that marks the instance `service`, or the node if that is empty, as in
/// maintenance.
fn maintenance_check(call: &Call, id: &str, service: &str) -> Check {
    let owner = if service.is_empty() { "Node" } else { "Service" };
    let default_reason = format!(
        "Maintenance mode is enabled for this {}, but no reason was provided. This is a default message.",
        owner.to_ascii_lowercase()
    );

    let mut check = Check::new(&call.settings.node, id, service, Status::Critical);
    check.name = format!("{owner} Maintenance Mode").into();
    check.kind = "maintenance".into();
    check.notes = call.value("reason").unwrap_or(&default_reason).into();
    check
}
