//! `quorated member`, as the manual describes it. `chaos/members.rs` adds load and crashes.

use quorate_server_fixtures::client::{Client, EPHEMERAL, PERSISTENT, create, get, set};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, wait_until};
use quorate_server_fixtures::operator::{assert_fails, member, quorated};
use quorate_server_fixtures::rest::Rest;
use quorate_wire::zookeeper::Operation;
use serde_json::json;

const SNAPSHOTS: &str = "snapshot_bytes = 1024\nretained_entries = 2";

#[track_caller]
pub(crate) fn wait_for_list(at: &Server, text: &str) {
    wait_until(text, || member(at, "list").is_ok_and(|list| list.contains(text)));
}

#[track_caller]
pub(crate) fn add(cluster: &mut Cluster, id: u64, settings: &str) -> String {
    let server = Server::new(id);
    let command = format!("add {id} --peer-addr {}", server.peer_addr());
    cluster.join(server, settings);
    member(&cluster[0], &command).unwrap()
}

#[test]
fn a_wiped_server_votes_again_and_no_client_is_disconnected() {
    let mut cluster = Cluster::start_with(3, "no_auto_replace = true");
    let mut client = Client::connect(cluster[0].zk_addr());
    client.ok(create("/lock", b"", EPHEMERAL));
    assert_fails(member(&cluster[0], "replace 3"), "nothing to replace");
    // With the file of the first start, a server also finds its cluster without the flag.
    for flags in [&[][..], &[], &["--join"]] {
        cluster[2].wipe();
        wait_for_list(&cluster[0], "unreachable");
        cluster[2].add_args(flags);
        cluster[2].start();
        wait_until("server 3 to catch up", || cluster[2].metric("quorate_ready") == Some(1));
        wait_for_list(&cluster[0], "run `quorated member replace 3`");
        wait_for_list(&cluster[0], "2 of 3 voters vote, so none may fail");
        let status = quorated(cluster[2].dir(), &format!("status --addr {}", cluster[2].http_addr()));
        assert_fails(status, "it does not vote");
        member(&cluster[2], "replace 3").unwrap();
        wait_for_list(&cluster[0], "3 of 3 voters vote, so 1 may fail");
        client.ok(set("/lock", b""));
    }
    cluster[1].kill();
    assert_eq!(client.ok(set("/lock", b"")).stat().version, 4);
}

#[test]
fn a_dead_server_is_replaced_at_another_address_and_its_old_directory_is_refused() {
    let mut cluster = Cluster::start(3);
    wait_for_list(&cluster[0], "3 of 3");
    let (mut old, new) = (cluster.servers.remove(2), Server::new(3));
    old.kill();
    cluster.leader();
    let command = format!("replace 3 --peer-addr {}", new.peer_addr());
    cluster.join(new, "");
    cluster[2].wait_for_log(&command);
    member(&cluster[0], &command).unwrap();
    cluster.servers.iter_mut().for_each(Server::kill);
    [0, 2].into_iter().for_each(|at| _ = cluster[at].start());
    Client::connect(cluster[2].zk_addr()).ok(create("/a", b"", PERSISTENT));

    old.spawn();
    assert_eq!(old.wait_for_exit().code(), Some(1));
    old.wait_for_log("the cluster knows this server by another data directory");
}

#[test]
fn a_server_moves_with_its_data() {
    let (mut cluster, port) = (Cluster::start(3), Port::reserve());
    wait_for_list(&cluster[0], "3 of 3");
    let command = format!("replace 3 --peer-addr {}", port.addr());
    cluster[2].stop();
    cluster[2].add_args(&["--peer-addr", &port.addr().to_string()]);
    cluster[2].start();
    assert_eq!(member(&cluster[0], &command).unwrap(), "configuration 1: voters [1, 2, 3], observers []\n");
    wait_for_list(&cluster[0], "3 of 3");
}

