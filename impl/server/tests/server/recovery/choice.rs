//! `quorated recover` leaves the choice between histories to the operator.

use super::command::{aside, recover, recover_all, recover_in_shell};
use crate::forgetting::{rest, start, wait_for_metric};
use crate::members::{add, wait_for_list};
use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::client::{Client, EPHEMERAL, create, exists};
use quorate_server_fixtures::cluster::{Cluster, Server, program, wait_until};
use quorate_server_fixtures::network::{Cut, Network};
use quorate_server_fixtures::operator::{assert_fails, member, quorated, run, seed};
use std::fs::{self, File};
use std::io::Write;
use std::process::{Command, Stdio};

/// Leaves the file `backup`, in which the key `age` is still `old`.
fn back_up_and_write(server: &Server) {
    rest(server).put("kv/age", "old");
    quorated(server.dir(), &format!("snapshot save backup --addr {}", server.http_addr())).unwrap();
    rest(server).put("kv/age", "new");
}

fn restore_alone(server: &mut Server) {
    server.wipe();
    seed(std::slice::from_ref(server), "snapshot restore backup");
    server.start();
}

#[test]
fn a_restored_backup_does_not_outrank_a_survivor() {
    let (mut cluster, _) = start("");
    back_up_and_write(&cluster[2]);
    assert_eq!(rest(&cluster[0]).get("kv/age?raw&consistent"), "new");
    cluster[1].wipe();
    restore_alone(&mut cluster[2]);
    cluster[1].start();
    wait_for_metric(&cluster[0], "quorate_ready", 0);

    assert_fails(recover(&cluster[0], "--yes"), "different histories");
    recover_all(&mut cluster, "--from 1");
    assert_eq!(rest(&cluster[2]).get("kv/age?raw"), "new");
}

#[test]
fn a_partitioned_majority_keeps_its_data_and_takes_the_third_server_back() {
    let mut cluster = Cluster::configure(3, 0, "cluster_id = 'proxied'");
    let network = Network::interpose(&cluster);
    cluster.start_all();
    back_up_and_write(&cluster[2]);
    restore_alone(&mut cluster[2]);

    network.cut(Cut::Reset, |from, to| from + to == 1);
    for server in &cluster.servers[..2] {
        wait_for_metric(server, "quorate_ready", 0);
    }
    assert_fails(recover(&cluster[2], "--yes"), "different histories");

    network.heal();
    cluster[0].wait_until_ready();
    let mut client = Client::connect(cluster[0].zk_addr());
    client.ok(create("/lock", b"", EPHEMERAL));
    assert!(recover(&cluster[2], "--yes --from 1").unwrap().contains("Servers [3] have joined"));
    assert_eq!(rest(&cluster[2]).get("kv/age?raw"), "new");
    client.ok(exists("/lock"));
}

#[test]
fn removed_servers_found_no_second_cluster() {
    let (mut cluster, _) = start("");
    for id in 4..=6 {
        add(&mut cluster, id, "");
    }
    member(&cluster[3], "remove 1 2 3").unwrap();
    for server in &cluster.servers[..3] {
        server.wait_until_unready_with("removed");
    }
    assert_fails(recover(&cluster[0], "--yes"), "omits servers [4, 5, 6]");

    cluster.servers.truncate(3);
    assert!(recover_all(&mut cluster, "--from 1").contains("Not examined: server 4"));
}

#[test]
fn a_backup_founds_no_second_cluster_on_removed_servers() {
    let (mut cluster, _) = start("");
    back_up_and_write(&cluster[0]);
    for id in 4..=6 {
        add(&mut cluster, id, "");
    }
    member(&cluster[3], "remove 1 2 3").unwrap();
    for server in &cluster.servers[..3] {
        server.wait_until_unready_with("removed");
    }

    let refusal = recover(&cluster[0], "--yes --backup backup");
    assert_fails(refusal.clone(), "omits servers [4, 5, 6]");
    assert_fails(refusal, "pass --unlisted-are-stopped");
    assert!(cluster.servers.iter().all(|server| aside(server).is_none()));

    cluster.servers.truncate(3);
    recover_all(&mut cluster, "--backup backup --unlisted-are-stopped");
    assert_eq!(rest(&cluster[2]).get("kv/age?raw"), "old");
}

#[test]
fn a_backup_needs_no_flag_for_a_minority_that_is_not_listed_or_for_diverged_servers() {
    let (mut cluster, _) = start("");
    back_up_and_write(&cluster[0]);
    add(&mut cluster, 4, "");
    cluster.servers.truncate(3);
    assert!(recover_all(&mut cluster, "--backup backup").contains("Not examined: server 4"));

    restore_alone(&mut cluster[0]);
    assert!(recover_all(&mut cluster, "--backup backup").contains("its history differs"));
}

