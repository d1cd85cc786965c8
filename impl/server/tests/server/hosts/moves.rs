//! A host changes its tags, its name or its address, or leaves.

use super::{REGISTER, SHORT_TIMEOUT, addresses, agent_of, holder, lock, passing, reporting, start_agent};
use crate::{network, reference};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::rest::Rest;
use quorate_skip::require;
use serde_json::json;
use std::net::TcpListener;

fn nodes(cluster: &Cluster) -> Vec<String> {
    let list = Rest::new(cluster[0].http_addr()).get("catalog/nodes");
    list.as_array().unwrap().iter().map(|node| node["Node"].as_str().unwrap().to_owned()).collect()
}

fn restart(agent: &mut Server) {
    agent.kill();
    agent.start();
    agent.wait_until_ready();
}

#[test]
fn only_a_registration_replaces_overridable_tags() {
    let mut cluster = Cluster::start(1);
    let (mut agent, mut client) = start_agent(&cluster, 1, "");
    let service = |field: &str, name, tag| json!({field: name, "Tags": [tag], "EnableTagOverride": true});
    let expect = |client: &mut Rest, pg, file| {
        wait_until("the tags", || {
            client.get("catalog/services") == json!({"consul": [], "pg": [pg], "file": [file]})
        });
        assert_eq!(client.get("catalog/service/pg")[0]["ServiceEnableTagOverride"], true);
    };

    for tag in ["replica", "primary"] {
        client.put(REGISTER, service("Name", "pg", tag));
        agent.write("conf/a.json", json!({"service": service("name", "file", tag)}).to_string());
        client.put("agent/reload", "");
        expect(&mut client, tag, tag);
    }

    for name in ["pg", "file"] {
        client.put(
            "catalog/register",
            json!({"Node": "host-1", "SkipNodeUpdate": true, "Service": service("Service", name, "outside")}),
        );
    }
    client.put("agent/reload", "");
    restart(&mut agent);
    expect(&mut client, "outside", "outside");
    client.put(REGISTER, service("Name", "pg", "primary"));
    expect(&mut client, "primary", "outside");

    cluster[0].kill();
    client.put(REGISTER, service("Name", "pg", "offline"));
    agent.kill();
    cluster.start_all();
    restart(&mut agent);
    expect(&mut client, "offline", "outside");
}

#[test]
fn a_copied_directory_renames_the_node_only_once_its_agent_is_silent() {
    let cluster = Cluster::start(1);
    let (mut original, mut client) = start_agent(&cluster, 1, "");
    client.put(REGISTER, json!({"Name": "web", "Check": {"TTL": "1h"}}));
    original.write("conf/a.hcl", r#"service { name = "file" }"#);
    client.put("agent/reload", "");
    let session = lock(&mut client, json!({}));

    let mut copy = agent_of(&addresses(&cluster), 2, "--leave-on-terminate");
    copy.write(
        "quorated-agent/agent.json",
        std::fs::read(original.dir().join("quorated-agent/agent.json")).unwrap(),
    );
    copy.start();
    copy.wait_until_unready_with("host-1 is reserved");
    copy.stop();
    assert_eq!(holder(&mut client, "lock"), session);

    original.kill();
    restart(&mut copy);
    assert_eq!(nodes(&cluster), ["host-2", "server-1"]);
    let mut client = Rest::new(copy.http_addr());
    client.put("agent/check/pass/service:web", "");
    wait_until("the instance", || passing(&mut client, "web") == 1);
    assert_eq!(passing(&mut client, "file"), 0);
}

/// Traefik watches this list with Consul's library, which ignores an equal result.
#[test]
fn a_new_address_changes_the_list_of_checks() {
    let cluster = Cluster::start(1);
    let (mut agent, mut client) = start_agent(&cluster, 1, "--host-timeout-ms 30000");
    let before = client.call("GET", "health/state/any", "");
    restart(&mut agent);
    assert_eq!(client.get("health/state/any"), before.json());

    agent.add_args(&["--advertise-addr", "127.0.0.9"]);
    restart(&mut agent);
    assert_ne!(client.get(&format!("health/state/any?wait=1s&index={}", before.index())), before.json());
}

#[test]
fn a_host_leaves_on_request_and_on_sigterm_only_with_the_flag() {
    let cluster = Cluster::start(1);
    let (mut agent, mut client) = start_agent(&cluster, 1, "");
    client.put(REGISTER, reporting("web", "1h"));
    lock(&mut client, json!({}));
    agent.stop();
    assert_eq!(nodes(&cluster), ["host-1", "server-1"]);

    agent.add_args(&["--leave-on-terminate"]);
    for way in ["api", "signal", "consul"] {
        restart(&mut agent);
        assert_eq!(client.get("catalog/service/web")[0]["Node"], "host-1");
        if way != "api" {
            assert_eq!(passing(&mut client, "web"), 0, "a host returns without its results");
        }

        match way {
            "signal" => agent.signal("TERM"),
            "consul" if require(reference::version().is_some(), "consul") => {
                let output = reference::program()
                    .args(["leave", &format!("-http-addr={}", agent.http_addr())])
                    .output()
                    .unwrap();
                assert!(output.status.success(), "{output:?}");
            }
            _ => drop(client.put("agent/leave", "")),
        }
        assert!(agent.wait_for_exit().success());
        assert_eq!(nodes(&cluster), ["server-1"]);
        assert!(holder(&mut Rest::new(cluster[0].http_addr()), "lock").is_null());
    }
}

#[test]
fn force_leave_removes_only_a_failed_host() {
    let cluster = Cluster::start(1);
    let (mut dead, _) = start_agent(&cluster, 1, SHORT_TIMEOUT);
    let (_live, mut client) = start_agent(&cluster, 2, "");
    let session = lock(&mut client, json!({}));
    dead.kill();
    wait_until("the failure", || client.get("health/node/host-1")[0]["Status"] == "critical");

    for (name, status) in [("host-1", 200), ("host-2", 200), ("server-1", 400), ("unknown", 500)] {
        assert_eq!(client.call("PUT", &format!("agent/force-leave/{name}"), "").status, status);
    }
    assert_eq!(nodes(&cluster), ["host-2", "server-1"]);
    assert_eq!(holder(&mut client, "lock"), session);
}

#[test]
fn an_agent_waits_for_the_network_and_takes_each_address_of_a_name_for_a_server() {
    let cluster = Cluster::start(1);
    let port = cluster[0].http_addr().port();
    let _silent = ["127.0.0.2", "127.0.0.3"].map(|host| TcpListener::bind((host, port)).unwrap());

    let mut agent = agent_of(&format!("servers.test:{port}"), 1, "");
    agent.spawn_with(network::command(&agent));
    agent.wait_for_log("retrying");
    agent.write("online", "");

    agent.wait_until_ready();
    assert_eq!(Rest::new(agent.http_addr()).get("agent/self")["Stats"]["consul"]["known_servers"], "3");
}
