//! `/v1/health` and `/v1/agent/health`

use crate::consul::object::{List, object};
use crate::consul::reply::{Answer, REASON, Reply};
use crate::consul::selectors::{CHECK, Filter, HEALTH};
use crate::consul::{call::Call, render};
use quorate_core::catalog::{Check, Found, Instance, Node, SERVER_CHECK, Status};
use serde::Serialize;
use std::sync::Arc;

/// `GET /v1/health/service/NAME`: the selected instances, each with its node and checks.
pub(super) fn service(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, HEALTH)?;
    let must_pass = call.flag("passing").ok_or_else(|| Reply::text(400, "Invalid value for ?passing"))?;

    let selected = found
        .instances
        .iter()
        .filter(|instance| call.selects(instance) && (!must_pass || instance.status() == Status::Passing));
    let sorted = call.by_distance(selected, |instance| &instance.node);

    let rows = sorted.iter().map(|instance| render::health(instance, &call.settings.datacenter));
    call.json(List(rows.filter(|row| filter.keeps(row))))
}

/// The checks of a service's instances, without those of their nodes.
pub(super) fn checks(call: &Call, found: &Found) -> Answer {
    let mut checks = Vec::new();
    for instance in &found.instances {
        for check in &instance.checks {
            if !check.service.is_empty() && call.selects_node(&instance.node) {
                checks.push((&instance.node, check));
            }
        }
    }

    checks
        .sort_by_cached_key(|(node, check)| (node.name.to_ascii_lowercase(), check.id.to_ascii_lowercase()));
    list(call, checks)
}

/// `GET /v1/health/node/NAME`: the checks of a node.
pub(super) fn node(call: &Call, found: &Found) -> Answer {
    list(call, found.checks.iter().map(|(node, check)| (node, check)).collect())
}

/// `GET /v1/health/state/STATE`: the checks with this status, or all for `any`.
pub(super) fn state(call: &Call, found: &Found) -> Answer {
    let has_state = |check: &Check| call.name == "any" || call.name == render::status(check.status);
    let mut rows = Vec::new();
    for (node, check) in
        found.checks.iter().filter(|(node, check)| has_state(check) && call.selects_node(node))
    {
        // Traefik reads addresses again only if this list differs. In Consul, a host that moves fails this check for a moment.
        let mut check = Arc::clone(check);
        if check.id == SERVER_CHECK && check.indexes.modified < node.indexes.modified {
            Arc::make_mut(&mut check).indexes.modified = node.indexes.modified;
        }
        rows.push((node, check));
    }
    list(call, rows.iter().map(|(node, check)| (*node, check)).collect())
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

/// The health of an instance, from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Health {
    Passing,
    Warning,
    Critical,
    Maintenance,
}

impl Health {
    fn of(check: &Check) -> Health {
        if check.kind == "maintenance" {
            return Health::Maintenance;
        }
        match check.status {
            Status::Passing => Health::Passing,
            Status::Warning => Health::Warning,
            Status::Critical => Health::Critical,
        }
    }

    fn name(self) -> &'static str {
        match self {
            Health::Passing => "passing",
            Health::Warning => "warning",
            Health::Critical => "critical",
            Health::Maintenance => "maintenance",
        }
    }

    fn http_status(self) -> u16 {
        match self {
            Health::Passing => 200,
            Health::Warning => 429,
            Health::Critical | Health::Maintenance => 503,
        }
    }
}

/// The health of an instance's worst check.
fn worst_health(instance: &Instance) -> Health {
    local_checks(instance).map(|check| Health::of(check)).max().unwrap_or(Health::Passing)
}

/// An instance with its checks and their worst status. A missing instance counts as critical.
fn summary(instance: Option<&Instance>) -> impl Serialize {
    object()
        .with("AggregatedStatus", instance.map_or(Health::Critical, worst_health).name())
        .with("Service", instance.map(|instance| render::agent_service(&instance.service)))
        .with(
            "Checks",
            instance.map(|instance| List(local_checks(instance).map(|check| render::check(check)))),
        )
}

/// `GET /v1/agent/health/service/id/ID`: the health of one instance on this server's node.
pub(super) fn local_service_by_id(call: &Call, found: &Found) -> Answer {
    let instance = found.instances.first();
    health_reply(
        call,
        instance.map(worst_health),
        &format!("ServiceId {} not found", call.name),
        summary(instance),
    )
}

/// `GET /v1/agent/health/service/name/NAME`: the health of each instance of the service on this
/// server's node. The least healthy one determines the status code.
pub(super) fn local_service_by_name(call: &Call, found: &Found) -> Answer {
    // The query returns the service's instances on all nodes.
    let local = found
        .instances
        .iter()
        .filter(|instance| instance.node.name.eq_ignore_ascii_case(&call.settings.node));
    let worst = local.clone().map(worst_health).max();
    let summaries = local.map(|instance| summary(Some(instance)));
    health_reply(call, worst, &format!("ServiceName {} Not Found", call.name), List(summaries))
}

/// A reply whose status code tells the health; 404 if there is no instance.
fn health_reply(call: &Call, health: Option<Health>, not_found_reason: &str, body: impl Serialize) -> Answer {
    let status = health.map_or(404, Health::http_status);
    let reason = health.map_or(not_found_reason, |health| health.name());

    let reply = if call.get("format") == Some("text") {
        Reply::text(status, reason.to_owned())
    } else {
        call.json(body)?
    };
    Ok(reply.with_status(status).with(REASON, reason))
}
