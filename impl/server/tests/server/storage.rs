//! The data directory of a real process.

use quorate_server_fixtures::client::{Client, PERSISTENT, children, create, exists};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::log::batches;
use quorate_server_fixtures::operator::{assert_fails, files, quorated, seed};
use std::fs;

const SEGMENT: &str = "segment-0000000001";
/// The root, and `/zookeeper` with its two children.
const BUILT_IN_NODES: usize = 4;

fn edit_log(server: &Server, edit: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let path = server.data_dir().join(SEGMENT);
    let mut bytes = fs::read(&path).unwrap();
    edit(&mut bytes);
    fs::write(path, &bytes).unwrap();
    bytes
}

/// Flips a bit in the last batch of the log, and returns the damaged segment.
fn damage_last_batch(server: &Server) -> Vec<u8> {
    edit_log(server, |bytes| {
        let end = batches(bytes).pop().unwrap().end;
        bytes[end - 1] ^= 1;
    })
}

#[test]
fn a_torn_write_is_cut_logged_and_kept_aside() {
    let mut cluster = Cluster::start(1);
    cluster[0].kill();
    edit_log(&cluster[0], |bytes| {
        bytes.truncate(batches(bytes).pop().unwrap().end);
        bytes.extend(b"half a batch");
    });
    cluster.start_all();

    let log = cluster[0].log();
    let warning = log.lines().find(|line| line.contains("cutting the last batch")).unwrap();
    assert!(["WARN", SEGMENT, "offset="].iter().all(|part| warning.contains(part)), "{warning}");
    let (_, copy) = warning.split_once("kept_in=").unwrap();
    assert_eq!(fs::read(cluster[0].dir().join(copy)).unwrap(), b"half a batch");
}

#[test]
fn a_flipped_bit_in_an_acknowledged_write_loses_nothing_with_the_others_down_in_turn() {
    let mut cluster = Cluster::start(3);
    wait_until("three voters", || cluster.servers.iter().all(|it| it.metric("quorate_voting") == Some(1)));
    let leader = cluster.leader();
    let [damaged, absent] = [1, 2].map(|step| (leader + step) % 3);
    cluster[absent].kill();
    Client::connect(cluster[leader].zk_addr()).ok(create("/kept", b"", PERSISTENT));
    cluster[damaged].kill();
    cluster[leader].stop();

    edit_log(&cluster[damaged], |bytes| {
        let offset = bytes.windows(5).rposition(|window| window == b"/kept").unwrap();
        bytes[offset] ^= 1;
    });
    let before = files(&cluster[damaged].data_dir());
    cluster[absent].start();
    cluster[damaged].spawn();
    assert_eq!(cluster[damaged].wait_for_exit().code(), Some(1));
    assert!(
        cluster[damaged].log().contains("the file is damaged")
            && files(&cluster[damaged].data_dir()) == before
    );

    cluster[damaged].wipe();
    cluster.start_all();
    let next = cluster.leader();
    cluster[next].stop();
    cluster.start_all();
    for server in &cluster.servers {
        Client::connect(server.zk_addr()).ok(exists("/kept"));
    }
}

#[test]
fn a_server_stops_when_its_directory_is_deleted() {
    for is_idle in [true, false] {
        let server = &mut Cluster::start(1)[0];
        let mut client = Client::connect(server.zk_addr());
        // The server may be renaming a file.
        wait_until("the deletion", || fs::remove_dir_all(server.data_dir()).is_ok());

        if !is_idle {
            assert!(client.try_call(create("/lost", b"", PERSISTENT)).is_err());
        }
        assert_eq!(server.wait_for_exit().code(), Some(1));
        assert!(server.log().contains("storage has failed") && !server.data_dir().exists());
    }
}

/// Starts a cluster, and creates this many nodes.
fn cluster_with(nodes: usize, settings: &str) -> Cluster {
    let cluster = Cluster::start_with(3, settings);
    let mut client = Client::connect(cluster[0].zk_addr());
    for number in 0..nodes {
        client.send(create(&format!("/{number}"), b"", PERSISTENT));
    }
    client.flush_in_background();
    for _ in 0..nodes {
        assert_eq!(client.receive().unwrap().error(), 0);
    }
    cluster
}

