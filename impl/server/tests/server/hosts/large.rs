//! An agent with many services.

use super::{REGISTER, addresses, agent_of, passing, reporting};
use quorate_server_fixtures::cluster::{Cluster, Server};
use quorate_server_fixtures::operator::{assert_fails, quorated};
use quorate_server_fixtures::rest::Rest;
use serde_json::{Value, json};
use std::fs;

const FILE: &str = "quorated-agent/agent.json";

/// A ready agent with the services from `s0` on. All but the last pass.
fn start_with_services(cluster: &Cluster, id: u64, count: usize) -> (Server, Rest) {
    let mut agent = agent_of(&addresses(cluster), id, "");
    let services: Vec<Value> = (0..count).map(|number| reporting(&format!("s{number}"), "1h")).collect();
    agent.write("conf/services.json", json!({"services": services}).to_string());
    agent.start();
    agent.wait_until_ready();

    // The first update of a run replaces the file.
    let mut client = Rest::new(agent.http_addr());
    client.put(&format!("agent/check/warn/service:s{}", count - 1), "");
    (agent, client)
}

fn stored(agent: &Server) -> String {
    fs::read_to_string(agent.dir().join(FILE)).unwrap()
}

/// The bytes that a process has passed to `write`, for files and sockets together.
fn written_bytes(process: &Server) -> u64 {
    let counters = fs::read_to_string(format!("/proc/{}/io", process.pid())).unwrap();
    counters.lines().find_map(|line| line.strip_prefix("wchar: ")).unwrap().parse().unwrap()
}

#[test]
fn a_change_writes_only_itself_at_the_agent_and_at_the_server() {
    const CHANGES: u64 = 20;
    let cluster = Cluster::start(1);
    let (agent, mut client) = start_with_services(&cluster, 1, 300);

    let file = stored(&agent);
    let logged = written_bytes(&cluster[0]);
    for number in 0..CHANGES / 2 {
        client.put(&format!("agent/check/fail/service:s{number}"), "");
        client.put(REGISTER, reporting(&format!("new{number}"), "1h"));
    }
    let logged = (written_bytes(&cluster[0]) - logged) / CHANGES;
    let appended = stored(&agent).strip_prefix(&file).expect("the file was replaced").len() as u64 / CHANGES;

    // An inventory has 35 kB, and the file 250 kB.
    assert!(logged < 6_000 && appended < 2_000, "{logged} and {appended} bytes for each change");
    assert_eq!(["s9", "s10", "new9"].map(|name| passing(&mut client, name)), [0, 1, 1]);
}

#[test]
fn appended_changes_survive_a_crash_and_a_stop_leaves_plain_json() {
    let cluster = Cluster::start(1);
    let (mut agent, mut client) = start_with_services(&cluster, 1, 50);
    client.put("agent/check/fail/service:s0", "");
    for name in ["kept", "gone"] {
        client.put(REGISTER, reporting(name, "1h"));
    }
    client.put("agent/service/deregister/gone", "");
    agent.kill();

    let file = stored(&agent);
    assert!(file.lines().count() >= 5, "nothing was appended");
    agent.write(FILE, file.replacen("\n{", "\n?", 1));
    assert_fails(
        quorated(agent.dir(), &format!("{} --check", agent.args.join(" "))),
        "agent.json is damaged",
    );

    agent.write(FILE, file + "\n{\"written\":[{\"Serv");
    agent.start();
    agent.wait_until_ready();
    assert_eq!(["s0", "s1", "kept", "gone"].map(|name| passing(&mut client, name)), [0, 1, 1, 0]);

    client.put("agent/check/fail/service:s1", "");
    agent.stop();
    serde_json::from_str::<Value>(&stored(&agent)).unwrap();

    agent.start();
    agent.wait_until_ready();
    assert_eq!(["s1", "s2"].map(|name| passing(&mut client, name)), [0, 1]);
}

#[test]
fn appended_changes_never_outgrow_the_rest_of_the_file() {
    let cluster = Cluster::start(1);
    let (agent, mut client) = start_with_services(&cluster, 1, 30);
    let size = stored(&agent).len();

    for _ in 0..60 {
        for result in ["fail", "pass"] {
            client.put(&format!("agent/check/{result}/service:s0"), "");
            assert!(stored(&agent).len() < 2 * size + 100);
        }
    }
}
