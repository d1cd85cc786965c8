//! Imports of directories that a real ZooKeeper wrote. `QUORATE_SEED` repeats the writes.

mod workload;

use crate::environment::{is_full_tier, seeded};
use crate::zookeeper::installed::{SUPER, ZooKeeper};
use quorate_server_fixtures::client::{
    Answer, Client, EPHEMERAL, PERSISTENT, acl, create, delete, exists, get,
};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, wait_for, wait_until};
use quorate_server_fixtures::operator::{assert_fails, files, quorated, seed};
use quorate_wire::zookeeper::{Operation, opcode};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use workload::{dump, super_user, write};

const CONFIG: &str = "/zookeeper/config";

fn import(voters: usize, source: &Path, flags: &str) -> Cluster {
    let settings = format!("super_digest = '{}'\ncontainer_ms = 3600000", SUPER.1);
    let mut cluster = Cluster::configure(voters, 0, &settings);
    seed(&cluster.servers, &format!("import {} {flags}", source.display()));
    cluster.start_all();
    cluster
}

#[track_caller]
fn assert_same(server: &Server, expected: &BTreeMap<String, [Answer; 2]>) {
    let found = dump(server.zk_addr());
    assert!(found.keys().eq(expected.keys()), "expected {} nodes, got {}", expected.len(), found.len());
    for ((path, ours), theirs) in found.iter().zip(expected.values()) {
        assert_eq!(ours.each_ref().map(Answer::response), theirs.each_ref().map(Answer::response), "{path}");
    }
}

/// The files of one kind, oldest first.
fn named(dir: &Path, prefix: &str) -> Vec<PathBuf> {
    let mut paths: Vec<_> = dir.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.retain(|path| path.file_name().unwrap().to_str().unwrap().starts_with(prefix));
    paths.sort_by_key(|path| (path.as_os_str().len(), path.clone()));
    paths
}

#[test]
fn a_client_reads_the_same_data_access_lists_and_stats() {
    let rounds = if is_full_tier() { 1000 } else { 20 };
    let Some(zookeeper) = ZooKeeper::start_with(&format!("snapCount={}", rounds * 50)) else { return };
    write(zookeeper.addr(), rounds, &mut seeded());
    let mut expected = dump(zookeeper.addr());
    let dir = zookeeper.kill();
    let data = dir.path().join("data/version-2");
    let (before, snapshots) = (files(&data), named(&data, "snapshot."));
    println!("{} nodes, {} snapshots", expected.len(), snapshots.len());
    assert!(expected.len() > rounds * 100 && snapshots.len() > 1);

    let cluster = import(3, &dir.path().join("data"), "");

    // Unlike the standalone source, a cluster lists its members.
    let listed = wait_for("the list of members", || {
        dump(cluster[2].zk_addr())
            .remove(CONFIG)
            .filter(|[node, _]| node.data().unwrap().starts_with(b"server.1="))
    });
    let standalone = expected.insert(CONFIG.into(), listed).unwrap();
    assert_same(&cluster[2], &expected);
    expected.insert(CONFIG.into(), standalone);

    assert!(files(&data) == before, "the source has changed");
    let mut client = Client::connect(cluster[0].zk_addr());
    client.ok(create("/round-0/next-", b"", 2));
    assert!(client.ok(exists("/round-0/next-0000000101")).stat().czxid > expected["/"][0].header.zxid);
    drop(cluster);

    // The log alone gives the same tree. So does the fuzziest snapshot: one that already has most of the transactions.
    let late = &before[&snapshots[(snapshots.len() - 2).max(1)]];
    snapshots[1..].iter().for_each(|path| fs::write(path, &before[path][..before[path].len() / 2]).unwrap());
    assert_same(&import(1, &data, "")[0], &expected);
    fs::write(data.join("snapshot.1"), late).unwrap();
    assert_same(&import(1, &data, "")[0], &expected);
}

#[test]
fn compressed_snapshots_and_a_separate_log_directory_are_read() {
    for (method, lists_ephemerals) in [("gz", false), ("snappy", true)] {
        let settings = format!(
            "snapCount=200\ndataLogDir=./log\nsnapshot.compression.method={method}\ncloseSessionTxn.enabled={lists_ephemerals}"
        );
        let Some(zookeeper) = ZooKeeper::start_with(&settings) else { return };
        write(zookeeper.addr(), 6, &mut seeded());
        let (expected, dir) = (dump(zookeeper.addr()), zookeeper.kill());
        let [data, log] = ["data/version-2", "log"].map(|name| dir.path().join(name));
        fs::remove_file(data.join(format!("snapshot.0.{method}"))).unwrap();
        assert_fails(quorated(dir.path(), "import data"), "--log-dir");
        assert_same(&import(1, &data, &format!("--log-dir {}", log.display()))[0], &expected);
    }
}