#[test]
fn a_backup_is_read_and_shown_before_the_question() {
    if !quorate_skip::require(succeeds("script", &["--version"]), "util-linux") {
        return;
    }
    let cluster = Cluster::start(2);
    back_up_and_write(&cluster[0]);
    let inspected = quorated(cluster[0].dir(), "snapshot inspect backup").unwrap();
    let date = inspected.lines().find_map(|line| line.strip_prefix("taken: ")).unwrap();

    let answer_yes = |file: &str| {
        let command = format!("'{}' recover --config quorated.toml --backup {file}", program());
        cluster[0].write("terminal.sh", format!("echo yes | script -qec \"{command}\" /dev/null; true"));
        run("sh", cluster[0].dir(), "terminal.sh").unwrap()
    };
    let screen = answer_yes("quorated.toml");
    assert!(screen.contains("is not a backup") && !screen.contains("Type yes"), "{screen}");

    let screen = answer_yes("backup");
    let (proposal, _) = screen.split_once("Type yes").unwrap();
    assert!(proposal.contains(date) && proposal.contains("znodes and 1 Consul keys"), "{screen}");
    assert_eq!(rest(&cluster[1]).get("kv/age?raw"), "old");
}

#[test]
fn servers_at_former_addresses_do_not_count_as_their_successors() {
    let (mut cluster, _) = start("");
    let mut former = Vec::new();
    for id in [2, 3] {
        wait_for_list(&cluster[0], "3 of 3");
        former.push_mut(cluster.servers.remove(1)).wipe();
        cluster.leader();
        cluster.join(Server::new(id), "");
        member(&cluster[0], &format!("replace {id} --peer-addr {}", cluster[2].peer_addr())).unwrap();
    }

    cluster.servers.truncate(1);
    wait_for_metric(&cluster[0], "quorate_ready", 0);
    for server in &mut former {
        server.start();
    }
    assert_fails(recover(&cluster[0], "--yes"), "most voters were not examined");
}

#[test]
fn a_server_whose_quorum_returns_during_the_prompt_refuses_by_itself() {
    if !quorate_skip::require(succeeds("script", &["--version"]), "util-linux") {
        return;
    }
    let mut cluster = Cluster::configure(2, 0, "cluster_id = 'proxied'");
    cluster[0].write("direct.toml", fs::read(cluster[0].dir().join("quorated.toml")).unwrap());
    let network = Network::interpose(&cluster);
    cluster.start_all();
    network.cut(Cut::Reset, |_, _| true);
    for server in &cluster.servers {
        wait_for_metric(server, "quorate_ready", 0);
    }

    let screen = cluster[0].dir().join("screen");
    let shows = |text| fs::read_to_string(&screen).unwrap().contains(text);
    let mut terminal = Command::new("script")
        .args(["-qec", &format!("'{}' recover --config direct.toml --from 1", program()), "/dev/null"])
        .current_dir(cluster[0].dir())
        .stdin(Stdio::piped())
        .stdout(File::create(&screen).unwrap())
        .spawn()
        .unwrap();
    wait_until("the prompt", || shows("Type yes"));

    network.heal();
    cluster.start_all();
    terminal.stdin.as_mut().unwrap().write_all(b"yes\n").unwrap();
    assert!(!terminal.wait().unwrap().success() && shows("refuses to be replaced"));
    wait_until("the staged files to go", || cluster.servers.iter().all(|server| aside(server).is_none()));
    rest(&cluster[0]).put("kv/later", "");
}

#[test]
fn a_named_backup_replaces_a_serving_cluster_unless_it_is_damaged() {
    let (mut cluster, _) = start("");
    back_up_and_write(&cluster[0]);

    assert_fails(recover(&cluster[0], "--backup backup"), "repeat the command with --yes");
    assert_fails(recover(&cluster[0], "--yes --backup missing"), "cannot read missing");
    assert_fails(recover_in_shell(&cluster[0], "head -c -1 backup |", "--backup -"), "truncated");
    assert_eq!(rest(&cluster[0]).get("kv/age?raw"), "new");

    let report = recover_in_shell(&cluster[0], "cat backup |", "--backup -").unwrap();
    assert!(report.contains("restored: the backup of 2") && !report.contains("warning"), "{report}");
    cluster.start_all();
    assert_eq!(rest(&cluster[2]).get("kv/age?raw"), "old");
}
