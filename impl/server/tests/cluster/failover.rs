//! Three servers lose their leader while they serve each protocol.

use quorate_server_fixtures::client::{Client, PERSISTENT, children, create, get, set};
use quorate_server_fixtures::cluster::{Cluster, wait_until};
use quorate_server_fixtures::proxy::Process;
use quorate_server_fixtures::rest::Rest;
use quorate_server_fixtures::wire::named;
use quorate_wire::zookeeper::Operation;
use serde_json::json;
use std::net::SocketAddr;

const EPHEMERAL_SEQUENTIAL: i32 = 3;

#[test]
fn paxos_keeps_acknowledged_writes_across_a_killed_leader_and_a_restart_of_all() {
    let mut cluster = Cluster::start(3);
    let old_leader = cluster.leader();
    Client::connect(cluster[old_leader].zk_addr()).ok(create("/value", b"first", PERSISTENT));

    cluster[old_leader].kill();
    let mut client = Client::connect(cluster[cluster.leader()].zk_addr());
    assert_eq!(client.ok(get("/value")).data().unwrap(), b"first");
    client.ok(set("/value", b"second"));

    for server in &mut cluster.servers {
        server.kill();
    }
    cluster.start_all();
    for server in &cluster.servers {
        assert_eq!(Client::connect(server.zk_addr()).ok(get("/value")).data().unwrap(), b"second");
    }
}

#[test]
fn lock_stays_with_its_holder_across_a_killed_leader_and_then_passes_to_the_waiter() {
    const HOLDERS_NODE: &str = "/lock/0000000000";
    let mut cluster = Cluster::start(3);
    let old_leader = cluster.leader();
    let mut holder = Client::connect(cluster[old_leader].zk_addr());
    holder.ok(create("/lock", b"", PERSISTENT));
    let first_token = holder.ok(create("/lock/", b"", EPHEMERAL_SEQUENTIAL)).stat().czxid;

    cluster[old_leader].kill();
    let mut waiter = Client::connect(cluster[cluster.leader()].zk_addr());
    let second_token = waiter.ok(create("/lock/", b"", EPHEMERAL_SEQUENTIAL)).stat().czxid;
    assert!(first_token < second_token, "the fencing tokens are {first_token} and {second_token}");
    let held = waiter.ok(Operation::Exists { path: HOLDERS_NODE, watch: true });
    assert_eq!(held.stat().ephemeral_owner, holder.session.session);

    cluster.start_all();
    Client::connect_with(cluster[old_leader].zk_addr(), &holder.resumption()).ok(Operation::CloseSession);
    assert_eq!(waiter.receive_any().unwrap().event().unwrap().path, HOLDERS_NODE);
    assert_eq!(waiter.ok(children("/lock")).names(), ["0000000001"]);
}

/// Starts a backend that answers with `id`, and registers it as an instance of `web`.
fn register(registry: &mut Rest, id: &'static str) {
    let backend: SocketAddr = named(id).parse().unwrap();
    let instance = json!({"Name": "web", "ID": id, "Address": backend.ip(), "Port": backend.port()});
    registry.put("agent/service/register", instance);
}

#[test]
fn balance_follows_the_registered_instances_across_a_killed_leader() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let addresses = [leader, (leader + 1) % 3].map(|index| cluster[index].http_addr());
    let mut registry = Rest::new(addresses[1]);
    register(&mut registry, "a");
    register(&mut registry, "b");

    let route = "[[route]]\nservice = 'web'\npolicy = 'round-robin'";
    let proxy =
        Process::proxy(&format!("threads = 1\n[registry]\naddresses = {}\n{route}", json!(addresses)));
    let four_answers = || {
        let mut answers = [(); 4].map(|()| proxy.get());
        answers.sort();
        answers
    };
    wait_until("both instances to serve", || four_answers() == ["a", "a", "b", "b"]);

    cluster[leader].kill();
    assert_eq!(four_answers(), ["a", "a", "b", "b"]);

    cluster.leader();
    register(&mut registry, "c");
    registry.put("agent/service/deregister/a", "");
    wait_until("the new instance to replace the old one", || four_answers() == ["b", "b", "c", "c"]);
}
