//! A rolling upgrade from the release that introduced the data directory.
//!
//! This is a program of its own, which only `cargo test --workspace --test first_release` builds. It builds that release's `quorated`
//! from the git history, unless `QUORATE_FIRST_RELEASE` gives its path.

use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::ledger::{Ledger, audit};
use quorate_server_fixtures::operator::{assert_fails, files, member, quorated};
use quorate_server_fixtures::rest::Rest;
use std::path::{Path, PathBuf};
use std::process::Command;

const COMMIT: &str = "093f4ee486fef3f3c9b9aaf53928545ce15e44d0";

fn main() {
    let old = std::env::var_os("QUORATE_FIRST_RELEASE").map_or_else(build_first_release, PathBuf::from);

    a_rolling_upgrade_under_load_loses_no_write_and_no_session(&old);
    println!("A rolling upgrade from the first release has lost no write and no session");

    the_membership_changes_only_without_the_old_release_which_then_refuses_the_data(&old);
    println!("The membership has changed only without the first release");
}

fn build_first_release() -> PathBuf {
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join("first-release");
    std::fs::create_dir_all(&dir).unwrap();

    let script =
        "git -C \"$0\" archive \"$1\" | tar -x && cargo build --locked --target-dir target --bin quorated";
    let status = Command::new("sh").args(["-c", script, root, COMMIT]).current_dir(&dir).status().unwrap();
    assert!(status.success(), "cannot build commit {COMMIT}, which needs a clone with the full history");
    dir.join("target/debug/quorated")
}

fn wait_until_all_vote(cluster: &Cluster) {
    cluster.servers.iter().for_each(Server::wait_until_ready);
    wait_until("all to vote", || cluster.servers.iter().all(|it| it.metric("quorate_voting") == Some(1)));
}

fn a_rolling_upgrade_under_load_loses_no_write_and_no_session(old: &Path) {
    // A server that was away catches up by snapshot, so those cross between the releases too.
    let mut cluster = Cluster::configure(3, 0, "snapshot_bytes = 1000\nretained_entries = 1");
    cluster.servers.iter_mut().for_each(|server| server.spawn_with(Command::new(old)));
    wait_until_all_vote(&cluster);
    let ledger = Ledger::start(cluster.servers.iter().map(Server::zk_addr).collect());
    // The first server is also rolled back once.
    for (at, is_new) in [(0, true), (1, true), (0, false), (2, true), (0, true)] {
        ledger.advance();
        cluster[at].stop();
        ledger.advance();
        if is_new {
            cluster[at].spawn()
        } else {
            cluster[at].spawn_with(Command::new(old))
        }
        wait_until_all_vote(&cluster);
    }
    let acknowledged = ledger.advance();
    ledger.stop();
    assert!(cluster.servers.iter().all(|server| audit(server.zk_addr()) >= acknowledged));

    let server = &mut cluster[0];
    quorated(server.dir(), &format!("snapshot save backup --addr {}", server.http_addr())).unwrap();
    Rest::new(server.http_addr()).put("kv/newer", "record");
    server.stop();
    let before = files(&server.data_dir());
    server.spawn_with(Command::new(old));
    assert_eq!(server.wait_for_exit().code(), Some(1));
    assert!(server.log().contains("use the newer release") && files(&server.data_dir()) == before);
}

fn the_membership_changes_only_without_the_old_release_which_then_refuses_the_data(old: &Path) {
    let mut cluster = Cluster::configure(3, 0, "");
    cluster[2].spawn_with(Command::new(old));
    cluster.start_all();
    wait_until_all_vote(&cluster);
    assert_eq!(
        [2, 3].map(|id| cluster[0].metric(&format!("quorate_peer_protocol{{peer=\"{id}\"}}"))),
        [2, 1].map(Some)
    );
    assert!(member(&cluster[0], "list").unwrap().contains("with an older release"));
    let observer = Server::new(4);
    let command = format!("add 4 --observer --peer-addr {}", observer.peer_addr());
    assert_fails(member(&cluster[0], &command), "server 3 runs a release without membership changes");

    cluster[2].stop();
    wait_until("the change", || member(&cluster[0], &command).is_ok());
    let server = &mut cluster[2];
    server.spawn_with(Command::new(old));
    server.wait_for_log("the configuration number is 0 here, but 1 there");
    server.stop();
    server.start();
    server.wait_until_ready();
    assert_eq!(server.metric("quorate_voting"), Some(1));
    server.stop();
    let before = files(&server.data_dir());
    server.spawn_with(Command::new(old));
    assert_eq!(server.wait_for_exit().code(), Some(1));
    assert!(server.log().contains("use the newer release") && files(&server.data_dir()) == before);
}
