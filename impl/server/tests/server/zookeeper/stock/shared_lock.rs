//! Our lock client and a stock client exclude each other on one path, through leader kills.

use super::{Program, curator, hosts, kazoo};
use quorate_runtime::lock::{self, Error, LeaseState};
use quorate_server_fixtures::client::{Client, children};
use quorate_server_fixtures::cluster::{Cluster, DEADLINE, wait_until};
use std::process::Command;
use std::time::Duration;
use tokio::runtime::Runtime;

const PATH: &str = "/shared";

fn wait_for_waiter(cluster: &Cluster) {
    let mut observer = Client::connect(cluster[cluster.leader()].zk_addr());
    wait_until("a waiter", || observer.ok(children(PATH)).names().len() == 2);
}

/// Kills the leader, runs `meanwhile` during the election, and restarts the server.
fn replace_leader(cluster: &mut Cluster, meanwhile: impl FnOnce()) {
    let leader = cluster.leader();
    cluster[leader].kill();
    meanwhile();
    cluster.leader();
    cluster[leader].start();
    cluster[leader].wait_until_ready();
}

fn take_turns(mut command: Command) {
    let mut cluster = Cluster::start_with(3, "max_session_timeout_ms = 120000");
    let runtime = Runtime::new().unwrap();
    let ours = lock::Client::new(&hosts(&cluster)).unwrap().with_session_timeout(Duration::from_secs(120));
    let mut theirs = Program::start(command.args([&hosts(&cluster), "shared"]));

    let mut guard = runtime.block_on(ours.lock(PATH)).unwrap();
    let mut tokens = vec![guard.token()];
    for _ in 0..2 {
        theirs.say("try");
        theirs.expect("busy");
        theirs.say("acquire");
        wait_for_waiter(&cluster);
        replace_leader(&mut cluster, || {});
        assert_eq!(guard.lease(), LeaseState::Valid);
        assert_eq!(theirs.lines.try_recv().ok(), None, "both hold the lock");

        replace_leader(&mut cluster, || drop(guard));
        tokens.push(theirs.lines.recv_timeout(DEADLINE).unwrap().parse().unwrap());
        assert_eq!(runtime.block_on(ours.try_lock(PATH, Duration::ZERO)).unwrap_err(), Error::Busy);

        let ours = ours.clone();
        let waiter = runtime.spawn(async move { ours.try_lock(PATH, 3 * DEADLINE).await });
        wait_for_waiter(&cluster);
        replace_leader(&mut cluster, || {});
        assert!(!waiter.is_finished(), "both hold the lock");

        theirs.say("release");
        guard = runtime.block_on(waiter).unwrap().unwrap();
        tokens.push(guard.token());
    }
    assert!(tokens.is_sorted_by(|earlier, later| earlier < later), "{tokens:?}");
}

#[test]
fn our_client_and_curators_mutex_take_turns() {
    curator().into_iter().for_each(take_turns);
}

#[test]
fn our_client_and_kazoos_lock_take_turns() {
    kazoo().into_iter().for_each(take_turns);
}
