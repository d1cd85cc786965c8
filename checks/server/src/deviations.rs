//! Scopes that no complete search can hold. Each is searched within a bound on deviations, in the deep tier.
//!
//! Every server reaches every other. The default run is free of faults, and ends with an election if the scope has one.

use quorate::registry::Registry;
use quorate_checks_lock::recipe::three_clients;
use quorate_checks_node::client::Action::{Read, Sync, Watch, Write};
use quorate_checks_node::property::{
    Property, durability, monotonic, own_writes, replies, sync, watch, write_order,
};
use quorate_checks_node::scopes::{
    CANDIDATE, Checked, FOLLOWER, LEADER, at, checked, scope, settings, with_election,
};
use quorate_checks_node::start::Bounds;
use quorate_machine::NodeId;

const PROPERTIES: &[Property] = &[write_order, replies, own_writes, monotonic, sync, watch, durability];

#[inline]
pub(crate) fn register(registry: &mut Registry) {
    registry.add(quorate_checks_node::search(five_servers()).deviations(2).deep());
    registry.add(quorate_checks_node::search(several_faults()).deviations(3).deep());

    let cut = three_clients(
        "lock-three-cut",
        "three clients of three voters take the lock in turn, and a connection is cut",
        |scope| scope.connections(1),
    );
    let crash = three_clients(
        "lock-three-crash",
        "three clients of three voters take the lock in turn, any server crashes, and the leader changes",
        |scope| with_election(with_crashes(scope, 1)),
    );
    for (checked, layer) in [cut, crash] {
        registry.add(quorate_checks_node::refine::search("locks", checked, vec![layer]).deviations(2).deep());
    }
}

/// Any server may crash, and lose what it has not synced.
fn with_crashes(mut scope: Bounds, crashes: u8) -> Bounds {
    scope.config.server.crashing = (0..scope.config.servers).map(NodeId).collect();
    scope.slow_disk().crashes(crashes)
}

/// Clients of three servers use the register, and the leader changes.
fn workload(name: &'static str, voters: u16) -> Bounds {
    // The leader needs room for a command and a heartbeat of every server.
    let mut nodes = settings(voters, 0);
    for config in &mut nodes {
        config.log.queue = 8;
        config.log.reads = 8;
    }

    let scripts = [at(LEADER, &[Write]), at(FOLLOWER, &[Watch, Write, Read]), at(CANDIDATE, &[Sync, Read])];
    with_election(scope(name, nodes, &scripts))
}

/// Five voters are the fewest that tolerate two crashes.
fn five_servers() -> Checked {
    checked(
        with_crashes(workload("five-servers", 5), 2).lossy(0, 0),
        "three clients of five voters write, watch, sync and read, while two servers crash and the leader changes",
        PROPERTIES,
    )
}

/// Three deviations combine faults that the complete searches have one at a time.
fn several_faults() -> Checked {
    checked(
        with_crashes(workload("several-faults", 3), 3).lossy(2, 1),
        "three clients of three voters write, watch, sync and read, under any mix of crashes, lost and repeated messages and an election",
        PROPERTIES,
    )
}
