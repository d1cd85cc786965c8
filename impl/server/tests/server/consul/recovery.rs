//! Requests after a restore, and after a restart with members missing.

use super::dns::{dig, has_dig};
use super::{REGISTER, block, column, start};
use quorate_server_fixtures::client::{Client, set};
use quorate_server_fixtures::cluster::{Cluster, wait_until};
use quorate_server_fixtures::operator::{quorated, seed};
use quorate_server_fixtures::rest::Rest;
use serde_json::json;

#[test]
fn a_blocking_query_with_an_index_that_a_restore_has_undone_returns_at_once() {
    let (old, mut client) = start(1, "");
    client.put("kv/k", 1);
    quorated(old[0].dir(), &format!("snapshot save backup --addr {}", old[0].http_addr())).unwrap();
    client.put("kv/k", 2);
    let undone = client.call("GET", "kv/k", "").index();

    let mut new = Cluster::configure(1, 0, "");
    seed(&new.servers, &format!("snapshot restore {}", old[0].dir().join("backup").display()));
    new.start_all();
    let mut client = Rest::new(new[0].http_addr());

    // The wait is longer than the client's patience.
    let restored = client.call("GET", &format!("kv/k?raw&wait=10m&index={undone}"), "");
    assert_eq!(restored.body, "1");
    assert!(restored.index() > undone, "{restored:?}");

    let unchanged = client.call("GET", &format!("kv/k?raw&wait=1ms&index={}", restored.index()), "");
    assert_eq!(unchanged.index(), restored.index());

    wait_until("no request to wait", || new[0].metric("quorate_catalog_requests") == Some(0));
    let mut waiting = block(&new[0], "kv/k?raw", restored.index());
    client.put("kv/k", 3);
    assert_eq!(waiting.receive().unwrap().body, "3");
}

#[test]
fn the_first_use_of_the_api_needs_only_a_quorum() {
    let mut cluster = Cluster::start(3);
    Client::connect(cluster[0].zk_addr()).ok(set("/", b"only ZooKeeper's clients so far"));
    for server in &mut cluster.servers {
        server.stop();
    }

    for server in &mut cluster.servers[..2] {
        server.start();
    }
    cluster[0].wait_until_ready();
    assert_eq!(Rest::new(cluster[0].http_addr()).put("kv/first", 1), true);

    cluster.start_all();
    assert_eq!(Rest::new(cluster[2].http_addr()).get("kv/first?raw"), 1);
}

#[test]
fn a_restarted_server_without_a_quorum_answers_with_what_it_had_or_fails() {
    let (mut cluster, mut client) = start(2, "");
    wait_until("the catalog", || client.call("PUT", "kv/old", "1").status == 200);
    // A clean stop records what is chosen. A kill just after a write does not.
    cluster[0].stop();
    cluster.start_all();
    client.put(REGISTER, json!({"Name": "web"}));
    for server in &mut cluster.servers {
        server.kill();
    }

    cluster[0].start();
    assert_eq!(client.get("kv/old?stale&raw"), 1);

    let response = client.call("GET", "catalog/service/web?stale", "");
    match response.status {
        200 => assert_eq!(column(&response.json(), "/ServiceName"), ["web"]),
        status => assert!(status == 500 && response.body.contains("No cluster leader"), "{response:?}"),
    }

    if has_dig() {
        let answer = dig(&cluster[0], "+time=30 web.service.consul").concat();
        assert!(answer.contains("IN A 127.0.0.1") || answer.contains("SERVFAIL"), "{answer}");
    }

    cluster.start_all();
    assert_eq!(column(&client.get("catalog/service/web?stale"), "/ServiceName"), ["web"]);
}
