//! Servers that start from an old copy of their data directory, or from an empty one.

use crate::members::wait_for_list;
use quorate_server_fixtures::client::{Client, PERSISTENT, create, four_letters, get, new_session};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::operator::{files, member, quorated, seed};
use quorate_server_fixtures::rest::{Rest, request};
use quorate_wire::zookeeper::Connect;
use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

/// Three servers that compare their histories, with the indexes of the leader and the two followers.
pub(crate) fn start(settings: &str) -> (Cluster, [usize; 3]) {
    let cluster = Cluster::start_with(3, settings);
    for server in &cluster.servers {
        wait_for_metric(server, "quorate_format", 3);
        rest(server).put("kv/common", "kept");
    }

    let leader = cluster.leader();
    (cluster, [leader, (leader + 1) % 3, (leader + 2) % 3])
}

pub(crate) fn rest(server: &Server) -> Rest {
    Rest::new(server.http_addr())
}

#[track_caller]
pub(crate) fn wait_for_metric(server: &Server, sample: &str, value: u64) {
    wait_until(&format!("{sample} to be {value} on server {}", server.id), || {
        server.metric(sample) == Some(value)
    });
}

/// Stops a server, copies its directory, and starts it again.
pub(crate) fn copy(server: &mut Server) -> BTreeMap<PathBuf, Vec<u8>> {
    server.stop();
    let copy = files(&server.data_dir());
    server.start();
    server.wait_until_ready();
    copy
}

/// Kills a server, and puts a copy of its directory back.
pub(crate) fn revert(server: &mut Server, copy: &BTreeMap<PathBuf, Vec<u8>>) {
    server.wipe();
    fs::create_dir(server.data_dir()).unwrap();
    for (path, bytes) in copy {
        fs::write(path, bytes).unwrap();
    }
}

#[track_caller]
fn assert_serves_nothing(server: &Server, cause: &str) {
    let (status, reason) = server.get("/readyz").unwrap();
    assert!(status == 503 && reason.contains("quarantined") && reason.contains(cause), "{reason}");
    server.wait_for_log(cause);
    assert_eq!(server.metric("quorate_voting"), Some(0));

    assert_eq!(rest(server).call("GET", "kv/common?stale", "").status, 500);
    assert!(Client::try_connect(server.zk_addr(), &Connect { read_only: true, ..new_session() }).is_err());
}

/// Only `a` keeps an acknowledged write: `c` was down, and `b` is reverted. All three end up stopped.
pub(crate) fn leave_one_copy_of_a_write(cluster: &mut Cluster, [a, b, c]: [usize; 3]) {
    cluster[c].kill();
    let old = copy(&mut cluster[b]);
    rest(&cluster[a]).put("kv/write", "acknowledged");
    revert(&mut cluster[b], &old);
    cluster[a].stop();
}

#[test]
fn the_last_holder_of_a_lost_write_is_quarantined_and_can_be_backed_up() {
    let (mut cluster, [a, b, c]) = start("snapshot_bytes = 4096\nretained_entries = 2");
    leave_one_copy_of_a_write(&mut cluster, [a, b, c]);

    // The other history grows until the slot of the write is in no log and no memory.
    for _ in 0..2 {
        for index in [b, c] {
            cluster[index].kill();
            cluster[index].start();
        }
        cluster[c].wait_until_ready();
        for _ in 0..20 {
            rest(&cluster[c]).put("kv/other", "x".repeat(1000));
        }
    }

    cluster[a].start();
    wait_for_metric(&cluster[a], "quorate_diverged", 1);
    assert_serves_nothing(&cluster[a], "back it up");
    for server in &cluster.servers {
        wait_for_list(server, "quarantined: its history has diverged");
    }
    for index in [b, c] {
        cluster[index].wait_for_log("its history has diverged");
        assert_eq!(rest(&cluster[index]).call("GET", "kv/write?consistent", "").status, 404);
    }
    assert_eq!(cluster[b].metric("quorate_configuration"), Some(0), "it must not be replaced");

    // The quarantine outlasts a restart without peers, and the write can be recovered.
    for server in &mut cluster.servers {
        server.stop();
    }
    let offline = format!("snapshot save offline --data-dir {}", cluster[a].data_dir().display());
    assert!(quorated(cluster[a].dir(), &offline).unwrap().contains("quarantined"));
    cluster[a].start();
    assert_serves_nothing(&cluster[a], "diverged");
    let backup = cluster[a].dir().join("backup").display().to_string();
    quorated(cluster[a].dir(), &format!("snapshot save {backup} --stale --addr {}", cluster[a].http_addr()))
        .unwrap();

    let mut restored = Cluster::configure(1, 0, "");
    seed(&restored.servers, &format!("snapshot restore {backup}"));
    restored.start_all();
    assert_eq!(rest(&restored[0]).get("kv/write?raw"), "acknowledged");
}

