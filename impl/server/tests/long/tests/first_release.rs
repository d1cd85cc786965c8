//! Rolling upgrades from the release that introduced the data directory, from the last one without sync marks, and from the
//! releases that introduced the cluster formats 1, 2 and 3. With TLS, also from the last one
//! that took any trusted certificate for a peer's, and from the last one that took a client's certificate for a member's host.
//!
//! This is a program of its own, which only `cargo test --workspace --test first_release` builds. It builds those releases' `quorated`
//! from the git history, unless `QUORATE_FIRST_RELEASE`, `QUORATE_UNMARKED_RELEASE` or `QUORATE_FORMAT_1_RELEASE` (likewise 2 and 3)
//! gives a path. The argument `first`, `unmarked`, `format-1`, `format-2` or `format-3` selects one release.
//! For the last two, they are `QUORATE_TLS_RELEASE` and `tls`, and `QUORATE_TLS_ROLES_RELEASE` and `tls-roles`.
//! `QUORATE_PREVIOUS_RELEASE` and `previous` stand for version 0.1.13.

use quorate_server_fixtures::certificates::Certificates;
use quorate_server_fixtures::client::{Client, set};
use quorate_server_fixtures::cluster::{Cluster, Server, program, wait_for, wait_until};
use quorate_server_fixtures::ledger::{Ledger, audit};
use quorate_server_fixtures::log::batches;
use quorate_server_fixtures::operator::{assert_fails, files, member, quorated, run, seed};
use quorate_server_fixtures::rest::Rest;
use quorate_server_fixtures::tls_upgrade::{self, Setup};
use std::path::{Path, PathBuf};
use std::process::Command;

const FIRST: &str = "093f4ee486fef3f3c9b9aaf53928545ce15e44d0";
const UNMARKED: &str = "036c67290af3df9bdb13c1e0ccd42d2d3b6b9447";
const FORMAT_1: &str = "473da84db6edfa741e9caec42743dc9e7849f40c";
const FORMAT_2: &str = "3603b1d441574af90d9b87a0d31e8a888c119ccc";
const FORMAT_3: &str = "566ad80f248fc8545e346b15aa75ee0926af4df4";
const ANY_CERTIFICATE: &str = "173b268826e63dbb9e0758fa52526d0fdc5eb9fe";
const ANY_ROLE: &str = "0288d0b4a16b5b2272158333f2f034da0ae468d6";
const PREVIOUS: &str = "5ccd3da912e753f60c0c8ecc91a43d4e204de468";

const REFUSED_BY_PEER: &str = "it runs a release that cannot read this cluster's log";

