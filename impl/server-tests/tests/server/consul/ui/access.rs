//! The page shows only what the token and ZooKeeper's access lists allow.

use super::scene::{self, EPHEMERAL_SEQUENTIAL};
use super::{browse, state};
use crate::consul::{session, start};
use quorate_server_fixtures::client::{Client, PERSISTENT, acl, create};
use quorate_server_fixtures::cluster::Cluster;
use quorate_server_fixtures::rest::Rest;
use quorate_wire::zookeeper::Operation;
use serde_json::json;

const ROOT: &str = "root-0123456789abcdef";
const WEB: &str = "web-0123456789abcdef";

#[test]
fn access_lists_hide_data_children_and_locks() {
    let (cluster, _) = start(1, "");
    let server = &cluster[0];
    let mut client = Client::connect(server.zk_addr());
    client.ok(create("/vault", b"hidden", PERSISTENT));
    client.ok(create("/vault/hidden", b"", PERSISTENT));
    client.ok(create("/vault/hidden/lock-", b"", EPHEMERAL_SEQUENTIAL));
    client.ok(create("/open", b"", PERSISTENT));
    client.ok(create("/open/lock-", b"hidden", EPHEMERAL_SEQUENTIAL));

    let queries = [
        "",
        "view=overview",
        "view=locks",
        "view=znodes&path=/",
        "view=znodes&path=/vault",
        "view=znodes&path=/open",
        "view=znodes&search=l",
        "view=znodes&search=hid&from=/vault/a",
    ];
    let reveals = |query| state(server, query).to_string().contains("hidden");
    assert_eq!(queries.map(reveals), queries.map(|_| true));

    for path in ["/vault", "/open/lock-0000000000"] {
        client.ok(Operation::SetAcl { path, acl: acl(31, "ip", "127.0.0.1"), version: -1 });
    }

    assert_eq!(queries.map(reveals), queries.map(|_| false));
    assert!(!reveals("view=znodes&path=/&from=/vault/a"));
    assert_eq!(state(server, "view=locks&search=hidden")["locks"]["total"], 0);
    assert_eq!(browse(server, "view=znodes&path=/"), ["/open", "/vault", "/zookeeper"]);
}

#[test]
fn every_view_shows_only_what_the_token_may_read() {
    let rules = "key_prefix = { 'web/' = 'read', 'web/hidden' = 'deny' }\nservice = { web = 'read' }\nnode = { host = 'read' }";
    let mut cluster = Cluster::configure(1, 0, "acl_file = 'acl.toml'\nhttp_token_file = 'root'");
    cluster[0].write("acl.toml", format!("[tokens.web]\nsecret = '{WEB}'\n{rules}"));
    cluster[0].write("root", ROOT);
    cluster.start_all();

    let server = &cluster[0];
    let mut client = Rest::new(server.http_addr());
    client.headers = format!("X-Consul-Token: {ROOT}\r\n");
    scene::register(&mut client, "web", "web", "passing");
    scene::register(&mut client, "hidden", "hidden", "critical");
    let id = session(&mut client, json!({"Name": "hidden"}));
    for key in ["web/a", "web/hidden", "hidden/a"] {
        client.put(&format!("kv/{key}?acquire={id}"), "");
    }

    let mut zookeeper = Client::connect(server.zk_addr());
    zookeeper.ok(create("/hidden-lock-", b"hidden", EPHEMERAL_SEQUENTIAL));

    for query in [
        "",
        "view=overview",
        "view=services",
        "view=service&path=hidden",
        "view=locks",
        "view=sessions",
        "view=keys",
        "view=keys&path=web/&limit=1",
        "view=keys&path=web/a",
        "view=keys&path=web/hidden",
        "view=keys&search=hid",
        "view=znodes&path=/",
        "view=znodes&search=hid",
    ] {
        let reveals = |token| state(server, &format!("{query}&token={token}")).to_string().contains("hidden");
        assert_eq!([ROOT, WEB].map(reveals), [true, false], "{query}");
        assert_eq!(server.get(&format!("/ui/state?{query}")).unwrap().0, 403);
    }

    let overview = state(server, &format!("view=overview&token={WEB}"));
    let counts = json!({"keys": {"total": 1, "partial": false}, "znodes": null, "sessions": 0});
    assert_eq!(overview["counts"], counts);
    assert_eq!(["members", "services", "locks"].map(|list| &overview[list]["total"]), [0, 1, 1]);
    assert_eq!(state(server, &format!("view=locks&search=hidden&token={WEB}"))["locks"]["total"], 0);
}
