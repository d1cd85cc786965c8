//! Consul's clients under the same faults: blocking queries miss no change, indexes never go back, and a key has one holder.

use super::SERVERS;
use super::faults::{Fault, Length, Plan};
use crate::environment::{is_full_tier, seeded};
use fastrand::Rng;
use quorate_server_fixtures::cluster::{Cluster, wait_for, wait_until};
use quorate_server_fixtures::network::Network;
use quorate_server_fixtures::rest::{Response, Rest};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};

const QUERIES: [&str; 6] = [
    "kv/w/n?stale",
    "kv/w/n?",
    "kv/w/n?consistent",
    "kv/w/?recurse&stale",
    "health/service/w?",
    "health/service/w?stale",
];

/// Each change writes its number into a key's flags and an instance's port.
#[derive(Default)]
struct Shared {
    servers: Vec<SocketAddr>,
    acknowledged: AtomicU64,
    /// For each query, the newest number that its watcher has seen.
    seen: [AtomicU64; QUERIES.len()],
    is_held: AtomicBool,
    lock_index: AtomicU64,
    is_over: AtomicBool,
}

impl Shared {
    /// Sends a request to any server; `None` if that fails.
    fn try_call(&self, rng: &mut Rng, method: &str, path: &str, body: &str) -> Option<Response> {
        Rest::new(self.servers[rng.usize(..SERVERS)])
            .try_call(method, path, body)
            .ok()
            .filter(|it| it.status == 200)
    }

    fn call(&self, rng: &mut Rng, method: &str, path: &str, body: &str) -> Option<Response> {
        wait_for(path, || {
            if self.is_over.load(SeqCst) {
                Some(None)
            } else {
                self.try_call(rng, method, path, body).map(Some)
            }
        })
    }

    /// Makes the next change, exactly once even if it is sent again.
    fn change(&self, server: usize) {
        let number = self.acknowledged.load(SeqCst) + 1;
        let body = serde_json::json!([
            {"KV": {"Verb": "cas", "Key": format!("made/{number}"), "Index": 0}},
            {"KV": {"Verb": "set", "Key": "w/n", "Flags": number}},
            {"Node": {"Verb": "set", "Node": {"Node": "n", "Address": "127.0.0.1"}}},
            {"Service": {"Verb": "set", "Node": "n", "Service": {"Service": "w", "Port": number}}},
        ]);
        wait_until("a write", || {
            Rest::new(self.servers[server]).call("PUT", "txn", &body.to_string()).status != 500
        });
        self.acknowledged.store(number, SeqCst);
    }

    fn watch(&self, at: usize, rng: &mut Rng) -> Option<()> {
        let (query, mut index) = (QUERIES[at], 0);
        loop {
            // A short wait returns the server's own index, which could be older. A long one outlasts the test if it misses a change.
            let (acknowledged, wait) = (self.acknowledged.load(SeqCst), ["1ms", "10m"][rng.usize(..2)]);
            let response = self.call(rng, "GET", &format!("{query}&index={index}&wait={wait}"), "")?;
            let row = &response.json()[0];
            let number = row["Flags"].as_u64().or(row["Service"]["Port"].as_u64()).unwrap_or(0);
            let before = self.seen[at].swap(number, SeqCst);
            assert!(
                response.index() >= index && number >= before,
                "{query} went back from {before} at {index} to {response:?}"
            );
            assert!(
                index == 0 || (response.index() > index) == (number > before),
                "{query}: {before} at {index}, then {response:?}"
            );
            assert!(
                !query.ends_with("consistent") || number >= acknowledged,
                "{query} lacks the change {acknowledged}"
            );
            index = response.index();
        }
    }

    fn contend(&self, rng: &mut Rng) -> Option<()> {
        loop {
            let created =
                self.call(rng, "PUT", "session/create", r#"{"Checks": [], "LockDelay": "0s"}"#)?.json();
            let session = created["ID"].as_str().unwrap();
            if self
                .try_call(rng, "PUT", &format!("kv/lock?acquire={session}"), "")
                .is_some_and(|it| it.body == "true")
            {
                assert!(!self.is_held.swap(true, SeqCst), "two sessions hold the key");
                let entry = &self.call(rng, "GET", "kv/lock?consistent", "")?.json()[0];
                let count = entry["LockIndex"].as_u64().unwrap();
                assert!(
                    entry["Session"] == session && self.lock_index.swap(count, SeqCst) < count,
                    "{session} has acquired {entry}"
                );
                self.is_held.store(false, SeqCst);
            }
            self.call(rng, "PUT", &format!("session/destroy/{session}"), "")?;
        }
    }
}

#[test]
fn consuls_watches_and_locks_hold_under_faults() {
    let mut rng = seeded();
    let plans = if is_full_tier() { Plan::random(52, &mut rng) } else { Plan::short() };
    let settings = "cluster_id = 'chaos'\nsnapshot_bytes = 4096\nretained_entries = 4";
    let mut cluster = Cluster::configure(SERVERS, 0, &format!("{settings}\n{}", super::recording::SETTING));
    let network = Network::interpose(&cluster);
    cluster.start_all();
    let shared = Arc::new(Shared {
        servers: cluster.servers.iter().map(|it| it.http_addr()).collect(),
        ..Shared::default()
    });
    shared.change(0);
    let start = |at| {
        let (shared, mut rng) = (Arc::clone(&shared), rng.fork());
        std::thread::spawn(move || {
            if at < QUERIES.len() { shared.watch(at, &mut rng) } else { shared.contend(&mut rng) }
        })
    };
    let (clients, stop): (Vec<_>, _) =
        ((0..QUERIES.len() + 3).map(start).collect(), super::Stop(&shared.is_over));
    for plan in plans {
        println!("{plan:?}");
        let victim = plan.victim(&cluster);
        plan.fault.inject(victim, &mut cluster, &network);
        let changes = match plan.length {
            _ if plan.fault == Fault::KillAll => 0,
            Length::Instant => 0,
            Length::Short => 5,
            Length::Long => 60,
        };
        (0..changes).for_each(|_| shared.change((victim + 2) % SERVERS));
        plan.fault.heal(victim, &mut cluster, &network);
        let grants = shared.lock_index.load(SeqCst);
        wait_until("every watcher to see the last change, and the lock to be granted", || {
            assert!(!clients.iter().any(|client| client.is_finished()), "a client has failed");
            shared.seen.iter().all(|seen| seen.load(SeqCst) == shared.acknowledged.load(SeqCst))
                && shared.lock_index.load(SeqCst) > grants + 2
        });
        cluster.start_all();
    }
    let installs: usize =
        cluster.servers.iter().map(|server| server.log().matches("installed a snapshot").count()).sum();
    println!(
        "{:?} changes, {:?} grants, {installs} snapshots installed",
        shared.acknowledged, shared.lock_index
    );
    drop(stop);
    super::recording::validate(&mut cluster.servers);
    clients.into_iter().for_each(|client| _ = client.join().unwrap());
}
