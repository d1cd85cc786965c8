//! Half an hour of mixed load with constant data leaves the memory, the open files and the disk use of three servers flat.
//!
//! This is a program of its own, which only `cargo test --workspace --test soak` builds. It needs Linux.
//! `QUORATE_SOAK_SECONDS` sets another duration, and `QUORATE_PROGRAM` names another `quorated`.

mod load;
mod usage;

use load::Load;
use quorate_server_fixtures::cluster::{Cluster, program, wait_until};
use std::process::Command;
use std::time::{Duration, Instant};
use std::{env, fs};

const DEFAULT_SECONDS: u64 = 30 * 60;

/// The least time from the start of one round of the load to the next.
const PACE: Duration = Duration::from_millis(100);

/// Little log is retained, so that memory reaches its plateau early.
const SETTINGS: &str = "snapshot_bytes = 1000000\nretained_entries = 256";

/// With fewer snapshots, a quarter of the run would not hold a whole cycle of memory and disk use.
const MIN_SNAPSHOTS: u64 = 8;

fn main() {
    let seconds = match env::var("QUORATE_SOAK_SECONDS") {
        Ok(text) => text.parse().expect("QUORATE_SOAK_SECONDS must be an integer"),
        Err(_) => DEFAULT_SECONDS,
    };
    let cluster = start_cluster();
    let mut load = Load::new(&cluster);

    let mut samples = vec![Vec::new(); cluster.servers.len()];
    let start = Instant::now();
    while start.elapsed().as_secs() < seconds {
        let next_round = Instant::now() + PACE;
        load.run_round();

        for (server, samples) in cluster.servers.iter().zip(&mut samples) {
            samples.push(usage::sample(server));
        }
        wait_until("the next round", || Instant::now() >= next_round);
    }

    let mut leaks = Vec::new();
    for (server, samples) in cluster.servers.iter().zip(&samples) {
        let snapshots = usage::snapshots(server);
        println!("server {}: {} rounds, {snapshots} snapshots", server.id, samples.len());
        assert!(snapshots >= MIN_SNAPSHOTS, "the run is too short: expected {MIN_SNAPSHOTS} snapshots");

        for resource in usage::report_growth(samples) {
            leaks.push(format!("{resource} of server {}", server.id));
        }
    }
    assert!(leaks.is_empty(), "expected flat usage, but these grew: {}", leaks.join(", "));
}

fn start_cluster() -> Cluster {
    let program = env::var("QUORATE_PROGRAM").unwrap_or_else(|_| program());
    let program = fs::canonicalize(program).expect("QUORATE_PROGRAM must name a file");

    let mut cluster = Cluster::configure(3, 0, SETTINGS);
    for server in &mut cluster.servers {
        server.spawn_with(Command::new(&program));
    }
    for server in &cluster.servers {
        server.wait_until_ready();
    }
    cluster
}
