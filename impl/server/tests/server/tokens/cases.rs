//! A server's tokens in use: their rights, the file's reloading, DNS, the proxy and browsers.

use super::{
    REGISTER, SECRET, WEB, assert_denied, begin_get, client, reload, replace_file, secret, start, token,
};
use crate::consul::dns::{dig, has_dig};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::instances::Instance;
use quorate_server_fixtures::proxy::Process;
use quorate_server_fixtures::rest::Rest;
use serde_json::json;

const FINDS_WEB: &str = "service.web = 'read'\nnode_prefix.'' = 'read'";

#[test]
fn a_narrow_token_does_its_own_work() {
    let cluster = start(&token("web", WEB), "");
    let mut web = client(cluster[0].http_addr(), "web");
    let mut root = client(cluster[0].http_addr(), "root");

    let service = json!({"Name": "Web", "ID": "1", "Check": {"TTL": "1h"}});
    web.put("agent/service/register?replace-existing-checks", service);
    web.put("agent/check/pass/service:1", "");
    assert_eq!(web.call("PUT", "agent/check/pass/unknown", "").status, 404);
    assert_eq!(web.get("health/service/web?passing")[0]["Service"]["ID"], "1");
    assert_eq!(web.get("catalog/services"), json!({"Web": []}));

    let session = web.put("session/create", "")["ID"].as_str().unwrap().to_owned();
    assert_eq!(web.put(&format!("kv/web/locks/a?acquire={session}"), ""), true);
    web.ok("DELETE", "kv/web/locks/?recurse", "");
    for _ in 0..2 {
        web.put(&format!("session/destroy/{session}"), "");
        web.put("agent/service/deregister/1", "");
    }

    root.put("catalog/register", json!({"Node": "far", "Address": "192.0.2.1"}));
    web.put(
        "catalog/register",
        json!({"Node": "far", "Address": "192.0.2.1", "Service": {"Service": "web"}}),
    );
    assert_eq!(root.get("catalog/service/web")[0]["Node"], "far");
}

#[test]
fn an_index_does_not_tell_whether_a_hidden_key_exists() {
    let cluster = start(&token("web", WEB), "");
    client(cluster[0].http_addr(), "root").put("kv/hidden/a", "");

    let mut web = client(cluster[0].http_addr(), "web");
    let existing = web.call("GET", "kv/hidden/a?keys", "");
    assert_eq!(existing.index(), web.call("GET", "kv/hidden/b?keys", "").index());
}

fn block_on_keys(server: &Server, client: &mut Rest) {
    let waiting = || server.metric("quorate_catalog_requests");
    let index = client.call("GET", "kv/?keys", "").index();
    wait_until("earlier queries to end", || waiting() == Some(0));

    begin_get(client, &format!("kv/?keys&index={index}"));
    wait_until("the query to block", || waiting() == Some(1));
}

#[test]
fn a_blocking_query_follows_its_token() {
    let cluster = start(&token("web", WEB), "");
    let server = &cluster[0];
    let mut web = client(server.http_addr(), "web");
    let mut root = client(server.http_addr(), "root");
    root.put("kv/shared/a", "");

    // Neither a hidden key nor another token wakes it.
    block_on_keys(server, &mut web);
    root.put("kv/hidden/a", "");
    reload(server, &(token("web", WEB) + &token("other", "")));
    root.put("kv/web/a", "");
    assert_eq!(web.receive().unwrap().json(), json!(["shared/a", "web/a"]));

    block_on_keys(server, &mut web);
    reload(server, &token("web", "key_prefix.'web/' = 'read'"));
    assert_eq!(web.receive().unwrap().json(), json!(["web/a"]));

    block_on_keys(server, &mut web);
    reload(server, "");
    assert_eq!(web.receive().unwrap().status, 403);
    assert_eq!(root.get("kv/hidden?keys"), json!(["hidden/a"]));
}

#[test]
fn a_bad_file_keeps_the_old_tokens_and_shows_no_secret() {
    let mut cluster = start(&token("web", WEB), "");
    let mut web = client(cluster[0].http_addr(), "web");

    for (file, error) in [
        (format!("[tokens.a]\nsecret = {SECRET}"), "2: string values must be quoted"),
        (format!("[tokens]\na = '{SECRET}'"), "2: expected a table of rules"),
        (format!("\n[tokens.{SECRET}]"), "2: the token has no secret"),
        (format!("{SECRET} = 1\n{SECRET} = 2"), "2: duplicate key"),
        (format!("[dns]\nsecret = '{SECRET}'"), "2: only a table [tokens.NAME] has a secret"),
        (format!("[tokens.a]\nsecret = '{SECRET} '"), "2: expected a token of at least 16"),
        (token("a", &format!("{SECRET} = 1")), "3: expected one of `secret`, `key`"),
        (token("a", &format!("key.a = '{SECRET}'")), "3: expected one of `deny`, `read`, `write`"),
        (token("a", &format!("key = '{SECRET}'")), "3: expected a table, such as"),
        (token("root", ""), "2: another token, or http_token_file, has the same secret"),
    ] {
        replace_file(&cluster[0], &file, &format!("the tokens stay as they were: acl.toml:{error}"));
        web.put("kv/web/k", "");
    }

    cluster[0].stop();
    cluster[0].spawn();
    assert_eq!(cluster[0].wait_for_exit().code(), Some(2));
    assert!(!cluster[0].log().contains(SECRET));
}

