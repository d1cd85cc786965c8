//! Sessions that contend for one lock by ZooKeeper's recipe, and release it at once.

use crate::cluster::{Cluster, SERVERS};
use crate::load::{Meter, Round};
use anyhow::{Context, Result, bail};
use quorate_server_fixtures::client::{Client, PERSISTENT, children, create, delete};
use quorate_wire::zookeeper::{Operation, Response};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

const LOCK: &str = "/lock";
const EPHEMERAL_SEQUENTIAL: i32 = 3;

/// Each session has a thread. A latency is the time from a request for the lock to its release.
pub(crate) async fn run(cluster: &Cluster, sessions: usize, duration: Duration) -> Result<Round> {
    let connect = |index: usize| Client::connect(cluster.servers[index % SERVERS].addresses.client);
    let mut clients: Vec<Client> = (0..sessions).map(connect).collect();
    // After the first round it exists already.
    clients[0].call(create(LOCK, b"", PERSISTENT));

    let meter = Meter::start(cluster)?;
    let end = Instant::now() + duration;
    let mut running = JoinSet::new();
    for client in clients {
        running.spawn_blocking(move || contend(client, end));
    }

    let mut latencies = Vec::new();
    for own in running.join_all().await {
        latencies.extend(own?);
    }
    meter.finish(cluster, latencies)
}

fn contend(mut client: Client, end: Instant) -> Result<Vec<Duration>> {
    let mut latencies = Vec::new();
    while Instant::now() < end {
        let start = Instant::now();
        let created = client.ok(create(&format!("{LOCK}/lock-"), b"", EPHEMERAL_SEQUENTIAL));
        let Response::Created(path, _) = created.response() else {
            bail!("expected a path, got {created:?}")
        };

        wait_until_first(&mut client, &path[LOCK.len() + 1..])?;
        client.ok(delete(path));
        latencies.push(start.elapsed());
    }

    client.ok(Operation::CloseSession);
    Ok(latencies)
}

fn wait_until_first(client: &mut Client, own_name: &str) -> Result<()> {
    loop {
        let queue = client.ok(children(LOCK));
        let predecessor = queue.names().into_iter().filter(|name| *name < own_name).max();
        let Some(predecessor) = predecessor else { return Ok(()) };

        let watched = client.call(Operation::GetData { path: &format!("{LOCK}/{predecessor}"), watch: true });
        if watched.error() == 0 && client.events.pop().is_none() {
            client.receive_any()?.event().context("expected a watch event")?;
        }
    }
}
