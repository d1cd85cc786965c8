//! Many clients ask for large replies, and some never read them.

use super::peak_memory;
use quorate_server_fixtures::client::*;
use quorate_server_fixtures::cluster::{Cluster, DEADLINE, Server, wait_until};
use quorate_server_fixtures::rest::{Rest, request};
use quorate_wire::zookeeper::{Connect, Operation};
use std::io::{self, Write};

fn metric(server: &Server, name: &str, protocol: &str) -> u64 {
    server.metric(&format!("quorate_{name}{{protocol=\"{protocol}\"}}")).unwrap()
}

#[track_caller]
fn assert_growth_below(server: &Server, before: u64, megabytes: u64) {
    let growth = peak_memory(server).saturating_sub(before);
    println!("the server grew by {growth} MB");
    assert!(growth < megabytes, "the server grew by {growth} MB");
}

/// Every client lists `/parent`, half of them behind a sync, and then `writer` writes. Returns whether a listing
/// saw that write, for which the leader must have exchanged messages with a follower.
fn write_overtakes_listings(leader: &Server, clients: &mut [Client], writer: &mut Client) -> bool {
    // The server finds all requests at once.
    leader.signal("STOP");
    for client in clients.iter_mut().step_by(2) {
        client.send(Operation::Sync("/"));
    }
    for client in clients.iter_mut() {
        // A reply may come after all others, which takes long on a loaded machine.
        client.stream.get_ref().set_read_timeout(Some(5 * DEADLINE)).unwrap();
        client.send(children("/parent"));
        client.flush().unwrap();
    }
    writer.send(set("/", b""));
    writer.flush().unwrap();
    leader.signal("CONT");

    for client in clients.iter_mut().step_by(2) {
        client.receive().unwrap();
    }
    for client in clients.iter_mut() {
        assert!(client.receive().unwrap().body.len() > 200_000);
    }

    let written = writer.receive().unwrap().header.zxid;
    clients.iter().skip(1).step_by(2).any(|client| client.last_zxid >= written)
}

#[test]
fn a_leader_replicates_while_500_clients_list_10_000_children() {
    let cluster = Cluster::start(3);
    let leader = &cluster[cluster.leader()];
    let mut writer = Client::connect(leader.zk_addr());
    writer.ok(create("/parent", b"", PERSISTENT));
    let paths: Vec<String> = (0..10_000).map(|number| format!("/parent/child-{number:010}")).collect();
    for chunk in paths.chunks(500) {
        writer.ok(Operation::Multi(chunk.iter().map(|path| create(path, b"", PERSISTENT)).collect()));
    }
    let mut clients: Vec<Client> = (0..500).map(|_| Client::connect(leader.zk_addr())).collect();
    let before = peak_memory(leader);

    // On a loaded machine, the followers may miss a round.
    wait_until("a write among the listings", || {
        let has_overtaken = write_overtakes_listings(leader, &mut clients, &mut writer);
        // Replies that the kernel's buffers do not take may use half of the budget.
        assert_growth_below(leader, before, 40);
        has_overtaken
    });
}

#[test]
fn thirty_http_clients_that_never_read_hold_bounded_memory_and_starve_nobody() {
    let cluster = Cluster::start(1);
    let server = &cluster[0];
    let mut writer = Rest::new(server.http_addr());
    for number in 0..20 {
        writer.put(&format!("kv/large/{number}"), "x".repeat(500_000));
    }
    let before = peak_memory(server);

    let mut stalled = Vec::new();
    for round in 0..30 {
        writer.put("kv/large/changing", round);
        let mut client = Rest::new(server.http_addr());
        client.send(&request("GET", "kv/large?recurse", "", "")).unwrap();
        stalled.push(client);
    }

    // On a loaded machine, encoding the thirty earlier responses takes long.
    let mut reader = dial(server.http_addr()).unwrap();
    reader.set_read_timeout(Some(5 * DEADLINE)).unwrap();
    reader.write_all(b"GET /v1/kv/large?recurse HTTP/1.0\r\n\r\n").unwrap();
    let response = io::read_to_string(reader).unwrap();

    assert!(response.len() > 13_000_000 && response.trim_end().ends_with(']'));
    assert_growth_below(server, before, 150);
    assert!(metric(server, "pending_reply_bytes", "http") <= 64 << 20);
    assert!(metric(server, "stalled_connections_total", "http") > 0);

    drop(stalled);
    wait_until("the memory to be released", || metric(server, "pending_reply_bytes", "http") == 0);
}

