//! `quorated recover`.

use crate::environment::is_full_tier;
use crate::forgetting::{copy, leave_one_copy_of_a_write, rest, revert, start, wait_for_metric};
use crate::members::wait_for_list;
use quorate_server_fixtures::client::{Client, PERSISTENT, create};
use quorate_server_fixtures::cluster::{Cluster, Server, program, wait_until};
use quorate_server_fixtures::operator::{assert_fails, member, quorated, run, seed};
use std::fs;
use std::path::PathBuf;

pub(super) fn recover(at: &Server, flags: &str) -> Result<String, String> {
    quorated(at.dir(), &format!("recover --config quorated.toml {flags}"))
}

/// Like [`recover`] with `--yes`, after the beginning of a shell's command line.
pub(super) fn recover_in_shell(at: &Server, prefix: &str, flags: &str) -> Result<String, String> {
    at.write("recover.sh", format!("{prefix} '{}' recover --config quorated.toml --yes {flags}", program()));
    run("sh", at.dir(), "recover.sh")
}

/// Recovers, waits for the new cluster, and returns the command's output.
#[track_caller]
pub(super) fn recover_all(cluster: &mut Cluster, flags: &str) -> String {
    let output = recover(&cluster[0], &format!("--yes {flags}")).unwrap();
    for server in &cluster.servers {
        assert!(server.metric("quorate_zxid") > Some(1 << 40) && server.metric("quorate_voting") == Some(1));
    }
    cluster.start_all();
    output
}

pub(super) fn aside(server: &Server) -> Option<PathBuf> {
    server.data_dir().read_dir().unwrap().map(|entry| entry.unwrap().path()).find(|path| path.is_dir())
}

#[test]
fn one_disk_of_three_brings_back_every_write_that_it_holds() {
    let (mut cluster, [a, b, c]) = start("");
    assert_fails(recover(&cluster[a], "--yes"), "have a quorum, so nothing was changed");
    assert_fails(recover(&cluster[a], "--yes --from 1"), "have a quorum, so nothing was changed");

    // The survivor is usually killed before it has recorded that the write is chosen.
    cluster[c].wipe();
    rest(&cluster[a]).put("kv/last", "acknowledged");
    cluster[b].kill();
    cluster[a].wipe();

    cluster[b].start();
    wait_for_list(&cluster[b], "next step: Keep every data directory");
    assert_fails(recover(&cluster[b], "--yes"), "Start every member");

    cluster[a].start();
    cluster[a].wait_until_unready_with("run `quorated recover`");
    cluster[c].start();
    assert_fails(recover(&cluster[c], ""), "to confirm, repeat the command with --yes");
    assert_fails(recover(&cluster[c], "--yes --from 9"), "server 9 has no data");
    assert_eq!(aside(&cluster[b]), None);

    let output = recover_all(&mut cluster, "");
    assert!(
        output.contains(&format!("history of server {}", b + 1)) && !output.contains("differs"),
        "{output}"
    );
    assert_eq!(rest(&cluster[c]).get("kv/last?raw"), "acknowledged");
    assert!(cluster[c].data_dir().join("strict.toml").exists());

    let kept = aside(&cluster[b]).unwrap();
    let summary = quorated(cluster[b].dir(), &format!("snapshot save old --data-dir {}", kept.display()));
    assert!(summary.unwrap().contains("Consul keys: 2"));
}

#[test]
fn copies_of_different_ages_resume_from_the_newest_with_rising_tokens() {
    let (mut cluster, _) = start("");
    let mut copies = Vec::new();
    for server in &mut cluster.servers {
        rest(server).put("kv/newest", server.id);
        copies.push(copy(server));
        rest(server).put("kv/restarted", "");
    }

    // The second recovery knows nothing of the first.
    for _ in 0..2 {
        let last_token = cluster[2].metric("quorate_zxid");
        for (server, copy) in cluster.servers.iter_mut().zip(&copies) {
            revert(server, copy);
        }
        let logged = cluster[0].log().len();
        cluster[2].start();
        for index in [1, 0] {
            cluster[index].start();
            wait_for_metric(&cluster[index], "quorate_forgotten", 1);
            cluster[index].wait_until_unready_with("run `quorated recover`");
        }

        let list = member(&cluster[2], "list").unwrap();
        assert!(list.contains("quorated recover") && !list.contains("empty"), "{list}");
        wait_for_list(&cluster[0], "quorated recover");
        assert!(!cluster[0].log()[logged..].contains("empty"));

        let output = recover_all(&mut cluster, "");
        assert!(output.contains("history of server 3") && !output.contains("differs"), "{output}");
        assert_eq!(rest(&cluster[0]).get("kv/newest?raw"), 3);
        assert!(cluster[0].metric("quorate_zxid") > last_token.map(|token| token + 1000));
    }
}