#[test]
fn a_change_that_is_unsafe_or_invalid_is_refused_with_its_reason() {
    let mut cluster = Cluster::start(3);
    wait_for_list(&cluster[0], "3 of 3");
    cluster[2].kill();
    cluster.leader();
    let (taken, absent) = (cluster[1].peer_addr(), Server::new(4));
    let cases = [
        (
            "remove 2".to_owned(),
            "would lose the quorum: a majority of the voters [1, 3] is needed, but [3] cannot vote now",
        ),
        ("remove 1 2 3".to_owned(), "would have no voter"),
        ("promote 9".to_owned(), "server 9 is not a member"),
        (format!("add 4 --peer-addr {taken}"), "servers 2 and 4 would have the same peer address"),
        (format!("add 2 --peer-addr {}", absent.peer_addr()), "server 2 is already a member"),
        ("add 4 --peer-addr nowhere".to_owned(), "expected HOST:PORT"),
        ("add 4 --observer --peer-addr 127.0.0.1:0".to_owned(), "give its real host and port"),
        ("add 4 --observer --peer-addr d.invalid:2888".to_owned(), "must prove a shared secret"),
    ];
    cases.iter().for_each(|(command, reason)| assert_fails(member(&cluster[0], command), reason));
    wait_for_list(&cluster[0], "configuration 0:");

    let command = format!("add 4 --peer-addr {} --wait-ms 0", absent.peer_addr());
    assert_fails(
        member(&cluster[0], &command),
        "server 4 does not answer, and must catch up before it votes",
    );
    wait_for_list(&cluster[0], "configuration 1: 2 of 3 voters vote");
    cluster.join(absent, "");
    assert!(member(&cluster[0], "promote 4").unwrap().contains("voters [1, 2, 3, 4], observers []"));
    cluster[1].kill();
    assert_fails(member(&cluster[0], "remove 2 3"), "not in contact with a quorum");
}

#[test]
fn a_server_that_was_down_finds_members_that_it_has_never_known() {
    let mut cluster = Cluster::start_with(3, SNAPSHOTS);
    wait_for_list(&cluster[0], "3 of 3");
    cluster[2].kill();
    cluster.leader();
    (4..=5).for_each(|id| _ = add(&mut cluster, id, SNAPSHOTS));
    member(&cluster[3], "remove 1 2").unwrap();
    cluster[0].wait_for_log("this server was removed from the cluster, and may be stopped");
    cluster.servers.drain(..2);
    let mut client = Client::connect(cluster[1].zk_addr());
    (0..50).for_each(|at| _ = client.ok(create(&format!("/{at}"), &[at; 100], PERSISTENT)));
    cluster[2].kill();
    cluster[0].start();
    assert_eq!(Client::connect(cluster[0].zk_addr()).ok(get("/49")).data(), Some(&[49; 100][..]));
    cluster[0].wait_for_log("installed a snapshot");
}

#[test]
fn a_single_server_grows_and_leaves_and_consuls_clients_see_that() {
    let mut cluster = Cluster::start(1);
    Rest::new(cluster[0].http_addr()).put("kv/a", "kept");
    let own = cluster[0].peer_addr().to_string();
    assert_fails(member(&cluster[0], &format!("add 2 --peer-addr {own}")), "restart it with --peer-addr");
    cluster[0].stop();
    cluster[0].add_args(&["--peer-addr", &own]);
    cluster.start_all();
    assert_eq!(add(&mut cluster, 2, ""), "configuration 2: voters [1, 2], observers []\n");
    let mut consul = Rest::new(cluster[1].http_addr());
    assert_eq!(consul.get("catalog/nodes").as_array().unwrap().len(), 2);

    member(&cluster[0], "remove 1").unwrap();
    assert_eq!(cluster[0].get("/readyz").unwrap().0, 503);
    cluster[0].stop();
    let nodes = consul.get("catalog/nodes");
    assert_eq!([&nodes[0]["Node"], &nodes[1]], [&json!("server-2"), &json!(null)]);
    assert_eq!(consul.get("status/peers"), json!([cluster[1].peer_addr().to_string()]));
    assert_eq!(consul.get("kv/a")[0]["Value"], "a2VwdA==");
    cluster[1].stop();
    cluster[1].args.retain(|arg| arg != "--join");
    cluster[1].start();
    Client::connect(cluster[1].zk_addr()).ok(Operation::Sync("/"));
}

#[test]
fn without_credentials_nobody_joins_or_changes_the_membership() {
    let settings = "peer_secret_file = 'secret'\nadmin_token_file = 'secret'";
    let mut cluster = Cluster::configure(2, 0, settings);
    cluster.servers.iter().for_each(|server| server.write("secret", "the-secret-of-the-cluster"));
    cluster.start_all();
    let stranger = Server::new(3);
    stranger.write("secret", "the-secret-of-another-one");
    let command = format!("add 3 --observer --peer-addr {}", stranger.peer_addr());
    assert_fails(member(&cluster[0], &command), "token");
    assert_eq!(cluster[0].metric("quorate_configuration"), Some(0));
    member(&cluster[0], &format!("{command} --token-file secret")).unwrap();
    cluster.join(stranger, settings);
    cluster[2].wait_for_log("the peer secrets differ");
    assert!(!cluster[2].data_dir().exists());
}
