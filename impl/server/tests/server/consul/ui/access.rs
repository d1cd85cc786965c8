//! The page shows only what the token and ZooKeeper's access lists allow.

use super::scene::{self, EPHEMERAL_SEQUENTIAL};
use super::{browse, state};
use crate::consul::{session, start};
use crate::tls::authority::{Authority, LOOPBACK};
use quorate_server_fixtures::client::{Client, PERSISTENT, acl, create};
use quorate_server_fixtures::cluster::{Cluster, Server};
use quorate_server_fixtures::rest::Rest;
use quorate_wire::zookeeper::Operation;
use serde_json::json;

const ROOT: &str = "root-0123456789abcdef";
const OPERATOR: &str = "operator-0123456789abcdef";
const WEB: &str = "web-0123456789abcdef";

#[test]
fn access_lists_hide_data_children_and_locks() {
    let (cluster, _) = start(1, "");
    let server = &cluster[0];
    let mut client = Client::connect(server.zk_addr());
    client.ok(create("/vault", b"secret", PERSISTENT));
    client.ok(create("/vault/secret", b"", PERSISTENT));
    client.ok(create("/vault/secret/lock-", b"", EPHEMERAL_SEQUENTIAL));
    client.ok(create("/open", b"", PERSISTENT));
    client.ok(create("/open/lock-", b"secret", EPHEMERAL_SEQUENTIAL));

    let queries = [
        "",
        "view=overview",
        "view=locks",
        "view=znodes&path=/",
        "view=znodes&path=/vault",
        "view=znodes&path=/open",
        "view=znodes&search=l",
        "view=znodes&search=sec&from=/vault/a",
    ];
    let reveals = |query| state(server, query).to_string().contains("secret");
    assert_eq!(queries.map(reveals), queries.map(|_| true));

    for path in ["/vault", "/open/lock-0000000000"] {
        client.ok(Operation::SetAcl { path, acl: acl(31, "ip", "127.0.0.1"), version: -1 });
    }

    assert_eq!(queries.map(reveals), queries.map(|_| false));
    assert!(!reveals("view=znodes&path=/&from=/vault/a"));
    assert_eq!(state(server, "view=locks&search=secret")["locks"]["total"], 0);
    assert_eq!(browse(server, "view=znodes&path=/"), ["/open", "/vault", "/zookeeper"]);
}

#[test]
fn every_view_shows_only_what_the_token_may_read() {
    let rules = "key_prefix = { 'web/' = 'read', 'web/secret' = 'deny' }\nservice = { web = 'read' }\nnode = { host = 'read' }";
    let mut cluster = Cluster::configure(1, 0, "acl_file = 'acl.toml'\nhttp_token_file = 'root'");
    cluster[0].write("acl.toml", format!("[tokens.web]\nsecret = '{WEB}'\n{rules}"));
    cluster[0].write("root", ROOT);
    cluster.start_all();

    let server = &cluster[0];
    let mut client = Rest::new(server.http_addr());
    client.headers = format!("X-Consul-Token: {ROOT}\r\n");
    scene::register(&mut client, "web", "web", "passing");
    scene::register(&mut client, "secret", "secret", "critical");
    client.put("catalog/register", json!({"Node": "secret", "Address": "192.0.2.2"}));
    let id = session(&mut client, json!({"Name": "secret"}));
    for key in ["web/a", "web/secret", "secret/a"] {
        client.put(&format!("kv/{key}?acquire={id}"), "");
    }

    let mut zookeeper = Client::connect(server.zk_addr());
    zookeeper.ok(create("/secret-lock-", b"secret", EPHEMERAL_SEQUENTIAL));

    for query in [
        "",
        "view=overview",
        "view=hosts",
        "view=host&path=secret",
        "view=host&path=host",
        "view=services",
        "view=service&path=secret",
        "view=locks",
        "view=sessions",
        "view=keys",
        "view=keys&path=web/&limit=1",
        "view=keys&path=web/a",
        "view=keys&path=web/secret",
        "view=keys&search=sec",
        "view=znodes&path=/",
        "view=znodes&search=sec",
    ] {
        let reveals = |token| state(server, &format!("{query}&token={token}")).to_string().contains("secret");
        assert_eq!([ROOT, WEB].map(reveals), [true, false], "{query}");
        assert_eq!(server.get(&format!("/ui/state?{query}")).unwrap().0, 403);
    }

    let overview = state(server, &format!("view=overview&token={WEB}"));
    let counts = json!({
        "keys": {"total": 1, "partial": false, "visibility": "partial"},
        "znodes": {"total": 0, "visibility": "hidden"},
        "sessions": {"total": 0, "visibility": "hidden"},
    });
    assert_eq!(overview["counts"], counts);
    assert_eq!(["members", "services", "locks"].map(|list| &overview[list]["total"]), [0, 1, 1]);
    assert_eq!(state(server, &format!("view=locks&search=secret&token={WEB}"))["locks"]["total"], 0);
}

