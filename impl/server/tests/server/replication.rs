//! Several servers: elections, restarts, observers, catching up, and what a server says while it waits.

use quorate_server_fixtures::client::{self, Client, EPHEMERAL, PERSISTENT, children, create, exists, set};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_for, wait_until};
use quorate_wire::zookeeper::{Connect, Operation};
use std::ops::Range;

/// Creates a node below the root for each number, all pipelined.
fn write(server: &Server, numbers: Range<usize>) {
    let mut client = Client::connect(server.zk_addr());
    numbers.clone().for_each(|number| client.send(create(&format!("/{number}"), b"", PERSISTENT)));
    numbers.for_each(|number| assert_eq!(client.receive().unwrap().error(), 0, "creating /{number}"));
}

/// The number of nodes that [`write`] has created. A new session sees every acknowledged write.
fn count(server: &Server) -> usize {
    Client::connect(server.zk_addr()).ok(children("/")).names().len() - ["zookeeper"].len()
}

/// Waits until `/readyz` fails with all of these texts, and the log has them too.
#[track_caller]
fn wait_for_reason(server: &Server, texts: &[&str]) {
    let has_all = |line: &str| texts.iter().all(|text| line.contains(text));
    wait_until(&format!("{texts:?} from /readyz and in the log"), || {
        server.get("/readyz").is_some_and(|(status, body)| status == 503 && has_all(&body))
            && server.log().lines().any(has_all)
    });
}

#[test]
fn writes_and_sessions_survive_the_kill_of_the_leader_and_of_all() {
    let mut cluster = Cluster::start(3);
    let old = cluster.leader();
    write(&cluster[old], 0..100);
    let mut owner = Client::connect(cluster[old].zk_addr());
    owner.ok(create("/lock", b"", EPHEMERAL));
    cluster[old].kill();
    let new = cluster.leader();
    cluster[new].wait_for_log("lost the connection to the leader");
    write(&cluster[new], 100..200);
    cluster.start_all();
    assert_eq!(count(&cluster[old]), 201);

    cluster.servers.iter_mut().for_each(Server::kill);
    cluster.start_all();
    for server in &cluster.servers {
        owner = Client::connect_with(server.zk_addr(), &owner.resumption());
        assert_eq!(owner.ok(exists("/lock")).stat().ephemeral_owner, owner.session.session);
        assert_eq!(count(server), 201);
    }
}

/// Stops the leader with SIGTERM, and checks that it handed over to the next one.
fn stop_leader(cluster: &mut Cluster) -> usize {
    let old = cluster.leader();
    cluster[old].stop();
    let handed_over = format!("handed leadership over successor={}", cluster[cluster.leader()].id);
    assert!(cluster[old].log().contains(&handed_over));
    old
}

#[test]
fn sigterm_hands_leadership_over_and_a_followers_writes_go_on() {
    let mut cluster = Cluster::start(3);
    let mut client = Client::connect(cluster[(cluster.leader() + 1) % 3].zk_addr());
    (0..1000).for_each(|number| client.send(create(&format!("/{number}"), b"", PERSISTENT)));
    client.flush_in_background();
    client.receive().unwrap();
    let old = stop_leader(&mut cluster);
    (1..1000).for_each(|number| assert_eq!(client.receive().unwrap().error(), 0, "creating /{number}"));
    cluster.start_all();
    assert_eq!(count(&cluster[old]), 1000);
}

#[test]
fn sigterm_hands_over_to_no_server_that_is_down() {
    let mut cluster = Cluster::start(5);
    // Among followers with the same log, the node prefers the first.
    let leader = cluster.leader();
    let first = usize::from(leader == 0);
    cluster[first].kill();
    let sample = format!("quorate_peer_connected{{peer=\"{}\"}}", cluster[first].id);
    wait_until("the leader to notice", || cluster[leader].metric(&sample) == Some(0));
    assert_eq!(stop_leader(&mut cluster), leader);
}

#[test]
fn an_observer_serves_clients_and_makes_no_quorum() {
    let mut cluster = Cluster::configure(2, 1, "");
    cluster.start_all();
    write(&cluster[2], 0..10);
    assert_eq!([0, 1, 2].map(|at| count(&cluster[at])), [10; 3]);
    cluster[2].stop();
    write(&cluster[0], 10..20);
    cluster.start_all();
    assert_eq!(count(&cluster[2]), 20);

    // A slow start may also have lacked a quorum.
    let log_lengths = [0, 1, 2].map(|at| cluster[at].log().len());
    cluster[1].kill();
    let unreachable = format!("unreachable: server 2 ({}: Connection refused", cluster[1].peer_addr());
    for at in [0, 2] {
        wait_for_reason(
            &cluster[at],
            &["no quorum: 1 of 2 voters are available, and 2 are needed", &unreachable],
        );
        assert_eq!(cluster[at].get("/healthz").unwrap().0, 200);
        assert_eq!(cluster[at].log()[log_lengths[at]..].matches("not ready: no quorum").count(), 1);
    }
    cluster.start_all();
    assert_eq!(count(&cluster[2]), 20);
}

