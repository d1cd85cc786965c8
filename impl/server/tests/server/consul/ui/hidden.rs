//! Two states that differ only in hidden data give identical answers.

use super::scene::{self, EPHEMERAL_SEQUENTIAL};
use super::state;
use crate::consul::session;
use quorate_server_fixtures::client::{Client, PERSISTENT, acl, create};
use quorate_server_fixtures::cluster::{Cluster, Server};
use quorate_server_fixtures::rest::Rest;
use quorate_wire::zookeeper::Operation;
use serde_json::{Value, json};

const ROOT: &str = "root-0123456789abcdef";
const TEAM: &str = "team-0123456789abcdef";

const QUERIES: [&str; 24] = [
    "",
    "view=overview",
    "view=members",
    "view=hosts",
    "view=host&path=host",
    "view=host&path=hidden",
    "view=services",
    "view=service&path=web",
    "view=service&path=hidden",
    "view=locks",
    "view=locks&search=vault",
    "view=sessions",
    "view=keys",
    "view=keys&path=web/",
    "view=keys&path=web/hidden/",
    "view=keys&path=web/hidden/1",
    "view=keys&search=1",
    "view=znodes&path=/",
    "view=znodes&path=/vault",
    "view=znodes&path=/vault/inner",
    "view=znodes&path=/vault/inner/missing",
    "view=znodes&path=/vault/n1",
    "view=znodes&search=n1",
    "view=znodes&search=missing",
];

fn answers(server: &Server) -> [Value; 24] {
    QUERIES.map(|query| {
        let mut answer = state(server, &format!("{query}&token={TEAM}"));
        remove_clocks(&mut answer);
        answer
    })
}

/// A server's position in the log, and the age of a lock, advance whatever is written.
fn remove_clocks(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|name, _| !["zxid", "age_ms"].contains(&name.as_str()));
            for field in fields.values_mut() {
                remove_clocks(field);
            }
        }
        Value::Array(items) => {
            for item in items {
                remove_clocks(item);
            }
        }
        _ => {}
    }
}

fn restrict(client: &mut Client, path: &str) {
    client.ok(Operation::SetAcl { path, acl: acl(31, "ip", "127.0.0.1"), version: -1 });
}

/// Adds more of both keys and nodes than one scan examines.
fn add_hidden_data(consul: &mut Rest, zookeeper: &mut Client) {
    scene::register(consul, "hidden", "hidden", "critical");
    let service = json!({"Service": "web", "ID": "web"});
    let check = json!({"CheckID": "disk", "Name": "Disk", "Status": "critical"});
    let host = json!({"Node": "hidden", "Address": "192.0.2.2", "Service": service, "Check": check});
    consul.put("catalog/register", host);

    let id = session(consul, json!({"Name": "hidden"}));
    consul.put(&format!("kv/hidden?acquire={id}"), "");
    scene::add_bulk(consul, "web/hidden/");

    zookeeper.ok(create("/vault/inner", b"", PERSISTENT));
    zookeeper.ok(create("/vault/inner/lock-", b"", EPHEMERAL_SEQUENTIAL));
    restrict(zookeeper, "/vault/inner");

    for _ in 0..42 {
        for _ in 0..500 {
            zookeeper.send(create("/vault/lock-", b"", EPHEMERAL_SEQUENTIAL));
        }
        zookeeper.flush().unwrap();
        for _ in 0..500 {
            assert_eq!(zookeeper.receive().unwrap().error(), 0);
        }
    }
}

#[test]
fn hidden_data_changes_no_answer() {
    let rules = "operator = 'read'\nkey_prefix = { 'web/' = 'read', 'web/hidden/' = 'deny' }\n\
                 service = { web = 'read' }\nnode = { host = 'read' }";
    let mut cluster = Cluster::configure(1, 0, "acl_file = 'acl.toml'\nhttp_token_file = 'root'");
    cluster[0].write("acl.toml", format!("[tokens.team]\nsecret = '{TEAM}'\n{rules}"));
    cluster[0].write("root", ROOT);
    cluster.start_all();

    let server = &cluster[0];
    let mut consul = Rest::new(server.http_addr());
    consul.headers = format!("X-Consul-Token: {ROOT}\r\n");
    scene::register(&mut consul, "web", "web", "passing");
    consul.put("kv/web/visible-1", "");

    let [mut zookeeper, _waiter] = scene::add_lock(server);
    zookeeper.ok(create("/vault", b"", PERSISTENT));
    restrict(&mut zookeeper, "/vault");

    let before = answers(server);
    add_hidden_data(&mut consul, &mut zookeeper);

    for ((query, before), after) in QUERIES.iter().zip(&before).zip(answers(server)) {
        assert_eq!(*before, after, "{query}");
    }

    let locks = &before[0]["locks"];
    assert_eq!(locks["total"], 1);
    assert_eq!(locks["visibility"], "partial");
    assert_eq!(locks["restricted"]["rows"], json!(["/vault"]));
}