/// Whether the views show the nodes and data that contain `private`. All must agree. With `shows_locks`, the lock's queue is
/// shown in any case.
fn shows_znodes(server: &Server, token: &str, shows_locks: bool) -> bool {
    let view = |query| state(server, &format!("{query}&token={token}"));
    let is_shown = view("view=znodes&path=/")["refusal"].is_null();

    for query in [
        "",
        "view=overview",
        "view=locks",
        "view=znodes&path=/",
        "view=znodes&path=/private",
        "view=znodes&search=priv",
    ] {
        assert_eq!(view(query).to_string().contains("private"), is_shown, "{query}");
    }
    assert_eq!(view("view=locks&search=private")["locks"]["total"], u64::from(is_shown));
    assert_eq!(view("view=locks")["locks"]["rows"][0]["queue"]["total"] == 1, is_shown || shows_locks);
    for query in ["", "view=overview", "view=sessions"] {
        assert_eq!(view(query).to_string().contains("ZooKeeper"), is_shown || shows_locks, "{query}");
    }
    is_shown
}

#[track_caller]
fn assert_hidden_because(server: &Server, cause: &str) {
    let refusal = state(server, "view=znodes&path=/")["refusal"].to_string();
    assert!(refusal.contains(cause) && refusal.contains("--opt-in ui-znodes"), "{refusal}");
}

fn restart(server: &mut Server, args: &[&str]) {
    server.kill();
    server.add_args(args);
    server.start();
    server.wait_until_ready();
}

#[test]
fn an_old_or_authenticating_cluster_shows_znodes_only_to_operators_until_it_opts_in() {
    for is_old in [true, false] {
        let settings = "acl_file = 'acl.toml'\nhttp_token_file = 'root'";
        let tokens = format!(
            "[anonymous]\noperator = 'read'\n[tokens.operator]\nsecret = '{OPERATOR}'\noperator = 'read'"
        );
        let mut cluster = Cluster::configure(1, 0, settings);
        cluster[0].write("acl.toml", tokens);
        cluster[0].write("root", ROOT);
        cluster.start_all();

        let server = &mut cluster[0];
        let mut client = Client::connect(server.zk_addr());
        client.ok(create("/private", b"private", PERSISTENT));
        client.ok(create("/lock-", b"private", EPHEMERAL_SEQUENTIAL));
        let shown = |server: &Server, shows_locks| {
            ["", ROOT, OPERATOR].map(|token| shows_znodes(server, token, shows_locks))
        };
        assert_eq!(shown(server, true), [true; 3]);

        if is_old {
            std::fs::remove_file(server.data_dir().join("origin.toml")).unwrap();
            restart(server, &[]);
            assert_hidden_because(server, "founded");
            assert_eq!(shown(server, true), [false, false, true]);
        }
        restart(server, &["--require-auth", "digest", "--opt-in", "hide-locks"]);
        assert_hidden_because(server, "authentication");
        assert_eq!(shown(server, false), [false, false, true]);

        restart(server, &["--opt-in", "ui-znodes"]);
        assert_eq!(shown(server, true), [true; 3]);
    }
}

#[test]
fn mutual_tls_on_every_port_hides_znodes() {
    let Some(authority) = Authority::new("ours") else { return };
    let mut server = Server::new(1);
    authority.equip(&server, LOOPBACK);
    let config = format!(
        "http_addr = '{}'\nzk_tls_addr = '127.0.0.1:0'\n\
         tls_cert_file = 'own.pem'\ntls_key_file = 'own.pem'\nzk_client_ca_file = 'ca.pem'",
        server.http_addr()
    );
    server.write("tls.toml", config);
    server.args.clear();

    restart(&mut server, &["--config", "tls.toml"]);
    assert_hidden_because(&server, "authentication");

    restart(&mut server, &["--zk-addr", "127.0.0.1:0"]);
    assert_eq!(browse(&server, "view=znodes&path=/"), ["/zookeeper"]);
}