#[test]
fn a_write_survives_an_old_copy_if_its_other_holder_is_up_first() {
    let (mut cluster, [a, b, c]) = start("");
    leave_one_copy_of_a_write(&mut cluster, [a, b, c]);

    for index in [a, b, c] {
        cluster[index].start();
    }
    cluster[c].wait_until_ready();
    assert_eq!(rest(&cluster[c]).get("kv/write?raw&consistent"), "acknowledged");
}

#[test]
fn a_write_survives_an_old_copy_whose_forgotten_start_is_in_a_peers_log() {
    let (mut cluster, [a, b, c]) = start("");
    let old = copy(&mut cluster[b]);
    rest(&cluster[b]).put("kv/second-start", "");
    rest(&cluster[c]).get("kv/second-start?consistent");
    cluster[c].stop();
    rest(&cluster[a]).put("kv/write", "acknowledged");
    revert(&mut cluster[b], &old);
    cluster[a].stop();

    cluster[b].start();
    cluster[c].start();
    wait_for_metric(&cluster[b], "quorate_forgotten", 1);
    cluster[a].start();
    cluster[c].wait_until_ready();
    assert_eq!(rest(&cluster[c]).get("kv/write?raw&consistent"), "acknowledged");
}

#[test]
fn a_server_on_an_old_copy_acknowledges_nothing_and_is_repaired_by_emptying_it() {
    let (mut cluster, [a, b, _]) = start("");
    let [holder, rival] = [(); 2].map(|()| {
        let session = rest(&cluster[a]).put("session/create", "");
        session["ID"].as_str().unwrap().to_owned()
    });
    assert_eq!(rest(&cluster[a]).put(&format!("kv/lock?acquire={holder}"), ""), true);

    let old = copy(&mut cluster[b]);
    for number in 0..40 {
        rest(&cluster[b]).put("kv/counter", number);
    }
    revert(&mut cluster[b], &old);
    cluster[b].start();

    // Another client's entry executes while each request waits.
    for _ in 0..20 {
        for path in ["kv/fooled".to_owned(), format!("kv/lock?acquire={rival}")] {
            let mut client = rest(&cluster[b]);
            client.send(&request("PUT", &path, "", "")).unwrap();
            rest(&cluster[a]).put("kv/other", "");
            assert_eq!(client.receive().unwrap().status, 500);
        }
    }
    assert_eq!(cluster[b].metric("quorate_forgotten"), Some(1));
    assert_serves_nothing(&cluster[b], "remembers more of it");
    wait_for_list(&cluster[a], "quarantined: its data directory has forgotten");
    wait_for_list(&cluster[a], "2 of 3 voters vote");

    cluster[b].wipe();
    cluster.start_all();
    assert_eq!(rest(&cluster[b]).put(&format!("kv/lock?acquire={rival}"), ""), false);
}

#[test]
fn an_emptied_server_votes_again_without_a_command() {
    let (mut cluster, [a, b, c]) = start("");

    // The first replacement happens in configuration 0, which names no disks.
    for index in [b, a] {
        cluster[index].wipe();
        cluster[index].start();
        let server = &cluster[index];
        wait_until("a probe to call the server healthy", || {
            let mode = four_letters(server.zk_addr(), "srvr").unwrap_or_default();
            mode.contains("Mode: follower") || server.get("/readyz").is_some_and(|(status, _)| status == 200)
        });
        assert_eq!(server.metric("quorate_voting"), Some(1));

        wait_for_list(&cluster[c], "3 of 3 voters vote");
        member(&cluster[c], &format!("replace {}", server.id)).unwrap();
    }

    cluster[c].kill();
    cluster.leader();
    assert_eq!(rest(&cluster[b]).put("kv/after", ""), true);
    assert_eq!(rest(&cluster[b]).get("kv/common?raw"), "kept");
}

#[test]
fn a_killed_server_serves_its_last_write_in_read_only_mode() {
    let mut cluster = Cluster::start(2);
    let addr = cluster[0].zk_addr();
    Client::connect(addr).ok(create("/a", b"kept", PERSISTENT));

    // The list waits several ticks for the dead server, but not until read-only mode begins.
    cluster[1].kill();
    wait_for_list(&cluster[0], "unreachable");
    wait_for_list(&cluster[0], "no quorum");
    cluster[0].kill();
    cluster[0].start();

    wait_until("read-only mode", || four_letters(addr, "isro").unwrap() == "ro");
    let mut reader = Client::connect_with(addr, &Connect { read_only: true, ..new_session() });
    assert_eq!(reader.ok(get("/a")).data(), Some(&b"kept"[..]));
}