fn main() {
    let selected = std::env::args().nth(1);
    let is_selected = |name| selected.as_deref().is_none_or(|selected| selected == name);

    if is_selected("first") {
        let old = release("QUORATE_FIRST_RELEASE", FIRST);
        a_rolling_upgrade_under_load_loses_no_write_and_no_session(&old);
        println!("A rolling upgrade from the first release has lost no write and no session");

        the_membership_changes_only_without_the_old_release_which_then_refuses_the_data(&old);
        println!("The membership has changed only without the first release");
    }

    if is_selected("unmarked") {
        let old = release("QUORATE_UNMARKED_RELEASE", UNMARKED);
        a_rolling_upgrade_under_load_loses_no_write_and_no_session(&old);
        println!("A rolling upgrade from the release without marks has lost no write and no session");

        jvm_flags_do_not_disturb_a_rolling_upgrade(&old);
        println!(
            "A cluster with JVM flags and skipACL has kept its access control through a rolling upgrade"
        );

        the_old_release_reads_a_mark(&old);
        old_directories_and_backups_open(&old);
        println!("That release has read a mark, and its directory and its backup have opened");
    }

    if is_selected("format-1") {
        let old = release("QUORATE_FORMAT_1_RELEASE", FORMAT_1);
        format_1_cannot_rejoin_after_a_rolling_upgrade(&old);
        jvm_flags_do_not_disturb_a_rolling_upgrade(&old);
        old_directories_and_backups_open(&old);
        println!("A rolling upgrade from format 1 has kept its writes, sessions and access control");
    }

    if is_selected("format-2") {
        let old = release("QUORATE_FORMAT_2_RELEASE", FORMAT_2);
        let mut cluster = roll_under_load(&old);
        assert!(cluster[0].metric("quorate_quota_bytes") > Some(0));
        cluster[0].stop();
        cluster[0].spawn_with(Command::new(&old));
        cluster[1].wait_for_log(REFUSED_BY_PEER);

        old_directories_and_backups_open(&old);
        an_old_quarantine_lasts(&old);
        println!("A rolling upgrade from format 2 has kept its writes, sessions, quota and quarantines");
    }

    if is_selected("format-3") {
        let old = release("QUORATE_FORMAT_3_RELEASE", FORMAT_3);
        roll_under_load(&old);
        old_directories_and_backups_open(&old);
        println!("A rolling upgrade from format 3 has kept its writes and sessions");
    }

    if is_selected("tls") {
        let old = release("QUORATE_TLS_RELEASE", ANY_CERTIFICATE);
        roll_under_load(&old);
        old_directories_and_backups_open(&old);
        println!("A rolling upgrade from version 0.1.6 has kept its writes and sessions");

        every_tls_setup_keeps_its_quorum(&old);
        roll_with_tls(Setup::UnmarkedAuthority, &old);
    }

    if is_selected("tls-roles") {
        every_tls_setup_keeps_its_quorum(&release("QUORATE_TLS_ROLES_RELEASE", ANY_ROLE));
    }

    if is_selected("previous") {
        let old = release("QUORATE_PREVIOUS_RELEASE", PREVIOUS);
        roll_under_load(&old);
        old_directories_and_backups_open(&old);
        println!("A rolling upgrade from version 0.1.13 has kept its writes and sessions");
    }
}

fn every_tls_setup_keeps_its_quorum(old: &Path) {
    for setup in [
        Setup::Authority(""),
        Setup::Authority("peer_secret_file = 'secret'"),
        Setup::Authority("peer_secret_file = 'secret'\npeer_tls = 'accept'"),
        Setup::Authority("peer_secret_file = 'secret'\npeer_tls = 'dial'"),
        Setup::SharedName,
        Setup::SelfSignedStores,
        Setup::Wildcards,
    ] {
        roll_with_tls(setup, old);
    }
}

fn roll_with_tls(setup: Setup, old: &Path) {
    tls_upgrade::roll(&Certificates::new().expect("this test needs openssl"), setup, old);
    println!("A rolling upgrade with TLS has kept its quorum: {setup:?}");
}

/// The program that the environment variable names, or else that of the commit.
fn release(variable: &str, commit: &str) -> PathBuf {
    if let Some(path) = std::env::var_os(variable) {
        return path.into();
    }

    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../..");
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("release-{commit:.7}"));
    let program = dir.join("quorated");
    if program.exists() {
        return program;
    }
    std::fs::create_dir_all(&dir).unwrap();

    // The releases share a target directory, and so the builds of their dependencies. Without `-m` the files would keep
    // their old times, and cargo would reuse the crates of another release.
    let script = r#"git -C "$0" archive "$1" | tar -xm &&
        CARGO_PROFILE_DEV_OPT_LEVEL=0 cargo build --locked --target-dir ../releases --bin quorated &&
        cp ../releases/debug/quorated quorated.new && mv quorated.new quorated"#;
    let status = Command::new("sh").args(["-c", script, root, commit]).current_dir(&dir).status().unwrap();
    assert!(status.success(), "cannot build commit {commit}, which needs a clone with the full history");
    program
}

