//! Every report of health gives the same judgement.

use crate::members::wait_for_list;
use quorate_server_fixtures::client::{Client, PERSISTENT, create, four_letters};
use quorate_server_fixtures::cluster::{Cluster, Server, program, wait_until};
use quorate_server_fixtures::operator::{assert_fails, member, quorated};
use quorate_server_fixtures::slow_disk::SlowDisk;
use std::time::Duration;

fn start() -> (Cluster, [SlowDisk; 3]) {
    let disks = [(); 3].map(|()| SlowDisk::new());
    let mut cluster = Cluster::configure(3, 0, "");
    for (server, disk) in cluster.servers.iter_mut().zip(&disks) {
        server.spawn_with(disk.command(program()));
    }

    cluster.start_all();
    (cluster, disks)
}

fn status(server: &Server) -> Result<String, String> {
    quorated(server.dir(), &format!("status --addr {}", server.http_addr()))
}

#[track_caller]
fn wait_for_word(server: &Server, word: &str, text: &str) {
    wait_until(text, || four_letters(server.zk_addr(), word).unwrap().contains(text));
}

#[test]
fn every_report_names_a_followers_hung_disk() {
    let (cluster, disks) = start();
    let leader_index = cluster.leader();
    let hung_index = (leader_index + 1) % 3;
    let leader = &cluster[leader_index];
    let hung = &cluster[hung_index];

    disks[hung_index].delay(Duration::from_secs(3600));
    Client::connect(leader.zk_addr()).ok(create("/a", b"", PERSISTENT));

    hung.wait_until_unready_with("hung disk");
    hung.wait_for_log("not ready: hung disk");
    assert_fails(status(hung), "hung disk");
    assert_eq!(hung.metric("quorate_healthy"), Some(0));
    assert_eq!(hung.metric("quorate_problem{cause=\"hung_disk\"}"), Some(1));
    wait_for_word(hung, "srvr", "Problem: hung disk");
    wait_for_word(hung, "mntr", "zk_problem_hung_disk\t1\n");

    for server in &cluster.servers {
        wait_for_list(server, "hung disk");
        wait_for_list(server, "2 of 3 voters vote, so none may fail");
        assert_eq!(server.metric("quorate_tolerated_failures"), Some(0));

        let (_, page) = server.get("/ui/state?view=members").unwrap();
        assert_eq!(page.matches(r#""cause":"hung_disk""#).count(), 1, "{page}");
    }

    leader.wait_until_ready();
    assert_eq!(leader.metric(&format!("quorate_peer_healthy{{peer=\"{}\"}}", hung.id)), Some(0));
    wait_for_word(leader, "mntr", "zk_synced_followers\t1\n");

    disks[hung_index].delay(Duration::ZERO);
    hung.wait_until_ready();
    wait_until("every member to be ok", || member(leader, "list").unwrap().matches(" ok\n").count() == 3);
    wait_for_list(leader, "3 of 3 voters vote, so 1 may fail");
}

#[test]
fn a_cluster_whose_disks_are_all_slow_stays_ready() {
    let (cluster, disks) = start();
    let mut client = Client::connect(cluster[cluster.leader()].zk_addr());
    for disk in &disks {
        disk.delay(Duration::from_millis(2500));
    }

    let writer = std::thread::spawn(move || {
        for path in ["/a", "/b"] {
            client.ok(create(path, b"", PERSISTENT));
        }
    });
    wait_until("the writes", || {
        for server in &cluster.servers {
            assert_eq!(server.get("/readyz"), Some((200, "ready\n".to_owned())));
        }
        writer.is_finished()
    });
    writer.join().unwrap();

    assert!(status(&cluster[0]).unwrap().contains("warning: slow disk"));
    wait_for_list(&cluster[0], "slow disk");
    wait_for_list(&cluster[0], "3 of 3 voters vote, so 1 may fail");
}

#[test]
fn a_paused_member_is_unhealthy_without_a_poll() {
    let cluster = Cluster::start(3);
    let is_healthy = || cluster[0].metric("quorate_peer_healthy{peer=\"3\"}") == Some(1);
    wait_until("server 3 to be healthy", is_healthy);

    cluster[2].signal("STOP");
    wait_until("server 3 to be unhealthy", || !is_healthy());

    cluster[2].signal("CONT");
    wait_until("server 3 to recover", is_healthy);
}
