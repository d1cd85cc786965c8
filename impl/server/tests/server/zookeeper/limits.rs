//! Clients that send too much, too little or nonsense, or that do not read, beside a healthy one.

use super::cases::start;
use crate::stress::peak_memory;
use quorate_server_fixtures::client::*;
use quorate_server_fixtures::cluster::{Cluster, Server, program, wait_until};
use quorate_wire::zookeeper::{Connect, Header, Operation, frame, opcode};
use rustix::process::{Pid, Resource, Rlimit, prlimit};
use std::io::Write;
use std::net::Shutdown;
use std::process::Command;
use std::time::Instant;

const MEGABYTE: &[u8] = &[7; 1_000_000];

fn faults(server: &Server, reason: &str) -> u64 {
    server.metric(&format!("quorate_client_faults_total{{reason=\"{reason}\"}}")).unwrap()
}

#[track_caller]
fn wait_for_metric(server: &Server, name: &str, value: u64) {
    wait_until(&format!("{name} to be {value}"), || server.metric(name) == Some(value));
}

#[test]
fn bad_first_frames_are_refused_while_a_healthy_client_is_served() {
    let (cluster, mut healthy) = start("frame_timeout_ms = 2000");
    let handshake = frame(&new_session());
    let other_version = [&handshake[..7], &[1], &handshake[8..]].concat();
    let openings: [&[u8]; 7] = [
        b"",
        &handshake[..2],
        &handshake[..20],
        b"GET / HTTP/1.1\r\n",
        &[0x7f, 0xff, 0xff, 0xff],
        &[0; 4],
        &other_version,
    ];
    let streams = openings.map(|bytes| {
        let mut stream = dial(cluster[0].zk_addr()).unwrap();
        stream.write_all(bytes).unwrap();
        healthy.ok(set("/", bytes));
        stream
    });
    streams.into_iter().for_each(|mut stream| expect_end(&mut stream));
    assert_eq!(faults(&cluster[0], "timeout") + faults(&cluster[0], "malformed"), 7);
    assert_eq!(healthy.ok(get("/")).stat().version, 7);
    assert_eq!(cluster[0].metric("quorate_sessions"), Some(1));
}

#[test]
fn bad_frames_close_their_connection_after_the_earlier_replies() {
    let (cluster, mut healthy) = start("frame_timeout_ms = 2000\nmax_frame_bytes = 2000");
    let request = frame(&(Header { xid: 9, code: opcode::DELETE }, delete("/kept")));
    healthy.ok(create("/kept", b"", PERSISTENT));
    let endings: [(&[u8], &str); 6] = [
        (&2001_i32.to_be_bytes(), "oversized"),
        (&i32::MAX.to_be_bytes(), "oversized"),
        (&(-1_i32).to_be_bytes(), "oversized"),
        (&[0, 0, 0, 4, 0, 0, 0, 1], "malformed"),
        (&request[..3], "timeout"),
        (&request[..request.len() - 1], "timeout"),
    ];
    let clients = endings.map(|(bytes, _)| {
        let mut client = Client::connect(cluster[0].zk_addr());
        client.send(set("/kept", b""));
        client.flush().unwrap();
        client.stream.get_mut().write_all(bytes).unwrap();
        healthy.ok(get("/kept"));
        client
    });
    for mut client in clients {
        assert_eq!(client.receive().unwrap().error(), 0);
        expect_end(&mut client.stream);
    }
    for (_, reason) in endings {
        let expected = endings.iter().filter(|(_, other)| *other == reason).count() as u64;
        assert!(faults(&cluster[0], reason) >= expected, "{reason}");
    }
    assert_eq!(healthy.ok(get("/kept")).stat().version, 6);
    // The header, the path, the length of the data and the version take 21 bytes.
    healthy.ok(set("/", &[0; 2000 - 21]));
}

#[test]
fn a_frame_that_trickles_in_times_out() {
    let (cluster, mut healthy) = start("frame_timeout_ms = 1000");
    let mut slow = Client::connect(cluster[0].zk_addr());
    slow.stream.get_mut().write_all(&1_000_000_i32.to_be_bytes()).unwrap();
    wait_until("the connection to be closed", || {
        healthy.ok(get("/"));
        slow.stream.get_mut().write_all(&[0]).is_err()
    });
    cluster[0].wait_for_log("sent only a part of a frame");
}

#[test]
fn a_request_that_arrives_byte_by_byte_is_served() {
    let (_cluster, mut client) = start("");
    for byte in frame(&(Header { xid: PING_XID, code: opcode::PING }, Operation::Ping)) {
        client.stream.get_mut().write_all(&[byte]).unwrap();
    }
    assert_eq!(client.receive().unwrap().opcode, opcode::PING);
}

