//! `quorated lock`: its credentials, and its treatment of the command.

mod flock;
mod library;

use crate::environment::is_full_tier;
use crate::slow::on_slow_disks;
use quorate_server_fixtures::client::{Client, PERSISTENT, children, create, delete};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::network::{Cut, Network};
use quorate_server_fixtures::proxy::wait_past;
use quorate_server_fixtures::slow_disk::count_writes;
use std::time::Duration;

const EPHEMERAL_SEQUENTIAL: i32 = 3;

fn lock(server: &Server, flags: &str, script: &str) -> Server {
    let mut process = Server::new(0);
    let line = format!("lock /job --servers {} {flags} -- sh -c", server.zk_addr());
    process.args = line.split_whitespace().chain([script]).map(str::to_owned).collect();
    process.write("right", "pass word\n");
    process.write("wrong", "other\n");
    process.spawn();
    process
}

fn requiring(scheme: &str) -> Cluster {
    let mut cluster = Cluster::configure(1, 0, &format!("jaas_file = 'jaas'\nrequire_auth = ['{scheme}']"));
    cluster[0].write("jaas", "Server { Module required user_alice=\"pass word\"; };");
    cluster.start_all();
    cluster
}

#[test]
fn a_refused_client_exits_with_the_cause_after_one_attempt() {
    let cluster = requiring("sasl");
    for (flags, cause) in [
        ("", "requires authentication"),
        ("--user alice --password-file right --auth-scheme digest", "requires authentication"),
        ("--user alice --password-file wrong", "refuses the user"),
        ("--user alice --password-file missing", "cannot read missing"),
    ] {
        let mut process = lock(&cluster[0], flags, "true");
        assert_eq!(process.wait_for_exit().code(), Some(125));
        assert!(process.log().contains(cause), "{flags}");
    }

    // Three clients have connected. The log has at most one such line in a second, with the count so far.
    for line in cluster[0].log().lines().filter(|line| line.contains("has not authenticated")) {
        assert!(["count=1", "count=2", "count=3"].iter().any(|count| line.ends_with(count)), "{line}");
    }
}

#[test]
fn a_holder_authenticates_on_each_connection() {
    for scheme in ["sasl", "digest"] {
        let mut cluster = requiring(scheme);
        let flags =
            format!("--user alice --password-file right --auth-scheme {scheme} --session-timeout-ms 300000");
        let mut holder = lock(&cluster[0], &flags, "echo held >&2; until [ -e stop ]; do sleep 0.05; done");
        holder.wait_for_log("held");

        cluster[0].kill();
        cluster.start_all();
        holder.write("stop", "");
        assert!(holder.wait_for_exit().success());
        assert!(lock(&cluster[0], &format!("{flags} --wait-ms 0"), "true").wait_for_exit().success());
    }
}

#[test]
fn the_grace_keeps_the_lock_and_ends_with_it() {
    let cluster = Cluster::start(1);
    let child = "(while [ -e /proc/$$ ]; do sleep 0.05; done; echo alone >&2; exec sleep 900) & exit 7";
    let mut holder = lock(&cluster[0], "--grace-ms 900000", child);
    holder.wait_for_log("alone");

    let mut waiter = lock(&cluster[0], "--wait-ms 0 --quiet", "true");
    assert_eq!(waiter.wait_for_exit().code(), Some(124));
    assert_eq!(waiter.log(), "");

    let mut client = Client::connect(cluster[0].zk_addr());
    wait_until("the waiter to leave", || client.ok(children("/job")).names().len() == 1);
    let node = format!("/job/{}", client.ok(children("/job")).names()[0]);
    client.ok(delete(&node));
    assert_eq!(holder.wait_for_exit().code(), Some(7));

    // A command without children is not waited for.
    assert!(lock(&cluster[0], "--grace-ms 900000", "true").wait_for_exit().success());
}

#[test]
fn quiet_does_not_hide_a_silent_server() {
    let cluster = Cluster::start(1);
    cluster[0].signal("STOP");

    let mut waiter = lock(&cluster[0], "--wait-ms 100 --quiet --session-timeout-ms 3000", "true");
    assert_eq!(waiter.wait_for_exit().code(), Some(124));
    assert!(waiter.log().contains("no answer"));
}

#[test]
fn a_job_runs_on_when_its_follower_is_cut_off() {
    let mut cluster = Cluster::configure(3, 0, "cluster_id = 'cut'");
    let network = Network::interpose(&cluster);
    cluster.start_all();

    let leader = cluster.leader();
    let follower = (leader + 1) % 3;
    let fallback = format!("--servers {}", cluster[leader].zk_addr());
    let mut holder =
        lock(&cluster[follower], &fallback, "echo held >&2; until [ -e stop ]; do sleep 0.05; done");
    holder.wait_for_log("held");

    network.cut(Cut::BlackHole, |from, to| from == follower || to == follower);
    wait_past(10_000);
    holder.write("stop", "");
    assert!(holder.wait_for_exit().success());
}

#[test]
fn a_job_runs_on_when_the_disk_of_its_follower_slows_down_before_the_others() {
    let (cluster, disks, follower) = on_slow_disks();
    let mut holder = lock(&cluster[follower], "", "echo held >&2; until [ -e stop ]; do sleep 0.05; done");
    holder.wait_for_log("held");
    let mut writers = [Client::connect(cluster[cluster.leader()].zk_addr())];

    disks[follower].delay(Duration::from_secs(5));
    count_writes(&mut writers, Duration::from_secs(1));
    for (_, disk) in disks.iter().enumerate().filter(|(index, _)| *index != follower) {
        disk.delay(Duration::from_secs(2));
    }
    assert!(count_writes(&mut writers, Duration::from_secs(if is_full_tier() { 30 } else { 10 })) > 0);

    for disk in &disks {
        disk.delay(Duration::ZERO);
    }
    holder.write("stop", "");
    assert!(holder.wait_for_exit().success(), "{}", holder.log());
}

#[test]
fn the_folder_of_a_nested_lock_is_no_contender_but_an_unknown_ephemeral_node_is() {
    let cluster = Cluster::start(1);
    let mut client = Client::connect(cluster[0].zk_addr());
    client.ok(create("/job", b"", PERSISTENT));
    client.ok(create("/job/x-", b"", EPHEMERAL_SEQUENTIAL));
    for folder in ["/job/shard-0000000000", "/job/lock-0000000001"] {
        client.ok(create(folder, b"", PERSISTENT));
    }

    let attempt = || lock(&cluster[0], "--wait-ms 0", "true").wait_for_exit().code();
    assert_eq!(attempt(), Some(124));
    client.ok(delete("/job/x-0000000000"));
    assert_eq!(attempt(), Some(0));
}
