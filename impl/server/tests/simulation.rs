//! Three servers run unchanged in a simulation, with their storage, their peers and their ZooKeeper ports.
//!
//! Packets and threads are delayed, and servers are killed, lose power and are partitioned. No acknowledged write may be
//! lost, no server may be quarantined, and the clients of a lock must hold it in turn. `QUORATE_SEED` repeats the runs of a
//! failure.

#![cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

use quorate::oracle::OracleRun;
use quorate::prelude::*;
use quorate_runtime::lock::{self, LeaseState};
use quorate_server_fixtures::client::{Client, PERSISTENT, children, create, new_session};
use quorate_server_fixtures::rest::Rest;
use quorate_tokio::{Setup, Simulation, address, cut_power, folder, reached, restart};
use quorate_wire::zookeeper::Operation;
use std::cell::Cell;
use std::net::TcpStream;
use std::process::ExitCode;
use std::rc::Rc;
use std::thread::sleep;
use std::time::{Duration, Instant};

// SAFETY: no reference into a static leaves its host.
quorate_tokio::intercept_io!(unsafe fresh_statics);

const SERVERS: [&str; 3] = ["a", "b", "c"];
const CONTENDERS: [&str; 2] = ["alice", "bob"];
const SECOND: Duration = Duration::from_secs(1);

/// The writer cuts the power of all servers after every so many acknowledgements.
const WRITES_PER_OUTAGE: usize = 8;

const OUTAGE: &str = "an outage of all servers";
const HANDOVER: &str = "a second grant of the lock";
const SNAPSHOT: &str = "a snapshot";

/// The model of the lock. Its state is the holder.
struct Exclusion;

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Grant(&'static str),
    Release(&'static str),
}

impl Model for Exclusion {
    type State = Option<&'static str>;
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![None]
    }

    fn actions(&self, holder: &Self::State, actions: &mut Vec<Action>) {
        match holder {
            Some(holder) => actions.push(Action::Release(holder)),
            None => actions.extend(CONTENDERS.map(Action::Grant)),
        }
    }

    fn next_state(&self, _: &Self::State, action: Action) -> Option<Self::State> {
        Some(match action {
            Action::Grant(client) => Some(client),
            Action::Release(_) => None,
        })
    }
}

impl Spec for Exclusion {
    kinds!(Grant, Release);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always_step("exclusion", "the lock is free between two holders", |_, before, _, after| {
            before.is_none() || after.is_none()
        });
    }
}

fn add_server(sim: &mut Setup, id: usize) {
    let name = SERVERS[id];
    let mut config = format!(
        "id = {id}\nnode_name = \"{name}\"\ncluster_id = \"simulated\"\ndata_dir = {:?}\n\
         zk_addr = \"0.0.0.0:2181\"\nhttp_addr = \"0.0.0.0:8500\"\ninsecure_peers = true\ninsecure_http = true\n\
         snapshot_bytes = 4096\nretained_entries = 8\n",
        folder(name).join("data")
    );
    for (id, name) in SERVERS.into_iter().enumerate() {
        config += &format!("[[member]]\nid = {id}\npeer_addr = \"{}:2888\"\n", address(name));
    }
    let file = folder(name).join("quorated.toml");
    std::fs::write(&file, config).unwrap();

    sim.blocking_host(name, move || {
        let arguments = vec!["quorated".into(), "--config".into(), file.clone().into()];
        assert_eq!(quorate_server::run_with_arguments(arguments), ExitCode::SUCCESS, "{name} has failed");
    });
}

fn connect(server: &str) -> Option<Client> {
    let stream = TcpStream::connect_timeout(&(address(server), 2181).into(), 5 * SECOND).ok()?;
    stream.set_read_timeout(Some(5 * SECOND)).unwrap();
    Client::try_connect_on(stream, &new_session()).ok()
}

/// Creates nodes until `end`, and returns the names of those that were acknowledged.
fn write_until(end: Instant) -> Vec<String> {
    let mut acknowledged = Vec::new();
    let mut client = None;
    for attempt in (0..).take_while(|_| Instant::now() < end) {
        sleep(SECOND / 2);
        let name = format!("write-{attempt}");
        client = client.or_else(|| connect(SERVERS[attempt % SERVERS.len()]));
        let path = format!("/{name}");
        let answer =
            client.as_mut().and_then(|client| client.try_call(create(&path, &[7; 200], PERSISTENT)).ok());
        if answer.is_none_or(|answer| answer.error() != 0) {
            client = None;
            continue;
        }

        acknowledged.push(name);
        if acknowledged.len().is_multiple_of(WRITES_PER_OUTAGE) {
            outage(acknowledged.len() / WRITES_PER_OUTAGE);
            client = None;
        }
    }
    acknowledged
}

