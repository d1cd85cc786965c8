//! Reads the parts of a world, for the properties and for traces.

use crate::client::Client;
use crate::computer::{Computer, Software};
use crate::history::History;
use crate::host::Host;
use crate::locker::Locker;
use crate::server::Server;
use quorate_core::catalog::{Query, Status};
use quorate_core::node::{Node, State};
use quorate_machine::{NodeId, Replicated};
use std::collections::BTreeMap;

pub(crate) type World = quorate::world::World<Computer, History>;

pub(crate) fn client(world: &World) -> &Client {
    match world.machine(NodeId(world.nodes().len() as u16 - 1)).map(|computer| &computer.software) {
        Some(Software::Client(client)) => client,
        _ => unreachable!("the client is the last node, and never down"),
    }
}

pub(crate) fn server(world: &World, id: NodeId) -> Option<&Server> {
    if let Software::Server(server) = &world.machine(id)?.software { Some(server) } else { None }
}

pub(crate) fn host(world: &World, id: NodeId) -> Option<&Host> {
    if let Software::Host(host) = &world.machine(id)?.software { Some(host) } else { None }
}

pub(crate) fn locker(world: &World, id: NodeId) -> Option<&Locker> {
    if let Software::Locker(locker) = &world.machine(id)?.software { Some(locker) } else { None }
}

pub(crate) fn node(world: &World, id: NodeId) -> Option<&Node> {
    server(world, id)?.node()
}

/// The newest state that a running server has.
pub(crate) fn state(world: &World) -> Option<&State> {
    let nodes = client(world).setup.servers().filter_map(|id| node(world, id));
    nodes.map(Node::state).max_by_key(|state| state.applied())
}

#[derive(Debug)]
#[expect(dead_code, reason = "a trace reads the fields through `Debug`")]
pub(crate) struct Summary {
    /// By name.
    computers: BTreeMap<String, String>,
    critical_checks: Vec<String>,
    jobs: Vec<String>,
}

pub(crate) fn summary(world: &World) -> Summary {
    let describe = |id| (name(world, id), describe(world, id).unwrap_or_else(|| "down".to_owned()));
    let checks = state(world).map(|state| state.catalog().query(&Query::Checks).checks).unwrap_or_default();
    let critical = checks.iter().filter(|(_, check)| check.status == Status::Critical);

    Summary {
        computers: (0..world.nodes().len() as u16).map(NodeId).map(describe).collect(),
        critical_checks: critical.map(|(_, check)| format!("{}/{}", check.node, check.id)).collect(),
        jobs: world.ghost().jobs.keys().map(|node| name(world, *node)).collect(),
    }
}

/// The name of a computer's lane.
fn name(world: &World, id: NodeId) -> String {
    let role = |id| Computer::role(&client(world).setup, id).name;
    format!("{} {}", role(id), (0..id.0).filter(|other| role(NodeId(*other)) == role(id)).count())
}

fn describe(world: &World, id: NodeId) -> Option<String> {
    Some(match &world.machine(id)?.software {
        Software::Server(server) => describe_node(server.node()?),
        Software::Host(host) => {
            host.status().map(|(status, server)| format!("{status:?} at server {server}"))?
        }
        Software::Locker(locker) => match locker.link {
            Some((server, _)) => format!("{:?} at server {server}", locker.phase),
            None => format!("{:?}", locker.phase),
        },
        Software::Client(client) => format!("expects {} voters", client.operator.voters.len()),
    })
}

fn describe_node(node: &Node) -> String {
    if let Some(fault) = node.fault() {
        return format!("quarantined: {fault:?}");
    }

    format!(
        "{:?} in configuration {}, {}, election timeout {} ms, at slot {}",
        node.replica().standing(),
        node.state().configuration(),
        if node.is_ready() { "ready" } else { "not ready" },
        node.timing().election_ms,
        node.state().applied().0,
    )
}
