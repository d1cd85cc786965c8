//! A session that moves to another server when its connection breaks or stays silent, and begins anew when it has expired.

use fastrand::Rng;
use quorate_server_fixtures::client::{Answer, Client, dial, new_session};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_for};
use quorate_wire::zookeeper::{Connect, Operation};
use std::net::SocketAddr;
use std::ops::Range;
use std::time::Duration;

/// The time after which a client gives a silent server up. Some clients leave before an election, and others stay through it.
const PATIENCE_MS: Range<u64> = 300..4_000;

const SESSION_EXPIRED: i32 = -112;
const SESSION_MOVED: i32 = -118;

pub(super) struct Session {
    pub(super) rng: Rng,
    /// The connections that ended with a request unanswered.
    pub(super) breaks: u64,
    servers: Vec<SocketAddr>,
    /// The server to try next, modulo their number.
    next: usize,
    handshake: Connect,
    client: Option<Client>,
}

impl Session {
    pub(super) fn new(cluster: &Cluster, timeout_ms: i32, mut rng: Rng) -> Session {
        let servers = cluster.servers.iter().map(Server::zk_addr).collect();
        let (handshake, next) = (Connect { timeout_ms, ..new_session() }, rng.u8(..).into());
        Session { rng, breaks: 0, servers, next, handshake, client: None }
    }

    /// The id of the session; it changes after an expiry.
    pub(super) fn id(&self) -> i64 {
        self.handshake.session
    }

    /// Hangs up. The next request tries this server first.
    pub(super) fn move_to(&mut self, server: usize) {
        (self.client, self.next) = (None, server);
    }

    /// Hangs up and forgets the session, as a client that crashes does.
    pub(super) fn abandon(&mut self) {
        (self.client, self.handshake.session) = (None, 0);
    }

    /// The connection. If there is none, tries the servers until one answers.
    pub(super) fn connect(&mut self) -> &mut Client {
        let client = self.client.take().unwrap_or_else(|| wait_for("a session", || self.try_connect()));
        self.client.insert(client)
    }

    fn try_connect(&mut self) -> Option<Client> {
        let stream = dial(self.servers[self.next % self.servers.len()]);
        self.next += self.rng.usize(1..self.servers.len());
        let stream = stream.ok()?;
        stream.set_read_timeout(Some(Duration::from_millis(self.rng.u64(PATIENCE_MS)))).unwrap();
        let client = Client::try_connect_on(stream, &self.handshake).ok()?;
        if client.session.timeout_ms == 0 {
            self.abandon();
            return None;
        }
        self.handshake = client.resumption();
        Some(client)
    }

    /// The next reply. `None` if the connection is lost: the outcomes of its unanswered requests are then unknown.
    pub(super) fn receive(&mut self) -> Option<Answer> {
        let answer = self.client.as_mut()?.receive().ok();
        let Some(answer) =
            answer.filter(|answer| ![SESSION_EXPIRED, SESSION_MOVED].contains(&answer.error()))
        else {
            (self.client, self.breaks) = (None, self.breaks + 1);
            return None;
        };
        let (seen, zxid) = (self.handshake.last_zxid, answer.header.zxid);
        assert!(zxid >= seen, "a session went back from zxid {seen} to {zxid}");
        self.handshake.last_zxid = zxid;
        Some(answer)
    }

    pub(super) fn call(&mut self, operation: Operation<'_>) -> Option<Answer> {
        self.connect().send(operation);
        self.receive()
    }
}
