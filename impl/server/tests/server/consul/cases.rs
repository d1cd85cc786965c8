//! Single behaviours of the API, which need no Consul.

use super::{REGISTER, block, column, session, start};
use quorate_server_fixtures::cluster::wait_until;
use quorate_server_fixtures::rest::Rest;
use serde_json::json;
use std::time::Instant;

#[test]
fn ids_are_unique_for_each_node_and_names_ignore_case() {
    let (cluster, mut client) = start(3, "");
    client.put(REGISTER, json!({"Name": "db"}));
    Rest::new(cluster[1].http_addr()).put(REGISTER, json!({"name": "db"}));
    assert_eq!(column(&client.get("catalog/service/db"), "/Node"), ["server-1", "server-2"]);

    client.put(REGISTER, json!({"ID": "x1", "Name": "old", "Check": {"TTL": "1h"}}));
    client.put(REGISTER, json!({"ID": "x1", "Name": "Billing", "Tags": ["Zeta", "alpha", "Zeta"]}));
    assert_eq!(client.get("catalog/services"), json!({"Billing": ["Zeta", "alpha"], "consul": [], "db": []}));
    let found = client.get("health/service/billing?tag=ZETA");
    assert_eq!(found[0]["Service"]["Tags"], json!(["Zeta", "alpha", "Zeta"]));
    assert_eq!(found[0]["Checks"][1]["ServiceTags"], found[0]["Service"]["Tags"]);
    assert_eq!(
        column(&found[0]["Checks"], "/ServiceName"),
        ["", "Billing"],
        "the check stays, and follows its instance"
    );

    for (filter, count) in [
        ("Node.Node==%22server-2%22", 1),
        ("Checks.Status==passing", 2),
        ("Service.ID+matches+%22%5E.%7B1,63%7D$%22", 2),
    ] {
        assert_eq!(
            column(&client.get(&format!("health/service/db?filter={filter}")), "/Node/Node").len(),
            count,
            "{filter}"
        );
    }
    assert_eq!(column(&client.get("catalog/service/db?near=server-2"), "/Node"), ["server-2", "server-1"]);
    let leader = cluster[cluster.leader()].peer_addr().to_string();
    assert!(
        client.get("status/leader") == leader && column(&client.get("status/peers"), "").contains(&&*leader)
    );
}

#[test]
fn keys_keep_flags_and_count_acquisitions() {
    let (_cluster, mut client) = start(1, "");
    let (key, id) = (format!("kv/a/{}", "k".repeat(600)), session(&mut client, json!({})));
    for verb in ["acquire", "release", "acquire"] {
        assert_eq!(client.put(&format!("{key}?{verb}={id}&flags={}", u64::MAX), "v"), true);
    }
    let entry = &client.get(&key)[0];
    assert!(entry["LockIndex"] == 2 && entry["Flags"] == u64::MAX && entry["Session"] == id, "{entry}");
    for (method, path) in
        [("DELETE", "kv/a?recurse"), ("DELETE", &key), ("PUT", &format!("session/destroy/{id}"))]
    {
        assert_eq!([client.ok(method, path, ""), client.ok(method, path, "")], [true, true]);
    }
    assert_eq!(client.get("kv/?keys"), json!([]));
}

#[test]
fn a_blocking_query_wakes_only_for_a_change_of_its_own_result() {
    let (cluster, mut client) = start(1, "");
    let (server, path) = (&cluster[0], "health/service/web?tag=a");
    let index = client.call("GET", path, "").index();
    let waiting = [index, u64::MAX].map(|index| block(server, path, index));
    client.put("kv/other", "");
    client.put(REGISTER, json!({"Name": "web", "ID": "untagged"}));
    client.put(REGISTER, json!({"Name": "web", "Tags": ["a"]}));
    let current = client.call("GET", path, "");
    client.put(REGISTER, json!({"Name": "web", "Tags": ["a"]}));
    let expired = [current.index(), u64::MAX]
        .map(|index| client.call("GET", &format!("{path}&wait=10ms&index={index}"), ""));
    for response in waiting.map(|mut it| it.receive().unwrap()).iter().chain(&expired) {
        assert_eq!((response.index(), &response.body), (current.index(), &current.body));
    }

    let hash = client.get("agent/service/web")["ContentHash"].as_str().unwrap().to_owned();
    let mut by_hash = block(server, &format!("agent/service/web?hash={hash}"), 0);
    client.put(REGISTER, json!({"Name": "web", "Port": 81}));
    assert_eq!(by_hash.receive().unwrap().json()["Port"], 81);
    drop(block(server, "kv/missing?", 1));
    wait_until("the abandoned query to be forgotten", || {
        server.metric("quorate_catalog_requests") == Some(0)
    });
}

