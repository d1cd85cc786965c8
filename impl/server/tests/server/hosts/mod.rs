//! `quorated agent`.

mod availability;
mod cases;
mod consul_d;
mod differential;
mod discovery;
mod disk;
mod files;
mod large;
mod moves;
mod outages;
mod settings;

use quorate_server_fixtures::cluster::{Cluster, Server, wait_for, wait_until};
use quorate_server_fixtures::rest::Rest;
use serde_json::{Value, json};

const REGISTER: &str = "agent/service/register";
const SHORT_TIMEOUT: &str = "--host-timeout-ms 3000";

/// The agent `host-ID` of these servers, not yet started. Its definition files are in `conf`.
pub(crate) fn agent_of(servers: &str, id: u64, flags: &str) -> Server {
    let mut agent = Server::new(id);
    let http = agent.http_addr();
    let line = format!(
        "agent --servers {servers} --node-name host-{id} --http-addr {http} --dns-addr 127.0.0.1:0 --config-dir conf {flags}"
    );
    agent.args = line.split_whitespace().map(str::to_owned).collect();
    agent.write("conf/README", "This is no definition.");
    agent
}

pub(crate) fn addresses(cluster: &Cluster) -> String {
    let all: Vec<String> = cluster.servers.iter().map(|server| server.http_addr().to_string()).collect();
    all.join(",")
}

/// A ready agent, and a client of it.
pub(crate) fn start_agent(cluster: &Cluster, id: u64, flags: &str) -> (Server, Rest) {
    let mut agent = agent_of(&addresses(cluster), id, flags);
    agent.start();
    agent.wait_until_ready();
    let client = Rest::new(agent.http_addr());
    (agent, client)
}

/// The index of the server that the client's agent uses.
fn current_server(cluster: &Cluster, client: &mut Rest) -> usize {
    let address = client.get("agent/self")["Stats"]["consul"]["current_server"].clone();
    cluster.servers.iter().position(|server| address == server.http_addr().to_string()).unwrap()
}

fn reporting(name: &str, ttl: &str) -> Value {
    json!({"Name": name, "Check": {"TTL": ttl, "Status": "passing"}})
}

#[track_caller]
fn passing(client: &mut Rest, service: &str) -> usize {
    client.get(&format!("health/service/{service}?passing&stale")).as_array().unwrap().len()
}

/// Takes the key `lock`, and returns the session.
fn lock(client: &mut Rest, settings: Value) -> String {
    let create = || {
        client.call("PUT", "session/create", &settings.to_string()).json()["ID"].as_str().map(str::to_owned)
    };
    let session = wait_for("a session", create);
    wait_until("the lock", || client.call("PUT", &format!("kv/lock?acquire={session}"), "").json() == true);
    session
}

#[track_caller]
fn holder(client: &mut Rest, key: &str) -> Value {
    client.get(&format!("kv/{key}?stale"))[0]["Session"].clone()
}
