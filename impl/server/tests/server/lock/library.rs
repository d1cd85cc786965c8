//! The parts of `quorate_runtime::lock` that the command does not use.

use crate::zookeeper::installed::ZooKeeper;
use quorate_runtime::lock::{Client, Error, LeaseState};
use quorate_server_fixtures::cluster::{Cluster, DEADLINE};
use std::net::SocketAddr;
use std::time::Duration;
use tokio::{runtime::Runtime, time::timeout};

/// No session expires, so a place in the queue that is left behind blocks the last call.
fn abandon_calls(server: SocketAddr) {
    let client = Client::new(&server.to_string()).unwrap().with_session_timeout(10 * DEADLINE);
    let guard = Runtime::new().unwrap().block_on(async {
        let first = client.lock("/a/b").await.unwrap();
        for wait_ms in [0, 1, 2, 4, 8, 16, 32, 200] {
            assert!(timeout(Duration::from_millis(wait_ms), client.lock("/a/b")).await.is_err());
        }

        let token = first.token();
        drop(first);
        let second = client.try_lock("/a/b", DEADLINE).await.unwrap();
        assert!(token < second.token());
        second
    });

    // The guard has outlived its runtime.
    assert_eq!(guard.lease(), LeaseState::Over);
    Runtime::new().unwrap().block_on(guard.lost());
}

#[test]
fn dropped_guards_and_calls_leave_the_queue() {
    abandon_calls(Cluster::start(1)[0].zk_addr());
    if let Some(zookeeper) = ZooKeeper::start() {
        abandon_calls(zookeeper.addr());
    }
}

#[tokio::test]
async fn bad_settings_are_refused_with_their_cause() {
    let cluster = Cluster::start(1);
    let client = || Client::new(&cluster[0].zk_addr().to_string()).unwrap();
    for (error, cause) in [
        (Client::new("").err(), "HOST:PORT"),
        (client().with_tls(Some("missing".as_ref()), None).err(), "cannot read missing"),
        (client().with_session_timeout(Duration::ZERO).lock("/a").await.err(), "session timeout"),
        (client().with_label(&"x".repeat(4097)).lock("/a").await.err(), "label of at most"),
        (client().lock("a").await.err(), "absolute path"),
    ] {
        assert!(matches!(&error, Some(Error::Invalid(text)) if text.contains(cause)), "{error:?}");
    }
    assert!(!format!("{:?}", client().with_sasl("alice", "secret")).contains("secret"));
}
