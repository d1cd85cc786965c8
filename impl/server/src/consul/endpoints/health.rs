//! `/v1/health` and `/v1/agent/health`

use crate::consul::object::{List, object};
use crate::consul::reply::{Answer, REASON, Reply};
use crate::consul::selectors::{CHECK, Filter, HEALTH};
use crate::consul::{call::Call, render};
use quorate_core::balance::catalog::{Check, Found, Instance, Node, SERVER_CHECK, Status};
use serde::Serialize;
use std::sync::Arc;

pub(super) fn service(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, HEALTH)?;
    let must_pass = call.flag("passing").ok_or_else(|| Reply::text(400, "Invalid value for ?passing"))?;
    let selected = found
        .instances
        .iter()
        .filter(|it| call.selects(it) && (!must_pass || it.status() == Status::Passing));
    let sorted = call.by_distance(selected, |it| &it.node);
    call.json(List(
        sorted.iter().map(|it| render::health(it, &call.settings.datacenter)).filter(|row| filter.keeps(row)),
    ))
}

pub(super) fn checks(call: &Call, found: &Found) -> Answer {
    let all = found.instances.iter().flat_map(|it| it.checks.iter().map(|check| (&it.node, check)));
    let mut own: Vec<_> =
        all.filter(|(node, check)| !check.service.is_empty() && call.selects_node(node)).collect();
    own.sort_by_cached_key(|(node, check)| (node.name.to_ascii_lowercase(), check.id.to_ascii_lowercase()));
    list(call, own)
}

pub(super) fn node(call: &Call, found: &Found) -> Answer {
    list(call, found.checks.iter().map(|(node, check)| (node, check)).collect())
}

pub(super) fn state(call: &Call, found: &Found) -> Answer {
    let has_state = |check: &Check| call.name == "any" || call.name == render::status(check.status);
    let all = found.checks.iter().map(|(node, check)| (node, check));
    list(call, all.filter(|(node, check)| has_state(check) && call.selects_node(node)).collect())
}

fn list(call: &Call, checks: Vec<(&Arc<Node>, &Arc<Check>)>) -> Answer {
    let filter = Filter::of(call, CHECK)?;
    let sorted = call.by_distance(checks.into_iter(), |(node, _)| node);
    call.json(List(sorted.iter().map(|(_, check)| render::check(check)).filter(|row| filter.keeps(row))))
}

/// The checks of an instance that its agent knows.
fn local_checks(instance: &Instance) -> impl Iterator<Item = &Arc<Check>> + Clone {
    instance.checks.iter().filter(|check| check.id != SERVER_CHECK)
}

/// The status code and the word for the health of an instance. A worse health has a greater pair.
fn aggregate(instance: &Instance) -> (u16, &'static str) {
    let of_check = |check: &Arc<Check>| match check.status {
        _ if check.kind == "maintenance" => (503, "maintenance"),
        Status::Critical => (503, "critical"),
        Status::Warning => (429, "warning"),
        Status::Passing => (200, "passing"),
    };
    local_checks(instance).map(of_check).max().unwrap_or((200, "passing"))
}

fn summary(instance: Option<&Instance>) -> impl Serialize {
    object()
        .with("AggregatedStatus", instance.map_or("critical", |it| aggregate(it).1))
        .with("Service", instance.map(|it| render::agent_service(&it.service)))
        .with("Checks", instance.map(|it| List(local_checks(it).map(|check| render::check(check)))))
}

pub(super) fn by_id(call: &Call, found: &Found) -> Answer {
    let instance = found.instances.first();
    verdict(call, instance.map(aggregate), &format!("ServiceId {} not found", call.name), summary(instance))
}

pub(super) fn by_name(call: &Call, found: &Found) -> Answer {
    let own = found.instances.iter().filter(|it| it.node.name.eq_ignore_ascii_case(&call.settings.node));
    let worst = own.clone().map(aggregate).max();
    verdict(call, worst, &format!("ServiceName {} Not Found", call.name), List(own.map(Some).map(summary)))
}

fn verdict(call: &Call, health: Option<(u16, &str)>, missing: &str, body: impl Serialize) -> Answer {
    let (status, reason) = health.unwrap_or((404, missing));
    let reply = if call.get("format") == Some("text") {
        Reply::text(status, reason.to_owned())
    } else {
        call.json(body)?
    };
    Ok(reply.with_status(status).with(REASON, reason))
}