fn wait_until_all_vote(cluster: &Cluster) {
    cluster.servers.iter().for_each(Server::wait_until_ready);
    wait_until("all to vote", || cluster.servers.iter().all(|it| it.metric("quorate_voting") == Some(1)));
}

fn jvm_flags_do_not_disturb_a_rolling_upgrade(old: &Path) {
    let with_flags = |program: &Path| {
        let mut command = Command::new(program);
        command.env(
            "SERVER_JVMFLAGS",
            "-Dzookeeper.sslQuorum=true -Dzookeeper.sessionRequireClientSASLAuth=true",
        );
        command.env("JVMFLAGS", "-Djute.maxbuffer=10485760 -Djava.security.auth.login.config=absent");
        command
    };

    let mut cluster = Cluster { servers: [1, 2, 3].map(Server::new).into() };
    let line =
        |server: &Server| format!("server.{}={}:1;{}\n", server.id, server.peer_addr(), server.zk_addr());
    let members: String = cluster.servers.iter().map(line).collect();
    for server in &mut cluster.servers {
        server.write("zoo.cfg", format!("dataDir=data\nskipACL=yes\n{members}"));
        server.write("data/myid", server.id.to_string());
        server.add_args(&["--zoo-cfg", "zoo.cfg", "--http-addr", &server.http_addr().to_string()]);
        server.spawn_with(with_flags(old));
    }
    wait_until_all_vote(&cluster);

    // The last restart comes after the format has risen.
    for index in [0, 1, 2, 0] {
        cluster[index].stop();
        cluster[index].spawn_with(with_flags(program().as_ref()));
        wait_until_all_vote(&cluster);

        let mut client = Client::connect(cluster[index].zk_addr());
        assert_eq!(client.call(set("/zookeeper/config", b"")).error(), -102);
    }
}

/// For a release without a quota, whose clusters must not get one from an upgrade.
fn a_rolling_upgrade_under_load_loses_no_write_and_no_session(old: &Path) {
    let mut cluster = roll_under_load(old);
    assert_eq!(cluster[0].metric("quorate_quota_bytes"), Some(0));
    the_old_release_refuses_the_upgraded_data(old, &mut cluster[0]);
}

/// An upgrade from format 1 writes one record that the old release cannot read: the log entry that lists the
/// members. Once a snapshot has replaced that entry, the old release can open the directory, so its peers
/// must refuse it. A quota is also stored in snapshots, so the old release always refuses a directory with one.
fn format_1_cannot_rejoin_after_a_rolling_upgrade(old: &Path) {
    let mut cluster = roll_under_load(old);
    assert_eq!(cluster[0].metric("quorate_quota_bytes"), Some(0));

    // These writes cause many snapshots.
    for _ in 0..100 {
        Rest::new(cluster[0].http_addr()).put("kv/filler", "x".repeat(10_000));
    }
    cluster[0].stop();
    cluster[0].spawn_with(Command::new(old));
    cluster[1].wait_for_log(REFUSED_BY_PEER);

    let quota = "quota_bytes = 100000000\n";
    for server in &mut cluster.servers {
        server.stop();
        server.edit_config(|config| format!("{quota}{config}"));
        server.spawn();
    }
    wait_until_all_vote(&cluster);
    wait_until("the quota", || cluster[0].metric("quorate_quota_bytes") > Some(0));

    // The old release does not know this setting.
    cluster[0].edit_config(|config| config.replace(quota, ""));
    the_old_release_refuses_the_upgraded_data(old, &mut cluster[0]);
}

