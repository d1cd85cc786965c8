//! What outlives a server, and what ends with a host.

use super::{REGISTER, SHORT_TIMEOUT, current_server, holder, lock, passing, reporting, start_agent};
use crate::consul::dns::{dig, has_dig};
use crate::consul::ui::state;
use quorate_server_fixtures::cluster::{Cluster, wait_for, wait_until};
use quorate_server_fixtures::operator::{member, quorated, seed};
use quorate_server_fixtures::proxy::wait_past;
use quorate_server_fixtures::rest::{self, Rest};
use serde_json::json;

#[test]
fn instances_and_sessions_outlive_the_death_and_the_removal_of_their_server() {
    let mut cluster = Cluster::start(3);
    let (agent, mut client) = start_agent(&cluster, 1, "--advertise-addr 127.0.0.7");
    client.put(REGISTER, reporting("web", "1h"));
    let session = lock(&mut client, json!({"TTL": "15s"}));

    let used = current_server(&cluster, &mut client);
    Rest::new(cluster[used].http_addr()).put(REGISTER, json!({"Name": "direct"}));
    cluster[used].kill();
    // A host has the same timeout as a server.
    wait_until("the server to be reported as failed", || {
        assert_ne!(client.call("PUT", &format!("session/renew/{session}"), "").status, 404);
        assert_eq!(passing(&mut client, "web"), 1);
        wait_past(500);
        passing(&mut client, "consul") == 2
    });

    let removal = format!("remove {}", cluster[used].id);
    let output = wait_for("the removal", || member(&cluster[(used + 1) % 3], &removal).ok());
    let named: Vec<&str> = output.lines().filter(|line| line.starts_with("deregistered")).collect();
    assert_eq!(named, [format!(r#"deregistered the instance "direct" of "direct" on server-{}"#, used + 1)]);

    assert_eq!(passing(&mut client, "web"), 1);
    assert_eq!(holder(&mut client, "lock"), session);
    if has_dig() {
        assert_eq!(dig(&agent, "+short web.service.consul"), ["127.0.0.7"]);
    }
}

#[test]
fn a_blocking_query_leaves_a_server_that_hangs() {
    let cluster = Cluster::start(3);
    let (_agent, mut client) = start_agent(&cluster, 1, "");
    client.put("kv/k", 1);
    let index = client.call("GET", "kv/k", "").index();
    let used = current_server(&cluster, &mut client);

    cluster[used].signal("STOP");
    client.send(&rest::request("GET", &format!("kv/k?raw&wait=10m&index={index}"), "", "")).unwrap();
    let mut other = Rest::new(cluster[(used + 1) % 3].http_addr());
    wait_until("a write", || other.call("PUT", "kv/k", "2").status == 200);
    assert_eq!(client.receive().unwrap().body, "2");
}

#[test]
fn three_hosts_with_one_id_have_three_instances() {
    let cluster = Cluster::start(1);
    let mut hosts = [1, 2, 3].map(|id| start_agent(&cluster, id, ""));
    for (_, client) in &mut hosts {
        client.put(REGISTER, json!({"Name": "orders", "ID": "orders-8080"}));
    }

    let (_, client) = &mut hosts[1];
    wait_until("three instances", || passing(client, "orders") == 3);
    assert_eq!(client.get("catalog/service/orders?near=_agent")[0]["Node"], "host-2");
    assert_eq!(client.get("agent/members")[1]["Tags"]["role"], "node");
    assert_eq!(client.call("PUT", "agent/check/pass/unknown", "").status, 404);

    client.put("agent/service/deregister/orders-8080", "");
    wait_until("two instances", || passing(client, "orders") == 2);
}

#[test]
fn a_dead_host_loses_its_lock_and_its_instance_needs_a_new_result() {
    let cluster = Cluster::start(1);
    let mut server = Rest::new(cluster[0].http_addr());
    let (mut agent, mut client) = start_agent(&cluster, 1, SHORT_TIMEOUT);
    client.put(REGISTER, reporting("web", "1h"));
    lock(&mut client, json!({}));

    agent.kill();
    wait_until("the lock to be free", || holder(&mut server, "lock").is_null());
    assert_eq!(passing(&mut server, "web"), 0);

    agent.start();
    agent.wait_until_ready();
    assert_eq!(passing(&mut server, "web"), 0);
    client.put("agent/check/pass/service:web", "");
    wait_until("the instance to return", || passing(&mut server, "web") == 1);

    agent.signal("STOP");
    wait_until("the paused host to fail", || passing(&mut server, "web") == 0);
    agent.signal("CONT");
    wait_until("the host to return", || server.get("health/node/host-1")[0]["Status"] == "passing");
    assert_eq!(passing(&mut server, "web"), 0);
}

#[test]
fn a_ttl_check_is_critical_when_its_server_returns() {
    let mut cluster = Cluster::start_with(3, "server_timeout_ms = 3000");
    let (_agent, mut client) = start_agent(&cluster, 1, "");
    let used = current_server(&cluster, &mut client);
    Rest::new(cluster[used].http_addr()).put(REGISTER, reporting("web", "1h"));
    client.put(REGISTER, reporting("web", "2s"));

    cluster[used].kill();
    wait_until("both instances to fail", || {
        passing(&mut client, "consul") == 2 && passing(&mut client, "web") == 0
    });
    cluster.start_all();
    wait_until("the server to return", || passing(&mut client, "consul") == 3);
    assert_eq!(client.get("health/service/web").as_array().unwrap().len(), 2);
    assert_eq!(passing(&mut client, "web"), 0);
}

#[test]
fn heartbeats_and_equal_reports_write_nothing() {
    let cluster = Cluster::start(1);
    let (agent, client) = start_agent(&cluster, 1, "");
    let mut clients = [client, Rest::new(cluster[0].http_addr())];
    for client in &mut clients {
        client.put(REGISTER, reporting("web", "1h"));
    }
    agent.wait_until_ready();

    // The index of a new key is the length of the log.
    let mark = |client: &mut Rest, key| {
        client.put(key, "");
        client.call("GET", key, "").index()
    };
    let before = mark(&mut clients[1], "kv/before");
    for _ in 0..200 {
        for client in &mut clients {
            client.put("agent/check/pass/service:web", "");
        }
    }
    wait_past(2_000);
    assert_eq!(mark(&mut clients[1], "kv/after"), before + 1);
}

#[test]
fn registrations_return_after_a_restart_a_deregistration_and_a_restore() {
    let mut cluster = Cluster::start(1);
    let (mut agent, mut client) = start_agent(&cluster, 1, "--host-timeout-ms 20000");
    client.put(REGISTER, reporting("old", "1h"));
    let session = lock(&mut client, json!({}));
    quorated(cluster[0].dir(), &format!("snapshot save backup --addr {}", cluster[0].http_addr())).unwrap();

    agent.kill();
    agent.start();
    agent.wait_until_ready();
    assert_eq!(passing(&mut client, "old"), 1);
    assert_eq!(holder(&mut client, "lock"), session);

    client.put("catalog/deregister", json!({"Node": "host-1"}));
    wait_until("the instance to return", || passing(&mut client, "old") == 1);

    cluster[0].wipe();
    client.put("agent/service/deregister/old", "");
    client.put(REGISTER, reporting("new", "1h"));
    assert!(client.call("GET", "kv/lock", "").body.starts_with("No server answers"));

    seed(&cluster.servers, "snapshot restore backup");
    cluster.start_all();
    assert_eq!(passing(&mut client, "old"), 0);
    wait_until("the new instance", || passing(&mut client, "new") == 1);
    assert_eq!(client.get("catalog/service/old"), json!([]));
}

#[test]
fn the_console_shows_a_host_whose_agent_dies_as_failing() {
    let cluster = Cluster::start(1);
    let (mut agent, _) = start_agent(&cluster, 1, SHORT_TIMEOUT);
    let hosts = || state(&cluster[0], "view=overview")["hosts"].take();
    wait_until("the host to join", || hosts()["total"] == 2 && hosts()["failing"] == 0);

    agent.kill();
    wait_until("the page to show the dead agent", || hosts()["failing"] == 1);
    assert_eq!(hosts()["rows"][0]["status"], "critical");
}
