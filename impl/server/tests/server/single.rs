//! One server: its start, its end, and its HTTP endpoints.

use quorate_server_fixtures::client::{self, Client, EPHEMERAL, PERSISTENT, create, exists, get};
use quorate_server_fixtures::cluster::{Cluster, Server, http_get, program, wait_until};
use quorate_wire::zookeeper::{Connect, Operation};
use std::io::Write;
use std::net::{SocketAddr, TcpListener};
use std::process::Command;

#[test]
fn without_a_file_it_prints_its_real_ports_and_keeps_its_data() {
    let mut server = Server::new(1);
    server.add_args(&["--zk-addr", "127.0.0.1:0", "--http-addr", "127.0.0.1:0"]);
    let addresses = |line: String| -> [SocketAddr; 2] {
        let (zk, http) = line.strip_prefix("listening zookeeper=").unwrap().split_once(" http=").unwrap();
        [zk, http].map(|addr| addr.trim_end().parse().unwrap())
    };
    let [zk, http] = addresses(server.start());
    Client::connect(zk).ok(create("/a", b"kept", PERSISTENT));
    assert_eq!(http_get(http, "/healthz"), Some((200, "ok\n".to_owned())));
    assert_eq!(http_get(http, "/readyz"), Some((200, "ready\n".to_owned())));
    assert_eq!(http_get(http, "/other").unwrap().0, 404);
    server.signal("INT");
    assert_eq!(server.wait_for_exit().code(), Some(0));
    assert!(server.data_dir().is_dir());

    let [zk, _] = addresses(server.start());
    assert_eq!(Client::connect(zk).ok(get("/a")).data(), Some(b"kept".as_slice()));
}

#[test]
fn a_port_in_use_is_named_and_no_directory_is_created() {
    let mut cluster = Cluster::configure(1, 0, "");
    let server = &mut cluster[0];
    let _taken = TcpListener::bind(server.http_addr()).unwrap();
    server.spawn();
    assert_eq!(server.wait_for_exit().code(), Some(1));
    assert!(
        server.log().contains(&format!("cannot listen on {} for HTTP (--http-addr)", server.http_addr()))
    );
    assert!(!server.data_dir().exists());
}

#[test]
fn the_cluster_id_of_a_directory_cannot_change() {
    let mut cluster = Cluster::start_with(1, "cluster_id = 'first'");
    cluster[0].stop();
    cluster[0].add_args(&["--cluster-id", "second"]);
    cluster[0].spawn();
    assert_eq!(cluster[0].wait_for_exit().code(), Some(1));
    assert!(cluster[0].log().lines().last().unwrap().contains("cluster"));
}

#[test]
fn a_second_signal_ends_the_process_at_once() {
    let mut cluster = Cluster::start(1);
    // Both are pending when it wakes, so it has no time to finish its hand-over in between.
    ["STOP", "TERM", "INT", "CONT"].into_iter().for_each(|name| cluster[0].signal(name));
    assert_eq!(cluster[0].wait_for_exit().code(), Some(1));
    assert!(cluster[0].log().contains("stopped at once by a second signal"));
}

#[test]
fn a_failed_write_ends_the_process_and_loses_nothing_acknowledged() {
    let mut cluster = Cluster::configure(1, 0, "");
    let mut limited = Command::new("sh");
    limited.args(["-c", "trap '' XFSZ; ulimit -f 2048; exec \"$0\" \"$@\"", &program()]);
    cluster[0].spawn_with(limited);
    let (mut client, data) = (Client::connect(cluster[0].zk_addr()), [7; 100_000]);
    let is_acknowledged = |at: &usize| client.try_call(create(&format!("/{at}"), &data, PERSISTENT)).is_ok();
    let acknowledged = (0..100).take_while(is_acknowledged).count();
    assert!((1..100).contains(&acknowledged), "{acknowledged} writes were acknowledged");
    assert_eq!(cluster[0].wait_for_exit().code(), Some(1));
    assert!(cluster[0].log().contains("error: storage has failed, so the server stops"));

    cluster[0].start();
    let mut client = Client::connect(cluster[0].zk_addr());
    (0..acknowledged)
        .for_each(|at| assert_eq!(client.ok(exists(&format!("/{at}"))).stat().data_length, 100_000));
}

#[test]
fn an_expiry_is_logged_once_and_not_when_the_log_is_replayed() {
    let mut cluster = Cluster::start_with(1, "min_session_timeout_ms = 300");
    let client =
        Client::connect_with(cluster[0].zk_addr(), &Connect { timeout_ms: 1, ..client::new_session() });
    assert_eq!(client.session.timeout_ms, 300);
    let line = format!("session expired session={:#x}\n", client.session.session);
    cluster[0].wait_for_log(&line);
    cluster[0].stop();
    cluster.start_all();
    assert_eq!(cluster[0].log().matches(&line).count(), 1);
}

#[test]
fn metrics_count_what_clients_did() {
    let cluster = Cluster::start(1);
    let (server, mut client) = (&cluster[0], Client::connect(cluster[0].zk_addr()));
    let before = |name| server.metric(name).unwrap();
    let (fsyncs, bytes) = (before("quorate_fsyncs_total"), before("quorate_written_bytes_total"));
    client.ok(create("/a", &[0; 5000], PERSISTENT));
    client.ok(create("/b", b"", EPHEMERAL));
    client.ok(Operation::GetData { path: "/a", watch: true });
    client.ok(Operation::Ping);
    for (sample, value) in [
        ("role{role=\"leader\"}", 1),
        ("role{role=\"follower\"}", 0),
        ("leader_id", 1),
        ("leader_changes_total", 1),
        ("zxid", client.last_zxid as u64),
        ("nodes", 6),
        ("ephemeral_nodes", 1),
        ("sessions", 1),
        ("connections", 1),
        ("watches", 1),
        ("outstanding_requests", 0),
        ("requests_total{kind=\"read\"}", 1),
        ("requests_total{kind=\"write\"}", 2),
        ("request_duration_seconds_bucket{kind=\"write\",le=\"+Inf\"}", 2),
    ] {
        assert_eq!(server.metric(&format!("quorate_{sample}")), Some(value), "{sample}");
    }
    assert!(
        before("quorate_fsyncs_total") >= fsyncs + 2 && before("quorate_written_bytes_total") > bytes + 5000
    );
    let (_, page) = server.get("/metrics").unwrap();
    let buckets = page.lines().filter(|line| line.starts_with("quorate_commit_duration_seconds_bucket"));
    let counts: Vec<u64> = buckets.map(|line| line.rsplit_once(' ').unwrap().1.parse().unwrap()).collect();
    assert!(counts.is_sorted() && counts.last() >= Some(&2), "{counts:?}");
    drop(client);
    wait_until("the connection to be counted out", || server.metric("quorate_connections") == Some(0));
}

#[test]
fn unfinished_http_requests_lock_no_probe_out() {
    let cluster = Cluster::start_with(1, "max_http_connections = 128");
    let mut idle: Vec<_> = (0..200).map(|_| client::dial(cluster[0].http_addr()).unwrap()).collect();
    idle[199].write_all(b"GET /healthz HT").unwrap();
    assert_eq!(cluster[0].get("/healthz").unwrap().0, 200);
    client::expect_end(&mut idle[0]);
}
