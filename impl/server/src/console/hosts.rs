//! The nodes of the catalog, the least healthy first. The page calls them hosts, since ZooKeeper has nodes too.

use super::services::{check_rows, instance_row, problems};
use super::view::View;
use super::visibility::Visibility;
use crate::access::Resource;
use crate::consul::render;
use quorate_core::catalog::{Check, Instance, Node, Query, Status};
use serde_json::{Value, json};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

struct Host {
    node: Arc<Node>,
    /// Its own checks, without those of its instances.
    checks: Vec<Arc<Check>>,
}

/// The hosts that match the search.
pub(super) fn list(view: &View) -> Value {
    let mut checks: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (node, check) in view.query(&Query::Checks).checks {
        if check.service.is_empty() {
            checks.entry(node.name.clone()).or_default().push(check);
        }
    }

    let nodes = view.query(&Query::Nodes).nodes.into_iter();
    let mut hosts: Vec<Host> = nodes
        .map(|node| Host { checks: checks.remove(&node.name).unwrap_or_default(), node })
        .filter(|host| host.is_match(view))
        .collect();
    hosts.sort_by_key(|host| Reverse(host.status()));

    let mut list = view.page(&hosts, Host::row);
    list["failing"] = json!(hosts.iter().filter(|host| host.status() > Some(Status::Passing)).count());
    list["visibility"] = json!(view.visibility(Resource::Node, ""));
    list
}

/// That of the requested host.
pub(super) fn visibility(view: &View) -> Visibility {
    Visibility::full_if(view.call.scope.reads_node(view.path))
}

/// One host, with its checks and the requested page of its instances.
pub(super) fn one(view: &View) -> Option<Value> {
    let mut found = view.query(&Query::Node(view.path.into()));
    let node = found.nodes.pop()?;
    let checks = view.query(&Query::NodeChecks(node.name.clone())).checks.into_iter().map(|(_, check)| check);

    let with_checks = |instance: &Instance| {
        view.query(&Query::Instance(node.name.clone(), instance.service.id.clone())).instances
    };
    let mut instances: Vec<Instance> = found.instances.iter().flat_map(with_checks).collect();
    instances.sort_by_key(|instance| Reverse(instance.status()));

    let host = Host { node, checks: checks.filter(|check| check.service.is_empty()).collect() };
    let mut row = host.row();
    row["checks"] = check_rows(&host.checks);
    row["instances"] = view.page(&instances, instance_row);
    row["instances"]["visibility"] = json!(view.visibility(Resource::Service, ""));
    Some(row)
}

impl Host {
    /// `None` if nothing checks the host, so that its health is unknown.
    fn status(&self) -> Option<Status> {
        self.checks.iter().map(|check| check.status).max()
    }

    fn is_match(&self, view: &View) -> bool {
        let Node { name, address, meta, .. } = &*self.node;
        view.finds([name, address])
            || view.finds(meta.iter().map(|(key, value)| format!("{key}={value}")))
            || view.finds(self.status().map(render::status))
            || view.finds(problems(&self.checks))
    }

    fn row(&self) -> Value {
        json!({
            "name": self.node.name,
            "address": self.node.address,
            "meta": self.node.meta,
            "status": self.status().map(render::status),
            "problems": problems(&self.checks).collect::<Vec<_>>(),
        })
    }
}
