//! ZooKeeper's guards against a missing volume, and against clients of another ensemble.

use super::deployment::{assert_refused, configure, spawn, start};
use crate::zookeeper::installed::{QUICK_JVM, ZOOKEEPER_JAR, ZooKeeper, succeeds};
use quorate_server_fixtures::client::{Client, PERSISTENT, create, get};
use quorate_server_fixtures::cluster::wait_until;
use quorate_server_fixtures::operator::{assert_fails, quorated, run};
use quorate_skip::require;
use quorate_wire::zookeeper::Operation;
use std::fs;
use std::net::SocketAddr;
use std::path::Path;

const NO_DIRECTORY: &str = "-Dzookeeper.datadir.autocreate=false";
const NO_DATABASE: &str = "-Dzookeeper.db.autocreate=false";

#[test]
fn without_autocreate_a_missing_volume_ends_the_server() {
    for (lines, script, flags) in [
        ("", "", NO_DIRECTORY),
        ("", "", NO_DATABASE),
        ("datadir.autocreate=false", "", ""),
        ("", "ZOO_DATADIR_AUTOCREATE_DISABLE=1", ""),
    ] {
        let mut cluster = configure(1, lines);
        let server = &mut cluster[0];
        server.write("zookeeper-env.sh", script);
        assert_refused(server, flags, "Is its volume mounted?");
        assert!(!server.data_dir().exists());
        if flags.is_empty() {
            assert_fails(quorated(server.dir(), "--check --zoo-cfg zoo.cfg"), "autocreate is false");
        }

        // An empty mount point is no volume either.
        server.write("quorated-data/myid", "1");
        assert_refused(server, flags, "create the file quorated-data/initialize");

        server.write("quorated-data/initialize", "");
        start(&mut cluster, flags);
        Client::connect(cluster[0].zk_addr()).ok(create("/kept", b"", PERSISTENT));
        cluster[0].kill();
        start(&mut cluster, flags);
        Client::connect(cluster[0].zk_addr()).ok(get("/kept"));
        assert!(!cluster[0].data_dir().join("initialize").exists());
    }
}

#[test]
fn zookeeper_also_exits_on_an_empty_mount_point() {
    if !require(Path::new(ZOOKEEPER_JAR).exists() && succeeds("java", &["-version"]), "zookeeper") {
        return;
    }

    let server = &configure(1, "")[0];
    fs::create_dir(server.data_dir()).unwrap();
    let main = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
    let arguments =
        format!("60 java {} {NO_DIRECTORY} -cp {ZOOKEEPER_JAR} {main} ./zoo.cfg", QUICK_JVM.join(" "));
    assert_fails(run("timeout", server.dir(), &arguments), "Unable to access datadir");
}

#[test]
fn without_db_autocreate_an_emptied_server_rejoins_but_emptied_servers_found_no_cluster() {
    let mut cluster = configure(3, "");
    for server in &cluster.servers {
        server.write("quorated-data/initialize", "");
    }
    start(&mut cluster, NO_DATABASE);
    Client::connect(cluster[0].zk_addr()).ok(create("/kept", b"", PERSISTENT));

    cluster[0].wipe();
    start(&mut cluster, NO_DATABASE);
    wait_until("its vote", || cluster[0].metric("quorate_voting") == Some(1));
    Client::connect(cluster[0].zk_addr()).ok(get("/kept"));

    for server in &mut cluster.servers {
        server.wipe();
    }
    for server in &mut cluster.servers {
        spawn(server, NO_DATABASE);
    }
    for server in &cluster.servers {
        server.wait_until_unready_with("waiting to join");
    }
}

/// The error with which each name is answered; `None` if the connection is closed instead.
fn answers(address: SocketAddr) -> [Option<i32>; 5] {
    ["blue", "green", "", "red", "BLUE"].map(|name| {
        let request = Operation::Auth { scheme: "ensemble", credentials: Some(name.as_bytes()) };
        Client::connect(address).try_call(request).ok().map(|answer| answer.error())
    })
}

#[test]
fn a_client_that_asks_for_another_ensemble_is_disconnected_as_in_zookeeper() {
    let provider = "authProvider.1=org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider";
    let named = format!("{provider}\nensembleAuthName=blue, green");
    let only_listed = [Some(0), Some(0), Some(0), None, None];

    for (lines, expected) in [(named.as_str(), only_listed), (provider, [Some(0); 5])] {
        let mut cluster = configure(1, lines);
        start(&mut cluster, "");
        assert_eq!(answers(cluster[0].zk_addr()), expected, "{lines}");

        if let Some(zookeeper) = ZooKeeper::start_with(lines) {
            assert_eq!(answers(zookeeper.addr()), expected, "ZooKeeper, with {lines}");
        }
    }

    // Unlike ZooKeeper, the server needs no provider. It executes nothing that follows a wrong name.
    let mut cluster = configure(1, "ensembleAuthName=blue,green");
    start(&mut cluster, "");
    assert_eq!(answers(cluster[0].zk_addr()), only_listed);

    let mut stranger = Client::connect(cluster[0].zk_addr());
    stranger.send(Operation::Auth { scheme: "ensemble", credentials: Some(b"red") });
    assert!(stranger.try_call(create("/misdirected", b"", PERSISTENT)).is_err());
    assert_eq!(Client::connect(cluster[0].zk_addr()).call(get("/misdirected")).error(), -101);
}
