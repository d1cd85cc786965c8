//! A load whose effects can be audited: transaction N creates `/ledger/N`, and raises the version of `/ledger` to N.

use crate::client::{Client, EPHEMERAL, PERSISTENT, children, create, exists};
use crate::cluster::{wait_for, wait_until};
use quorate_wire::zookeeper::Operation;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::thread::JoinHandle;

const MAX_TRANSACTIONS: i32 = 1_000_000;

/// A client that writes until this is dropped. Its session owns `/writer`, and moves to another server when its connection ends.
pub struct Ledger {
    acknowledged: Arc<AtomicI32>,
    writer: JoinHandle<Client>,
}

impl Ledger {
    pub fn start(servers: Vec<SocketAddr>) -> Ledger {
        let (mut client, acknowledged) = (Client::connect(servers[0]), Arc::new(AtomicI32::new(0)));
        client.ok(create("/ledger", b"", PERSISTENT));
        client.ok(create("/writer", b"", EPHEMERAL));
        let (counter, mut servers, mut version) =
            (Arc::downgrade(&acknowledged), servers.into_iter().cycle(), 0);
        let writer = std::thread::spawn(move || {
            while let Some(counter) = counter.upgrade().filter(|_| version < MAX_TRANSACTIONS) {
                let path = format!("/ledger/{}", version + 1);
                let raise = Operation::SetData { path: "/ledger", data: None, version };
                // A retry fails if the first attempt took effect. After a lost transaction all later ones fail, which the audit shows.
                if let Ok(answer) =
                    client.try_call(Operation::Multi(vec![create(&path, b"", PERSISTENT), raise]))
                {
                    assert_eq!(answer.error(), 0);
                    version += 1;
                    counter.store(version, Ordering::SeqCst);
                } else {
                    client = wait_for("a server", || {
                        Client::try_connect(servers.next()?, &client.resumption()).ok()
                    });
                    assert_ne!(client.session.timeout_ms, 0, "the session has expired");
                }
            }
            client
        });
        Ledger { acknowledged, writer }
    }

    /// Waits for some more transactions, and returns the number of those that are acknowledged.
    pub fn advance(&self) -> i32 {
        let count = || self.acknowledged.load(Ordering::SeqCst);
        let goal = count() + 50;
        wait_until("more writes", || count() >= goal);
        count()
    }

    pub fn stop(self) -> Client {
        drop(self.acknowledged);
        let mut client = self.writer.join().unwrap();
        assert_eq!(client.ok(exists("/writer")).stat().ephemeral_owner, client.session.session);
        client
    }
}

/// Checks that the server has a prefix of whole transactions, and returns its length.
pub fn audit(server: SocketAddr) -> i32 {
    let answer = Client::connect(server).ok(children("/ledger"));
    let mut numbers: Vec<i32> = answer.names().iter().map(|name| name.parse().unwrap()).collect();
    numbers.sort_unstable();
    assert!(numbers.into_iter().eq(1..=answer.stat().version));
    answer.stat().version
}
