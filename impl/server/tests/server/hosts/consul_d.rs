//! The settings of Consul's agent, beside the definitions.

use super::addresses;
use crate::consul::dns::has_dig;
use quorate_server_fixtures::cluster::{Cluster, Port, Server};
use quorate_server_fixtures::operator::run;
use quorate_server_fixtures::rest::Rest;

const SETTINGS: &str = r#"
datacenter = "east"
data_dir = "state"
node_name = "from-file"
node_meta { Rack = "7" }
server = false
domain = "consul."
bind_addr = "0.0.0.0"
advertise_addr = "127.0.0.8"
client_addr = "127.0.0.1"
ports { http = PORT, dns = -1, https = -1, grpc = 8502 }
encrypt = "hunter2"
retry_join = ["provider=none key=hunter2"]
leave_on_terminate = true
ui_config { enabled = true }
service { name = "web" }
"#;

fn agent(settings: &str, flags: &str) -> Server {
    let mut agent = Server::new(1);
    agent.write("conf/consul.hcl", settings.replace("PORT", &agent.http_addr().port().to_string()));
    agent.args = format!("agent --config-dir conf {flags}").split_whitespace().map(str::to_owned).collect();
    agent
}

#[test]
fn settings_apply_unless_a_flag_is_given() {
    let cluster = Cluster::start_with(1, "datacenter = 'east'");
    let mut client = Rest::new(cluster[0].http_addr());

    for (flags, name) in [("", "from-file"), ("--node-name from-flag", "from-flag")] {
        let mut agent = agent(SETTINGS, &format!("--servers {} {flags}", addresses(&cluster)));
        assert_eq!(agent.start(), format!("listening http={}\n", agent.http_addr()));
        agent.wait_until_ready();

        let instance = &client.get("catalog/service/web?node-meta=Rack:7")[0];
        assert_eq!([&instance["Node"], &instance["Address"]], [name, "127.0.0.8"]);
        assert!(agent.dir().join("state/agent.json").exists());

        agent.stop();
        assert!(client.get("catalog/services")["web"].is_null());
        assert!(agent.log().contains("no use for encrypt, ports.grpc, ui_config.enabled"));
        assert!(!agent.log().contains("hunter2"));
    }
}

#[test]
fn an_agent_that_must_verify_its_servers_sends_nothing_in_plain_text() {
    let cluster = Cluster::start(1);
    let settings = "ports { http = PORT, dns = -1 }\ntls { defaults { verify_outgoing = true } }";
    let mut agent = agent(settings, &format!("--node-name a --servers {}", addresses(&cluster)));
    agent.start();
    agent.wait_until_unready_with("no server takes this agent");
}

#[test]
fn settings_that_cannot_be_honoured_are_refused() {
    for (line, reason) in [
        ("", "the configuration is valid"),
        ("", "the servers are 127.0.0.1:8500"),
        ("verify_outgoing = true", "the servers are 127.0.0.1:8501"),
        (r#"acl { enabled = false, default_policy = "deny" }"#, "the configuration is valid"),
        (r#"acl { enabled = true, default_policy = "deny" }"#, "has no token"),
        (r#"acl { tokens { agent = "hunter2" } }"#, "at least 16"),
        ("server = true", "consul.hcl: line 2: server: an agent is no server"),
        (r#"client_addr = "0.0.0.0""#, "--insecure-http"),
        (r#"client_addr = "127.0.0.1 0.0.0.0""#, "--insecure-http"),
        (r#"advertise_addr = "{{ GetPrivateIP }}""#, "Pass --advertise-addr"),
        (r#"start_join = ["provider=none key=hunter2"]"#, "Pass --servers"),
        (r#"watches = [{ type = "nodes" }]"#, "no handlers"),
        (r#"recursors = ["192.0.2.1"]"#, "forwards no DNS"),
        (r#"domain = "example""#, "the only domain"),
        (r#"http_config { block_endpoints = ["/v1/kv"] }"#, "--acl-file"),
        ("ports { https = 8501 }", "without TLS"),
        ("ports { http = 70000 }", "ports.http"),
        ("dns_config { allow_stale = false }", "however far it lags"),
        (r#"dns_config { max_stale = "5s" }"#, "however far it lags"),
        (r#"http_config { response_headers { X-Frame-Options = "DENY" } }"#, "adds no headers"),
        ("limits { rpc_rate = 0.5 }", "limits are fixed"),
        ("limits { http_max_conns_per_client = 10 }", "limits are fixed"),
        (r#"tls_min_version = "tls13""#, "accepts TLS 1.2"),
        (r#"tls { defaults { tls_min_version = "TLSv1_3" } }"#, "accepts TLS 1.2"),
        (r#"tls_cipher_suites = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384""#, "suites are fixed"),
        (r#"acl { token_ttl = "1s" }"#, "for 2 s"),
        (r#"acl { token_ttl = "30s" }, tls_min_version = "tls12""#, "the configuration is valid"),
        ("dns_config { allow_stale = true }, limits { rpc_rate = -1 }", "the configuration is valid"),
    ] {
        let mut agent = agent(
            &format!("retry_join = [\"127.0.0.1:8301\"], bind_addr = \"127.0.0.1\"\n{line}"),
            "--check --node-name a",
        );
        agent.spawn();
        assert_eq!(
            agent.wait_for_exit().success(),
            reason.ends_with("valid") || reason.starts_with("the servers"),
            "{line}"
        );
        assert!(agent.log().contains(reason) && !agent.log().contains("hunter2"), "{line}");
    }
}

#[test]
fn every_address_in_client_addr_is_served() {
    let cluster = Cluster::start(1);
    let dns = Port::reserve();
    let port = dns.addr().port();
    let settings = format!("client_addr = \"127.0.0.1 127.0.0.2\"\nports {{ http = PORT, dns = {port} }}");
    let mut agent = agent(&settings, &format!("--node-name a --servers {}", addresses(&cluster)));
    agent.start();
    agent.wait_until_ready();

    for host in [1, 2] {
        Rest::new(([127, 0, 0, host], agent.http_addr().port()).into()).get("agent/self");
        if has_dig() {
            let answer =
                run("dig", agent.dir(), &format!("-r @127.0.0.{host} -p {port} +short a.node.consul"));
            assert_eq!(answer.unwrap(), "127.0.0.1\n");
        }
    }
}
