//! `/v1/catalog`

use crate::consul::input::{self, Input};
use crate::consul::object::{List, Map, object};
use crate::consul::reply::{Answer, Reply, ensure};
use crate::consul::selectors::{CATALOG_SERVICE, Filter, NODE, SERVICE};
use crate::consul::{api::Api, call::Call, definitions, render};
use quorate_core::balance::catalog::{Condition, Found, Name, Operation, Refusal, Target};
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn nodes(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, NODE)?;
    let sorted = call.by_distance(found.nodes.iter().filter(|node| call.selects_node(node)), |node| node);
    call.json(List(
        sorted
            .iter()
            .map(|node| render::node(node, &call.settings.datacenter))
            .filter(|row| filter.keeps(row)),
    ))
}

pub(super) fn services(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, CATALOG_SERVICE)?;
    let mut tags = BTreeMap::<&Name, BTreeSet<&Name>>::new();
    for it in &found.instances {
        if call.selects_node(&it.node)
            && filter.keeps(&render::catalog_service(it, &call.settings.datacenter))
        {
            tags.entry(&it.service.name).or_default().extend(&it.service.tags);
        }
    }
    call.json(tags)
}

pub(super) fn service(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, CATALOG_SERVICE)?;
    let sorted = call.by_distance(found.instances.iter().filter(|it| call.selects(it)), |it| &it.node);
    let rows = sorted.iter().map(|it| render::catalog_service(it, &call.settings.datacenter));
    call.json(List(rows.filter(|row| filter.keeps(row))))
}

pub(super) fn node(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, SERVICE)?;
    let rows = found.instances.iter().map(|it| (&it.service.id, render::service(&it.service)));
    let node = found.nodes.first().map(|node| render::node(node, &call.settings.datacenter));
    call.json(node.map(|node| {
        object().with("Node", node).with("Services", Map(rows.filter(|(_, row)| filter.keeps(row))))
    }))
}

pub(super) fn node_services(call: &Call, found: &Found) -> Answer {
    let filter = Filter::of(call, SERVICE)?;
    let rows = found.instances.iter().map(|it| render::service(&it.service)).filter(|row| filter.keeps(row));
    let node = found.nodes.first().map(|node| render::node(node, &call.settings.datacenter));
    let has_list = !found.instances.is_empty() || (node.is_some() && call.value("filter").is_some());
    call.json(object().with("Node", node).with("Services", has_list.then_some(List(rows))))
}

pub(super) async fn register(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let input = Input::body(&body);
    let node = definitions::node(input, "NodeMeta")?;
    let keeps_node = input.flag("SkipNodeUpdate")?;
    call.check_datacenter(&input.text("Datacenter")?)?;
    definitions::validate_node(&node).map_err(|why| Reply::text(500, why))?;
    ensure(keeps_node || !node.address.is_empty(), 500, "Must provide address if SkipNodeUpdate is not set")?;

    let name = node.name.clone();
    let mut operations =
        vec![Operation::Put(node.into(), if keeps_node { Condition::Missing } else { Condition::Always })];
    if let Some(service) = input.field("Service")?.given() {
        let service = definitions::service(service, &name, "Service")?;
        definitions::validate_service(&service).map_err(|why| Reply::text(500, why))?;
        operations.push(Operation::put(service));
    }

    for check in input.field("Checks")?.items()?.chain(input.field("Check")?.given()) {
        let check = definitions::stored_check(check, &name)?;
        ensure(
            check.node == name,
            500,
            format_args!("check node {:?} does not match node {name:?}", check.node),
        )?;
        operations.push(Operation::put(check));
    }

    api.write(operations).await?.map_err(|refusal| match refusal {
        Refusal::Missing(_) => {
            Reply::text(500, format!("failed inserting check: Missing service registration on node {name:?}"))
        }
        other => other.into(),
    })?;
    call.json(true)
}

pub(super) async fn deregister(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let input = Input::body(&body);
    let node = input.text("Node")?;
    let service = input.text("ServiceID")?;
    let check = input.text("CheckID")?;
    call.check_datacenter(&input.text("Datacenter")?)?;
    ensure(!node.is_empty(), 500, "Must provide node")?;

    let target = match (service.is_empty(), check.is_empty()) {
        (false, _) => Target::Service(node, service),
        (true, false) => Target::Check(node, check),
        (true, true) => Target::Node(node),
    };
    api.write(vec![Operation::Delete(target, None)]).await??;
    call.json(true)
}
