//! `/v1/catalog`

use super::reads;
use crate::consul::api::{Api, Render};
use crate::consul::input::{self, Input};
use crate::consul::object::{List, Map, object};
use crate::consul::reply::{Answer, Reply, ensure};
use crate::consul::selectors::{CATALOG_SERVICE, Filter, NODE, SERVICE};
use crate::consul::{call::Call, definitions, render};
use quorate_core::catalog::{Condition, Found, Name, Operation, Query, Refusal, Target};
use std::collections::{BTreeMap, BTreeSet};

/// `GET /v1/catalog/nodes`: the nodes that the parameters select.
pub(super) fn nodes(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, NODE)?;
    let sorted = call.by_distance(found.nodes.iter().filter(|node| call.selects_node(node)), |node| node);
    let rows = sorted.iter().map(|node| render::node(node, &call.settings.datacenter));
    call.json(List(rows.filter(|row| filter.keeps(row))))
}

/// The name of each service, with the tags of all its instances.
pub(super) fn services(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, CATALOG_SERVICE)?;
    let mut tags = BTreeMap::<&Name, BTreeSet<&Name>>::new();
    let mut indexes = Vec::new();
    for instance in &found.instances {
        if call.selects_node(&instance.node)
            && filter.keeps(&render::catalog_service(instance, &call.settings.datacenter))
        {
            tags.entry(&instance.service.name).or_default().extend(&instance.service.tags);
            indexes.push(instance.service.indexes.modified.max(instance.node.indexes.modified));
        }
    }
    Ok(reads::with_version(call.json(tags)?, indexes.into_iter()))
}

/// `GET /v1/catalog/service/NAME`: the selected instances, whatever their health.
pub(super) fn service(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, CATALOG_SERVICE)?;
    let selected = found.instances.iter().filter(|instance| call.selects(instance));
    let sorted = call.by_distance(selected, |instance| &instance.node);

    let rows = sorted.iter().map(|instance| render::catalog_service(instance, &call.settings.datacenter));
    call.json(List(rows.filter(|row| filter.keeps(row))))
}

/// Reads the node in the path, which is a name or else an id.
pub(super) async fn read_node(api: &Api, call: &Call, render: Render) -> Answer {
    let name = call.required_name("node name")?;
    if !definitions::is_uuid(&name) {
        return api.read(call, Query::Node(name), render).await;
    }

    let found = api.fetch(&call.scope, Query::Nodes, call.consistency()?).await?;
    let by_name = found.nodes.iter().find(|node| node.name.eq_ignore_ascii_case(&name));
    let by_id = found.nodes.iter().find(|node| node.id.eq_ignore_ascii_case(&name));
    let name = by_name.or(by_id).map_or(name, |node| node.name.clone());

    // An id can move to another name, so the result is cached under the name.
    let mut named = call.clone();
    named.path = call.path.replace(call.name.as_str(), &name);
    api.read(&named, Query::Node(name), render).await
}

/// `GET /v1/catalog/node/NAME`: a node with its instances by id; null for an unknown node.
pub(super) fn node(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, SERVICE)?;
    let Some(node) = found.nodes.first() else { return call.json(serde_json::Value::Null) };

    let rows =
        found.instances.iter().map(|instance| (&instance.service.id, render::service(&instance.service)));
    let services = Map(rows.filter(|(_, row)| filter.keeps(row)));
    call.json(object().with("Node", render::node(node, &call.settings.datacenter)).with("Services", services))
}

/// `GET /v1/catalog/node-services/NAME`: a node with its instances as a list.
pub(super) fn node_services(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, SERVICE)?;
    let rows = found
        .instances
        .iter()
        .map(|instance| render::service(&instance.service))
        .filter(|row| filter.keeps(row));
    let node = found.nodes.first().map(|node| render::node(node, &call.settings.datacenter));

    // Consul writes null for no services, but an empty list once a filter has been applied.
    let has_list = !found.instances.is_empty() || (node.is_some() && call.value("filter").is_some());
    call.json(object().with("Node", node).with("Services", has_list.then_some(List(rows))))
}

/// `PUT /v1/catalog/register`: stores a node, and optionally an instance and checks, in one
/// transaction. With `SkipNodeUpdate`, an existing node stays as it is.
pub(super) async fn register(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let input = Input::body(&body);
    let node = definitions::read_node(input, "NodeMeta")?;
    let keeps_node = input.flag("SkipNodeUpdate")?;
    call.check_datacenter(&input.text("Datacenter")?)?;
    definitions::validate_node(&node).map_err(|error| Reply::text(500, error.to_string()))?;
    ensure(keeps_node || !node.address.is_empty(), 500, "Must provide address if SkipNodeUpdate is not set")?;

    let name = node.name.clone();
    let condition = if keeps_node { Condition::Missing } else { Condition::Always };
    let mut operations = vec![Operation::Put(node.into(), condition)];
    if let Some(service) = input.field("Service")?.given() {
        let service = definitions::read_service(service, &name, "Service")?;
        definitions::validate_service(&service).map_err(|error| Reply::text(500, error.to_string()))?;
        operations.push(Operation::put(service));
    }

    for check in input.field("Checks")?.items()?.chain(input.field("Check")?.given()) {
        let check = definitions::read_stored_check(check, &name)?;
        ensure(
            check.node == name,
            500,
            format_args!("check node {:?} does not match node {name:?}", check.node),
        )?;
        operations.push(Operation::put(check));
    }

    api.write(call, operations).await?.map_err(|refusal| match refusal {
        Refusal::Missing(_) => {
            Reply::text(500, format!("failed inserting check: Missing service registration on node {name:?}"))
        }
        other => other.into(),
    })?;
    call.json(true)
}

/// `PUT /v1/catalog/deregister`: deletes the named instance, or else the named check, or else the
/// whole node.
pub(super) async fn deregister(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let input = Input::body(&body);
    input.deny_other_tenants()?;
    let node = input.text("Node")?;
    let service = input.text("ServiceID")?;
    let check = input.text("CheckID")?;
    call.check_datacenter(&input.text("Datacenter")?)?;
    ensure(!node.is_empty(), 500, "Must provide node")?;

    let target = if !service.is_empty() {
        Target::Service(node, service)
    } else if !check.is_empty() {
        Target::Check(node, check)
    } else {
        Target::Node(node)
    };
    api.write(call, vec![Operation::Delete(target, None)]).await??;
    call.json(true)
}
