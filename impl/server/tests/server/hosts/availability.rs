//! Stalled links, slow disks and a full cluster, with the default timeouts.

use super::{
    REGISTER, SHORT_TIMEOUT, agent_of, current_server, holder, lock, passing, reporting, start_agent,
};
use crate::environment::is_full_tier;
use quorate_server_fixtures::client::{Client, new_session};
use quorate_server_fixtures::cluster::{Cluster, Server, program, wait_for, wait_until};
use quorate_server_fixtures::network::{Cut, Network};
use quorate_server_fixtures::proxy::wait_past;
use quorate_server_fixtures::rest::Rest;
use quorate_server_fixtures::slow_disk::{SlowDisk, count_writes};
use quorate_wire::zookeeper::Connect;
use serde_json::json;
use std::time::Duration;

/// Writes one entry, and returns its index.
fn log_length(client: &mut Rest) -> u64 {
    client.put("kv/mark", fastrand::u64(..));
    client.call("GET", "kv/mark", "").index()
}

/// Writes keys below `fill` until not even an empty one fits.
fn fill(client: &mut Rest) {
    for size in [10_000, 500, 0] {
        let value = "x".repeat(size);
        assert!(
            (0..100).any(|key| client.call("PUT", &format!("kv/fill/{size}/{key}"), &value).status == 500)
        );
    }
}

#[test]
fn a_host_loses_nothing_to_a_follower_whose_links_stall_ever_longer() {
    let mut cluster = Cluster::configure(3, 0, "cluster_id = 'stalls'");
    let network = Network::interpose(&cluster);
    cluster.start_all();

    let mut id = 0;
    let (_agent, mut client, used) = wait_for("an agent at a follower", || {
        id += 1;
        let (agent, mut client) = start_agent(&cluster, id, "");
        let used = current_server(&cluster, &mut client);
        (used != cluster.leader()).then_some((agent, client, used))
    });
    client.put(REGISTER, reporting("web", "1h"));
    let session = lock(&mut client, json!({}));

    for stall_ms in [1_700, 3_800, 11_000] {
        network.heal();
        wait_past(1_000);
        network.cut(Cut::BlackHole, |from, to| from == used || to == used);
        wait_past(stall_ms);
    }

    let mut sound = Rest::new(cluster[(used + 1) % 3].http_addr());
    assert_eq!(holder(&mut sound, "lock"), session);
    assert_eq!(passing(&mut sound, "web"), 1);
}

#[test]
fn a_registration_on_slow_disks_is_written_once() {
    let disks = [(); 3].map(|()| SlowDisk::new());
    let mut cluster = Cluster::configure(3, 0, "");
    for (server, disk) in cluster.servers.iter_mut().zip(&disks) {
        server.spawn_with(disk.command(program()));
    }
    let (agent, mut client) = start_agent(&cluster, 1, "");
    wait_until("the servers to join the catalog", || passing(&mut client, "consul") == 3);
    let before = log_length(&mut client);

    // The leader's disk stays fast. If it fell behind on the last write, the leader would add an empty entry.
    let leader = cluster.leader();
    let followers = [1, 2].map(|offset| &disks[(leader + offset) % 3]);
    for disk in followers {
        disk.delay(Duration::from_millis(2_500));
    }

    client.put(REGISTER, reporting("web", "1h"));
    agent.wait_until_ready();

    for disk in followers {
        disk.delay(Duration::ZERO);
    }
    assert_eq!(log_length(&mut client), before + 2);
}

#[test]
fn disks_that_slow_down_just_after_the_leaders_fail_no_read_and_stop_no_job() {
    let disks = [(); 3].map(|()| SlowDisk::new());
    let mut cluster = Cluster::configure(3, 0, "");
    for (server, disk) in cluster.servers.iter_mut().zip(&disks) {
        server.spawn_with(disk.command(program()));
    }
    let (_agent, mut client) = start_agent(&cluster, 1, "");
    let session = lock(&mut client, json!({}));

    let mut job = Server::new(0);
    job.args.clear();
    job.add_args(&["lock", "/job", "--servers", &cluster[0].zk_addr().to_string()]);
    job.add_args(&["--", "sh", "-c", "touch running; while [ -e running ]; do sleep 0.2; done"]);
    job.spawn();
    wait_until("the job", || job.dir().join("running").exists());

    let leader = cluster.leader();
    let writer =
        Client::connect_with(cluster[leader].zk_addr(), &Connect { timeout_ms: 40_000, ..new_session() });
    let duration = Duration::from_secs(if is_full_tier() { 30 } else { 8 });
    let writer = std::thread::spawn(move || count_writes(&mut [writer], duration));

    disks[leader].delay(Duration::from_secs(3));
    wait_past(500);
    for disk in &disks {
        disk.delay(Duration::from_secs(3));
    }

    while !writer.is_finished() {
        assert_eq!(client.get("kv/lock?consistent")[0]["Session"], session);
        wait_past(100);
    }
    assert!(writer.join().unwrap() > 0);
    assert!(!job.has_exited(), "{}", job.log());
}

