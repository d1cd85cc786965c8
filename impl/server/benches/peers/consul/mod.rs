//! Consul's API: the comparison with Consul, and `quorated` alone with many health checks.

pub(crate) mod agents;
mod load;

use crate::cluster::{Cluster, SERVERS, bounded};
use crate::system::System;
use crate::table::{self, median, number};
use anyhow::{Result, ensure};
use load::{Client, INSTANCES, Load, SERVICES};
use serde_json::json;
use std::time::{Duration, Instant};

const REGISTER: &str = "agent/service/register";

pub(crate) struct Plan {
    pub(crate) round: Duration,
    pub(crate) rounds: usize,
    pub(crate) instances: [usize; 2],
    /// The interval of their checks.
    pub(crate) interval: &'static str,
}

/// The row without a load wakes the watchers.
const ROWS: [(&str, Option<Load>); 5] = [
    ("key-value writes/s", Some(Load::Writes)),
    ("health queries/s", Some(Load::Health)),
    ("… each with another URL", Some(Load::UncachedHealth)),
    ("DNS queries/s", Some(Load::Dns)),
    ("waking 1,000 watchers, ms", None),
];

/// Returns the tables.
pub(crate) async fn run(plan: &Plan) -> Result<String> {
    raise_file_limit()?;
    let comparison = match System::Consul.title() {
        Ok(title) => bounded("comparing with Consul", compare(plan, &title)).await?,
        Err(reason) => format!("Skipped Consul: {reason}.\n"),
    };
    Ok(comparison + "\n" + &bounded("running health checks", scale(plan)).await?)
}

#[cfg(not(unix))]
fn raise_file_limit() -> Result<()> {
    Ok(())
}

#[cfg(unix)]
fn raise_file_limit() -> Result<()> {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    let files = getrlimit(Resource::Nofile);
    Ok(setrlimit(Resource::Nofile, Rlimit { current: files.maximum, ..files })?)
}

fn row(label: &str, [first, second]: [f64; 2], ratio: f64) -> Vec<String> {
    vec![label.to_owned(), number(first), number(second), table::ratio(ratio)]
}

async fn compare(plan: &Plan, title: &str) -> Result<String> {
    let both = [Cluster::start(System::Quorated).await?, Cluster::start(System::Consul).await?];
    for id in 0..SERVICES * INSTANCES {
        let (name, address) = (format!("s{}", id % SERVICES), format!("127.0.1.{id}"));
        let service = json!({"ID": id.to_string(), "Name": name, "Address": address, "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}});
        for cluster in &both {
            Client::connect(cluster, id).await?.call("PUT", REGISTER, &service.to_string()).await?;
        }
    }
    let mut rows = vec![["three servers", "quorated", title, "ratio"].map(str::to_owned).to_vec()];
    for (label, load) in ROWS {
        let mut figures = [Vec::new(), Vec::new()];
        for side in [0, 1, 1, 0].into_iter().cycle().take(2 * plan.rounds) {
            figures[side].push(match load {
                Some(load) => load::run(load, &both[side], plan.round).await?,
                None => load::wake(&both[side]).await?,
            });
        }
        eprintln!("{label}: {figures:.0?}");
        let medians = figures.map(median);
        rows.push(row(label, medians, medians[0] / medians[1]));
    }
    let memory = [both[0].resident_mb()?, both[1].resident_mb()?];
    rows.push(row("memory of a server, MB", memory, memory[0] / memory[1]));
    Ok(table::render(&rows))
}

/// Each instance has an HTTP check of this process, which counts the probes.
async fn scale(plan: &Plan) -> Result<String> {
    let (cluster, backend) =
        (Cluster::start(System::Quorated).await?, tokio::net::TcpListener::bind("127.0.0.1:0").await?);
    let check = json!({"HTTP": format!("http://{}/", backend.local_addr()?), "Interval": plan.interval});
    let (counter, mut probes) = tokio::sync::watch::channel(0);
    let count_probe = move || {
        counter.send_modify(|count| *count += 1);
        async { "ok" }
    };
    tokio::spawn(axum::serve(backend, axum::Router::new().fallback(count_probe)).into_future());
    let (mut cpu, mut memory, mut registered) = ([0.0; 2], [0.0; 2], 0);
    for (at, count) in plan.instances.into_iter().enumerate() {
        for server in 0..SERVERS {
            let mut client = Client::connect(&cluster, server).await?;
            for id in (registered + server..count).step_by(SERVERS) {
                let service = json!({"ID": id.to_string(), "Name": format!("s{}", id / 10), "Check": check});
                client.call("PUT", REGISTER, &service.to_string()).await?;
            }
        }
        // The first round of probes changes the statuses, so only the second counts.
        for _ in 0..2 {
            let (start, before, end) = (Instant::now(), cluster.cpu_time()?, *probes.borrow() + count);
            probes.wait_for(|probes| *probes >= end).await?;
            cpu[at] = (cluster.cpu_time()? - before).div_duration_f64(start.elapsed()) * 100.0;
        }
        (memory[at], registered) = (cluster.resident_mb()?, count);
        let critical = Client::connect(&cluster, 0).await?.call("GET", "health/state/critical", "").await?;
        ensure!(critical.body() == "[]", "a check has not passed");
    }
    let [few, many] = plan.instances.map(|count| format!("{} instances", number(count as f64)));
    Ok(table::render(&[
        vec!["quorated, with HTTP checks".to_owned(), few, many, "ratio".to_owned()],
        row("CPU of three servers, % of a core", cpu, cpu[1] / cpu[0]),
        row("memory of a server, MB", memory, memory[1] / memory[0]),
    ]))
}