/// Upgrades a loaded cluster one server at a time, and asserts that it loses no write and no session.
fn roll_under_load(old: &Path) -> Cluster {
    // A server that was away catches up by snapshot, so those cross between the releases too.
    let mut cluster = Cluster::configure(3, 0, "snapshot_bytes = 1000\nretained_entries = 1");
    cluster.servers.iter_mut().for_each(|server| server.spawn_with(Command::new(old)));
    wait_until_all_vote(&cluster);
    let ledger = Ledger::start(cluster.servers.iter().map(Server::zk_addr).collect());
    // Two servers are upgraded and rolled back, one of them after a crash. Then all are upgraded.
    for (at, is_new) in [(0, true), (1, true), (0, false), (1, false), (2, true), (1, true), (0, true)] {
        ledger.advance();
        if at == 1 {
            cluster[at].kill()
        } else {
            cluster[at].stop()
        }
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

    wait_until("the new format", || cluster[0].metric("quorate_format") >= Some(3));
    cluster
}

fn the_old_release_refuses_the_upgraded_data(old: &Path, server: &mut Server) {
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

fn the_old_release_reads_a_mark(old: &Path) {
    // The old server keeps the cluster from using newer records.
    let mut cluster = Cluster::configure(2, 0, "");
    cluster[1].spawn_with(Command::new(old));
    let path = cluster[0].data_dir().join("segment-0000000001");

    // On a slow machine, a seal may replace the mark before the kill.
    let (intact, end) = wait_for("a log that ends in a mark", || {
        cluster.start_all();
        Rest::new(cluster[0].http_addr()).put("kv/kept", "1");
        cluster[0].kill();

        let bytes = std::fs::read(&path).unwrap();
        let end = batches(&bytes).pop()?.end;
        (bytes.get(end + 8..end + 16)? == [0xff; 8]).then_some((bytes, end))
    });

    let server = &mut cluster[0];
    let mut damaged = intact.clone();
    damaged[end - 1] ^= 1;
    std::fs::write(&path, damaged).unwrap();
    server.spawn_with(Command::new(old));
    assert_eq!(server.wait_for_exit().code(), Some(1));
    assert!(server.log().contains("the file is damaged"));

    std::fs::write(&path, intact).unwrap();
    server.spawn_with(Command::new(old));
    server.wait_until_ready();
    assert_eq!(Rest::new(server.http_addr()).get("kv/kept?raw"), 1);
}

fn old_directories_and_backups_open(old: &Path) {
    let server = &mut Cluster::configure(1, 0, "")[0];
    server.spawn_with(Command::new(old));
    server.wait_until_ready();
    Rest::new(server.http_addr()).put("kv/kept", "1");
    run(old.to_str().unwrap(), server.dir(), &format!("snapshot save online --addr {}", server.http_addr()))
        .unwrap();
    server.kill();
    quorated(server.dir(), "snapshot save offline --data-dir quorated-data").unwrap();

    for name in ["online", "offline"] {
        let mut restored = Cluster::configure(1, 0, "");
        seed(&restored.servers, &format!("snapshot restore {}", server.dir().join(name).display()));
        restored.start_all();
        assert_eq!(Rest::new(restored[0].http_addr()).get("kv/kept?raw"), 1, "{name}");
    }

    server.start();
    server.wait_until_ready();
    assert_eq!(Rest::new(server.http_addr()).get("kv/kept?raw"), 1);
}

fn an_old_quarantine_lasts(old: &Path) {
    let mut cluster = Cluster::configure(3, 0, "");
    for server in &mut cluster.servers {
        server.spawn_with(Command::new(old));
    }
    wait_until_all_vote(&cluster);

    let server = &mut cluster[0];
    server.stop();
    let copy = files(&server.data_dir());
    server.spawn_with(Command::new(old));
    server.wait_until_ready();
    Rest::new(server.http_addr()).put("kv/kept", "1");

    server.wipe();
    std::fs::create_dir(server.data_dir()).unwrap();
    for (path, bytes) in copy {
        std::fs::write(path, bytes).unwrap();
    }
    server.spawn_with(Command::new(old));
    wait_until("the quarantine", || server.metric("quorate_forgotten") == Some(1));

    // Without its peers, the server can learn of the quarantine only from its disk.
    for server in &mut cluster.servers {
        server.stop();
    }
    cluster[0].spawn();
    cluster[0].wait_until_unready_with("quarantined");
}