#[test]
fn zookeeper_clients_that_never_read_hold_bounded_memory_and_starve_nobody() {
    let cluster = Cluster::start(1);
    let server = &cluster[0];
    let mut reader = Client::connect(server.zk_addr());
    reader.ok(create("/large", &vec![7; 1_000_000], PERSISTENT));
    let large_read = || Operation::MultiRead(vec![get("/large"); 10]);
    let before = peak_memory(server);

    let mut stalled: Vec<Client> = (0..12).map(|_| Client::connect(server.zk_addr())).collect();
    for client in &mut stalled {
        client.send(large_read());
        client.flush().unwrap();
    }
    wait_until("the budget to be used", || metric(server, "pending_reply_bytes", "zookeeper") > 32 << 20);

    // The write stays behind the read that waits.
    reader.send(large_read());
    reader.send(set("/large", b""));
    assert!(reader.receive().unwrap().body.len() > 10_000_000);
    assert_eq!(reader.receive().unwrap().error(), 0);

    assert_growth_below(server, before, 100);
    assert!(metric(server, "stalled_connections_total", "zookeeper") > 0);
    assert_eq!(server.metric("quorate_sessions"), Some(13));

    drop(stalled);
    wait_until("the memory to be released", || metric(server, "pending_reply_bytes", "zookeeper") == 0);
}

#[test]
fn replies_above_the_whole_budget_reach_all_clients_that_read() {
    let cluster = Cluster::start_with(1, "max_total_buffered_bytes = 1");
    let server = &cluster[0];
    let value = "x".repeat(30_000);
    Rest::new(server.http_addr()).put("kv/large", &value);
    Client::connect(server.zk_addr()).ok(create("/large", value.as_bytes(), PERSISTENT));

    let read_both = || {
        let mut client = Client::connect(server.zk_addr());
        for _ in 0..20 {
            client.send(get("/large"));
        }
        for _ in 0..20 {
            assert_eq!(client.receive().unwrap().data(), Some(value.as_bytes()));
            assert_eq!(server.get("/v1/kv/large?raw").unwrap().1, value);
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(read_both);
        }
    });
}

/// A server whose node `/large` has 1 MB.
fn start_with_large_node(settings: &str) -> Cluster {
    let cluster = Cluster::start_with(1, settings);
    Client::connect(cluster[0].zk_addr()).ok(create("/large", &vec![7; 1_000_000], PERSISTENT));
    cluster
}

fn connect_for_five_seconds(server: &Server) -> Client {
    let client = Client::connect_with(server.zk_addr(), &Connect { timeout_ms: 5_000, ..new_session() });
    assert_eq!(client.session.timeout_ms, 5_000);
    client
}

fn request_large_node(client: &mut Client, times: usize) {
    for _ in 0..times {
        client.send(get("/large"));
    }
    client.flush().unwrap();
}

#[test]
fn a_session_outlives_its_wait_for_the_budget() {
    let cluster = start_with_large_node("max_total_buffered_bytes = 1");
    let server = &cluster[0];

    // Each of these holds the whole budget for at least 2 s.
    let mut stalled: Vec<Client> = (0..4).map(|_| Client::connect(server.zk_addr())).collect();
    for client in &mut stalled {
        client.send(Operation::MultiRead(vec![get("/large"); 10]));
        client.flush().unwrap();
    }

    // The second request pauses the connection, so no ping would be read.
    let mut reader = connect_for_five_seconds(server);
    request_large_node(&mut reader, 2);
    for _ in 0..2 {
        assert_eq!(reader.receive().unwrap().error(), 0);
    }

    reader.ok(set("/large", b""));
    wait_until("all to be closed", || metric(server, "stalled_connections_total", "zookeeper") >= 4);
}

#[test]
fn a_session_that_waits_for_its_own_unread_replies_expires() {
    let cluster = start_with_large_node("");
    let mut observer = Client::connect(cluster[0].zk_addr());
    let mut silent = connect_for_five_seconds(&cluster[0]);
    silent.ok(create("/alive", b"", EPHEMERAL));

    request_large_node(&mut silent, 100);
    wait_until("the session to expire", || observer.call(exists("/alive")).error() == -101);
}

#[test]
fn reads_behind_a_pending_write_take_only_their_share_of_the_budget() {
    let cluster = Cluster::start(1);
    let server = &cluster[0];
    let pending_bytes = || metric(server, "pending_reply_bytes", "zookeeper");

    let mut writer = Client::connect(server.zk_addr());
    writer.send(create("/large", &vec![7; 1_000_000], PERSISTENT));
    request_large_node(&mut writer, 500);

    wait_until("the writer to have its share", || pending_bytes() >= 8 << 20);
    assert!(pending_bytes() < 16 << 20, "{} bytes are charged", pending_bytes());
    Client::connect(server.zk_addr()).ok(get("/large"));

    // The writer is still served, beyond the replies that were charged.
    for _ in 0..30 {
        assert_eq!(writer.receive().unwrap().error(), 0);
    }
}
