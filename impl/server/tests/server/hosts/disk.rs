//! An agent whose disk is full, slow or stalled.

use super::{REGISTER, addresses, agent_of, holder, lock, passing, reporting, start_agent};
use quorate_server_fixtures::cluster::{Cluster, Server, program, wait_until};
use quorate_server_fixtures::rest::Rest;
use quorate_server_fixtures::slow_disk::SlowDisk;
use serde_json::json;
use std::time::Duration;

/// Leaves `web` critical.
fn assert_only_new_registrations_fail(agent: &Server, client: &mut Rest) {
    let response = client.call("PUT", REGISTER, r#"{"Name": "refused"}"#);
    assert!(response.status == 500 && response.body.contains("data directory"), "{response:?}");
    assert!(agent.get("/readyz").unwrap().1.contains("new registrations fail"));

    client.put(REGISTER, reporting("web", "2h"));
    for (change, count) in [
        ("check/pass/service:web", 1),
        ("service/maintenance/web?enable=true", 0),
        ("service/maintenance/web?enable=false", 1),
        ("check/fail/service:web", 0),
    ] {
        client.put(&format!("agent/{change}"), "");
        wait_until(change, || passing(client, "web") == count);
    }
}

fn assert_recovers(agent: &mut Server, client: &mut Rest) {
    agent.wait_for_log("takes writes again");
    wait_until("a registration", || client.call("PUT", REGISTER, r#"{"Name": "later"}"#).status == 200);

    agent.kill();
    agent.start();
    agent.wait_until_ready();
    assert_eq!(["web", "refused", "later"].map(|name| passing(client, name)), [0, 0, 1]);
}

#[test]
fn an_agent_runs_and_starts_on_a_full_disk() {
    let cluster = Cluster::start(1);
    let (mut agent, mut client) = start_agent(&cluster, 1, "");
    client.put(REGISTER, reporting("web", "1h"));

    let draft = agent.dir().join("quorated-agent/agent.new");
    wait_until("the last write", || std::os::unix::fs::symlink("/dev/full", &draft).is_ok());
    assert_only_new_registrations_fail(&agent, &mut client);

    agent.kill();
    agent.start();
    agent.wait_until_ready();
    assert_eq!(passing(&mut client, "web"), 0, "the result on the disk is outdated");
    assert_only_new_registrations_fail(&agent, &mut client);

    std::fs::remove_file(draft).unwrap();
    assert_recovers(&mut agent, &mut client);
}

#[test]
fn a_slow_disk_takes_registrations_and_a_stalled_one_stops_no_heartbeat() {
    let cluster = Cluster::start(1);
    let disk = SlowDisk::new();
    let mut agent = agent_of(&addresses(&cluster), 1, "");
    agent.spawn_with(disk.command(program()));
    agent.wait_until_ready();
    let mut client = Rest::new(agent.http_addr());
    let session = lock(&mut client, json!({}));

    disk.delay(Duration::from_millis(600));
    client.put(REGISTER, reporting("web", "1h"));

    disk.delay(Duration::from_secs(600));
    assert_only_new_registrations_fail(&agent, &mut client);
    quorate_server_fixtures::proxy::wait_past(11_000);
    assert_eq!(holder(&mut client, "lock"), session);

    disk.delay(Duration::ZERO);
    assert_recovers(&mut agent, &mut client);
}
