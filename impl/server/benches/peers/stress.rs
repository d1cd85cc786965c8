//! Writes with slow syncs beside ZooKeeper, and four kinds of failover beside the `quorated` that `QUORATE_BASELINE` names.
//!
//! Each run has three servers, with one writing client at each. With every sync delayed, it counts the writes
//! and times the opening of a session. A failover follows SIGKILL, SIGSTOP, a hung disk, or a *black hole*, in
//! which the leader's packets are dropped. It lasts until a client has written under a new leader.

use crate::cluster::SERVERS;
use crate::system::{Addresses, System, quorated};
use crate::table::{median, number, render};
use anyhow::Result;
use quorate_server_fixtures::client::{Client, new_session, set};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, wait_until};
use quorate_server_fixtures::network::{Cut, Network};
use quorate_server_fixtures::slow_disk::{SlowDisk, count_writes};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

struct Plan {
    syncs_ms: &'static [u64],
    writing: Duration,
    failovers: usize,
}

const MEASUREMENT: Plan =
    Plan { syncs_ms: &[1_000, 1_500, 2_500], writing: Duration::from_secs(25), failovers: 15 };
const SMOKE_TEST: Plan = Plan { syncs_ms: &[10], writing: Duration::from_millis(100), failovers: 1 };

#[derive(Clone, Copy)]
enum Fault {
    Kill,
    Stop,
    BlackHole,
    HungDisk,
}

const FAULTS: [(Fault, &str); 4] = [
    (Fault::Kill, "SIGKILL"),
    (Fault::Stop, "SIGSTOP"),
    (Fault::BlackHole, "a black hole"),
    (Fault::HungDisk, "a hung disk"),
];

pub(crate) async fn run(is_smoke_test: bool) -> Result<String> {
    let plan = if is_smoke_test { SMOKE_TEST } else { MEASUREMENT };
    tokio::task::spawn_blocking(move || Ok(format!("{}\n{}", slow_syncs(&plan)?, failovers(&plan)?))).await?
}

fn slow_syncs(plan: &Plan) -> Result<String> {
    let mut head = vec![format!("writes in {:?}; a new session, with syncs of", plan.writing)];
    head.extend(plan.syncs_ms.iter().map(|ms| format!("{ms} ms")));
    let mut rows = vec![head];

    for system in [System::Quorated, System::ZooKeeper] {
        match system.title() {
            Ok(title) => rows.push([vec![title], measure_slow_syncs(system, plan)?].concat()),
            Err(reason) => println!("Skipped {}: {reason}.\n", system.name()),
        }
    }
    Ok(render(&rows))
}

/// For each delay: the writes of one client at each server, and then the time that a handshake takes.
fn measure_slow_syncs(system: System, plan: &Plan) -> Result<Vec<String>> {
    let disk = SlowDisk::new();
    let dns_ports: Vec<Port> = (0..SERVERS).map(|_| Port::reserve()).collect();
    let mut servers: Vec<Server> = (1..=SERVERS as u64).map(Server::new).collect();

    let mut all = Vec::new();
    for (server, dns) in servers.iter().zip(&dns_ports) {
        all.push(Addresses {
            client: server.zk_addr(),
            peer: server.peer_addr(),
            extra: server.http_addr(),
            dns: dns.addr(),
        });
    }

    for (index, server) in servers.iter_mut().enumerate() {
        let plain = system.configure(&all, index, server.dir())?;
        let mut command = disk.command(plain.get_program());
        command.args(plain.get_args());
        server.spawn_with(command);
    }
    for addresses in &all {
        let runtime = tokio::runtime::Handle::current();
        wait_until("a server to serve", || runtime.block_on(system.is_leader(*addresses)).is_some());
    }

    let mut cells = Vec::new();
    for sync_ms in plan.syncs_ms {
        disk.delay(Duration::ZERO);
        let mut writers: Vec<Client> = all.iter().map(|server| Client::connect(server.client)).collect();
        disk.delay(Duration::from_millis(*sync_ms));
        let writes = count_writes(&mut writers, plan.writing);

        let start = Instant::now();
        let cell = match Client::try_connect(all[0].client, &new_session()) {
            Ok(_) => format!("{writes}; {:.1} s", start.elapsed().as_secs_f64()),
            Err(_) => format!("{writes}; refused"),
        };
        eprintln!("{} with syncs of {sync_ms} ms: {cell}", system.name());
        cells.push(cell);
    }
    Ok(cells)
}

fn failovers(plan: &Plan) -> Result<String> {
    let mut head = vec!["failover in ms, median (slowest), after".to_owned(), "quorated".to_owned()];
    let mut programs = vec![PathBuf::from(quorated()?.get_program())];
    if let Some(baseline) = std::env::var_os("QUORATE_BASELINE") {
        head.push("baseline".to_owned());
        programs.push(std::fs::canonicalize(baseline)?);
    }

    let disks = std::array::from_fn(|_| SlowDisk::new());
    let mut rows = vec![head];
    for (fault, name) in FAULTS {
        let mut samples = vec![Vec::new(); programs.len()];
        for _ in 0..plan.failovers {
            for (program, times) in programs.iter().zip(&mut samples) {
                times.push(fail_over(program, fault, &disks).as_secs_f64() * 1e3);
            }
        }

        let mut row = vec![name.to_owned()];
        for times in samples {
            let slowest = times.iter().copied().fold(0.0, f64::max);
            row.push(format!("{} ({})", number(median(times)), number(slowest)));
        }
        eprintln!("{}", row.join(" | "));
        rows.push(row);
    }
    Ok(render(&rows))
}

/// In a new cluster: the time from the leader's fault until a follower's client has written under another leader.
fn fail_over(program: &Path, fault: Fault, disks: &[SlowDisk; SERVERS]) -> Duration {
    let mut cluster = Cluster::configure(SERVERS, 0, "cluster_id = \"stress\"");
    let network = Network::interpose(&cluster);
    for (server, disk) in cluster.servers.iter_mut().zip(disks) {
        disk.delay(Duration::ZERO);
        server.spawn_with(disk.command(program));
    }
    cluster.start_all();

    let leader = cluster.leader();
    let follower = (leader + 1) % SERVERS;
    let mut client = Client::connect(cluster[follower].zk_addr());

    let start = Instant::now();
    match fault {
        Fault::Kill => cluster[leader].kill(),
        Fault::Stop => cluster[leader].signal("STOP"),
        Fault::BlackHole => network.cut(Cut::BlackHole, |from, to| from == leader || to == leader),
        Fault::HungDisk => disks[leader].delay(Duration::from_secs(3_600)),
    }

    // A leader whose disk hangs commits with its followers until it yields.
    wait_until("a write under another leader", || {
        client.ok(set("/", b""));
        if matches!(fault, Fault::Kill) {
            return true;
        }

        cluster[follower].metric("quorate_leader_id").is_some_and(|id| id != 0 && id != cluster[leader].id)
    });
    start.elapsed()
}
