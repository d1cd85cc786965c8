//! Agents whose settings name only one server.

use super::{REGISTER, agent_of, holder, lock, passing, reporting};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, wait_until};
use quorate_server_fixtures::rest::Rest;
use serde_json::json;
use std::net::SocketAddr;

fn address_of(id: u64, port: &Port) -> SocketAddr {
    ([127, 0, 0, id as u8], port.addr().port()).into()
}

/// Starts three servers on one HTTP port of three hosts.
fn start_on_hosts(mut cluster: Cluster, port: &Port) -> Cluster {
    for server in &cluster.servers {
        server.edit_config(|mut text| {
            for peer in &cluster.servers {
                let moved = format!("127.0.0.{}:{}", peer.id, peer.peer_addr().port());
                text = text.replace(&peer.peer_addr().to_string(), &moved);
            }
            text.replace(&server.http_addr().to_string(), &address_of(server.id, port).to_string())
        });
    }
    for server in &mut cluster.servers {
        server.start();
    }
    cluster
}

fn start(server: SocketAddr, id: u64) -> Server {
    let mut agent = agent_of(&server.to_string(), id, "");
    agent.start();
    agent.wait_until_ready();
    agent
}

#[test]
fn instances_and_locks_survive_the_only_listed_server() {
    let port = Port::reserve();
    let mut cluster = start_on_hosts(Cluster::configure(3, 0, ""), &port);
    let mut agent = start(port.addr(), 1);
    let mut client = Rest::new(agent.http_addr());
    client.put(REGISTER, reporting("web", "10m"));
    let session = lock(&mut client, json!({}));
    agent.wait_for_log(r#"fallback servers are ["127.0.0.2", "127.0.0.3"]"#);

    // A host that dies after the server shows when the timeout has passed.
    let witness = start(address_of(2, &port), 2);
    let mut observer = Rest::new(address_of(2, &port));
    Rest::new(witness.http_addr()).put(REGISTER, reporting("witness", "10m"));
    wait_until("the witness", || passing(&mut observer, "witness") == 1);
    cluster[0].kill();
    drop(witness);
    wait_until("the timeout", || passing(&mut observer, "witness") == 0);

    agent.stop();
    agent.start();
    agent.wait_until_ready();
    assert_eq!(passing(&mut client, "web"), 1);
    assert_eq!(holder(&mut client, "lock"), session);

    // With other settings, the agent may belong to another cluster.
    let elsewhere = Port::reserve();
    agent.stop();
    agent.args[2] = elsewhere.addr().to_string();
    agent.start();
    assert_eq!(client.get("agent/self")["Stats"]["consul"]["known_servers"], "1");
}

#[test]
fn servers_with_other_token_rules_are_no_fallback() {
    let port = Port::reserve();
    let mut cluster = Cluster::configure(3, 0, "");
    let token = "0123456789-abcdef";
    cluster[0].write("acl", format!("[tokens.agent]\nsecret = '{token}'\nnode = {{ host-1 = 'write' }}"));
    cluster[0].add_args(&["--acl-file", "acl"]);
    let _cluster = start_on_hosts(cluster, &port);
    let _ready = [2, 3].map(|id| start(address_of(id, &port), id));

    let mut agent = agent_of(&port.addr().to_string(), 1, "--http-token-file token");
    agent.write("token", token);
    agent.start();
    agent.wait_for_log("127.0.0.3 has other rules for this agent's token");
}

#[test]
fn an_agent_warns_if_it_cannot_find_the_other_servers() {
    let cluster = Cluster::start(3);
    let (informed, _) = super::start_agent(&cluster, 2, "");
    start(cluster[0].http_addr(), 1).wait_for_log("can use only 1 of 3 servers");
    assert!(!informed.log().contains("can use only"));
}
