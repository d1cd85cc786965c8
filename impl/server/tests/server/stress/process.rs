//! Signals, host names and the limit on open files.

use super::spawn_after;
use quorate_server_fixtures::client::{Client, dial, four_letters, new_session, set};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_skip::require;
use quorate_wire::zookeeper::Connect;
use std::fs;
use std::path::Path;

#[test]
fn sighup_does_not_end_a_server_without_tls() {
    let mut cluster = Cluster::start(1);
    let mut client = Client::connect(cluster[0].zk_addr());

    cluster[0].signal("HUP");

    client.ok(set("/", b"served"));
    cluster[0].stop();
}

#[test]
fn a_server_waits_for_its_own_name() {
    let resolver = format!("/usr/lib/{}-linux-gnu/libnss_wrapper.so", std::env::consts::ARCH);
    if !require(Path::new(&resolver).exists(), "libnss-wrapper") {
        return;
    }

    // This label is too long for DNS, so no query leaves the process.
    let name = format!("{}.test", "x".repeat(64));
    let mut cluster = Cluster::configure(3, 0, "insecure_peers = true");
    let late = &mut cluster[0];
    late.add_args(&["--peer-addr", &format!("{name}:{}", late.peer_addr().port())]);
    late.write("hosts", "127.0.0.1 localhost\n");
    spawn_after(late, &format!("export LD_PRELOAD={resolver} NSS_WRAPPER_HOSTS=hosts"));
    late.wait_for_log("does not resolve to this machine");

    late.write("new", format!("127.0.0.1 {name}\n"));
    fs::rename(late.dir().join("new"), late.dir().join("hosts")).unwrap();
    cluster.start_all();
    Client::connect(cluster[0].zk_addr()).ok(set("/", b"served"));
}

#[test]
fn storage_keeps_its_reserve_of_512_files_with_idle_connections_on_all_ports() {
    let mut cluster = Cluster::configure(3, 0, "snapshot_bytes = 1\ndns_addr = '127.0.0.1:0'");
    for server in &mut cluster.servers {
        spawn_after(server, "ulimit -n 512");
    }
    cluster.start_all();
    let leader = &cluster[cluster.leader()];
    let mut client = Client::connect(leader.zk_addr());

    let mut idle = Vec::new();
    for address in [leader.zk_addr(), leader.dns_addr(), leader.http_addr(), leader.peer_addr()] {
        idle.extend((0..150).map(|_| dial(address).unwrap()));
    }

    for _ in 0..3 {
        let snapshot = leader.metric("quorate_snapshot_slot");
        wait_until("a snapshot", || {
            client.ok(set("/", &[0; 10_000]));
            leader.metric("quorate_snapshot_slot") > snapshot
        });

        let open = fs::read_dir(format!("/proc/{}/fd", leader.pid())).unwrap().count();
        assert!(open < 512 - 64, "{open} files are open");
    }
}

#[test]
fn a_read_only_client_may_ask_isro_without_a_list_of_words() {
    let mut cluster = Cluster { servers: [1, 2].map(Server::new).into() };
    let line =
        |server: &Server| format!("server.{}={};{}\n", server.id, server.peer_addr(), server.zk_addr());
    let members: String = cluster.servers.iter().map(line).collect();
    for server in &mut cluster.servers {
        server.write("zoo.cfg", format!("dataDir=data\n{members}"));
        server.add_args(&["--zoo-cfg", "zoo.cfg", "--id", &server.id.to_string()]);
        server.start();
    }
    let address = cluster[0].zk_addr();
    let isro = || four_letters(address, "isro").unwrap();
    wait_until("a quorum", || isro() == "rw");

    cluster[1].kill();
    wait_until("read-only mode", || isro() == "ro");
    assert!(Client::connect_with(address, &Connect { read_only: true, ..new_session() }).session.read_only);

    cluster[0].kill();
    cluster[0].add_args(&["--no-read-only"]);
    cluster[0].start();
    assert!(isro().contains("not in the whitelist"));
}
