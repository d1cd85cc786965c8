//! `/v1/status`, and the endpoints of `/v1/agent` that describe the servers.

use crate::consul::settings::{SERVER_SERVICE, VERSION};
use crate::consul::{api::Api, call::Call, object::List, render, reply::Answer};
use crate::engine::Role;
use quorate_core::catalog::{Found, Instance, Node, Query, SERVER_CHECK, Status};
use serde_json::{Value, json};

/// The numbers of a member's status in Consul's gossip pool.
const ALIVE: u8 = 1;
const FAILED: u8 = 4;

pub(super) fn leader(api: &Api, call: &Call) -> Answer {
    let id = api.engine.status().leader;
    let leader = api.servers().into_iter().find(|server| Some(server.id) == id);
    call.json(leader.map(|server| server.peer_addr).unwrap_or_default())
}

pub(super) fn peers(api: &Api, call: &Call) -> Answer {
    call.json(List(api.servers().iter().filter(|server| server.is_voter).map(|server| &server.peer_addr)))
}

/// A server, as a member of Consul's gossip pool.
fn member(call: &Call, node: &Node, port: u16, is_alive: bool) -> Value {
    json!({
        "Name": node.name,
        "Addr": node.address,
        "Port": port,
        "Status": if is_alive { ALIVE } else { FAILED },
        "Tags": {
            "role": "consul",
            "dc": call.settings.datacenter,
            "id": node.id,
            "port": port.to_string(),
            "build": format!("{VERSION}:quorated"),
            "vsn": "2",
            "segment": "",
        },
    })
}

/// `GET /v1/agent/members`: the servers, found as the instances of the service `consul`. One is
/// alive while its server check passes.
pub(super) async fn members(api: &Api, call: &Call) -> Answer {
    fn list(call: &Call, found: &Found) -> Answer {
        let server = |instance: &Instance| {
            let check = instance.checks.iter().find(|check| check.id == SERVER_CHECK)?;
            Some(member(call, &instance.node, instance.service.port, check.status == Status::Passing))
        };
        call.json(List(found.instances.iter().filter_map(server)))
    }
    api.read_agent(call, Query::Health(SERVER_SERVICE.into()), list).await
}

/// `GET /v1/agent/self`: describes this server in the shape of a Consul agent, with constants for
/// what it lacks.
pub(super) fn agent_self(api: &Api, call: &Call) -> Answer {
    let node = &api.member.node;
    let status = api.engine.status();
    call.json(json!({
        "Config": {
            "Datacenter": call.settings.datacenter,
            "NodeName": node.name,
            "NodeID": node.id,
            "Server": true,
            "Version": VERSION,
            "Revision": concat!("quorated ", env!("CARGO_PKG_VERSION")),
        },
        "DebugConfig": {},
        "Coord": null,
        "Member": member(call, node, api.member.service.port, true),
        "Stats": {
            "consul": { "server": "true", "leader": (status.role == Role::Leader).to_string() },
            "raft": { "applied_index": status.zxid.to_string() },
        },
        "Meta": render::map(&node.meta),
    }))
}

pub(super) fn metrics(api: &Api, call: &Call) -> Answer {
    let gauge = |(name, value, _)| json!({ "Name": format!("quorate.{name}"), "Value": value, "Labels": {} });
    let gauges = api.engine.status().scalars().map(gauge);
    call.json(json!({ "Gauges": gauges, "Points": [], "Counters": [], "Samples": [] }))
}