#[test]
fn a_server_that_missed_the_log_catches_up_by_a_snapshot() {
    let mut cluster = Cluster::start_with(3, "snapshot_bytes = 10000\nretained_entries = 10");
    let leader = cluster.leader();
    let behind = (leader + 1) % 3;
    cluster[behind].kill();
    // This many nodes take more chunks than are sent at once.
    write(&cluster[leader], 0..1000);
    let mut client = Client::connect(cluster[leader].zk_addr());
    let written = client.ok(exists("/")).header.zxid as u64;
    let others = || (0..3).filter(|at| *at != behind).map(|at| &cluster[at]);
    wait_until("snapshots of all those nodes", || {
        client.ok(set("/0", &[7; 10_000]));
        others().all(|server| server.metric("quorate_snapshot_slot") >= Some(written))
    });
    cluster[behind].start();
    cluster[behind].wait_for_log("installed a snapshot from another server");
    assert_eq!(count(&cluster[behind]), 1000);

    cluster[behind].kill();
    cluster[leader].kill();
    cluster[behind].start();
    write(&cluster[behind], 1000..1001);
    assert_eq!(count(&cluster[behind]), 1001);
}

#[test]
fn the_first_start_says_that_it_waits_for_every_voter() {
    let mut cluster = Cluster::configure(3, 0, "");
    cluster[0].start();
    cluster[1].start();
    wait_for_reason(&cluster[0], &["the first start needs every voter; unreachable: server 3 ("]);
    cluster.start_all();
    let all_vote = || cluster.servers.iter().all(|server| server.metric("quorate_voting") == Some(1));
    wait_until("every server to be admitted", all_vote);
}

#[test]
fn a_server_that_lost_its_disk_says_who_refuses_it_and_makes_no_quorum() {
    let mut cluster = Cluster::start_with(3, "no_auto_replace = true");
    write(&cluster[0], 0..10);
    wait_until("server 3 to be admitted", || cluster[2].metric("quorate_voting") == Some(1));
    cluster[2].kill();
    std::fs::remove_dir_all(cluster[2].data_dir()).unwrap();
    cluster[2].start();
    cluster[2].wait_for_log("refuses this data directory, because server 3 had another one before");
    assert_eq!((count(&cluster[2]), cluster[2].metric("quorate_voting")), (10, Some(0)));
    wait_until("the leader to count one voting follower", || {
        let report = client::four_letters(cluster[cluster.leader()].zk_addr(), "mntr").unwrap();
        report.contains("zk_learners\t2\nzk_synced_followers\t1\n")
    });
    cluster[0].kill();
    wait_for_reason(&cluster[2], &["no quorum: 1 of 3 voters are available"]);
    wait_for_reason(&cluster[1], &["no quorum: 1 of 3 voters are available", "unreachable: server 1"]);
}

#[test]
fn a_paused_leader_is_replaced_and_then_follows() {
    let cluster = Cluster::start(3);
    let old = cluster.leader();
    let (other, old_id) = (&cluster[(old + 1) % 3], cluster[old].id);
    cluster[old].signal("STOP");
    let new_id = wait_for("another leader", || {
        other.metric("quorate_leader_id").filter(|id| ![0, old_id].contains(id))
    });
    write(other, 0..10);
    cluster[old].signal("CONT");
    assert_eq!((count(&cluster[old]), cluster[cluster.leader()].id), (10, new_id));
}

/// The observer's five seconds of silence make the pause longer than the session.
#[test]
fn a_pause_breaks_the_connections_of_peers_and_expires_no_session() {
    let mut cluster = Cluster::configure(1, 1, "");
    cluster.start_all();
    let mut client =
        Client::connect_with(cluster[0].zk_addr(), &Connect { timeout_ms: 4000, ..client::new_session() });
    client.ok(create("/lock", b"", EPHEMERAL));
    cluster[0].signal("STOP");
    cluster[1].wait_for_log("no connection to a peer: nothing was received for 5 seconds");
    cluster[0].signal("CONT");
    client.ok(Operation::Ping);
    client.ok(create("/after", b"", PERSISTENT));
    assert_eq!(count(&cluster[1]), 2);
    cluster[0].wait_for_log("the server was paused");
}
