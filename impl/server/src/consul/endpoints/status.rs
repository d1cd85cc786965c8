//! `/v1/status`, and the endpoints of `/v1/agent` that concern the members.

use crate::access::{Level, Resource, Scope};
use crate::consul::reply::{Answer, REASON, Reply, ensure};
use crate::consul::selectors::{Filter, MEMBER};
use crate::consul::settings::{SERVER_SERVICE, VERSION};
use crate::consul::{api::Api, call::Call, object::List, render};
use crate::engine::Role;
use quorate_core::catalog::{Node, Operation, Query, SERVER_CHECK, Status, Target};
use quorate_core::node::Consistency;
use quorate_net::metrics::Page;
use serde_json::{Value, json};

/// The numbers of a member's status in Consul's gossip pool.
const ALIVE: u8 = 1;
const FAILED: u8 = 4;

/// The leader's address; empty if no leader is known. Charts take it as a sign that this server votes.
fn leader_addr(api: &Api) -> String {
    let status = api.engine.status();
    let id = status.leader.filter(|_| !status.lacks_vote());
    let leader = api.servers().into_iter().find(|server| Some(server.id) == id);
    leader.map(|server| server.peer_addr).unwrap_or_default()
}

pub(super) fn leader(api: &Api, call: &Call) -> Answer {
    call.json(leader_addr(api))
}

pub(super) fn peers(api: &Api, call: &Call) -> Answer {
    call.json(List(api.servers().iter().filter(|server| server.is_voter).map(|server| &server.peer_addr)))
}

/// A node, as a member of Consul's gossip pool. Only a server has a port.
pub(in crate::consul) fn member(call: &Call, node: &Node, server_port: Option<u16>, is_alive: bool) -> Value {
    let port = server_port.unwrap_or(0);
    json!({
        "Name": node.name,
        "Addr": node.address,
        "Port": port,
        "Status": if is_alive { ALIVE } else { FAILED },
        "Tags": {
            "role": if server_port.is_some() { "consul" } else { "node" },
            "dc": call.settings.datacenter,
            "id": node.id,
            "port": port.to_string(),
            "build": format!("{VERSION}:quorated"),
            "vsn": "2",
            "segment": "",
        },
    })
}

/// `GET /v1/agent/members`: the nodes that have an agent; with `wan`, only the servers. One is alive while its
/// `serfHealth` passes.
pub(super) async fn members(api: &Api, call: &Call) -> Answer {
    let filter = Filter::of(call, MEMBER)?;
    let is_wan = call.value("wan").is_some();
    ensure(
        matches!(call.value("segment"), None | Some("_all")),
        400,
        "Network segments are not supported, but segment is set",
    )?;

    // The right to a node includes its role.
    let servers = api.fetch(&Scope::all(), Query::Service(SERVER_SERVICE.into()), Consistency::Stale).await?;
    let all = api.fetch(&call.scope, Query::Checks, Consistency::Stale).await?;

    let mut rows = Vec::new();
    for (node, check) in all.checks.iter().filter(|(_, check)| check.id == SERVER_CHECK) {
        let server = servers.instances.iter().find(|server| server.node.name == node.name);
        let mut row =
            member(call, node, server.map(|server| server.service.port), check.status == Status::Passing);
        if is_wan {
            row["Name"] = format!("{}.{}", node.name, call.settings.datacenter).into();
        }
        if (server.is_some() || !is_wan) && filter.keeps(&row) {
            rows.push(row);
        }
    }
    call.json(rows)
}

/// `PUT /v1/agent/force-leave/NAME`: removes a failed host. As in Consul, a live one stays.
pub(super) async fn force_leave(api: &Api, call: &Call) -> Answer {
    let name = call.required_name("node name")?;
    call.scope.require(Resource::Node, &name, Level::Write)?;

    let all = Scope::all();
    let found = api.fetch(&all, Query::NodeChecks(name.clone()), Consistency::Default).await?;
    let Some((_, check)) = found.checks.iter().find(|(_, check)| check.id == SERVER_CHECK) else {
        return Err(Reply::text(500, format!("agent: No node found with name '{name}'")));
    };
    let server =
        api.fetch(&all, Query::Instance(name.clone(), SERVER_SERVICE.into()), Consistency::Stale).await?;
    ensure(server.instances.is_empty(), 400, "That node is a server: use `quorated member remove`")?;

    // The first operation fails if the host has returned meanwhile.
    let removal = vec![
        Operation::Delete(Target::Check(name.clone(), check.id.clone()), Some(check.indexes.modified)),
        Operation::Delete(Target::Node(name), None),
    ];
    if check.status == Status::Critical && api.write(call, removal).await?.is_ok() {
        return Ok(Reply::done());
    }
    Ok(Reply::done().with(REASON, "The host has not failed, so it stays"))
}

/// `GET /v1/agent/self`: describes this server in the shape of a Consul agent, with constants for
/// what it lacks.
pub(super) fn agent_self(api: &Api, call: &Call) -> Answer {
    call.require_agent(Level::Read)?;

    let node = &api.member.node;
    let status = api.engine.status();
    call.json(json!({
        "Config": {
            "Datacenter": call.settings.datacenter,
            "PrimaryDatacenter": call.settings.datacenter,
            "NodeName": node.name,
            "NodeID": node.id,
            "Server": true,
            "Version": VERSION,
            "Revision": concat!("quorated ", env!("CARGO_PKG_VERSION")),
        },
        "DebugConfig": {},
        "Coord": null,
        "Member": member(call, node, Some(api.member.service.port), true),
        "Stats": {
            "consul": {
                "server": "true",
                "leader": (status.role == Role::Leader).to_string(),
                "leader_addr": leader_addr(api),
                "known_datacenters": "1",
            },
            "raft": { "applied_index": status.zxid.to_string() },
        },
        "Meta": render::map(&node.meta),
    }))
}

pub(super) fn metrics(api: &Api, call: &Call) -> Answer {
    call.require_agent(Level::Read)?;

    if call.get("format") == Some("prometheus") {
        let mut page = Page::new("quorate");
        for (name, value, help) in api.engine.status().scalars() {
            page.scalars(name, help).add(&[], value);
        }
        return Ok(Reply::text(200, page.encode()));
    }

    let gauge = |(name, value, _)| json!({ "Name": format!("quorate.{name}"), "Value": value, "Labels": {} });
    let gauges = api.engine.status().scalars().map(gauge);
    call.json(json!({ "Gauges": gauges, "Points": [], "Counters": [], "Samples": [] }))
}
