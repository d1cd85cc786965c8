//! The token of a host's agent, and those of its callers.

use super::{REGISTER, WEB, assert_denied, begin_get, client, reload, secret, start, start_agent, token};
use crate::consul::dns::{dig, has_dig};
use crate::hosts;
use crate::secured::deployment::assert_needs_opt_in;
use quorate_server_fixtures::cluster::{Cluster, wait_until};
use quorate_server_fixtures::rest::Rest;
use serde_json::json;

const HOST: &str = "node.host-1 = 'write'\nservice.web = 'write'";

#[test]
fn an_agent_whose_token_is_refused_takes_no_registration() {
    let mut unscoped = Cluster::configure(1, 0, "http_token_file = 'token'");
    unscoped[0].write("token", "another-token-0123456789");
    unscoped.start_all();
    let without_node = start(&token("host", "service.web = 'write'"), "");

    for (cluster, reason) in
        [(unscoped, "ACL not found"), (without_node, "Permission denied: the token lacks node:write")]
    {
        let agent = start_agent(&cluster, "host");
        let mut caller = client(agent.http_addr(), "host");
        let reason = format!("the servers refuse this agent's --http-token-file: {reason}");

        assert_denied(&mut caller, "PUT", REGISTER, json!({"Name": "web"}), &reason);
        assert_eq!(caller.get("agent/services"), json!({}));
        agent.wait_until_unready_with(&reason);
        agent.wait_for_log(&reason);
    }
}

#[test]
fn an_agent_publishes_only_the_services_that_its_token_may_write() {
    let cluster = start(&token("host", HOST), "");
    let agent = start_agent(&cluster, "host");
    let mut root = client(agent.http_addr(), "root");
    agent.wait_until_ready();
    assert_denied(
        &mut client(agent.http_addr(), "host"),
        "PUT",
        REGISTER,
        json!({"Name": "db"}),
        "lacks service:write",
    );

    agent.write("conf/a.json", json!({"services": [{"name": "web"}, {"name": "db"}]}).to_string());
    root.put("agent/reload", "");
    agent.wait_until_unready_with("lacks service:write for \"db\"");
    assert_eq!(root.get("catalog/services"), json!({"consul": [], "web": []}));
    if has_dig() {
        assert_eq!(dig(&agent, "+short web.service.consul"), ["127.0.0.1"]);
        assert!(dig(&agent, "+short consul.service.consul").is_empty());
    }

    reload(&cluster[0], &token("host", "node.host-1 = 'write'\nservice.db = 'write'"));
    wait_until("the new rules", || root.get("catalog/services") == json!({"consul": [], "db": []}));
}

#[test]
fn an_agent_follows_revocations_and_keeps_known_scopes_during_an_outage() {
    let lasting = token("host", HOST) + &token("web", "service.web = 'write'");
    let mut cluster = start(&(token("old", WEB) + &lasting), "");
    let agent = start_agent(&cluster, "host");
    let mut web = client(agent.http_addr(), "web");
    let mut old = client(agent.http_addr(), "old");
    web.put(REGISTER, json!({"Name": "web", "Check": {"TTL": "1h"}}));

    let hash = old.get("agent/service/web")["ContentHash"].as_str().unwrap().to_owned();
    begin_get(&mut old, &format!("agent/service/web?hash={hash}"));
    reload(&cluster[0], &lasting);
    assert_eq!(old.receive().unwrap().status, 403);

    cluster[0].kill();
    agent.wait_until_unready_with("no server takes this agent");
    let report = web.call("PUT", "agent/check/pass/service:web", "");
    assert!(report.header("X-Consul-Reason").unwrap().contains("not yet in the catalog"));
    assert_eq!(web.get("agent/health/service/id/web?format=text"), "passing");
    assert_denied(&mut web, "PUT", "agent/maintenance?enable=true", "", "lacks node:");
    assert_denied(&mut old, "GET", "agent/services", "", "ACL not found");
}