#[test]
fn the_file_alone_closes_the_admin_api_and_may_admit_anonymous_clients() {
    let mut cluster = Cluster::configure(1, 0, "acl_file = 'acl.toml'");
    cluster[0].write("acl.toml", "[anonymous]\nkey.open = 'write'");
    cluster.start_all();
    assert!(cluster[0].get("/admin/v1/snapshot").unwrap().1.contains("--acl-file is set"));

    let mut anonymous = Rest::new(cluster[0].http_addr());
    anonymous.put("kv/open", "");
    assert_denied(&mut anonymous, "PUT", "kv/opener", "", "lacks key:write");
    assert_denied(&mut anonymous, "GET", "kv/open?token=wrong", "", "ACL not found");

    anonymous.headers = "Origin: http://foreign.test\r\n".to_owned();
    assert_denied(&mut anonymous, "GET", "kv/open", "", "another origin");
}

#[test]
fn dns_has_its_own_rules_or_else_the_anonymous_ones() {
    if !has_dig() {
        return;
    }
    let cluster = start("", "");
    client(cluster[0].http_addr(), "root").put(REGISTER, json!({"Name": "web"}));

    for (file, addresses) in [
        (format!("[anonymous]\n{FINDS_WEB}"), 1),
        (format!("[anonymous]\n{FINDS_WEB}\n[dns]\nservice.web = 'read'\nnode.far = 'read'"), 0),
        (format!("[dns]\n{FINDS_WEB}"), 1),
        (String::new(), 0),
    ] {
        reload(&cluster[0], &file);
        assert_eq!(dig(&cluster[0], "+short web.service.consul").len(), addresses, "{file}");
        assert!(dig(&cluster[0], "+short consul.service.consul").is_empty());
    }
}

#[test]
fn the_proxy_keeps_its_list_and_names_the_right_that_its_token_has_lost() {
    let cluster = start(&token("proxy", FINDS_WEB), "");
    let registry = cluster[0].http_addr();
    let instance = Instance::start("web");
    let port = instance.address.parse::<std::net::SocketAddr>().unwrap().port();
    client(registry, "root").put(REGISTER, json!({"Name": "web", "Port": port}));

    let secret = secret("proxy");
    let proxy = Process::proxy(&format!(
        "[registry]\naddresses = ['{registry}']\ntoken = '{secret}'\n[[route]]\nservice = 'web'"
    ));
    wait_until("the instance", || proxy.get() == "web");

    reload(&cluster[0], &token("proxy", "service.web = 'read'"));
    proxy.wait_for_line(&["lacks node:read"]);
    assert_eq!(proxy.get(), "web");
}

#[test]
fn without_a_token_foreign_pages_are_refused() {
    let cluster = Cluster::start(1);
    let (agent, _) = crate::hosts::start_agent(&cluster, 1, "");

    for (headers, status) in [
        ("Host: localhost:1\r\nOrigin: http://localhost:1\r\nSec-Fetch-Site: same-origin", 200),
        ("Host: [::1]:1\r\nUser-Agent: Mozilla/5.0\r\nSec-Fetch-Site: none", 200),
        ("Host: alias.test\r\nUser-Agent: curl/8", 200),
        ("Host: localhost:1\r\nOrigin: http://localhost:2", 403),
        ("Host: localhost\r\nOrigin: null", 403),
        ("Host: localhost\r\nOrigin: http://foreign.test\r\nX-Consul-Token: any", 403),
        ("Host: localhost\r\nSec-Fetch-Site: cross-site", 403),
        ("Host: rebound.test\r\nOrigin: http://rebound.test", 403),
        ("Host: localhost.rebound.test\r\nUser-Agent: Mozilla/5.0", 403),
    ] {
        for address in [cluster[0].http_addr(), agent.http_addr()] {
            for request in ["PUT /v1/kv/k", "GET /v1/agent/services", "GET /ui/state"] {
                let mut browser = Rest::new(address);
                browser.send(&format!("{request} HTTP/1.1\r\n{headers}\r\n\r\n")).unwrap();
                assert_eq!(browser.receive().unwrap().status, status, "{request} {headers}");
            }
        }
    }
}
