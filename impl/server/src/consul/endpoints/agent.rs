//! `/v1/agent`: the lists, reports, maintenance and removals of this server's own node.

use crate::consul::input::{self, Input};
use crate::consul::reply::{Answer, CONTENT_HASH, Reply, ensure};
use crate::consul::selectors::{CHECK, Filter, SERVICE};
use crate::consul::settings::SERVER_SERVICE;
use crate::consul::{api::Api, call::Call, definitions, object::Map, render};
use crate::probes::OUTPUT_BYTES;
use quorate_core::balance::catalog::{Check, Condition, Found, Operation, SERVER_CHECK, Status, Target};

pub(super) fn services(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, SERVICE)?;
    let rows = found.instances.iter().map(|it| (&it.service.id, render::agent_service(&it.service)));
    call.json(Map(rows.filter(|(id, row)| *id != SERVER_SERVICE && filter.keeps(row))))
}

pub(super) fn checks(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, CHECK)?;
    let rows = found.checks.iter().map(|(_, check)| (&check.id, render::check(check)));
    call.json(Map(rows.filter(|(id, row)| *id != SERVER_CHECK && filter.keeps(row))))
}

pub(super) fn service(call: &Call, found: &Found) -> Answer {
    let instance = found
        .instances
        .first()
        .ok_or_else(|| Reply::text(404, format!("unknown service ID: {}", call.name)))?;
    let hash = format!("{:016x}", instance.service.indexes.modified);
    Ok(call
        .json(render::agent_service(&instance.service).with("ContentHash", &hash))?
        .with(CONTENT_HASH, &hash))
}

pub(super) async fn deregister_service(api: &Api, call: &Call) -> Answer {
    ensure(!call.name.is_empty(), 500, "ServiceID missing")?;
    deregister(
        api,
        Target::Service(call.node(), call.name.clone()),
        call.name.eq_ignore_ascii_case(SERVER_SERVICE),
    )
    .await
}

pub(super) async fn deregister_check(api: &Api, call: &Call) -> Answer {
    ensure(!call.name.is_empty(), 500, "CheckID missing")?;
    deregister(
        api,
        Target::Check(call.node(), call.name.clone()),
        call.name.eq_ignore_ascii_case(SERVER_CHECK),
    )
    .await
}

/// The agent does not list the server's own service and check, and treats them as absent.
async fn deregister(api: &Api, target: Target, is_reserved: bool) -> Answer {
    if !is_reserved {
        api.write(vec![Operation::Delete(target, None)]).await??;
    }
    Ok(Reply::done())
}

pub(super) async fn update(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let text = Input::body(&body).text("Status")?;
    let output = Input::body(&body).text("Output")?;
    let status = definitions::status(&text)
        .ok_or_else(|| Reply::text(400, format!("Invalid check status: '{text}'")))?;
    report(api, call, status, Some(&output)).await
}

pub(super) async fn report(api: &Api, call: &Call, status: Status, output: Option<&str>) -> Answer {
    let output = output.unwrap_or_default();
    let output = match (output.len(), &output[..output.floor_char_boundary(OUTPUT_BYTES)]) {
        (..=OUTPUT_BYTES, whole) => whole.into(),
        (length, start) => format!("{start} ... (captured {} of {length} bytes)", start.len()).into(),
    };
    let report =
        Operation::Report { node: call.node(), check: call.name.clone(), defined: None, status, output };
    let is_counted = api.write(vec![report]).await?.is_ok();
    ensure(is_counted, 500, format_args!("CheckID {:?} does not have associated TTL", call.name))
        .and(Ok(Reply::done()))
}

/// Maintenance is a critical check of the instance with this id, or of the node if that is empty.
pub(super) async fn maintenance(api: &Api, call: &Call, service: &str) -> Answer {
    let value = call.get("enable").ok_or_else(|| Reply::text(400, "Missing value for enable"))?;
    let enable = call.flag("enable").filter(|_| !value.is_empty());
    let enable = enable.ok_or_else(|| Reply::text(400, format!("Invalid value for enable: {value:?}")))?;
    let (owner, id, word) = match service {
        "" => (Target::Node(call.node()), "_node_maintenance".to_owned(), "Node"),
        _ => (
            Target::Service(call.node(), service.into()),
            format!("_service_maintenance:{service}"),
            "Service",
        ),
    };

    let change = if enable {
        let mut check = Check::new(&call.settings.node, &id, service, Status::Critical);
        let what = word.to_ascii_lowercase();
        let default = format!(
            "Maintenance mode is enabled for this {what}, but no reason was provided. This is a default message."
        );
        check.name = format!("{word} Maintenance Mode").into();
        check.kind = "maintenance".into();
        check.notes = call.value("reason").unwrap_or(&default).into();
        Operation::Put(check.into(), Condition::Missing)
    } else {
        Operation::Delete(Target::Check(call.node(), id.into()), None)
    };
    let exists = api.write(vec![Operation::Get(owner), change]).await?.is_ok();
    ensure(exists, 404, format_args!("No service registered with ID {service:?}")).and(Ok(Reply::done()))
}