#[test]
fn the_query_of_a_cut_off_holder_fails_while_it_still_has_the_lock() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader();
    let only_server = &cluster[(leader + 1) % 3];
    let mut agent = agent_of(&only_server.http_addr().to_string(), 1, "");
    agent.start();

    let mut client = Rest::new(agent.http_addr());
    let session = lock(&mut client, json!({}));
    let index = client.call("GET", "kv/lock", "").index();

    only_server.signal("STOP");
    assert_eq!(client.call("GET", &format!("kv/lock?consistent&index={index}"), "").status, 500);
    assert_eq!(holder(&mut Rest::new(cluster[leader].http_addr()), "lock"), session);
}

#[test]
fn a_new_agent_at_a_full_cluster_says_why_and_waits_for_room() {
    let cluster = Cluster::start_with(1, "quota_bytes = 200000");
    let mut server = Rest::new(cluster[0].http_addr());
    fill(&mut server);
    let before = cluster[0].metric("quorate_zxid").unwrap();

    let mut agent = agent_of(&cluster[0].http_addr().to_string(), 1, SHORT_TIMEOUT);
    agent.start();
    agent.wait_until_unready_with("quota of 200000 bytes");
    agent.wait_for_log("quota of 200000 bytes");
    wait_past(1_000);
    assert!(cluster[0].metric("quorate_zxid").unwrap() <= before + 5);

    server.ok("DELETE", "kv/fill?recurse", "");
    agent.wait_until_ready();
}

#[test]
fn results_and_removals_reach_a_cluster_that_refuses_their_hosts_growth() {
    let cluster = Cluster::start_with(1, "quota_bytes = 200000");
    let (agent, mut client) = start_agent(&cluster, 1, SHORT_TIMEOUT);
    client.put(REGISTER, json!({"Name": "large", "Tags": ["x".repeat(70_000)]}));
    for name in ["web", "tagged", "moved", "removed"] {
        client.put(REGISTER, reporting(name, "1h"));
    }
    client.put(REGISTER, json!({"Name": "unchecked"}));
    lock(&mut client, json!({"Checks": ["service:web"]}));
    fill(&mut client);

    client.put(REGISTER, json!({"Name": "new", "Tags": ["x".repeat(9_000)]}));
    agent.wait_until_unready_with("quota");
    client.put(REGISTER, json!({"Name": "tagged", "Tags": ["more"], "Check": {"TTL": "1h"}}));
    client.put(REGISTER, json!({"Name": "moved", "Address": "127.0.0.9", "Check": {"TTL": "1h"}}));
    client.put(REGISTER, json!({"Name": "unchecked", "Check": {"TTL": "1h"}}));
    client.put("agent/service/deregister/removed", "");
    client.put("agent/check/fail/service:web", "");

    wait_until("the dead instance to lose its lock", || holder(&mut client, "lock").is_null());
    let mut names = vec!["large", "web", "tagged", "moved", "removed", "unchecked", "new"];
    names.retain(|name| passing(&mut client, name) == 1);
    assert_eq!(names, ["large", "tagged"]);

    let before = cluster[0].metric("quorate_zxid");
    wait_past(2_000);
    assert_eq!(cluster[0].metric("quorate_zxid"), before, "a repeated offer is written");

    client.put("agent/check/fail/service:tagged", "");
    wait_until("the result of a check that has grown", || passing(&mut client, "tagged") == 0);
    client.ok("DELETE", "kv/fill?recurse", "");
    wait_until("the refused instance", || passing(&mut client, "new") == 1);
}

#[test]
fn a_ttl_that_elapses_while_the_agent_is_down_is_critical_at_its_start() {
    let cluster = Cluster::start(1);
    let (mut agent, mut client) = start_agent(&cluster, 1, "--host-timeout-ms 60000");
    client.put(REGISTER, reporting("long", "1h"));
    client.put(REGISTER, reporting("short", "2s"));
    let file = agent.dir().join("quorated-agent/expiries.json");
    wait_until("the expiries", || std::fs::read_to_string(&file).is_ok_and(|text| text.contains("short")));

    agent.kill();
    wait_past(2_200);
    agent.start();
    agent.wait_until_ready();
    assert_eq!(["long", "short"].map(|name| passing(&mut client, name)), [1, 0]);
}

#[test]
fn a_ttl_elapses_although_the_agent_keeps_reloading_its_files() {
    let cluster = Cluster::start(1);
    let (agent, mut client) = start_agent(&cluster, 1, "");
    agent.write("conf/web.json", json!({"service": reporting("web", "3s")}).to_string());

    for expected in [1, 0] {
        wait_until("the status to change", || {
            agent.signal("HUP");
            passing(&mut client, "web") == expected
        });
    }
}

#[test]
fn a_ttl_elapses_although_the_agent_is_paused_most_of_the_time() {
    let cluster = Cluster::start(1);
    let (agent, mut client) = start_agent(&cluster, 1, "--host-timeout-ms 600000");
    client.put(REGISTER, reporting("long", "1h"));
    client.put(REGISTER, reporting("short", "6s"));
    wait_until("the registration", || passing(&mut client, "short") == 1);

    // The agent runs for too few ticks to count up to the TTL.
    let has_expired = (0..20).any(|_| {
        agent.signal("STOP");
        wait_past(1_000);
        agent.signal("CONT");
        wait_past(100);
        passing(&mut client, "short") == 0
    });
    assert!(has_expired);
    assert_eq!(passing(&mut client, "long"), 1);
}
