//! The token, TLS, and the errors of a wrong set-up.

use super::{REGISTER, addresses, agent_of, passing, start_agent};
use crate::reference;
use crate::tls::authority::{Authority, LOOPBACK};
use quorate_server_fixtures::cluster::{Cluster, Port, wait_until};
use quorate_server_fixtures::operator::{assert_fails, quorated};
use quorate_server_fixtures::rest::Rest;
use serde_json::json;

const TOKEN: &str = "0123456789-abcdef";

#[test]
fn an_agent_uses_the_token_and_the_certificates() {
    let Some(authority) = Authority::new("agents") else { return };
    let https = Port::reserve();
    let files = "http_token_file = 'token'\ntls_cert_file = 'own.pem'\ntls_key_file = 'own.pem'\nhttps_client_ca_file = 'ca.pem'";
    let mut cluster = Cluster::configure(1, 0, &format!("https_addr = '{}'\n{files}", https.addr()));
    authority.equip(&cluster[0], LOOPBACK);
    cluster[0].write("token", TOKEN);
    cluster.start_all();

    let start = |id, flags| {
        let mut agent = agent_of(&format!("https://{}", https.addr()), id, flags);
        authority.equip(&agent, LOOPBACK);
        agent.write("token", TOKEN);
        agent.start();
        agent
    };
    start(1, "--ca-file ca.pem --cert-file own.pem").wait_until_unready_with("Permission denied");
    start(2, "--cert-file own.pem --http-token-file token").wait_until_unready_with("certificate");

    let agent = start(3, "--ca-file ca.pem --cert-file own.pem --http-token-file token");
    let mut client = Rest::new(agent.http_addr());
    for path in ["agent/services", "agent/self", "catalog/services"] {
        assert_eq!(client.call("GET", path, "").status, 403);
    }
    client.headers = format!("X-Consul-Token: {TOKEN}\r\n");
    client.put(REGISTER, json!({"Name": "web"}));
    wait_until("the instance", || passing(&mut client, "web") == 1);
}

#[test]
fn an_agent_with_consuls_tls_settings_accepts_the_name_of_consuls_servers() {
    if !quorate_skip::require(reference::version().is_some(), "consul") {
        return;
    }

    // Consul's certificates are all valid for 127.0.0.1.
    let port = Port::reserve();
    let address = format!("127.0.0.2:{}", port.addr().port());
    let files = "tls_cert_file = 'own.pem'\ntls_key_file = 'own.pem'\ndatacenter = 'east'";
    let mut cluster = Cluster::configure(1, 0, &format!("https_addr = '{address}'\n{files}"));

    let dir = cluster[0].dir().to_owned();
    for args in [
        "ca create",
        "cert create -server -dc east",
        "cert create -server -dc west",
        "cert create -client -dc east",
    ] {
        let output =
            reference::program().current_dir(&dir).arg("tls").args(args.split(' ')).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    let read = |name: &str| std::fs::read_to_string(dir.join(format!("{name}.pem"))).unwrap();

    for (id, name, setting, is_accepted) in [
        (1, "east-server", "verify_server_hostname", true),
        (2, "east-server", "verify_outgoing", true),
        (3, "west-server", "verify_server_hostname", false),
        (4, "east-client", "verify_server_hostname", false),
    ] {
        cluster[0].kill();
        cluster[0]
            .write("own.pem", read(&format!("{name}-consul-0")) + &read(&format!("{name}-consul-0-key")));
        cluster.start_all();

        let mut agent = agent_of(&address, id, "");
        agent.write("ca.pem", read("consul-agent-ca"));
        agent.write(
            "conf/consul.hcl",
            format!("datacenter = \"east\"\n{setting} = true\nca_file = \"ca.pem\""),
        );
        agent.start();
        if is_accepted {
            agent.wait_until_ready();
        } else {
            agent.wait_until_unready_with("not valid for name \"server.east.consul\"");
        }
    }
}

#[test]
fn a_wrong_set_up_is_explained() {
    let cluster = Cluster::start(1);
    let servers = addresses(&cluster);
    let (mut first, _) = start_agent(&cluster, 1, "");

    for (id, flags, reason) in
        [(1, "", "Node name host-1 is reserved"), (2, "--datacenter dc2", "--datacenter dc1")]
    {
        let mut agent = agent_of(&servers, id, flags);
        agent.start();
        agent.wait_until_unready_with(reason);
    }

    let dir = first.dir().to_owned();
    let run = |flags| {
        quorated(
            &dir,
            &format!("agent --servers {servers} --http-addr 127.0.0.1:0 --dns-addr 127.0.0.1:0 {flags}"),
        )
    };
    assert_fails(run("--node-name host-1"), "another agent");
    first.stop();
    assert_fails(run("--node-name host-1 --config-dir missing"), "cannot read missing");
    assert_fails(run("--advertise-addr 0.0.0.0"), "other hosts cannot connect");
    first.write("quorated-agent/agent.json", "{");
    assert_fails(run("--node-name host-1"), "agent.json is damaged");
}

#[test]
fn a_check_reads_the_files_but_opens_no_port_and_writes_nothing() {
    let server = Port::reserve();
    let mut agent = agent_of(&server.addr().to_string(), 1, "--check --http-token-file token");
    let _taken = std::net::TcpListener::bind(agent.http_addr()).unwrap();

    for (token, definition, is_valid, text) in [
        ("short", "", false, "at least 16"),
        (TOKEN, "\nservice { port = 1 }", false, "a.hcl: line 2: Missing service name"),
        (TOKEN, r#"check { name = "c" ttl = "1s" service_id = "none" }"#, false, "unknown service"),
        (TOKEN, r#"service { name = "web" }"#, true, "the configuration is valid"),
    ] {
        agent.write("token", token);
        agent.write("conf/a.hcl", definition);
        agent.spawn();

        assert_eq!(agent.wait_for_exit().success(), is_valid, "{text}");
        assert!(agent.log().contains(text), "{text}");
        assert!(!agent.dir().join("quorated-agent").exists());
    }
}
