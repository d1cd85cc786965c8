//! Clients that print an index with an exponent, as Lua does from 15 digits on.

use crate::hosts::start_agent;
use quorate_server_fixtures::cluster::{Cluster, wait_for, wait_until};
use quorate_server_fixtures::operator::{quorated, seed};
use quorate_server_fixtures::rest::Rest;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const SHORTEST_WAIT: Duration = Duration::from_millis(900);

/// A restored server, whose indexes have 16 digits, and a client of it.
fn restored() -> (Cluster, Rest) {
    let mut cluster = Cluster::start(1);
    Rest::new(cluster[0].http_addr()).put("kv/k", "backed up");
    quorated(cluster[0].dir(), &format!("snapshot save backup --addr {}", cluster[0].http_addr())).unwrap();
    cluster[0].wipe();
    seed(&cluster.servers, "snapshot restore backup");
    cluster.start_all();

    let client = Rest::new(cluster[0].http_addr());
    (cluster, client)
}

/// The index with 14 digits, as in `1.7988118464032e+15`.
fn as_in_lua(index: u64) -> String {
    assert!(index >= 10_u64.pow(15), "{index}");
    format!("{:.13e}", index as f64).replace('e', "e+")
}

#[test]
fn a_client_sees_every_change_at_a_server_and_at_an_agent() {
    let (cluster, mut writer) = restored();
    let (_agent, through_agent) = start_agent(&cluster, 1, "");

    // Some clients escape the plus sign, and some do not.
    for (mut client, plus, name) in
        [(Rest::new(cluster[0].http_addr()), "%2B", "a"), (through_agent, "+", "b")]
    {
        let mut index = client.call("GET", "catalog/services", "").index();

        // Each change comes before the query, and nearly always falls within the rounding.
        for service in [format!("{name}1"), format!("{name}2")] {
            writer.put("agent/service/register", json!({"Name": service}));
            let path = format!("catalog/services?wait=10m&index={}", as_in_lua(index).replace('+', plus));
            let response = client.call("GET", &path, "");
            assert!(response.json().get(&service).is_some(), "{response:?}");
            assert!(response.index() > index);
            index = response.index();
        }
    }
}

#[test]
fn a_query_waits_unless_its_result_is_above_the_range() {
    let (_cluster, mut client) = restored();

    // Rounding to tens makes this index smaller, so the middle of the range would let the client spin.
    let index = wait_for("an index that ends in 1 to 4", || {
        client.put("kv/k", fastrand::u64(..));
        Some(client.call("GET", "kv/k", "").index()).filter(|index| (1..5).contains(&(index % 10)))
    });
    let mut duration_of = |rounded: &str| {
        let began = Instant::now();
        assert_eq!(client.call("GET", &format!("kv/k?wait=10m&index={rounded}"), "").index(), index);
        began.elapsed()
    };

    for rounded in [format!("{}e1", index / 10), as_in_lua(index)] {
        assert!(duration_of(&rounded) >= SHORTEST_WAIT, "{rounded}");
    }
    wait_until("an answer without a wait", || duration_of(&as_in_lua(index - 101)) < SHORTEST_WAIT);
}

#[test]
fn a_rounded_index_decides_no_write() {
    let (_cluster, mut client) = restored();
    client.put("kv/k", "first");
    let index = client.call("GET", "kv/k", "").index();

    // Even this one has all its digits only by chance.
    let exact = format!("{:e}", index as f64);
    for rounded in [as_in_lua(index), exact] {
        let number: Value = serde_json::from_str(&rounded).unwrap();
        let key =
            |verb| json!([{"KV": {"Verb": verb, "Key": "k", "Value": "", "Index": number}}]).to_string();
        let node = |verb| {
            json!([{"Node": {"Verb": verb, "Node": {"Node": "n", "Address": "a", "ModifyIndex": number}}}])
                .to_string()
        };

        let cas = format!("kv/k?cas={rounded}");
        for (method, path, body) in [
            ("PUT", cas.as_str(), String::new()),
            ("DELETE", &cas, String::new()),
            ("PUT", "txn", key("cas")),
            ("PUT", "txn", key("delete-cas")),
            ("PUT", "txn", key("check-index")),
            ("PUT", "txn", node("cas")),
        ] {
            let response = client.call(method, path, &body);
            assert!(response.status == 400 && response.body.contains("rounded"), "{body}: {response:?}");
        }

        // A client may send a record back as it has read it.
        client.put("txn", node("set"));
    }
    assert_eq!(client.get("kv/k?raw"), "first");
    assert_eq!(client.put(&format!("kv/k?cas={index}"), "second"), true);
}
