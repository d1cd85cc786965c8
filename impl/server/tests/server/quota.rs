//! The quota on stored bytes, on both protocols.

use quorate_server_fixtures::client::{Client, PERSISTENT, create};
use quorate_server_fixtures::cluster::{Cluster, program, wait_until};
use quorate_server_fixtures::rest::Rest;
use std::process::Command;

const QUOTA_EXCEEDED: i32 = -125;

/// Starts every server with at most 256 MiB of memory.
fn start_with_little_memory(cluster: &mut Cluster) {
    for server in &mut cluster.servers {
        let mut command = Command::new("sh");
        command.args(["-c", "ulimit -d 262144 && exec \"$0\" \"$@\"", &program()]);
        server.spawn_with(command);
    }
    cluster.start_all();
}

#[test]
fn a_writer_cannot_exhaust_the_memory_of_a_new_cluster() {
    let mut cluster = Cluster::configure(3, 0, "");
    start_with_little_memory(&mut cluster);

    let value = "x".repeat(500_000);
    let mut rest = Rest::new(cluster[0].http_addr());
    let mut replies = (0..600).map(|key| rest.call("PUT", &format!("kv/big/{key}"), &value));
    let refusal = replies.find(|reply| reply.status != 200).expect("growth is refused");
    assert!(refusal.body.contains("quota of 33554432 bytes"), "{}", refusal.body);

    for server in &mut cluster.servers {
        assert!(!server.has_exited());
        server.kill();
    }
    start_with_little_memory(&mut cluster);

    let mut client = Client::connect(cluster[1].zk_addr());
    let large = vec![0; 600_000];
    assert_eq!(client.call(create("/node", &large, PERSISTENT)).error(), QUOTA_EXCEEDED);
    Rest::new(cluster[2].http_addr()).ok("DELETE", "kv/big?recurse", "");
    client.ok(create("/node", &large, PERSISTENT));
}

#[test]
fn a_full_catalog_keeps_its_sessions_locks_and_health() {
    let mut cluster = Cluster::start(1);
    let mut rest = Rest::new(cluster[0].http_addr());
    rest.put("kv/leader", "a");
    rest.put("agent/service/register", r#"{"Name": "web", "Check": {"TTL": "1h"}}"#);

    cluster[0].stop();
    cluster[0].add_args(&["--quota-bytes", "1kB"]);
    cluster.start_all();
    wait_until("the quota", || cluster[0].metric("quorate_quota_bytes") == Some(1000));
    cluster[0].wait_for_log("the quota of 1000 bytes is reached, and writes that do not fit are refused");

    let servers = cluster[0].zk_addr().to_string();
    let lock =
        Command::new(program()).args(["lock", "/a", "--servers", &servers, "--", "true"]).output().unwrap();
    assert!(String::from_utf8_lossy(&lock.stderr).contains("reached its quota"), "{lock:?}");

    let mut rest = Rest::new(cluster[0].http_addr());
    let large_session = format!(r#"{{"Name": "{}"}}"#, "x".repeat(3000));
    let growth = [
        ("session/create", large_session.as_str()),
        ("kv/other", "a"),
        ("kv/leader", "longer"),
        ("agent/service/register", r#"{"Name": "db"}"#),
        ("txn", r#"[{"KV": {"Verb": "set", "Key": "other"}}]"#),
    ];
    for (path, body) in growth {
        let reply = rest.call("PUT", path, body);
        assert!(reply.status >= 400 && reply.body.contains("quota of 1000 bytes"), "{path}: {}", reply.body);
    }

    let session = rest.put("session/create", "{}");
    for (verb, value) in [("acquire", "b"), ("release", "longer")] {
        let path = format!("kv/leader?{verb}={}", session["ID"].as_str().unwrap());
        assert_eq!(rest.put(&path, value), true);
    }

    rest.put("agent/check/pass/service:web?note=fine", "");
    assert_eq!(rest.get("health/checks/web")[0]["Output"], "fine");
}
