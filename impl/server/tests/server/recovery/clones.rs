//! Copies of data directories that run beside their originals.

use crate::forgetting::{copy, rest, start};
use crate::members::wait_for_list;
use quorate_server_fixtures::cluster::{Server, wait_until};
use quorate_server_fixtures::operator::member;
use std::fs;
use std::time::Instant;

/// A server with the same file and a copy of the data, on other ports.
fn clone_of(original: &mut Server) -> Server {
    let mut clone = Server::new(original.id);
    for (path, bytes) in copy(original) {
        clone.write(path.strip_prefix(original.dir()).unwrap().to_str().unwrap(), bytes);
    }
    clone.write("quorated.toml", fs::read(original.dir().join("quorated.toml")).unwrap());
    clone.args = vec![
        "--config=quorated.toml".to_owned(),
        format!("--peer-addr={}", clone.peer_addr()),
        format!("--zk-addr={}", clone.zk_addr()),
        format!("--http-addr={}", clone.http_addr()),
    ];
    clone
}

#[test]
fn clones_are_told_why_they_are_refused_and_disturb_nobody() {
    let (mut cluster, _) = start("");
    let mut clones: Vec<Server> = cluster.servers.iter_mut().map(clone_of).collect();
    for server in &cluster.servers {
        wait_for_list(server, "3 of 3 voters vote");
    }

    let refusals = |clone: &Server| clone.get("/readyz").unwrap().1.matches("taken for a clone").count();
    for clone in &mut clones {
        // Its count of starts overtakes that of the original.
        for _ in 0..3 {
            clone.kill();
            clone.start();
            wait_until("both peers to refuse the clone", || {
                rest(&cluster[0]).put("kv/busy", "");
                refusals(clone) == 2
            });
        }
    }
    cluster[0].wait_for_log("it claims to be server 3, but another process has answered");

    // A known clone does not take the place of an original that is down. The lists take longer than its attempts to connect.
    cluster[2].stop();
    for _ in 0..3 {
        wait_for_list(&cluster[0], "2 of 3 voters vote");
        assert_eq!(refusals(&clones[2]), 2);
    }
    cluster.start_all();

    wait_for_list(&cluster[0], "configuration 0: 3 of 3 voters vote");
    assert!(cluster.servers.iter().all(|server| !server.log().contains("quarantined")));
}

#[test]
fn refused_clones_stay_out_while_the_originals_restart() {
    let (mut cluster, _) = start("");
    let mut clones: Vec<Server> = cluster.servers.iter_mut().map(clone_of).collect();
    for clone in &mut clones {
        clone.start();
        wait_until_refused(clone);
        clone.write("stderr", "");
    }

    for server in &mut cluster.servers {
        server.kill();
    }
    cluster[0].start();
    let started = Instant::now();
    wait_until("the longest backoff to pass", || {
        assert!(clones.iter().all(|clone| !clone.log().contains("connected to a peer")));
        started.elapsed().as_secs() >= 4
    });

    cluster.start_all();
    wait_for_list(&cluster[0], "configuration 0: 3 of 3 voters vote");
    assert!(cluster.servers.iter().all(|server| !server.log().contains("quarantined")));
}

#[test]
fn a_refused_successor_rejoins_once_the_member_has_moved_to_its_address() {
    let (mut cluster, _) = start("");
    let mut original = cluster.servers.remove(2);
    cluster.join(Server::new(3), "");
    wait_until_refused(&cluster[2]);

    original.stop();
    wait_for_list(&cluster[0], "2 of 3 voters vote");
    member(&cluster[0], &format!("replace 3 --peer-addr {}", cluster[2].peer_addr())).unwrap();
    wait_for_list(&cluster[2], "3 of 3 voters vote");
}

fn wait_until_refused(clone: &Server) {
    wait_until("both peers to refuse it", || {
        clone.get("/readyz").is_some_and(|(_, reason)| reason.matches("taken for a clone").count() == 2)
    });
}