#[test]
fn another_history_is_reported_and_can_be_chosen() {
    let (mut cluster, [a, b, c]) = start("");
    leave_one_copy_of_a_write(&mut cluster, [a, b, c]);
    cluster[b].start();
    cluster[c].start();
    cluster[c].wait_until_ready();
    rest(&cluster[c]).put("kv/other", "");
    cluster[a].start();
    cluster[a].wait_until_unready_with("`quorated recover` compares the histories");
    assert_fails(recover(&cluster[a], "--yes"), "pass --from ID");

    let output = recover_all(&mut cluster, &format!("--from {}", a + 1));
    assert!(output.contains(&format!("its history differs from that of servers [{}]", a + 1)), "{output}");
    assert_eq!(rest(&cluster[c]).get("kv/write?raw"), "acknowledged");
    assert_eq!(rest(&cluster[c]).call("GET", "kv/other", "").status, 404);
}

#[test]
fn a_recovery_needs_the_peer_secret_and_every_servers_disk() {
    let mut cluster = Cluster::configure(2, 0, "peer_secret_file = 'secret'");
    for server in &cluster.servers {
        server.write("secret", "the-secret-of-the-cluster");
    }
    cluster.start_all();
    cluster[1].wipe();
    cluster[1].add_args(&["--join"]);
    cluster[0].wait_until_unready_with("no quorum");
    cluster[1].start();

    cluster[0].write("wrong", "the-secret-of-another-one");
    assert_fails(recover(&cluster[0], "--yes --peer-secret-file wrong"), "the peer secrets differ");

    cluster[1].write("quorated-data/.staged", "in the way");
    assert_fails(recover(&cluster[0], "--yes"), "nothing was changed: server 2: cannot write");
    wait_until("the staged files to go", || aside(&cluster[0]).is_none());

    fs::remove_file(cluster[1].data_dir().join(".staged")).unwrap();
    recover_all(&mut cluster, "");
}

#[test]
fn an_older_cluster_keeps_its_defaults_through_a_restore_and_a_recovery() {
    let marks =
        |server: &Server| ["origin.toml", "strict.toml"].map(|name| server.data_dir().join(name).exists());
    let restored_marks = |from: &Server, name: &str, source: &str| {
        quorated(from.dir(), &format!("snapshot save {name} {source}")).unwrap();
        let restored = Cluster::configure(1, 0, "");
        seed(&restored.servers, &format!("snapshot restore {}", from.dir().join(name).display()));
        marks(&restored[0])
    };

    let (mut cluster, _) = start("");
    let online = format!("--addr {}", cluster[0].http_addr());
    assert_eq!(restored_marks(&cluster[0], "a", &online), [true, true]);
    cluster[0].stop();
    assert_eq!(restored_marks(&cluster[0], "b", "--data-dir quorated-data"), [true, true]);

    fs::remove_file(cluster[0].data_dir().join("strict.toml")).unwrap();
    assert_eq!(restored_marks(&cluster[0], "c", "--data-dir quorated-data"), [true, false]);
    cluster[1].wipe();
    cluster[2].wipe();
    for server in &mut cluster.servers {
        server.start();
    }

    recover_all(&mut cluster, "");
    assert!(cluster.servers.iter().all(|server| marks(server) == [true, false]));
    assert_eq!(restored_marks(&cluster[0], "d", &online), [true, false]);
}

#[test]
fn the_command_holds_no_copy_of_the_data_and_a_server_one_more() {
    let data_kib = if is_full_tier() { 220 << 10 } else { 48 << 10 };
    let mut cluster = Cluster::start(2);
    let mut client = Client::connect(cluster[0].zk_addr());
    for number in 0..data_kib / 64 {
        client.ok(create(&format!("/{number}"), &[7; 64 << 10], PERSISTENT));
    }
    cluster[1].wipe();
    wait_for_metric(&cluster[0], "quorate_ready", 0);
    cluster[1].start();

    let peak_kib = || {
        let status = fs::read_to_string(format!("/proc/{}/status", cluster[0].pid())).ok()?;
        status.split_once("VmHWM:")?.1.split_whitespace().next()?.parse::<u64>().ok()
    };
    let before = peak_kib().unwrap();
    let mut peak = before;
    std::thread::scope(|scope| {
        let command = scope.spawn(|| recover_in_shell(&cluster[0], "ulimit -d 40000;", "").unwrap());
        wait_until("the recovery", || {
            peak = peak.max(peak_kib().unwrap_or(0));
            command.is_finished()
        });
    });

    println!("with {data_kib} KiB of data, the server grew from {before} to {peak} KiB");
    assert!(peak < before + data_kib * 3 / 2);

    // This is how a backup is restored in a pod.
    quorated(cluster[0].dir(), &format!("snapshot save backup --addr {}", cluster[0].http_addr())).unwrap();
    recover_in_shell(&cluster[0], "ulimit -d 40000; cat backup | TMPDIR=/nowhere", "--backup -").unwrap();
}
