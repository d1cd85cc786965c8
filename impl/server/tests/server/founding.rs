//! Empty servers without `--join`: when they found a cluster, and when they enter one.

use quorate_server_fixtures::client::{Client, PERSISTENT, create, exists, four_letters};
use quorate_server_fixtures::cluster::{Cluster, Server};
use quorate_server_fixtures::operator::{files, member};
use quorate_server_fixtures::rest::Rest;
use std::fs;

fn cluster_id(server: &Server) -> Vec<u8> {
    fs::read(server.data_dir().join("manifest")).unwrap()[20..36].to_vec()
}

#[test]
fn two_clusters_from_the_same_files_refuse_each_other() {
    let mut cluster = Cluster::start(2);
    let earlier = cluster[1].dir().join("earlier");
    cluster[1].kill();
    fs::rename(cluster[1].data_dir(), &earlier).unwrap();
    cluster[0].wipe();
    cluster.start_all();
    assert_eq!(cluster_id(&cluster[0]), cluster_id(&cluster[1]));

    cluster[1].wipe();
    fs::rename(earlier, cluster[1].data_dir()).unwrap();
    cluster[1].start();
    cluster[1].wait_until_unready_with("the cluster id is");
}

#[test]
fn single_servers_have_different_ids_unless_they_are_named() {
    let id = |settings| cluster_id(&Cluster::start_with(1, settings)[0]);
    assert_ne!(id(""), id(""));
    assert_eq!(id("cluster_id = 'a'"), id("cluster_id = 'a'"));
}

#[test]
fn four_empty_servers_wait_for_a_single_server_with_data_to_add_them() {
    let mut cluster = Cluster::configure(5, 0, "");
    let listed = format!("[[member]]\nzk_addr = '{}'", cluster[0].zk_addr());
    cluster[0].edit_config(|text| text.split_once("[[member]]").unwrap().0.to_owned());
    cluster[0].start();
    Client::connect(cluster[0].zk_addr()).ok(create("/kept", b"", PERSISTENT));

    // It has no port for peers yet, and is found by its port for clients.
    for server in &mut cluster.servers[1..] {
        server.edit_config(|text| text.replacen("[[member]]", &listed, 1));
        server.start();
    }
    for server in &mut cluster.servers[1..] {
        server.wait_until_unready_with("founding no cluster, because server 1 may have one (it runs alone");
    }

    // They also wait while it restarts.
    let peer_addr = cluster[0].peer_addr().to_string();
    cluster[0].stop();
    for server in &cluster.servers[1..] {
        server.wait_until_unready_with("server 1 may have one (it has answered before");
    }
    cluster[0].add_args(&["--peer-addr", &peer_addr]);
    cluster[0].start();
    for server in &cluster.servers[1..] {
        server.wait_for_log(&format!("run `quorated member add {}", server.id));
        assert!(files(&server.data_dir()).is_empty());
    }

    member(&cluster[0], &format!("add 2 --peer-addr {}", cluster[1].peer_addr())).unwrap();
    Client::connect(cluster[1].zk_addr()).ok(exists("/kept"));
}

#[test]
fn four_of_five_found_a_cluster_but_no_second_one_beside_the_fifth() {
    let mut cluster = Cluster::configure(5, 0, "");
    for server in &mut cluster.servers[1..] {
        server.spawn();
    }
    Client::connect(cluster[1].zk_addr()).ok(create("/kept", b"", PERSISTENT));
    cluster.start_all();
    Client::connect(cluster[0].zk_addr()).ok(exists("/kept"));

    for server in &mut cluster.servers[1..] {
        server.wipe();
    }
    for server in &mut cluster.servers[1..] {
        server.spawn();
    }
    for server in &cluster.servers[1..] {
        server.wait_until_unready_with("founding no cluster, because servers [1] have one");
    }
}

#[test]
fn a_mistyped_address_does_not_lead_into_another_cluster() {
    let other = Cluster::start(2);
    let mut cluster = Cluster::configure(2, 0, "");
    let [right, wrong] = [&cluster[0], &other[0]].map(|server| format!("\"{}\"", server.peer_addr()));
    cluster[1].edit_config(|text| text.replace(&right, &wrong));

    cluster[1].start();
    cluster[1].wait_until_unready_with(&format!("it knows this server at {}", other[1].peer_addr()));
}

#[test]
fn a_waiting_server_answers_probes_and_stops_without_a_trace() {
    let server = &mut Cluster::configure(3, 0, "four_letter_words = ['*']")[0];
    server.start();
    assert_eq!(server.get("/healthz").unwrap().0, 200);
    assert_eq!(server.metric("quorate_voting"), Some(0));
    assert_eq!(four_letters(server.zk_addr(), "ruok").unwrap(), "imok");
    assert!(four_letters(server.zk_addr(), "srvr").unwrap().contains("not currently serving"));
    assert_eq!(Rest::new(server.http_addr()).get("status/leader"), "");
    assert_eq!(Rest::new(server.http_addr()).call("GET", "kv/a?stale", "").status, 500);

    server.stop();
    assert!(files(&server.data_dir()).is_empty());
}