#[test]
fn an_agent_without_a_token_refuses_unknown_ones_in_an_outage_only_if_the_servers_have_scopes() {
    for (mut cluster, status) in [(start(&format!("[anonymous]\n{HOST}"), ""), 403), (Cluster::start(1), 200)]
    {
        let (mut agent, _) = hosts::start_agent(&cluster, 1, "");
        cluster[0].kill();

        for _ in ["before a restart", "after it"] {
            agent.wait_until_unready_with("no server takes this agent");
            let response = client(agent.http_addr(), "wrong").call("PUT", REGISTER, r#"{"Name": "web"}"#);
            assert_eq!(response.status, status);
            Rest::new(agent.http_addr()).put(REGISTER, json!({"Name": "web"}));

            agent.kill();
            agent.start();
        }
    }
}

#[test]
fn an_agent_resolves_only_what_both_its_token_and_the_section_dns_allow() {
    if !has_dig() {
        return;
    }

    let host = token("host", "node_prefix.'' = 'write'\nservice_prefix.w = 'write'");
    let dns = "[dns]\nnode_prefix.'' = 'read'\nservice_prefix = { '' = 'read', wi = 'deny' }";
    let mut cluster = start(&host, "");
    let agent = start_agent(&cluster, "host");
    for name in ["web", "wiki"] {
        client(agent.http_addr(), "host").put(REGISTER, json!({"Name": name}));
    }

    let resolves = |name| dig(&agent, &format!("+short {name}.service.consul")) == ["127.0.0.1"];
    let expect =
        |found: [bool; 3]| wait_until("the names", || ["web", "wiki", "consul"].map(resolves) == found);
    expect([true, true, false]);
    reload(&cluster[0], &(host + dns));
    expect([true, false, false]);

    cluster[0].kill();
    std::fs::remove_file(cluster[0].data_dir().join("strict.toml")).unwrap();
    assert_needs_opt_in(&mut cluster[0], "", "agent-dns");

    cluster[0].add_args(&["--opt-in", "agent-dns"]);
    cluster.start_all();
    expect([true, false, false]);
}

#[test]
fn a_service_is_published_with_its_own_token_for_as_long_as_that_may_write_it() {
    let lasting = token("host", "node.host-1 = 'write'") + &token("db", "service_prefix.d = 'write'");
    let cluster = start(&(token("web", "service.web = 'write'") + &lasting), "");
    let mut agent = start_agent(&cluster, "host");
    let mut root = client(cluster[0].http_addr(), "root");
    let mut web = client(agent.http_addr(), "web");
    web.put(REGISTER, json!({"Name": "web"}));
    assert_denied(
        &mut client(agent.http_addr(), "db"),
        "PUT",
        REGISTER,
        json!({"Name": "web"}),
        "lacks service:write",
    );

    // A token counts only for its own service.
    let services = json!([{"name": "db", "token": secret("db")}, {"name": "dns"}, {"name": "other", "token": secret("db")}]);
    agent.write("conf/a.json", json!({"services": services}).to_string());
    agent.kill();
    agent.start();
    agent.wait_until_unready_with(r#"lacks service:write for "dns", "other""#);
    assert_eq!(root.get("catalog/services"), json!({"consul": [], "db": [], "web": []}));

    reload(&cluster[0], &(token("new", "service.web = 'write'") + &lasting));
    wait_until("the revocation", || root.get("catalog/services")["web"].is_null());
    let mut new = client(agent.http_addr(), "new");
    new.put(REGISTER, json!({"Name": "web"}));
    wait_until("the new token", || root.get("catalog/services")["web"].is_array());

    new.put("agent/service/deregister/web", "");
    let stored = || std::fs::read_to_string(agent.dir().join("quorated-agent/agent.json")).unwrap();
    wait_until("the token to leave the disk", || !stored().contains(super::SECRET));
    assert!(!(agent.log() + &cluster[0].log()).contains(super::SECRET));
}

#[test]
fn a_reload_replaces_the_agents_token_and_the_default_one() {
    let cluster = start(&(token("host", HOST) + &token("web", WEB)), "");
    let agent = start_agent(&cluster, "expired");
    agent.wait_until_unready_with("ACL not found");

    agent.write("token", secret("host"));
    agent.write("conf/acl.json", json!({"acl": {"tokens": {"default": secret("web")}}}).to_string());
    agent.signal("HUP");
    agent.wait_until_ready();

    agent.write("token", "");
    agent.signal("HUP");
    agent.wait_for_log("stay as they were");

    let mut anonymous = Rest::new(agent.http_addr());
    anonymous.put("kv/web/k", "");
    assert_denied(&mut anonymous, "PUT", "kv/other", "", "lacks key:write");
    anonymous.headers = "Origin: http://other.example\r\n".to_owned();
    assert_denied(&mut anonymous, "PUT", "kv/web/k", "", "another origin");
}

#[test]
fn the_names_of_services_need_no_right_to_nodes_unless_they_are_selected_by_nodes() {
    let cluster = start(&token("names", "service_prefix.c = 'read'"), "");
    client(cluster[0].http_addr(), "root").put(REGISTER, json!({"Name": "web"}));

    let mut names = client(cluster[0].http_addr(), "names");
    assert_eq!(names.get("catalog/services"), json!({"consul": []}));
    for selection in ["node-meta=consul-network-segment:", "filter=Node!=x"] {
        assert_eq!(names.get(&format!("catalog/services?{selection}")), json!({}));
    }
}
