//! A client at each server, which creates names in both APIs, and tries to take two locks that are held.

use quorate_server_fixtures::client::{Client, PERSISTENT, children, create, new_session};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::rest::Rest;
use quorate_wire::zookeeper::{Connect, Operation};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, Weak};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

const NODE_EXISTS: i32 = -110;
/// The most pairs of names that one client creates in a round.
const MAX_NAMES: usize = 20_000;
const PAUSE: Duration = Duration::from_millis(20);

/// ZooKeeper's nodes, which begin with a slash, and Consul's keys.
pub(super) type Names = BTreeSet<String>;

/// Takes both locks for good. Returns a Consul session that does not hold its lock.
pub(super) fn take_locks(cluster: &Cluster) -> String {
    Client::connect(cluster[0].zk_addr()).ok(create("/held", b"", PERSISTENT));
    let mut rest = Rest::new(cluster[0].http_addr());
    let mut session = || rest.put("session/create", json!({"Checks": []}))["ID"].as_str().unwrap().to_owned();
    let holder = session();
    let rival = session();

    assert_eq!(rest.put(&format!("kv/held?acquire={holder}"), ""), true);
    rival
}

/// The names that a server has after it has caught up; `None` if it does not serve.
pub(super) fn read_names(server: &Server) -> Option<Names> {
    let mut client = Client::try_connect(server.zk_addr(), &new_session()).ok()?;
    client.try_call(Operation::Sync("/")).ok()?;
    let nodes = client.try_call(children("/")).ok()?;
    let (_, keys) =
        server.get("/v1/kv/?recurse&consistent").filter(|(status, _)| [200, 404].contains(status))?;

    let entries: Vec<Value> = if keys.is_empty() { Vec::new() } else { serde_json::from_str(&keys).unwrap() };
    let mut names = Names::new();
    for entry in entries {
        names.insert(entry["Key"].as_str().unwrap().to_owned());
        // Servers must also agree on each key's value, holder and place in the log.
        names.insert(entry.to_string());
    }

    names.extend(nodes.names().iter().map(|name| format!("/{name}")));
    Some(names)
}

#[derive(Default)]
pub(super) struct Replies {
    pub(super) acknowledged: Names,
    pub(super) false_replies: Vec<String>,
}

/// The clients run until this is dropped.
pub(super) struct Load {
    replies: Arc<Mutex<Replies>>,
    is_wanted: Arc<()>,
    clients: Vec<JoinHandle<()>>,
}

impl Load {
    pub(super) fn start(cluster: &Cluster, round: usize, rival: &str) -> Load {
        let mut load = Load { replies: Arc::default(), is_wanted: Arc::new(()), clients: Vec::new() };
        for server in &cluster.servers {
            let writer = Writer {
                zk_addr: server.zk_addr(),
                client: None,
                rest: Rest::new(server.http_addr()),
                rival: rival.to_owned(),
                replies: Arc::clone(&load.replies),
            };
            let prefix = format!("{round}-{}", server.id);
            let is_wanted = Arc::downgrade(&load.is_wanted);

            load.clients.push(thread::spawn(move || writer.run(&prefix, &is_wanted)));
        }
        load
    }

    pub(super) fn acknowledged(&self) -> usize {
        self.replies.lock().unwrap().acknowledged.len()
    }

    #[track_caller]
    pub(super) fn advance(&self) {
        let goal = self.acknowledged() + 10;
        wait_until("more writes", || self.acknowledged() >= goal);
    }

    pub(super) fn stop(self) -> Replies {
        drop(self.is_wanted);
        for client in self.clients {
            client.join().unwrap();
        }
        std::mem::take(&mut self.replies.lock().unwrap())
    }
}

struct Writer {
    zk_addr: SocketAddr,
    client: Option<Client>,
    rest: Rest,
    rival: String,
    replies: Arc<Mutex<Replies>>,
}

impl Writer {
    fn run(mut self, prefix: &str, is_wanted: &Weak<()>) {
        for count in (0..MAX_NAMES).take_while(|_| is_wanted.strong_count() > 0) {
            let name = format!("{prefix}-{count}");
            // After a failure the outcome is unknown.
            let _ = self.use_zookeeper(&name);
            let _ = self.use_consul(&name);

            let next_turn = Instant::now() + PAUSE;
            wait_until("the next turn", || Instant::now() >= next_turn);
        }
    }

    fn use_zookeeper(&mut self, name: &str) -> io::Result<()> {
        let mut client = match self.client.take() {
            Some(client) => client,
            // A server without a quorum holds a request for most of the session timeout.
            None => Client::try_connect(self.zk_addr, &Connect { timeout_ms: 10_000, ..new_session() })?,
        };

        let path = format!("/{name}");
        let created = client.try_call(create(&path, &[0; 20], PERSISTENT))?;
        match created.error() {
            0 if created.body[4..].starts_with(path.as_bytes()) => self.note_acknowledged(&path),
            0 | NODE_EXISTS => self.note_false(format!("{path}: {created:?}")),
            _ => {}
        }

        if client.try_call(create("/held", b"", PERSISTENT))?.error() == 0 {
            self.note_false(format!("a held lock was granted after {path}"));
        }
        self.client = Some(client);
        Ok(())
    }

    fn use_consul(&mut self, name: &str) -> io::Result<()> {
        let created = self.rest.try_call("PUT", &format!("kv/{name}?cas=0"), "")?;
        match created.json().as_bool() {
            Some(true) => self.note_acknowledged(name),
            Some(false) => self.note_false(format!("{name} exists before its creation")),
            None => return Ok(()),
        }

        if self.rest.try_call("PUT", &format!("kv/held?acquire={}", self.rival), "")?.json() == true {
            self.note_false(format!("a held lock was granted after {name}"));
        }
        Ok(())
    }

    fn note_acknowledged(&self, name: &str) {
        self.replies.lock().unwrap().acknowledged.insert(name.to_owned());
    }

    fn note_false(&self, reply: String) {
        self.replies.lock().unwrap().false_replies.push(reply);
    }
}
