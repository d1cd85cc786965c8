//! The data that the tests put on the page.

use quorate_server_fixtures::client::{Client, PERSISTENT, create};
use quorate_server_fixtures::cluster::{Cluster, Server};
use quorate_server_fixtures::rest::Rest;
use serde_json::{Value, json};

pub(super) const EPHEMERAL_SEQUENTIAL: i32 = 3;
pub(super) const OUTPUT: &str = "dial tcp 192.0.2.1:8080: connection refused";

/// Three voters, of which the last has lost its data directory.
pub(super) fn cluster_with_a_lost_vote() -> Cluster {
    let mut cluster = Cluster::start_with(3, "no_auto_replace = true");
    Rest::new(cluster[0].http_addr()).put("kv/first", "");

    cluster[2].wipe();
    cluster[2].start();
    cluster[2].wait_until_unready_with("does not vote");
    cluster
}

pub(super) fn register(client: &mut Rest, name: &str, id: &str, status: &str) {
    let output = if status == "passing" { "200 OK" } else { OUTPUT };
    let instance = json!({
        "Node": "host",
        "Address": "192.0.2.1",
        "Service": {"Service": name, "ID": id, "Port": 8080, "Meta": {"version": "1.4"}},
        "Check": {"CheckID": id, "ServiceID": id, "Name": "HTTP", "Status": status, "Output": output},
    });
    client.put("catalog/register", instance);
}

/// Adds the host `db-1`, which has a critical check and no services.
pub(super) fn add_failing_host(client: &mut Rest) {
    let host = json!({
        "Node": "db-1",
        "Address": "192.0.2.7",
        "NodeMeta": {"rack": "r12"},
        "Check": {"CheckID": "disk", "Name": "Disk", "Status": "critical", "Output": "98 % full"},
    });
    client.put("catalog/register", host);
}

/// With `consul`, there are 204 services. `webhooks` is down, and the last by name. `api` is degraded.
pub(super) fn add_services(client: &mut Rest) {
    for number in 0..201 {
        let name = format!("service-{number:03}");
        register(client, &name, &name, "passing");
    }

    register(client, "api", "api-1", "passing");
    register(client, "api", "api-2", "critical");
    register(client, "webhooks", "webhooks-1", "critical");
}

/// Adds 5,000 keys in 50 folders below `config/`, and returns them in order.
pub(super) fn add_keys(client: &mut Rest) -> Vec<String> {
    let key = |number| format!("config/app-{:02}/key-{:02}", number / 100, number % 100);
    let keys: Vec<String> = (0..5000).map(key).collect();
    put_keys(client, &keys);
    keys
}

/// More keys than one scan examines.
pub(super) fn add_bulk(client: &mut Rest, prefix: &str) {
    put_keys(client, &Vec::from_iter((0..21_000).map(|number| format!("{prefix}{number}"))));
}

fn put_keys(client: &mut Rest, keys: &[String]) {
    for batch in keys.chunks(64) {
        let set = |key| json!({"KV": {"Verb": "set", "Key": key, "Value": "dmFsdWU="}});
        client.put("txn", batch.iter().map(set).collect::<Value>());
    }
}

/// Queues `billing-0` and then `billing-1` at `/locks/billing`, with the nodes that kazoo's `Lock` creates.
pub(super) fn add_lock(server: &Server) -> [Client; 2] {
    let mut holder = Client::connect(server.zk_addr());
    let mut waiter = Client::connect(server.zk_addr());
    holder.ok(create("/locks", b"", PERSISTENT));
    holder.ok(create("/locks/billing", b"", PERSISTENT));

    let node = |digit: &str| format!("/locks/billing/{}__lock__", digit.repeat(32));
    holder.ok(create(&node("f"), b"billing-0", EPHEMERAL_SEQUENTIAL));
    waiter.ok(create(&node("a"), b"billing-1", EPHEMERAL_SEQUENTIAL));
    [holder, waiter]
}
