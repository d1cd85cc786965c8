//! The server's numbers under ZooKeeper's names, for `mntr`, `/commands/monitor` and Prometheus.
//!
//! A metric of ZooKeeper that has no counterpart here is left out.

use super::Port;
use super::table::Fault;
use crate::engine::{Health, Histogram, Role, Status};
use quorate_net::metrics::Page;
use rustix::process::{Resource, getrlimit};
use serde_json::Value;
use std::fs;

/// Clients choose features by the numbers, and some parsers insist on a date.
pub(super) const VERSION: &str =
    concat!("3.8.0-quorated-", env!("CARGO_PKG_VERSION"), ", built on 1970-01-01 00:00 UTC");

pub(super) fn mode(status: &Status) -> &'static str {
    match status.role {
        _ if status.is_standalone => "standalone",
        Role::Candidate => Role::Follower.name(),
        role => role.name(),
    }
}

/// The nearest phase of ZooKeeper's protocol. It is `broadcast` exactly if `/readyz` succeeds.
pub(super) fn phase(status: &Status, health: &Health) -> &'static str {
    if health.not_ready_reason().is_none() {
        "broadcast"
    } else if status.leader.is_some() {
        "synchronization"
    } else {
        "election"
    }
}

/// The keys of `mntr` without their prefix, and their values.
pub(super) fn monitor(port: &Port, status: &Status) -> Vec<(String, Value)> {
    let mut fields = Vec::new();
    let mut add = |name: &str, value: Value| fields.push((name.to_owned(), value));

    add("version", VERSION.into());
    add("server_state", mode(status).into());
    if !status.is_standalone {
        let activity = match status.role {
            Role::Leader => "leading",
            Role::Candidate | Role::Follower => "following",
            Role::Observer => "observing",
        };
        add("peer_state", format!("{activity} - {}", phase(status, &port.engine.health())).into());
    }

    add("avg_latency", mean_latency_ms(port).into());
    for (name, value) in numbers(port, status) {
        add(name, value.into());
    }
    for (name, Histogram { count, sum_us, .. }) in durations(status) {
        add(&format!("avg_{name}"), milliseconds(sum_us / count.max(1)).into());
        add(&format!("cnt_{name}"), count.into());
        add(&format!("sum_{name}"), (sum_us / 1000).into());
    }
    fields
}

/// The metrics as ZooKeeper's Prometheus provider names them: without a prefix, and in milliseconds.
pub(crate) fn metrics_page(port: &Port) -> String {
    const HELP: &str = "As in ZooKeeper.";
    let status = port.engine.status();

    let mut page = Page::new("");
    page.scalars("avg_latency", HELP).add_float(&[], mean_latency_ms(port));
    for (name, value) in numbers(port, &status) {
        page.scalars(name, HELP).add(&[], value);
    }
    for (name, Histogram { count, sum_us, .. }) in durations(&status) {
        page.summary(name, HELP, count, milliseconds(sum_us));
    }
    page.encode()
}

fn milliseconds(microseconds: u64) -> f64 {
    microseconds as f64 / 1e3
}

fn mean_latency_ms(port: &Port) -> f64 {
    let (_, mean, _) = port.table.traffic().latencies_ms();
    (mean * 1e4).round() / 1e4
}

fn durations(status: &Status) -> [(&'static str, Histogram); 5] {
    [
        ("readlatency", status.reads),
        ("updatelatency", status.writes),
        ("fsynctime", status.commits),
        ("snapshottime", status.snapshots),
        ("election_time", status.elections),
    ]
}

fn numbers(port: &Port, status: &Status) -> Vec<(&'static str, u64)> {
    let table = &port.table;
    let traffic = table.traffic();
    let (min, _, max) = traffic.latencies_ms();

    let mut numbers = vec![
        ("min_latency", min as u64),
        ("max_latency", max as u64),
        ("packets_received", traffic.received),
        ("packets_sent", traffic.sent),
        ("num_alive_connections", table.connections()),
        ("outstanding_requests", status.outstanding),
        ("znode_count", status.nodes),
        ("watch_count", status.watches),
        ("ephemerals_count", status.ephemerals),
        ("approximate_data_size", status.data_bytes),
        ("global_sessions", status.sessions),
        ("uptime", port.uptime_ms()),
        ("bytes_received_count", traffic.received_bytes),
        ("response_bytes", traffic.sent_bytes),
        ("commit_count", status.zxid),
        ("looking_count", status.leader_changes),
        ("stale_sessions_expired", status.expired_sessions),
        ("auth_failed_count", table.count(Fault::Authentication) + table.count(Fault::Sasl)),
        ("connection_rejected", table.count(Fault::ConnectionLimit)),
        ("large_requests_rejected", table.count(Fault::Oversized)),
        ("unsuccessful_handshake", table.count(Fault::Tls)),
    ];

    if let Some(count) = open_files() {
        numbers.push(("open_file_descriptor_count", count));
    }
    if let Some(limit) = getrlimit(Resource::Nofile).current {
        numbers.push(("max_file_descriptor_count", limit));
    }
    if !status.is_standalone {
        numbers.extend(cluster_numbers(port, status));
    }
    numbers
}

/// Tools recognise the leader by the keys that only it has.
fn cluster_numbers(port: &Port, status: &Status) -> Vec<(&'static str, u64)> {
    let health = port.engine.health();
    let quorum_size = ("quorum_size", health.tolerance().voters as u64);
    let Some(leading_since) = status.leading_since else { return vec![quorum_size] };

    let connected = port.engine.peers().iter().filter(|peer| peer.problem.is_none()).count() as u64;
    let observers = health.peers.iter().filter(|peer| !peer.is_voter && peer.is_healthy()).count() as u64;
    vec![
        quorum_size,
        ("learners", connected),
        ("synced_followers", health.voting_peers() as u64),
        // ZooKeeper's name for the learners up to 3.5.
        ("followers", connected),
        ("synced_observers", observers),
        ("pending_syncs", status.pending_syncs),
        ("leader_uptime", leading_since.elapsed().as_millis() as u64),
    ]
}

fn open_files() -> Option<u64> {
    // Recent versions of Linux give the count as the size, which saves a walk over all sockets.
    match fs::metadata("/proc/self/fd") {
        Ok(directory) if directory.len() > 0 => Some(directory.len()),
        _ => Some(fs::read_dir("/dev/fd").ok()?.count() as u64),
    }
}
