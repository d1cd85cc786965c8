//! The memory of a host's agent and the cost of its changes beside Consul's, and the servers' cost of many agents.

use super::load::Client;
use super::{REGISTER, row};
use crate::cluster::{Cluster, Server, poller};
use crate::system::System;
use crate::table::{self, number};
use anyhow::{Result, anyhow, ensure};
use quorate_core::catalog::{Node, Operation, Service};
use quorate_core::node::{HostAgent, HostConfig, HostEffect, Registrations};
use serde_json::json;
use std::time::Duration;
use tokio::task::JoinSet;

/// Returns the tables. `idle` is the length of each measurement.
pub(crate) async fn run(counts: [usize; 2], idle: Duration) -> Result<String> {
    super::raise_file_limit()?;
    let comparison = match System::Consul.title() {
        Ok(title) => {
            let memory = [memory(System::Quorated, idle).await?, memory(System::Consul, idle).await?];
            let head = ["an agent with 10 checked services", "quorated", &title, "ratio"].map(str::to_owned);
            table::render(&[head.to_vec(), row("memory, MB", memory, memory[0] / memory[1])])
        }
        Err(reason) => format!("Skipped Consul: {reason}.\n"),
    };
    Ok(comparison + "\n" + &scale(counts, idle).await?)
}

/// Returns the table of what a change costs at an agent with each of these numbers of services.
pub(crate) async fn changes(counts: [usize; 2]) -> Result<String> {
    let title = match System::Consul.title() {
        Ok(title) => title,
        Err(reason) => return Ok(format!("Skipped Consul: {reason}.\n")),
    };

    let head = ["CPU of an agent and three servers, ms for each change", "quorated", &title, "ratio"];
    let mut rows = vec![head.map(str::to_owned).to_vec()];
    for count in counts {
        let ours = change_costs(System::Quorated, count).await?;
        let theirs = change_costs(System::Consul, count).await?;
        for (index, change) in ["registering", "a new status for each of"].into_iter().enumerate() {
            let name = format!("{change} {} services", number(count as f64));
            rows.push(row(&name, [ours[index], theirs[index]], ours[index] / theirs[index]));
        }
    }
    Ok(table::render(&rows))
}

async fn connect_when_up(agent: &Server) -> Client {
    let mut poller = poller();
    loop {
        poller.tick().await;
        if let Ok(client) = Client::connect_to(agent.addresses.extra).await {
            return client;
        }
    }
}

/// The CPU milliseconds for registering one of `count` services, and for changing its status. One client makes the changes
/// in turn, so none shares a write with another.
async fn change_costs(system: System, count: usize) -> Result<[f64; 2]> {
    let mut cluster = Cluster::start(system).await?;
    let agent = cluster.start_agent()?;
    let mut client = connect_when_up(&agent).await;
    client.call("PUT", REGISTER, r#"{"Name": "web"}"#).await?;
    wait_for_instances(&cluster, 1).await?;
    let cpu_time = || anyhow::Ok(cluster.cpu_time()? + agent.cpu_time()?);

    let start = cpu_time()?;
    for id in 0..count {
        let service = json!({"Name": "web", "ID": id.to_string(), "Check": {"TTL": "1h"}});
        client.call("PUT", REGISTER, &service.to_string()).await?;
    }
    let registered = cpu_time()?;
    for id in 0..count {
        client.call("PUT", &format!("agent/check/pass/service:{id}"), "").await?;
    }
    let changed = cpu_time()?;

    wait_for_instances(&cluster, 1 + count).await?;
    Ok([registered - start, changed - registered].map(|time| time.as_secs_f64() * 1e3 / count as f64))
}

async fn memory(system: System, idle: Duration) -> Result<f64> {
    let mut cluster = Cluster::start(system).await?;
    let agent = cluster.start_agent()?;
    let mut client = connect_when_up(&agent).await;

    let check = json!({"HTTP": format!("http://{}/v1/status/leader", cluster.servers[0].addresses.extra), "Interval": "1s"});
    for id in 0..10 {
        client
            .call("PUT", REGISTER, &json!({"Name": "web", "ID": id.to_string(), "Check": check}).to_string())
            .await?;
    }
    wait_for_instances(&cluster, 10).await?;
    client.call("GET", "health/service/web", "").await?;
    pause(idle).await;
    agent.resident_mb()
}

async fn scale(counts: [usize; 2], idle: Duration) -> Result<String> {
    let cluster = Cluster::start(System::Quorated).await?;
    let mut agents = JoinSet::new();
    let head = ["idle agents", "CPU of all servers, ms/s", "memory of a server, MB", "log entries"];
    let mut rows = vec![head.map(str::to_owned).to_vec()];

    for count in counts {
        for id in agents.len()..count {
            agents.spawn(simulate(id, Client::connect(&cluster, id).await?));
        }
        wait_for_instances(&cluster, count).await?;
        pause(idle / 4).await;

        let first_index = mark(&cluster).await?;
        let first_cpu = cluster.cpu_time()?;
        pause(idle).await;
        let cpu = (cluster.cpu_time()? - first_cpu).div_duration_f64(idle) * 1e3;
        let entries = mark(&cluster).await? - first_index - 1;

        ensure!(agents.try_join_next().is_none(), "a simulated agent has failed");
        rows.push([count as f64, cpu, cluster.resident_mb()?, entries as f64].map(number).to_vec());
    }
    Ok(table::render(&rows))
}

/// Runs the production machine of a host with one instance, without a disk, on one connection.
async fn simulate(id: usize, mut server: Client) -> Result<()> {
    let mut node = Node::new(&format!("host-{id}"), "127.0.0.1");
    node.id = node.name.clone();
    let service = Service::new(&node.name, "web", "web");
    let mut config = HostConfig::new(node, 1);
    config.tick_ms = 1_000;

    let mut agent = HostAgent::new(&config, Registrations::default()).map_err(|why| anyhow!("{why:?}"))?;
    agent.declare(vec![Operation::put(service)]).map_err(|why| anyhow!("{why:?}"))?;

    pause(Duration::from_millis(fastrand::u64(..1_000))).await;
    let mut ticks = tokio::time::interval(Duration::from_secs(1));
    loop {
        ticks.tick().await;
        agent.tick(config.tick_ms.into());
        while let Some(HostEffect::Call { number, request, .. }) = agent.effects().pop() {
            let response = server.send("PUT", "/agents/v1/call?dc=dc1", postcard::to_vec(&request)?).await?;
            agent.receive(number, Some(postcard::from_bytes(response.body())?));
        }
    }
}

async fn wait_for_instances(cluster: &Cluster, count: usize) -> Result<()> {
    let mut client = Client::connect(cluster, 0).await?;
    loop {
        let response = client.call("GET", "health/service/web?passing", "").await?;
        if serde_json::from_slice::<Vec<serde::de::IgnoredAny>>(response.body())?.len() == count {
            return Ok(());
        }
        pause(Duration::from_secs(1)).await;
    }
}

/// Writes one entry, and returns its index.
async fn mark(cluster: &Cluster) -> Result<u64> {
    let mut client = Client::connect(cluster, 0).await?;
    client.call("PUT", "kv/mark", &fastrand::u64(..).to_string()).await?;
    Ok(client.call("GET", "kv/mark", "").await?.headers()["x-consul-index"].to_str()?.parse()?)
}

/// Lets time pass: what is measured here is an idle period.
async fn pause(duration: Duration) {
    let _ = tokio::time::timeout(duration, std::future::pending::<()>()).await;
}
