//! Small requests that stand for many large identities.

use super::{peak_memory, spawn_after};
use crate::environment::is_full_tier;
use quorate_server_fixtures::client::{Client, PERSISTENT, acl, get, set};
use quorate_server_fixtures::cluster::{Cluster, Server};
use quorate_wire::zookeeper::{Operation, opcode};

/// One server whose memory is limited to 1 GiB.
fn limited_server() -> Cluster {
    let mut cluster = Cluster::configure(1, 0, "");
    spawn_after(&mut cluster[0], "ulimit -d 1048576");
    cluster.start_all();
    cluster
}

fn client_with_identities(server: &Server) -> Client {
    let mut client = Client::connect(server.zk_addr());
    for number in 0..60 {
        let credentials = format!("{number:0900}:password");
        client.ok(Operation::Auth { scheme: "digest", credentials: Some(credentials.as_bytes()) });
    }
    client
}

/// It has 10 kB, and expands to 15 MB.
fn large_multi(path: &str) -> Operation<'_> {
    const PERSISTENT_SEQUENTIAL: i32 = PERSISTENT + 2;
    let create = |_| Operation::Create {
        opcode: opcode::CREATE,
        path,
        data: None,
        acl: acl(31, "auth", ""),
        mode: PERSISTENT_SEQUENTIAL,
        ttl_ms: -1,
    };
    Operation::Multi((0..270).map(create).collect())
}

#[test]
fn lists_of_the_scheme_auth_are_expanded_only_as_fast_as_the_log_takes_them() {
    // The short run lets its writes fail, so that only the queue can fill the memory.
    let (path, multis, limit_mb) = if is_full_tier() { ("/n", 100, 1024) } else { ("/absent/n", 20, 250) };
    let shapes: &[usize] = if is_full_tier() { &[1, 25] } else { &[4] };

    for connections in shapes {
        let cluster = limited_server();
        let mut clients: Vec<Client> =
            (0..*connections).map(|_| client_with_identities(&cluster[0])).collect();
        for client in &mut clients {
            for _ in 0..multis / connections {
                client.send(large_multi(path));
            }
            client.flush().unwrap();
        }

        Client::connect(cluster[0].zk_addr()).ok(set("/", b""));
        for client in &mut clients {
            for _ in 0..multis / connections {
                client.receive().unwrap();
            }
        }

        Client::connect(cluster[0].zk_addr()).ok(get("/"));
        let peak = peak_memory(&cluster[0]);
        println!("with {connections} connections, the server has taken {peak} MB");
        assert!(peak < limit_mb);
    }
}

#[test]
fn unread_replies_to_whoami_do_not_pile_up() {
    let cluster = limited_server();
    let mut client = client_with_identities(&cluster[0]);
    let before = peak_memory(&cluster[0]);

    // Each request has 12 bytes, and each reply 56 kB.
    for _ in 0..2_000 {
        client.send(Operation::WhoAmI);
    }
    client.flush().unwrap();

    // Meanwhile the server takes as many of those requests as it will.
    let mut other = Client::connect(cluster[0].zk_addr());
    for _ in 0..100 {
        other.ok(get("/"));
    }
    for _ in 0..2_000 {
        client.receive().unwrap();
    }

    let growth = peak_memory(&cluster[0]) - before;
    assert!(growth < 40, "the server has grown by {growth} MB");
}