/// Restores the file `backup` of this server, and counts the nodes that clients have created.
fn restored_nodes(survivor: &Server) -> usize {
    let mut cluster = Cluster::configure(1, 0, "");
    seed(&cluster.servers, &format!("snapshot restore {}", survivor.dir().join("backup").display()));
    cluster.start_all();
    Client::connect(cluster[0].zk_addr()).ok(children("/")).names().len() - ["zookeeper"].len()
}

#[test]
fn an_offline_backup_of_a_killed_server_has_every_write_and_changes_nothing() {
    for (nodes, settings) in [(500, ""), (2000, "snapshot_bytes = 10000")] {
        let mut cluster = cluster_with(nodes, settings);
        // With the third server down, the first must sync the last write.
        wait_until("three voters", || {
            cluster.servers.iter().all(|it| it.metric("quorate_voting") == Some(1))
        });
        cluster[2].stop();
        Client::connect(cluster[0].zk_addr()).ok(create("/last", b"", PERSISTENT));
        cluster.servers.iter_mut().for_each(Server::kill);

        let before = files(&cluster[0].data_dir());
        let summary = quorated(cluster[0].dir(), "snapshot save backup --data-dir quorated-data").unwrap();
        assert!(summary.contains("stale: true") && summary.contains("entries not known to be chosen: "));
        assert!(files(&cluster[0].data_dir()) == before);
        assert_eq!(restored_nodes(&cluster[0]), nodes + 1);
    }
}

#[test]
fn a_survivor_that_is_killed_after_a_pause_restarts_with_every_write() {
    for nodes in [500, 2000] {
        let mut cluster = cluster_with(nodes, "");
        let survivor = &cluster[0];
        wait_until("the log to record that all its entries are chosen", || {
            let copy = Server::new(1);
            for name in ["manifest", SEGMENT] {
                copy.write(name, fs::read(survivor.data_dir().join(name)).unwrap());
            }
            quorated(copy.dir(), "snapshot save backup --data-dir .").is_ok_and(|summary| {
                summary.contains(&format!("nodes: {}\n", nodes + BUILT_IN_NODES))
                    && summary.ends_with("to be chosen: 0\n")
            })
        });
        cluster.servers.iter_mut().for_each(Server::kill);

        let survivor = &mut cluster[0];
        survivor.start();
        quorated(survivor.dir(), &format!("snapshot save backup --stale --addr {}", survivor.http_addr()))
            .unwrap();
        assert_eq!(restored_nodes(survivor), nodes);
    }
}

#[test]
fn an_offline_backup_needs_an_intact_directory_that_is_not_in_use() {
    let server = &mut Cluster::start(1)[0];
    let dir = server.dir().to_owned();
    let save = |args: &str| quorated(&dir, &format!("snapshot save backup --data-dir {args}"));
    assert_fails(save("quorated-data"), "locked by another process");
    assert_fails(save(&format!("quorated-data --addr {}", server.http_addr())), "cannot be used with");
    assert_fails(save("mistyped"), "mistyped: cannot open the directory");
    assert_fails(save("."), "holds no log");

    server.stop();
    damage_last_batch(server);
    assert_fails(save("quorated-data"), "the file is damaged");
    assert!(!dir.join("backup").exists() && !dir.join("mistyped").exists());
}

#[test]
fn after_a_clean_stop_a_damaged_last_batch_is_refused() {
    let mut cluster = Cluster::start(1);
    cluster[0].stop();
    let damaged = damage_last_batch(&cluster[0]);
    cluster[0].spawn();
    assert_eq!(cluster[0].wait_for_exit().code(), Some(1));
    assert!(cluster[0].log().contains(&format!("{SEGMENT}: the file is damaged at offset")));
    assert!(fs::read(cluster[0].data_dir().join(SEGMENT)).unwrap() == damaged);
}

#[test]
fn a_second_process_cannot_use_the_directory() {
    let (cluster, mut second) = (Cluster::start(1), Server::new(1));
    let (zk, http) = (second.zk_addr().to_string(), second.http_addr().to_string());
    let dir = cluster[0].data_dir();
    second.add_args(&["--data-dir", dir.to_str().unwrap(), "--zk-addr", &zk, "--http-addr", &http]);
    second.spawn();
    assert_eq!(second.wait_for_exit().code(), Some(1));
    assert!(second.log().contains("quorated-data: the data directory is locked by another process"));
}