#[test]
fn nodes_keep_their_lifetimes_and_unsupported_access_lists_grant_nothing() {
    let settings = "snapCount=100\nauthProvider.1=org.apache.zookeeper.server.auth.KeyAuthenticationProvider";
    let Some(zookeeper) = ZooKeeper::start_with(settings) else { return };
    let (mut client, mut rng) = (Client::connect(zookeeper.addr()), seeded());
    for (at, place) in ["/snapshot", "/log"].into_iter().enumerate() {
        write(zookeeper.addr(), 3 * at, &mut rng);
        for (name, opcode, mode) in [("ttl", opcode::CREATE_TTL, 5), ("box", opcode::CREATE_CONTAINER, 4)] {
            let (path, acl) = (&format!("{place}-{name}"), acl(31, "world", "anyone"));
            client.ok(Operation::Create { opcode, path, data: None, acl, mode, ttl_ms: 1 });
            client.ok(create(&format!("{path}/own"), b"", EPHEMERAL));
            client.ok(create(&format!("{path}/kept"), b"", PERSISTENT));
        }
    }
    client.ok(Operation::SetAcl { path: "/round-0", acl: acl(31, "key", "service"), version: -1 });
    let dir = zookeeper.kill();
    assert_fails(
        quorated(dir.path(), "import data"),
        "\"/round-0\" has the unsupported entry \"key:service\"",
    );
    let server = &mut import(1, &dir.path().join("data"), "--drop-unsupported-acls")[0];
    server.stop();
    server.add_args(&["--container-ms", "1"]);
    server.start();
    assert_eq!(Client::connect_with(server.zk_addr(), &client.resumption()).session.timeout_ms, 0);
    assert_eq!(Client::connect(server.zk_addr()).call(get("/round-0")).error(), -102);
    let mut client = super_user(server.zk_addr());
    for path in ["/snapshot-ttl", "/snapshot-box", "/log-ttl", "/log-box"] {
        client.ok(delete(&format!("{path}/kept")));
        wait_until(path, || client.call(exists(path)).error() == -101);
    }
}

#[test]
fn damaged_and_missing_logs_are_refused_and_a_torn_tail_is_not() {
    let Some(zookeeper) = ZooKeeper::start_with("snapCount=100") else { return };
    let mut rng = seeded();
    write(zookeeper.addr(), 4, &mut rng);
    let dir = zookeeper.kill();
    let data = dir.path().join("data/version-2");
    named(&data, "snapshot.")[1..].iter().for_each(|path| fs::write(path, "").unwrap());
    let (logs, before, run) = (named(&data, "log."), files(&data), || quorated(dir.path(), "import data"));
    let restore = || before.iter().for_each(|(path, bytes)| fs::write(path, bytes).unwrap());
    let used =
        |log: &PathBuf| before[log][..=before[log].iter().rposition(|byte| *byte != 0).unwrap()].to_vec();
    for _ in 0..20 {
        let mut bytes = used(&logs[1]);
        let at = rng.usize(16..bytes.len());
        bytes[at] ^= 1 << rng.u8(..8);
        fs::write(&logs[1], bytes).unwrap();
        assert_fails(run(), "is damaged");
    }
    for missing in [&logs[..1], &logs[1..2], &logs[1..]] {
        restore();
        missing.iter().for_each(|log| fs::remove_file(log).unwrap());
        assert_fails(run(), "transactions are missing");
    }
    restore();
    let mut snapshot = before[&data.join("snapshot.0")].clone();
    snapshot[10] ^= 1;
    fs::write(data.join("snapshot.0"), snapshot).unwrap();
    assert_fails(run(), "its checksum is wrong");
    assert!(!dir.path().join("quorated-data").exists());

    restore();
    let last = logs.last().unwrap();
    fs::write(last, [&used(last), &[0, 0, 0, 0, 1, 2, 3, 4, 0, 0, 0, 99, 5][..], &[0; 200]].concat())
        .unwrap();
    run().unwrap();
}

#[test]
fn the_log_of_an_ensemble_is_followed_across_epochs() {
    let ports = [Port::reserve(), Port::reserve()];
    let settings = format!(
        "standaloneEnabled=false\ninitLimit=20\nsyncLimit=20\nserver.1={}:{}",
        ports[0].addr(),
        ports[1].addr().port()
    );
    let Some(first) = ZooKeeper::start_with(&settings) else { return };
    write(first.addr(), 2, &mut seeded());
    let second = ZooKeeper::start_in(first.kill(), &settings);
    let zxid = super_user(second.addr()).ok(create("/later", b"", PERSISTENT)).stat().czxid;
    assert!(zxid >> 32 >= 2, "{zxid:#x}");
    let (mut expected, dir) = (dump(second.addr()), second.kill());
    let server = &import(1, &dir.path().join("data"), "")[0];
    let (path, config) = dump(server.zk_addr()).remove_entry(CONFIG).unwrap();
    assert_eq!(config[0].stat().data_length, 0);
    assert_ne!(expected.insert(path, config).unwrap()[0].stat().data_length, 0);
    assert_same(server, &expected);
}
