//! An agent whose tokens and access settings come from `consul.hcl`.

use super::{assert_denied, client, reload, secret, start, token};
use crate::consul::dns::{dig, has_dig};
use crate::hosts::{addresses, agent_of};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::rest::Rest;

const HOST: &str = "node.host-1 = 'write'\nservice.web = 'write'";
const READER: &str = "node_prefix.'' = 'read'\nservice.consul = 'read'";
const WEB: &str = r#"service { name = "web" }"#;
const DEREGISTER: &str = "agent/service/deregister/web";

fn agent_with(cluster: &Cluster, lines: &[&str]) -> Server {
    let mut agent = agent_of(&addresses(cluster), 1, "");
    agent.write("conf/consul.hcl", lines.join("\n"));
    agent.start();
    agent
}

fn acl_token(kind: &str, name: &str) -> String {
    format!("acl {{ tokens {{ {kind} = {:?} }} }}", secret(name))
}

#[test]
fn a_caller_inherits_only_rights_that_a_server_has_verified() {
    let mut cluster = start(&token("host", HOST), "");
    cluster[0].kill();
    let agent = agent_with(&cluster, &[WEB, &acl_token("default", "host")]);
    let mut anonymous = Rest::new(agent.http_addr());
    assert_denied(&mut anonymous, "PUT", DEREGISTER, "", "no server answers");
    assert_eq!(anonymous.call("GET", "kv/key", "").status, 500);
    client(agent.http_addr(), "host").get("agent/service/web");

    cluster.start_all();
    agent.wait_until_ready();
    anonymous.get("agent/service/web");
    cluster[0].kill();
    agent.wait_until_unready_with("no server takes this agent");
    anonymous.put(DEREGISTER, "");
}

#[test]
fn a_caller_does_not_inherit_the_token_of_a_service_in_an_outage() {
    let service = format!("service {{ name = \"web\", token = {:?} }}", secret("web"));
    let cluster = Cluster::configure(1, 0, "");
    let agent = agent_with(&cluster, &[&service]);
    assert_denied(&mut Rest::new(agent.http_addr()), "PUT", DEREGISTER, "", "no server answers");
}

#[test]
fn the_down_policy_deny_refuses_cached_tokens_only_during_an_outage() {
    let mut cluster = start(&token("host", HOST), "");
    let agent = agent_with(&cluster, &[&acl_token("agent", "host"), r#"acl { down_policy = "deny" }"#]);
    let status = |name| client(agent.http_addr(), name).call("GET", "agent/services", "").status;
    assert_eq!(["host", "root"].map(status), [200; 2]);

    cluster[0].kill();
    wait_until("the refusal", || ["host", "root"].map(status) == [403; 2]);
    cluster.start_all();
    wait_until("the end of the refusal", || ["host", "root"].map(status) == [200; 2]);
}

#[test]
fn dns_has_the_rights_of_the_default_token_or_else_those_of_a_query_without_one() {
    if !has_dig() {
        return;
    }
    let tokens = token("host", HOST) + &token("reader", READER);
    let cluster = start(&tokens, "");
    let own = acl_token("agent", "host");
    let agent = agent_with(&cluster, &[WEB, &own]);
    agent.wait_until_ready();

    let everything = "node_prefix.'' = 'read'\nservice_prefix.'' = 'read'";
    for (default, rules, statuses) in [
        (None, String::new(), ["NXDOMAIN", "NXDOMAIN"]),
        (Some("reader"), String::new(), ["NXDOMAIN", "NOERROR"]),
        (Some("revoked"), format!("[anonymous]\n{everything}"), ["NXDOMAIN", "NXDOMAIN"]),
        (None, format!("[anonymous]\n{READER}"), ["NXDOMAIN", "NOERROR"]),
        (None, format!("[dns]\n{everything}"), ["NOERROR", "NXDOMAIN"]),
        (Some("root"), format!("[dns]\n{READER}"), ["NXDOMAIN", "NOERROR"]),
    ] {
        reload(&cluster[0], &format!("# {default:?}\n{tokens}{rules}"));
        agent.write("conf/default.hcl", default.map(|name| acl_token("default", name)).unwrap_or_default());
        client(agent.http_addr(), "root").put("agent/reload", "");

        for (name, status) in ["web", "consul"].into_iter().zip(statuses) {
            let has_status = || dig(&agent, &format!("{name}.service.consul")).concat().contains(status);
            wait_until(&format!("{status} for {name}, with {default:?} and {rules:?}"), has_status);
        }
    }
}

#[test]
fn discarded_output_reaches_no_server_and_a_lacking_limit_is_named() {
    let cluster = Cluster::start(1);
    let probed =
        format!(r#"check {{ name = "probed", tcp = "{}", interval = "1s" }}"#, cluster[0].http_addr());
    let reported = r#"check { name = "reported", ttl = "1h" }"#;
    let agent = agent_with(
        &cluster,
        &["discard_check_output = true", "limits { rpc_max_burst = 1 }", &probed, reported],
    );
    agent.wait_for_log("limits.rpc_max_burst: the agent lacks this setting");

    let mut client = Rest::new(agent.http_addr());
    client.put("agent/check/pass/reported?note=private", "");
    for name in ["probed", "reported"] {
        let path = format!("health/state/passing?filter=CheckID=={name}");
        wait_until("a result", || client.get(&path)[0].is_object());
        assert_eq!(client.get(&path)[0]["Output"], "");
    }
}
