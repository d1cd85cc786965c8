//! `quorated lock`, with real servers and shell scripts.

use quorate_server_fixtures::client::{Client, children, delete};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, wait_for, wait_until};
use std::fs;

/// Runs until the file `stop` exists, beside a child that ignores SIGTERM. It records its token and that child.
const HOLD: &str = "(trap '' TERM; exec sleep 300) & echo $! > child; echo $QUORATE_FENCING_TOKEN > token
                    until [ -e stop ]; do sleep 0.05; done";

/// A timeout that no test outlasts, and a short wait for the child of [`HOLD`].
const PATIENT: &str = "--session-timeout-ms 300000 --grace-ms 100";

/// Starts `quorated lock` in a directory of its own.
fn start(arguments: &str, command: &[&str]) -> Server {
    let mut process = Server::new(0);
    process.args = format!("lock {arguments} --").split_whitespace().map(str::to_owned).collect();
    process.add_args(command);
    process.spawn();
    process
}

fn lock(servers: &[&Server], flags: &str, script: &str) -> Server {
    let servers: Vec<String> = servers.iter().map(|server| server.zk_addr().to_string()).collect();
    start(&format!("/locks/job --servers {} {flags}", servers.join(",")), &["sh", "-c", script])
}

/// Waits for the script to write a number to this file.
fn number(process: &Server, file: &str) -> u64 {
    wait_for(file, || fs::read_to_string(process.dir().join(file)).ok()?.strip_suffix('\n')?.parse().ok())
}

fn has_run(process: &Server) -> bool {
    process.dir().join("token").exists()
}

fn is_alive(pid: u64) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

fn queue(server: &Server) -> Vec<String> {
    let listing = Client::connect(server.zk_addr()).ok(children("/locks/job"));
    listing.names().into_iter().map(|name| format!("/locks/job/{name}")).collect()
}

#[track_caller]
fn assert_exit(process: &mut Server, code: i32, message: &str) {
    assert_eq!(process.wait_for_exit().code(), Some(code));
    assert!(process.log().contains(message), "expected {message:?}");
}

#[test]
fn holder_and_waiter_outlast_their_server_and_then_hand_over() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let servers = [0, 1, 2].map(|offset| &cluster[(leader + offset) % 3]);

    let mut holder = lock(&servers, PATIENT, &format!("{HOLD}; exit 7"));
    let first_token = number(&holder, "token");
    let mut waiter = lock(&servers, PATIENT, HOLD);
    wait_until("the waiter to queue", || queue(servers[0]).len() == 2);

    cluster[leader].kill();
    let successor = &cluster[cluster.leader()];
    assert_eq!(queue(successor).len(), 2);
    assert!(!has_run(&waiter));

    holder.write("stop", "");
    assert_exit(&mut holder, 7, "");
    assert!(first_token < number(&waiter, "token"));
    wait_until("the holder's child to end", || !is_alive(number(&holder, "child")));

    waiter.write("stop", "");
    assert_exit(&mut waiter, 0, "");
    assert!(queue(successor).is_empty());
}

#[test]
fn waiters_give_up_without_a_trace_and_signals_reach_the_command() {
    let cluster = Cluster::start(1);
    let servers = [&cluster[0]];
    let mut holder =
        lock(&servers, &format!("{PATIENT} --wait-ms 0"), &format!("trap 'exit 9' USR1; {HOLD}"));
    number(&holder, "token");

    for (limit, message) in [(0, "another client holds it"), (200, "timed out")] {
        let mut waiter = lock(&servers, &format!("{PATIENT} --wait-ms {limit}"), HOLD);
        assert_exit(&mut waiter, 124, message);
        assert!(!has_run(&waiter));
    }

    let mut waiter = lock(&servers, PATIENT, HOLD);
    wait_until("the waiter to queue", || queue(&cluster[0]).len() == 2);
    waiter.signal("TERM");
    assert_exit(&mut waiter, 143, "");
    assert_eq!(queue(&cluster[0]).len(), 1);

    holder.signal("USR1");
    assert_exit(&mut holder, 9, "");
    assert_exit(&mut lock(&servers, PATIENT, "kill -s KILL $$"), 137, "");
}

#[test]
fn a_holder_whose_server_hangs_is_killed_before_its_successor_runs() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader();
    let follower = &cluster[(leader + 1) % 3];

    let mut holder = lock(&[follower], "--session-timeout-ms 5000", &format!("trap '' TERM; {HOLD}"));
    let child = number(&holder, "child");
    let finds_it_dead = format!("! grep -qs ') [^Z] ' /proc/{child}/stat");
    let mut successor = lock(&[&cluster[leader]], PATIENT, &finds_it_dead);

    follower.signal("STOP");
    assert_exit(&mut successor, 0, "");
    assert_exit(&mut holder, 123, "no server with a quorum");
}

#[test]
fn deleting_the_holders_node_ends_the_command() {
    let cluster = Cluster::start(1);
    let mut holder = lock(&[&cluster[0]], "", HOLD);
    let child = number(&holder, "child");

    Client::connect(cluster[0].zk_addr()).ok(delete(&queue(&cluster[0])[0]));
    assert_exit(&mut holder, 123, "its node was deleted");
    wait_until("the child to end", || !is_alive(child));
}

#[test]
fn the_command_dies_with_a_killed_holder_even_in_a_group_of_its_own() {
    let cluster = Cluster::start(1);

    for wrapper in ["env", "setsid"] {
        let arguments = format!("/{wrapper} --servers {} {PATIENT}", cluster[0].zk_addr());
        let mut holder =
            start(&arguments, &[wrapper, "sh", "-c", &format!("trap 'echo 1 > heard' TERM; {HOLD}")]);
        let child = number(&holder, "child");
        wait_until("the child to ignore SIGTERM", || {
            fs::read_to_string(format!("/proc/{child}/comm")).unwrap() == "sleep\n"
        });

        holder.signal("TERM");
        number(&holder, "heard");
        assert!(is_alive(child));

        holder.kill();
        wait_until("the child to end", || !is_alive(child));
    }
}

#[test]
fn errors_name_their_cause() {
    let cluster = Cluster::start(1);
    let server = cluster[0].zk_addr();
    let closed = Port::reserve();

    let cases = [
        ("job", server, "true", 2, "expected an absolute path"),
        ("/job", closed.addr(), "true", 125, "Connection refused"),
        ("/job", cluster[0].http_addr(), "true", 125, "is that a ZooKeeper port"),
        ("/zookeeper/config/job", server, "true", 125, "permission"),
        ("/job", server, "./missing", 127, "cannot run ./missing"),
        ("/job", server, "/", 126, "cannot run /"),
    ];
    for (path, address, program, code, message) in cases {
        assert_exit(&mut start(&format!("{path} --servers {address} {PATIENT}"), &[program]), code, message);
    }
}

/// The allocator of `quorated` turns them off for its process.
#[cfg(target_os = "linux")]
#[test]
fn a_job_may_use_huge_pages_if_its_caller_may() {
    let cluster = Cluster::start(1);
    let holder = lock(&[&cluster[0]], PATIENT, "grep -c 'THP_enabled:.1' /proc/self/status > enabled");

    let is_enabled = fs::read_to_string("/proc/self/status").unwrap().contains("THP_enabled:\t1");
    assert_eq!(number(&holder, "enabled"), u64::from(is_enabled));
}
