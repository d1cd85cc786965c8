//! Writes whose access lists of the scheme `auth` stand for many identities.

use crate::node::cluster::{Client, Cluster, set};
use quorate_core::lock::{Lifetime, Permissions};
use quorate_core::node::{AclEntry, Body, ClientRequest, Identity, Operation};

/// The proposer's window has 8 MiB, and each large write expands to a little over 1 MiB.
const WINDOW: usize = 8;

fn client_with_identities(cluster: &mut Cluster) -> Client {
    let (client, _) = cluster.connect(1);
    for number in 0..60 {
        let identity = Identity::Digest(format!("{number:0900}:hash"));
        assert_eq!(cluster.call(client, ClientRequest::Authenticate(identity)), Body::Done);
    }
    client
}

fn create(path: &str) -> Operation {
    let acl = [AclEntry::new(Permissions::ALL, "auth", "")];
    Operation::create(path.to_owned(), None, &acl, Lifetime::Persistent, true)
}

/// It fails, so that the tree stays small.
fn large_write() -> ClientRequest {
    ClientRequest::Multi(vec![create("/absent/child"); 20])
}

#[test]
fn only_a_window_of_writes_is_expanded_however_many_connections_send_them() {
    for (connections, writes) in [(1, 12), (12, 1)] {
        let mut cluster = Cluster::new();
        let clients: Vec<Client> = (0..connections).map(|_| client_with_identities(&mut cluster)).collect();
        for client in &clients {
            for _ in 0..writes {
                cluster.send(*client, large_write());
            }
        }
        assert_eq!(cluster.node(1).pending(), WINDOW);

        cluster.settle();
        for client in clients {
            assert_eq!(cluster.replies(client).len(), writes);
        }
    }
}

#[test]
fn waiting_connections_take_turns() {
    let mut cluster = Cluster::new();
    let greedy = client_with_identities(&mut cluster);
    let (modest, _) = cluster.connect(1);
    let first = cluster.applied(1);

    for _ in 0..2 * WINDOW {
        cluster.send(greedy, large_write());
    }
    cluster.send(modest, set("/", None));
    assert_eq!(cluster.node(1).pending(), WINDOW, "a plain write has overtaken one that waits");

    cluster.settle();
    assert!(matches!(cluster.replies(modest)[..], [Body::Written(_)]));
    let position = cluster.node(1).state().tree().node("/").unwrap().stat().changed.0 - first;
    assert_eq!(position, WINDOW as u64 + 2);
}

#[test]
fn small_expansions_and_large_plain_writes_do_not_wait() {
    let mut cluster = Cluster::new();
    let client = client_with_identities(&mut cluster);
    for _ in 0..20 {
        cluster.send(client, ClientRequest::Write(create("/small")));
    }
    for _ in 0..2 * WINDOW {
        cluster.send(client, set("/", Some(vec![0; 1 << 20].into())));
    }
    assert_eq!(cluster.node(1).pending(), 20 + 2 * WINDOW);
}
