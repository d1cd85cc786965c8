//! Slow disks, slow links and silent clients. The full tier runs these at their real durations; the core's tests do so in virtual time.

use crate::environment::is_full_tier;
use quorate_server_fixtures::client::{Client, PERSISTENT, create, new_session, set};
use quorate_server_fixtures::cluster::{Cluster, Server, program, wait_until};
use quorate_server_fixtures::network::{Cut, Network};
use quorate_server_fixtures::rest::Rest;
use quorate_server_fixtures::slow_disk::{SlowDisk, count_writes};
use quorate_wire::zookeeper::{Connect, Operation};
use std::time::{Duration, Instant};

fn connect(server: &Server, timeout_ms: i32) -> Client {
    Client::connect_with(server.zk_addr(), &Connect { timeout_ms, ..new_session() })
}

fn proxied(settings: &str) -> (Cluster, Network) {
    let mut cluster = Cluster::configure(3, 0, &format!("cluster_id = \"slow\"\n{settings}"));
    let network = Network::interpose(&cluster);
    cluster.start_all();
    (cluster, network)
}

#[test]
fn with_slow_syncs_writes_go_on_and_sessions_open_without_an_election() {
    let disk = SlowDisk::new();
    let mut cluster = Cluster::configure(3, 0, "");
    for server in &mut cluster.servers {
        server.spawn_with(disk.command(program()));
    }

    let mut writers: Vec<Client> = cluster.servers.iter().map(|server| connect(server, 40_000)).collect();
    let leader = &cluster[cluster.leader()];
    let leader_changes = leader.metric("quorate_leader_changes_total");

    if is_full_tier() {
        for (sync_ms, zookeepers_writes) in [(1_000, 43), (1_500, 24), (2_500, 15)] {
            disk.delay(Duration::from_millis(sync_ms));
            let writes = count_writes(&mut writers, Duration::from_secs(25));
            assert!(writes >= zookeepers_writes, "{writes} writes with syncs of {sync_ms} ms");
        }
    } else {
        disk.delay(Duration::from_millis(1_500));
    }

    let mut client = Client::try_connect(cluster[0].zk_addr(), &new_session()).expect("a session opens");
    client.ok(set("/", b""));
    assert_eq!(leader.metric("quorate_leader_changes_total"), leader_changes);
}

/// Starts three servers, each on a disk of its own. Also returns the index of a follower.
pub(crate) fn on_slow_disks() -> (Cluster, [SlowDisk; 3], usize) {
    let disks = [(); 3].map(|()| SlowDisk::new());
    let mut cluster = Cluster::configure(3, 0, "");
    for (server, disk) in cluster.servers.iter_mut().zip(&disks) {
        server.spawn_with(disk.command(program()));
    }

    for server in &cluster.servers {
        server.wait_until_ready();
        wait_until("the cluster to use format 3", || server.metric("quorate_format") >= Some(3));
    }
    let follower = (cluster.leader() + 1) % 3;
    (cluster, disks, follower)
}

/// In the quick tier the disk hangs, so that a call which waits for it fails on any machine.
#[test]
fn a_follower_with_a_slow_disk_serves_writes_and_reads() {
    let (cluster, disks, follower) = on_slow_disks();
    let mut client = connect(&cluster[follower], 40_000);
    let mut rest = Rest::new(cluster[follower].http_addr());
    rest.put("kv/key", "value");

    let (sync_s, duration_s) = if is_full_tier() { (5, 25) } else { (600, 2) };
    disks[follower].delay(Duration::from_secs(sync_s));

    let end = Instant::now() + Duration::from_secs(duration_s);
    let mut longest = Duration::ZERO;
    while Instant::now() < end {
        let start = Instant::now();
        client.ok(set("/", b""));
        rest.get("kv/key?consistent");
        longest = longest.max(start.elapsed());
    }

    println!("the longest write and read took {longest:?}");
    assert!(!is_full_tier() || longest < Duration::from_millis(2_500));
}

#[test]
fn catch_up_over_8_mbit_sends_each_byte_once() {
    let values = if is_full_tier() { 120 } else { 25 };

    for settings in ["", "retained_entries = 0\nsnapshot_bytes = 1000000"] {
        let (mut cluster, network) = proxied(settings);
        let leader = cluster.leader();
        let follower = (leader + 1) % 3;
        cluster[follower].kill();

        let mut client = Client::connect(cluster[leader].zk_addr());
        for index in 0..values {
            client.ok(create(&format!("/{index}"), &[7; 100_000], PERSISTENT));
        }

        let sample = format!("quorate_peer_sent_bytes_total{{peer=\"{}\"}}", cluster[follower].id);
        let before = cluster[leader].metric(&sample).unwrap();
        network.limit_rate(1_000_000);
        cluster.start_all();

        // The handshake's entry travels behind every copy.
        Client::connect(cluster[follower].zk_addr());
        let sent = cluster[leader].metric(&sample).unwrap() - before;
        println!("{sent} bytes for {values} values of 100 kB");
        assert!(sent < (values + 3) * 100_000, "with the settings {settings:?}");
    }
}

/// The lease would outlast the deadline of `wait_until`.
#[test]
fn a_follower_that_is_cut_off_releases_a_client_with_a_session_of_90_s() {
    let (cluster, network) = proxied(if is_full_tier() { "" } else { "sync_limit_ms = 2000" });
    let leader = cluster.leader();
    let follower = (leader + 1) % 3;
    let mut client = connect(&cluster[follower], 90_000);

    network.cut(Cut::BlackHole, |from, to| from == follower || to == follower);
    let start = Instant::now();
    wait_until("the follower to release its client", || client.try_call(Operation::Ping).is_err());

    Client::connect_with(cluster[leader].zk_addr(), &client.resumption()).ok(set("/", b""));
    println!("the client wrote again after {:?}", start.elapsed());
}

#[test]
fn a_client_that_is_silent_for_8_5_of_its_10_s_is_kept() {
    let cluster = Cluster::start(3);
    let follower = &cluster[(cluster.leader() + 1) % 3];
    wait_until("the cluster to use format 2", || follower.metric("quorate_format") >= Some(2));

    let mut client = connect(follower, 10_000);
    let start = Instant::now();
    wait_until("the end of the silence", || start.elapsed() >= Duration::from_millis(8_500));
    client.ok(set("/", b""));
}