#[test]
fn reads_see_acknowledged_writes_and_write_no_entry() {
    let (cluster, mut client) = start(3, "server_timeout_ms = 600000");
    let mut readers: Vec<Rest> = cluster.servers.iter().map(|server| Rest::new(server.http_addr())).collect();
    for value in 0..20 {
        client.put("kv/k", value);
        readers.iter_mut().rev().for_each(|reader| assert_eq!(reader.get("kv/k?raw"), value));
    }
    let before = cluster[0].metric("quorate_zxid").unwrap();
    for mode in ["", "consistent", "stale"].repeat(10) {
        for reader in &mut readers {
            reader.get(&format!("kv/k?{mode}"));
            reader.put(&format!("txn?{mode}"), json!([{"KV": {"Verb": "get", "Key": "k"}}]));
        }
    }
    assert!(cluster[0].metric("quorate_zxid").unwrap() < before + 5, "only an election may write");
}

#[test]
fn without_a_quorum_only_stale_reads_are_served() {
    let (mut cluster, mut client) = start(3, "");
    client.put("kv/k", 1);
    let blocked = block(&cluster[0], "kv/k?", u64::MAX);
    (1..3).for_each(|at| cluster[at].kill());
    wait_until("the loss to be noticed", || client.get("status/leader") == "");
    let stale = client.call("GET", "kv/k?raw&stale", "");
    assert_eq!((&*stale.body, stale.header("X-Consul-Knownleader")), ("1", Some("false")));
    let ahead = block(&cluster[0], "kv/k?stale&wait=1ms", 1000);
    for response in [client.call("PUT", "kv/k", "2")]
        .into_iter()
        .chain([blocked, ahead].map(|mut it| it.receive().unwrap()))
    {
        assert!(
            response.status == 500 && response.body.starts_with("No cluster leader: no quorum"),
            "{response:?}"
        );
    }
    cluster.start_all();
    assert_eq!(client.get("kv/k?raw&consistent"), 1);
}

#[test]
fn a_session_ends_with_its_ttl_its_check_or_its_server() {
    let (mut cluster, mut client) = start(3, "min_session_ttl_ms = 100\nserver_timeout_ms = 3000");
    client.put("agent/check/register", json!({"Name": "c", "TTL": "1h", "Status": "passing"}));
    let checked = session(&mut client, json!({"NodeChecks": ["c"], "Behavior": "delete", "LockDelay": "1s"}));
    let lasting = session(&mut client, json!({"Checks": []}));
    assert_eq!(client.put(&format!("kv/lock?acquire={checked}"), ""), true);
    let start = Instant::now();
    let brief = session(&mut client, json!({"TTL": "1s", "Checks": []}));
    client.put("agent/check/fail/c", "");
    assert_eq!(client.call("GET", "kv/lock", "").status, 404);
    wait_until("the lock-delay to end", || client.put(&format!("kv/lock?acquire={lasting}"), "") == true);
    assert!(start.elapsed().as_millis() >= 1000);
    wait_until("the TTL to end", || client.get(&format!("session/info/{brief}")) == json!([]));
    assert!(start.elapsed().as_millis() >= 1750);

    session(&mut Rest::new(cluster[2].http_addr()), json!({}));
    cluster[2].kill();
    wait_until("the session of the dead server to end", || {
        column(&client.get("session/list"), "/ID") == [&lasting]
    });
    assert_eq!(client.get("agent/members")[2]["Status"], 4);
    cluster.start_all();
    wait_until("the server to be alive", || client.get("agent/members")[2]["Status"] == 1);
}
