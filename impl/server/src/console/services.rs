//! The services, the least healthy first.

use super::view::{PREVIEW_BYTES, View, excerpt, page};
use super::visibility::Visibility;
use crate::access::Resource;
use crate::consul::render;
use quorate_core::catalog::{Check, Instance, Query, Status};
use serde::Serialize;
use serde_json::{Value, json};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The most bytes of a check's output on its service's page.
const OUTPUT_BYTES: usize = 4096;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
enum Condition {
    /// Every instance is critical.
    Down,
    Degraded,
    Healthy,
}

struct Service {
    /// Of all instances, whatever the search.
    condition: Condition,
    /// The instances that match the search, the least healthy first. There is at least one.
    instances: Vec<Instance>,
}

/// The services with an instance that matches the search. Names ignore letter case.
pub(super) fn list(view: &View) -> Value {
    let all = view.query(&Query::Services).instances;
    let names: BTreeSet<String> =
        all.iter().map(|instance| instance.service.name.to_ascii_lowercase()).collect();

    let mut services: Vec<Service> = names.iter().filter_map(|name| Service::find(view, name)).collect();
    services.sort_by_key(|service| (service.condition, Reverse(service.instances[0].status())));

    let count = |condition| services.iter().filter(|service| service.condition == condition).count();
    let mut list =
        view.page(&services, |service| service.row(page(&service.instances, 0, view.limit, instance_row)));
    list["down"] = json!(count(Condition::Down));
    list["degraded"] = json!(count(Condition::Degraded));
    list["visibility"] =
        json!(view.visibility(Resource::Service, "").min(view.visibility(Resource::Node, "")));
    list
}

/// That of the requested service's instances. An instance is readable only if its host is too.
pub(super) fn visibility(view: &View) -> Visibility {
    Visibility::full_if(view.call.scope.reads_service(view.path)).min(view.visibility(Resource::Node, ""))
}

/// One service, with every check of the requested instances.
pub(super) fn one(view: &View) -> Option<Value> {
    let service = Service::find(view, view.path)?;
    let instances = view.page(&service.instances, |instance| {
        let mut row = instance_row(instance);
        row["checks"] = check_rows(&instance.checks);
        row
    });
    Some(service.row(instances))
}

impl Service {
    fn find(view: &View, name: &str) -> Option<Service> {
        let mut instances = view.query(&Query::Health(name.into())).instances;
        instances.sort_by_key(|instance| Reverse(instance.status()));

        let condition = match (instances.first()?.status(), instances.last()?.status()) {
            (_, Status::Critical) => Condition::Down,
            (Status::Passing, _) => Condition::Healthy,
            _ => Condition::Degraded,
        };
        if !view.finds(json!(condition).as_str()) {
            instances.retain(|instance| is_match(view, instance));
        }
        (!instances.is_empty()).then_some(Service { condition, instances })
    }

    fn row(&self, instances: Value) -> Value {
        let count = |status| self.instances.iter().filter(|instance| instance.status() == status).count();
        json!({
            "name": self.instances[0].service.name,
            "condition": self.condition,
            "instances": instances,
            "passing": count(Status::Passing),
            "warning": count(Status::Warning),
            "critical": count(Status::Critical),
        })
    }
}

fn is_match(view: &View, instance: &Instance) -> bool {
    let service = &instance.service;
    view.finds([&service.name, &service.id, &instance.node.name, instance.address()])
        || view.finds(&service.tags)
        || view.finds(service.meta.iter().map(|(key, value)| format!("{key}={value}")))
        || view.finds([render::status(instance.status())])
        || view.finds(problems(&instance.checks))
}

pub(super) fn instance_row(instance: &Instance) -> Value {
    json!({
        "id": instance.service.id,
        "service": instance.service.name,
        "node": instance.node.name,
        "address": instance.address(),
        "port": instance.service.port,
        "tags": instance.service.tags,
        "meta": instance.service.meta,
        "status": render::status(instance.status()),
        "weight": instance.weight(),
        "problems": problems(&instance.checks).collect::<Vec<_>>(),
    })
}

/// The name and the start of the output of each check that does not pass.
pub(super) fn problems(checks: &[Arc<Check>]) -> impl Iterator<Item = String> {
    let failing = checks.iter().filter(|check| check.status != Status::Passing);
    failing.map(|check| format!("{}: {}", check.name, output(check, PREVIEW_BYTES)))
}

/// The checks with their output, the worst first.
pub(super) fn check_rows(checks: &[Arc<Check>]) -> Value {
    let mut checks = checks.to_vec();
    checks.sort_by_key(|check| Reverse(check.status));
    checks.iter().map(|check| check_row(check)).collect()
}

fn check_row(check: &Check) -> Value {
    json!({ "name": check.name, "status": render::status(check.status), "output": output(check, OUTPUT_BYTES) })
}

fn output(check: &Check, max_bytes: usize) -> String {
    match [&check.output, &check.notes].into_iter().find(|text| !text.is_empty()) {
        Some(text) => excerpt(text.as_bytes(), max_bytes),
        None if check.status == Status::Passing => String::new(),
        None => "no result yet".to_owned(),
    }
}