/// Follows an acknowledgement at once. One server returns late, so the other two must have the write.
fn outage(number: usize) {
    for server in SERVERS {
        cut_power(server);
    }
    let late = SERVERS[number % SERVERS.len()];
    for server in SERVERS.into_iter().filter(|server| *server != late) {
        restart(server);
    }
    sleep(4 * SECOND);
    restart(late);
    reached(OUTAGE);
}

/// The names of the nodes that `server` has, once it has caught up.
fn list(server: &str) -> Option<Vec<String>> {
    let mut client = connect(server)?;
    client.try_call(Operation::Sync("/")).ok().filter(|answer| answer.error() == 0)?;
    let answer = client.try_call(children("/")).ok().filter(|answer| answer.error() == 0)?;
    Some(answer.names().into_iter().map(str::to_owned).collect())
}

/// The answer of `/readyz`, which says why a server does not serve.
fn readiness(server: &str) -> Option<String> {
    let mut client = Rest::new((address(server), 8500).into());
    client.send("GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n").ok()?;
    Some(client.receive().ok()?.body)
}

/// Repeats [`list`] until the server answers. A quarantined server never would.
fn wait_for_list(server: &str) -> Vec<String> {
    loop {
        sleep(SECOND / 2);
        if let Some(names) = list(server) {
            return names;
        }

        // Every disk keeps what it has synced, so a quarantine shows that the server has promised more than that.
        let reason = readiness(server).unwrap_or_default();
        assert!(!reason.contains("quarantined"), "a server with a sound disk is quarantined: {reason}");
    }
}

fn audit(acknowledged: &[String]) {
    for server in SERVERS {
        let names = wait_for_list(server);
        assert!(acknowledged.iter().all(|name| names.contains(name)), "an acknowledged write is lost");

        let mut files = std::fs::read_dir(folder(server).join("data")).unwrap().flatten();
        if files.any(|file| file.file_name().to_string_lossy().contains("snap")) {
            reached(SNAPSHOT);
        }
    }
}

/// Takes the lock again and again. `last_token` is that of the latest holder.
async fn contend(name: &'static str, end: Instant, run: OracleRun<Exclusion>, last_token: Rc<Cell<u64>>) {
    let client = lock::Client::new("a:2181,b:2181,c:2181").unwrap().with_label(name);
    let client = client.with_session_timeout(6 * SECOND);
    while Instant::now() < end {
        let Ok(guard) = client.try_lock("/lock", 10 * SECOND).await else {
            tokio::time::sleep(SECOND).await;
            continue;
        };
        if guard.lease() == LeaseState::Valid {
            run.take(Action::Grant(name));
            let earlier = last_token.replace(guard.token());
            assert!(earlier < guard.token(), "a fencing token does not rise");
            if earlier > 0 {
                reached(HANDOVER);
            }

            let _ = tokio::time::timeout(5 * SECOND, guard.lost()).await;
            run.take(Action::Release(name));
        }
        guard.release().await;
    }
}

fn cluster(length: Duration) -> Simulation {
    let oracle = Oracle::new(Exclusion);
    let simulation = Simulation::new(move |sim| {
        let end = Instant::now() + length;
        for id in 0..SERVERS.len() {
            add_server(sim, id);
        }
        sim.blocking_client("writer", move || audit(&write_until(end)));

        let run = oracle.start();
        let last_token = Rc::default();
        for name in CONTENDERS {
            sim.client(name, contend(name, end, run.clone(), Rc::clone(&last_token)));
        }
        sim.at_end(move || run.finish());
    });
    simulation.fixed_task_order().deviations(0).kills(3).power_cuts(3).partitions(3).max_delay(4 * SECOND)
}

#[test]
fn no_acknowledged_write_is_lost_and_the_lock_excludes() {
    // The memory of a stopped server is never freed, so the deep gate starts this program several times.
    let is_full_tier = std::env::var("QUORATE_TIER").is_ok_and(|tier| tier != "quick");
    let (runs, length) = if is_full_tier { (25, 60 * SECOND) } else { (2, 10 * SECOND) };
    let first = std::env::var("QUORATE_SEED").map_or(fastrand::u32(..).into(), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={first}");

    let simulation = cluster(length).random_runs(first..first + runs);
    simulation.sometimes(OUTAGE).sometimes(HANDOVER).sometimes(SNAPSHOT).check();
}
