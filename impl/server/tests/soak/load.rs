//! The mixed load. Each round uses new names and connections, and leaves as much data as it found.
//!
//! Each Consul session and instance leaves a tombstone, of which the catalog keeps up to 65,536. Half an hour makes a tenth of
//! those, which add about 1.5 MB of memory and 0.2 MB on disk.

use quorate_server_fixtures::client::{
    Client, EPHEMERAL, PERSISTENT, children, create, delete, four_letters, get, new_session, set,
};
use quorate_server_fixtures::cluster::{Cluster, Server};
use quorate_server_fixtures::rest::{Rest, request};
use quorate_wire::zookeeper::{Connect, Operation};
use serde_json::json;

/// The nodes that exist throughout. They fill several pages.
const NODES: usize = 1000;
const WRITES_PER_ROUND: usize = 16;
const LARGE_VALUE_BYTES: usize = 40_000;

/// The timeout of a session that its client abandons.
const SHORT_TIMEOUT_MS: i32 = 8_000;

pub(crate) struct Load<'a> {
    cluster: &'a Cluster,
    /// A session on each server, which lasts throughout.
    sessions: Vec<Client>,
    round: usize,
}

fn node_path(number: usize) -> String {
    format!("/data/{}", number % NODES)
}

impl<'a> Load<'a> {
    pub(crate) fn new(cluster: &'a Cluster) -> Load<'a> {
        let mut client = Client::connect(cluster[0].zk_addr());
        for path in ["/data", "/large", "/watched"] {
            client.ok(create(path, b"", PERSISTENT));
        }

        for number in 0..NODES {
            client.send(create(&node_path(number), &[0; 100], PERSISTENT));
        }
        expect_successes(&mut client, NODES);

        let sessions = cluster.servers.iter().map(|server| Client::connect(server.zk_addr())).collect();
        Load { cluster, sessions, round: 0 }
    }

    pub(crate) fn run_round(&mut self) {
        self.round += 1;
        self.write_and_read();
        self.fire_watch();

        // The number of kinds and the number of servers have no common factor, so each server gets each kind.
        match self.round % 5 {
            0 => self.move_and_close_session(),
            1 => self.abandon_session(),
            2 => self.hold_consul_lock(),
            3 => self.register_service(),
            _ => self.wake_blocking_query(),
        }

        if self.round.is_multiple_of(10) {
            assert!(self.server(0).metric("quorate_zxid").is_some());
            four_letters(self.server(0).zk_addr(), "srvr").unwrap();
        }
    }

    /// The servers take turns.
    fn server(&self, offset: usize) -> &'a Server {
        &self.cluster[(self.round + offset) % self.sessions.len()]
    }

    fn session(&mut self, offset: usize) -> &mut Client {
        let index = (self.round + offset) % self.sessions.len();
        &mut self.sessions[index]
    }

    fn write_and_read(&mut self) {
        let round = self.round;
        let client = self.session(0);
        for write in 0..WRITES_PER_ROUND {
            let path = node_path(round + write * NODES / WRITES_PER_ROUND);
            client.send(set(&path, &[round as u8; 100]));
            client.send(get(&path));
        }

        client.send(set("/large", &vec![round as u8; LARGE_VALUE_BYTES]));
        client.send(children("/data"));
        expect_successes(client, 2 * WRITES_PER_ROUND + 2);
    }

    fn fire_watch(&mut self) {
        let path = format!("/watched/{}", self.round);
        self.session(1).call(Operation::Exists { path: &path, watch: true });

        let writer = self.session(0);
        writer.send(create(&path, b"", PERSISTENT));
        writer.send(delete(&path));
        expect_successes(writer, 2);

        let event = self.session(1).receive_any().unwrap().event();
        assert_eq!(event.expect("the watch fires").path, path);
    }

    /// Opens a session with an ephemeral node, and with a watch that never fires.
    fn open_session(&self, handshake: &Connect) -> Client {
        let mut client = Client::connect_with(self.server(0).zk_addr(), handshake);
        client.ok(create(&format!("/ephemeral-{}", self.round), b"", EPHEMERAL));
        client.call(Operation::Exists { path: &format!("/absent-{}", self.round), watch: true });
        client
    }

    fn move_and_close_session(&self) {
        let client = self.open_session(&new_session());
        Client::connect_with(self.server(1).zk_addr(), &client.resumption()).ok(Operation::CloseSession);
    }

    /// Drops a connection with an unread reply. Its session expires.
    fn abandon_session(&self) {
        let mut client = self.open_session(&Connect { timeout_ms: SHORT_TIMEOUT_MS, ..new_session() });
        client.send(get("/large"));
        client.flush().unwrap();
    }

    fn hold_consul_lock(&self) {
        let mut client = Rest::new(self.server(0).http_addr());
        let settings = json!({"TTL": "60s", "LockDelay": "1s", "Behavior": "delete", "Checks": []});
        let session = client.put("session/create", settings);
        let id = session["ID"].as_str().unwrap();

        // The keys repeat, because each deleted key leaves a tombstone, which is data.
        let key = self.round % 200;
        assert_eq!(client.put(&format!("kv/locks/{key}?acquire={id}"), "holder"), true);
        client.put(&format!("session/destroy/{id}"), "");
    }

    fn register_service(&self) {
        let mut client = Rest::new(self.server(0).http_addr());
        let id = format!("web-{}", self.round);
        client.put("agent/service/register", json!({"Name": "web", "ID": id, "Check": {"TTL": "60s"}}));
        client.put(&format!("agent/check/pass/service:{id}"), "");

        assert_eq!(client.get("health/service/web")[0]["Service"]["ID"], id);
        client.put(&format!("agent/service/deregister/{id}"), "");
    }

    /// Wakes one blocking query, and drops the connection of another.
    fn wake_blocking_query(&self) {
        let mut writer = Rest::new(self.server(0).http_addr());
        let block_on = |key: &str| {
            let mut client = Rest::new(self.server(1).http_addr());
            let index = client.call("GET", &format!("kv/{key}"), "").index();
            client.send(&request("GET", &format!("kv/{key}?raw&index={index}"), "", "")).unwrap();
            client
        };

        let mut waiter = block_on("round");
        let _abandoned = block_on(&format!("absent/{}", self.round));
        writer.put("kv/round", self.round);
        assert_eq!(waiter.receive().unwrap().body, self.round.to_string());
    }
}

fn expect_successes(client: &mut Client, count: usize) {
    for _ in 0..count {
        assert_eq!(client.receive().unwrap().error(), 0);
    }
}