#[test]
fn a_malformed_request_is_answered_and_keeps_the_connection() {
    let (_cluster, mut client) = start("");
    let endless_list = [&[0, 0, 0, 1, b'/'][..], &i32::MAX.to_be_bytes()].concat();
    client.send_raw(opcode::SET_ACL, &endless_list);
    client.send_raw(opcode::GET_ACL, &[0, 0, 0, 2, b'/', 0xff]);
    client.send_raw(opcode::AUTH, &[]);
    client.send(get("/"));
    assert_eq!([(); 4].map(|()| client.receive().unwrap().error()), [-5, -5, -5, 0]);
}

/// The replies would take 400 MB, and the lists as much again.
#[test]
fn a_client_that_does_not_read_is_paused_and_loses_nothing() {
    let (cluster, mut healthy) = start("max_total_buffered_bytes = 16000000");
    healthy.ok(create("/large", MEGABYTE, PERSISTENT));
    healthy.ok(create(&format!("/large/{}", "x".repeat(1_000_000)), b"", PERSISTENT));
    let before = peak_memory(&cluster[0]);
    let mut hog = Client::connect(cluster[0].zk_addr());
    (0..400).for_each(|_| hog.send(get("/large")));
    (0..400).for_each(|_| hog.send(children("/large")));
    hog.flush().unwrap();
    wait_for_metric(&cluster[0], "quorate_paused_connections", 1);

    (0..20).for_each(|_| healthy.send(set("/", b"")));
    (0..20).for_each(|_| assert_eq!(healthy.receive().unwrap().error(), 0));
    (0..800).for_each(|_| assert!(hog.receive().unwrap().body.len() > 1_000_000));
    let growth = peak_memory(&cluster[0]) - before;
    assert!(growth < 100, "the server grew by {growth} MB");
    wait_for_metric(&cluster[0], "quorate_client_buffered_bytes", 0);
}

/// Without a quorum no write is answered, so the server holds exactly what it has read.
#[test]
fn outstanding_requests_are_limited_for_each_connection_and_for_all() {
    let settings = "max_outstanding = 10\nmax_total_outstanding = 15\nmax_buffered_bytes = 4000";
    let mut cluster = Cluster::start_with(2, settings);
    let clients = [(); 4].map(|()| Client::connect(cluster[0].zk_addr()));
    cluster[1].kill();
    let bursts: [(&[u8], u64); 4] = [(&[0; 1500], 3), (b"", 3 + 10), (b"", 15), (b"", 15 + 1)];
    let mut paused = 0;
    let clients = clients.into_iter().zip(bursts).map(|(mut client, (data, outstanding))| {
        (0..30).for_each(|_| client.send(set("/", data)));
        client.flush().unwrap();
        paused += 1;
        wait_for_metric(&cluster[0], "quorate_paused_connections", paused);
        wait_for_metric(&cluster[0], "quorate_outstanding_requests", outstanding);
        client
    });
    let clients: Vec<Client> = clients.collect();
    cluster.start_all();
    for mut client in clients {
        (0..30).for_each(|_| assert_eq!(client.receive().unwrap().error(), 0));
    }
}

/// Reading the burst takes longer than the session's timeout, and no ping can overtake it. The server's own ticks set the pace: the
/// client reads two replies each time a TTL node is removed.
#[test]
fn a_client_that_reads_a_burst_slowly_keeps_its_session() {
    let (cluster, mut other) = start("");
    other.ok(create("/large", MEGABYTE, PERSISTENT));
    let [mut client, _silent] = [(); 2]
        .map(|()| Client::connect_with(cluster[0].zk_addr(), &Connect { timeout_ms: 8000, ..new_session() }));
    (0..200).for_each(|_| client.send(get("/large")));
    client.receive().unwrap();
    client.send(exists("/"));
    for _ in 0..100 {
        let (path, acl) = ("/tick", acl(31, "world", "anyone"));
        other.ok(Operation::Create { opcode: opcode::CREATE_TTL, path, data: None, acl, mode: 5, ttl_ms: 1 });
        wait_until("the next tick", || other.call(exists(path)).error() != 0);
        (0..2).for_each(|_| assert_eq!(client.receive().unwrap().error(), 0));
    }
    assert_eq!(
        cluster[0].metric("quorate_expired_sessions_total"),
        Some(1),
        "only the silent session expires"
    );
}

#[test]
fn a_client_that_lets_events_pile_up_is_disconnected_and_keeps_its_session() {
    let (cluster, mut writer) = start("max_event_bytes = 1000000");
    let path = format!("/{}", "x".repeat(100_000));
    writer.ok(create(&path, b"", PERSISTENT));
    let [mut deaf, mut reader] = [(); 2].map(|()| Client::connect(cluster[0].zk_addr()));
    for client in [&mut deaf, &mut reader] {
        client.ok(Operation::AddWatch { path: "/", mode: 1 });
    }
    wait_until("the backlog to be noticed", || {
        (0..4).for_each(|_| drop(writer.ok(set(&path, b""))));
        reader.ok(exists("/"));
        faults(&cluster[0], "event_backlog") == 1
    });
    wait_for_metric(&cluster[0], "quorate_client_buffered_bytes", 0);
    assert_eq!(reader.events.len() as i32, writer.ok(exists(&path)).stat().version);
    assert!(deaf.try_call(exists("/")).is_err());
    assert_eq!(Client::connect_with(cluster[0].zk_addr(), &deaf.resumption()).session, deaf.session);
}

