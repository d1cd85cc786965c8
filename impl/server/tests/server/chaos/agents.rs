//! Agents whose links fail in part.

use quorate_server_fixtures::cluster::{Cluster, wait_for, wait_until};
use quorate_server_fixtures::network::{Cut, Network};
use quorate_server_fixtures::rest::Rest;
use serde_json::json;
use std::net::TcpListener;
use std::time::{Duration, Instant};

const SERVER_TIMEOUT: Duration = Duration::from_secs(5);

/// Three servers that have joined the catalog, and a client of each.
fn start() -> (Cluster, Network, Vec<Rest>) {
    let settings = format!("cluster_id = 'agents'\nserver_timeout_ms = {}", SERVER_TIMEOUT.as_millis());
    let mut cluster = Cluster::configure(3, 0, &format!("{settings}\n{}", super::recording::SETTING));
    let network = Network::interpose(&cluster);
    cluster.start_all();

    let mut clients: Vec<Rest> = cluster.servers.iter().map(|server| Rest::new(server.http_addr())).collect();
    for client in &mut clients {
        write(client);
    }
    (cluster, network, clients)
}

/// Returns once everything that the client's server has proposed is executed.
fn write(client: &mut Rest) {
    wait_until("a write", || client.call("PUT", "kv/other", "").status == 200);
}

/// Takes a lock with a session that ends with the client's server. Returns the session.
fn lock(client: &mut Rest) -> String {
    let session = wait_for("a session", || {
        client.call("PUT", "session/create", "{}").json()["ID"].as_str().map(str::to_owned)
    });
    wait_until("the lock", || client.call("PUT", &format!("kv/lock?acquire={session}"), "").json() == true);
    session
}

#[test]
fn a_server_that_only_sends_loses_its_instances_and_its_locks() {
    let (mut cluster, network, mut clients) = start();
    let leader = cluster.leader();
    let deaf = (leader + 1) % 3;
    let passing =
        |client: &mut Rest| client.get("health/service/web?passing&stale").as_array().unwrap().len();

    let service = TcpListener::bind("127.0.0.1:0").unwrap();
    let probed = json!({"TCP": service.local_addr().unwrap(), "Interval": "1h", "Status": "passing"});
    for (id, check) in [("probed", probed), ("reporting", json!({"TTL": "1h", "Status": "passing"}))] {
        clients[deaf].put("agent/service/register", json!({"Name": "web", "ID": id, "Check": check}));
    }
    lock(&mut clients[deaf]);
    wait_until("the instances to pass", || passing(&mut clients[leader]) == 2);

    network.cut(Cut::Reset, |_, to| to == deaf);
    wait_until("the instances to fail", || passing(&mut clients[leader]) == 0);
    assert_eq!(clients[leader].get("kv/lock?stale")[0].get("Session"), None);

    network.heal();
    wait_until("the probed instance to return", || passing(&mut clients[leader]) == 1);
    clients[deaf].put("agent/check/pass/service:reporting", "");
    wait_until("the reporting instance to return", || passing(&mut clients[leader]) == 2);
    super::recording::validate(&mut cluster.servers);
}

#[test]
fn a_deposed_leader_cannot_fail_a_server() {
    let (mut cluster, network, mut clients) = start();
    let leader = cluster.leader();
    let follower = (leader + 1) % 3;

    // The leader's timer for the follower elapses just after its own isolation, before it notices that.
    let isolation = Instant::now() + SERVER_TIMEOUT - Duration::from_millis(400);
    network.cut(Cut::Reset, |from, to| [from, to] == [leader, follower] || [to, from] == [leader, follower]);
    wait_until("the timer to be almost due", || Instant::now() >= isolation);
    network
        .cut(Cut::Reset, |from, to| (from == leader || to == leader) && from != follower && to != follower);

    let session = lock(&mut clients[follower]);
    network.heal();
    write(&mut clients[leader]);
    assert_eq!(clients[follower].get("kv/lock?consistent")[0]["Session"], session);
    super::recording::validate(&mut cluster.servers);
}