#[test]
fn replies_that_are_queued_at_a_close_are_still_sent() {
    let (cluster, mut client) = start("max_buffered_bytes = 100000000");
    client.ok(create("/large", MEGABYTE, PERSISTENT));
    (0..30).for_each(|_| client.send(get("/large")));
    client.send(Operation::CloseSession);
    client.flush().unwrap();
    wait_for_metric(&cluster[0], "quorate_sessions", 0);
    // Unread input must not make the server reset the connection.
    client.send(Operation::Ping);
    (0..31).for_each(|_| assert_eq!(client.receive().unwrap().error(), 0));
    expect_end(&mut client.stream);
}

#[test]
fn a_client_that_has_closed_its_side_gets_all_its_replies() {
    let (_cluster, mut client) = start("max_outstanding = 4");
    (0..50).for_each(|_| [Operation::Sync("/"), set("/", b"")].into_iter().for_each(|it| client.send(it)));
    client.flush().unwrap();
    client.stream.get_ref().shutdown(Shutdown::Write).unwrap();
    (0..100).for_each(|_| assert_eq!(client.receive().unwrap().error(), 0));
    expect_end(&mut client.stream);
}

#[test]
fn a_multi_read_with_too_large_a_reply_is_refused() {
    let (_cluster, mut client) = start("");
    client.ok(create("/large", MEGABYTE, PERSISTENT));
    let errors =
        [16, 17, 40_000].map(|count| client.call(Operation::MultiRead(vec![get("/large"); count])).error());
    assert_eq!(errors, [0, -5, -5]);
}

#[test]
fn connections_beyond_a_limit_are_refused_until_one_ends() {
    for limit in ["max_connections", "max_connections_per_ip"] {
        let (cluster, mut first) = start(&format!("{limit} = 2"));
        let second = Client::connect(cluster[0].zk_addr());
        assert!(Client::try_connect(cluster[0].zk_addr(), &new_session()).is_err());
        cluster[0].wait_for_log(&format!("refused a client: {limit} is 2"));
        first.ok(get("/"));
        drop(second);
        Client::connect(cluster[0].zk_addr()).ok(get("/"));
    }
}

#[test]
fn clients_cannot_take_the_file_descriptors_that_storage_needs() {
    let mut cluster = Cluster::configure(1, 0, "snapshot_bytes = 1");
    let mut command = Command::new("sh");
    command.args(["-c", "ulimit -n 64 && exec \"$0\" \"$@\"", &program()]);
    cluster[0].spawn_with(command);
    let mut healthy = Client::connect(cluster[0].zk_addr());
    let _crowd: Vec<_> = (0..100).map(|_| dial(cluster[0].zk_addr()).unwrap()).collect();
    cluster[0].wait_for_log("max_connections is 32");
    let snapshot = cluster[0].metric("quorate_snapshot_slot");
    wait_until("a snapshot", || {
        healthy.ok(set("/", &[0; 1000]));
        cluster[0].metric("quorate_snapshot_slot") > snapshot
    });
}

#[test]
fn a_failing_accept_neither_spins_nor_ends_the_server() {
    let (cluster, mut healthy) = start("");
    let (pid, started) = (Pid::from_raw(cluster[0].pid() as i32), Instant::now());
    let maximum = rustix::process::getrlimit(Resource::Nofile).maximum;
    let limit = prlimit(pid, Resource::Nofile, Rlimit { current: Some(0), maximum }).unwrap();
    let mut waiting = dial(cluster[0].zk_addr()).unwrap();
    cluster[0].wait_for_log("cannot accept a client: Too many open files");
    healthy.ok(get("/"));
    prlimit(pid, Resource::Nofile, limit).unwrap();
    waiting.write_all(&frame(&new_session())).unwrap();
    assert_eq!(read_frame(&mut waiting).unwrap().len(), 37);
    let attempts = faults(&cluster[0], "accept");
    assert!(u128::from(attempts) <= 1 + started.elapsed().as_millis() / 100, "{attempts} attempts");
}

#[test]
fn the_text_of_a_client_cannot_forge_a_log_line() {
    let (cluster, mut client) = start("");
    let failure = client.call(Operation::Auth { scheme: "x\nERROR \u{1b}[2J", credentials: Some(b"secret") });
    assert_eq!(failure.error(), -115);
    expect_end(&mut client.stream);
    cluster[0].wait_for_log(r#"the scheme "x\nERROR \u{1b}[2J""#);
    assert!(!cluster[0].log().contains("secret"));
}

#[test]
fn each_session_has_its_own_random_password() {
    let (cluster, first) = start("");
    let chosen = Connect { password: first.session.password.clone(), ..new_session() };
    let second = Client::connect_with(cluster[0].zk_addr(), &chosen);
    assert_ne!(first.session.password, [0; 16]);
    assert_ne!(first.session.password, second.session.password);
}
