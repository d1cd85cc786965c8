//! Requests whose answers were recorded from ZooKeeper 3.8, and are easy to get wrong.

use quorate_server_fixtures::client::*;
use quorate_server_fixtures::cluster::{Cluster, wait_until};
use quorate_wire::zookeeper::{Connect, Handshake, Operation, Response, frame, opcode};
use std::io::Write;

/// One server, and a client of it.
pub(super) fn start(settings: &str) -> (Cluster, Client) {
    let cluster = Cluster::start_with(1, settings);
    let client = Client::connect(cluster[0].zk_addr());
    (cluster, client)
}

fn create_with<'a>(opcode: i32, path: &'a str, (scheme, id): (&str, &str), mode: i32) -> Operation<'a> {
    Operation::Create { opcode, path, data: None, acl: acl(31, scheme, id), mode, ttl_ms: 0 }
}

const ANYONE: (&str, &str) = ("world", "anyone");

#[test]
fn the_rare_opcodes_are_answered_and_keep_the_connection() {
    let (cluster, mut client) = start("");
    client.ok(create("/a", b"data", EPHEMERAL));
    assert_eq!(client.call(Operation::CheckWatches { path: "/a", kind: 3 }).error(), -121);
    assert_eq!(client.call(Operation::RemoveWatches { path: "/a", kind: 3 }).error(), -121);
    let reconfig = Operation::Reconfig { joining: "", leaving: "1", members: "", version: -1 };
    assert_eq!(client.call(reconfig).error(), -123);
    let sasl = client.call(Operation::Sasl(Some(b"")));
    assert_eq!((sasl.error(), &sasl.body[..]), (-115, &[0xff; 4][..]), "a refusal with a null token");
    cluster[0].wait_for_log("refused a SASL exchange");
    assert_eq!(client.ok(Operation::GetEphemerals("/")).names(), ["/a"]);
    assert_eq!(client.ok(Operation::GetAllChildrenNumber("/")).response(), Response::Number(4));
    assert_eq!(client.ok(Operation::WhoAmI).response(), Response::Identities(vec![("ip", "127.0.0.1")]));
    let stat = client.ok(exists("/a")).stat();
    let results = vec![Ok((opcode::GET_DATA, Response::Data(Some(b"data"), stat))), Err(-101)];
    assert_eq!(
        client.ok(Operation::MultiRead(vec![get("/a"), get("/b")])).response(),
        Response::Multi(results)
    );
    assert_eq!(client.ok(Operation::Check { path: "/a", version: 0 }).response(), Response::Empty);
}

#[test]
fn removing_data_watches_covers_two_kinds_and_any_covers_all() {
    let (_cluster, mut client) = start("");
    client.ok(create("/a", b"", PERSISTENT));
    client.ok(Operation::GetData { path: "/a", watch: true });
    client.call(Operation::Exists { path: "/absent", watch: true });
    client.ok(Operation::RemoveWatches { path: "/a", kind: 2 });
    client.ok(Operation::RemoveWatches { path: "/absent", kind: 2 });
    client.ok(set("/a", b"1"));
    client.ok(create("/absent", b"", PERSISTENT));

    client.ok(Operation::GetData { path: "/a", watch: true });
    client.ok(Operation::GetChildren { path: "/a", watch: true, with_stat: false });
    client.ok(Operation::AddWatch { path: "/a", mode: 0 });
    client.ok(Operation::AddWatch { path: "/a", mode: 1 });
    assert_eq!(client.ok(Operation::CheckWatches { path: "/a", kind: 5 }).response(), Response::Empty);
    client.ok(Operation::RemoveWatches { path: "/a", kind: 3 });
    client.ok(delete("/a"));
    assert_eq!(client.events, []);
}

#[test]
fn an_unknown_opcode_is_answered_in_its_turn_and_closes_the_connection() {
    let (cluster, mut client) = start("");
    [create("/before", b"", PERSISTENT), Operation::Unknown(77), create("/behind", b"", PERSISTENT)]
        .into_iter()
        .for_each(|operation| client.send(operation));
    assert_eq!([(); 2].map(|()| client.receive().unwrap().error()), [0, -6]);
    expect_end(&mut client.stream);
    assert_eq!(Client::connect(cluster[0].zk_addr()).call(exists("/behind")).error(), -101);
}

#[test]
fn five_thousand_reads_behind_a_write_are_all_answered() {
    let (_cluster, mut client) = start("");
    client.send(create("/a", b"new", PERSISTENT));
    (0..5000).for_each(|_| client.send(get("/a")));
    client.flush_in_background();
    assert_eq!(client.receive().unwrap().error(), 0);
    (0..5000).for_each(|_| assert_eq!(client.receive().unwrap().data(), Some(&b"new"[..])));
}

/// The session would last ten minutes. The second round has more requests than the server reads at once.
#[test]
fn a_close_before_a_hang_up_removes_ephemeral_nodes_at_once() {
    let (cluster, mut observer) = start("max_outstanding = 8");
    observer.ok(create("/count", b"", PERSISTENT));
    for (writes, total) in [(1, 1), (100, 101)] {
        let mut client = Client::connect(cluster[0].zk_addr());
        client.ok(create("/own", b"", EPHEMERAL));
        (0..writes).for_each(|_| client.send(set("/count", b"")));
        client.send(Operation::CloseSession);
        client.flush().unwrap();
        drop(client);
        wait_until("the node to be gone", || observer.call(exists("/own")).error() == -101);
        assert_eq!(observer.ok(exists("/count")).stat().version, total);
    }
}

#[test]
fn twenty_thousand_long_names_are_listed() {
    let (_cluster, mut client) = start("");
    client.ok(create("/a", b"", PERSISTENT));
    let paths: Vec<String> = (0..20_000).map(|number| format!("/a/{number:055}")).collect();
    for paths in paths.chunks(5000) {
        client.ok(Operation::Multi(paths.iter().map(|path| create(path, b"", PERSISTENT)).collect()));
    }
    assert!(client.ok(children("/a")).names().into_iter().eq(paths.iter().map(|path| &path[3..])));
}

#[test]
fn the_reply_to_a_handshake_has_the_read_only_flag_only_if_the_request_has() {
    let (cluster, _) = start("");
    for (has_flag, lengths) in [(false, (44, 36)), (true, (45, 37))] {
        let (mut stream, request) =
            (dial(cluster[0].zk_addr()).unwrap(), frame(&Handshake::new(new_session(), has_flag)));
        stream.write_all(&request).unwrap();
        assert_eq!((request.len() - 4, read_frame(&mut stream).unwrap().len()), lengths);
    }
}

#[test]
fn a_persistent_watch_on_an_absent_node_reports_nothing_after_a_reconnection() {
    let (cluster, mut client) = start("");
    client.ok(Operation::AddWatch { path: "/absent", mode: 0 });
    let resumption = client.resumption();
    drop(client);
    Client::connect(cluster[0].zk_addr()).ok(create("/sibling", b"", PERSISTENT));
    let mut client = Client::connect_with(cluster[0].zk_addr(), &resumption);
    let (seen, persistent) = (resumption.last_zxid, Some([vec!["/absent"], vec![]]));
    client.ok(Operation::SetWatches { seen, data: vec![], exist: vec![], children: vec![], persistent });
    assert_eq!(client.events, []);
    client.ok(create("/absent", b"", PERSISTENT));
    assert_eq!(client.events.len(), 1, "the watch is set");
}

#[test]
fn a_connection_has_120_000_watches() {
    let (cluster, mut client) = start("");
    let paths: Vec<String> = (0..120_000).map(|number| format!("/{number}")).collect();
    for paths in paths.chunks(40_000) {
        let exist = paths.iter().map(String::as_str).collect();
        client.ok(Operation::SetWatches { seen: 0, data: vec![], exist, children: vec![], persistent: None });
    }
    wait_until("the watches to be counted", || cluster[0].metric("quorate_watches") == Some(120_000));
}

#[test]
fn at_the_limit_on_watches_only_a_new_path_is_refused() {
    let (_cluster, mut client) = start("max_watches = 2");
    let errors =
        ["/a", "/b", "/a", "/c"].map(|path| client.call(Operation::Exists { path, watch: true }).error());
    assert_eq!(errors, [-101, -101, -101, -125]);
}

#[test]
fn null_data_stays_null_across_a_restart() {
    let (mut cluster, mut client) = start("");
    client.ok(create_with(opcode::CREATE, "/null", ANYONE, PERSISTENT));
    client.ok(create("/empty", b"", PERSISTENT));
    cluster[0].kill();
    cluster.start_all();
    let mut client = Client::connect(cluster[0].zk_addr());
    assert_eq!(client.ok(get("/null")).data(), None);
    assert_eq!(client.ok(get("/empty")).data(), Some(&b""[..]));
}

#[test]
fn exists_needs_the_right_to_read() {
    let (_cluster, mut client) = start("");
    client.ok(create_with(opcode::CREATE, "/secret", ("digest", "other:digest"), PERSISTENT));
    assert_eq!(client.call(exists("/secret")).error(), -102);
}

#[test]
fn the_zookeeper_nodes_exist_and_cannot_be_deleted() {
    let (_cluster, mut client) = start("");
    for path in ["/zookeeper", "/zookeeper/config", "/zookeeper/quota"] {
        assert_eq!(client.ok(get(path)).data(), Some(&b""[..]));
        assert_eq!(client.call(delete(path)).error(), -8);
    }
}

#[test]
fn a_reconnection_negotiates_the_timeout_again() {
    let (cluster, _) = start("");
    let first = Client::connect_with(cluster[0].zk_addr(), &Connect { timeout_ms: 50_000, ..new_session() });
    let second =
        Client::connect_with(cluster[0].zk_addr(), &Connect { timeout_ms: 200_000, ..first.resumption() });
    assert_eq!(second.session.session, first.session.session);
    assert_eq!((first.session.timeout_ms, second.session.timeout_ms), (50_000, 200_000));
}

#[test]
fn odd_arguments_get_zookeepers_answers() {
    let (_cluster, mut client) = start("");
    client.ok(create_with(opcode::CREATE, "/a", ANYONE, 4));
    assert_eq!(client.call(set("/a/", b"")).error(), -8);
    client.ok(create_with(opcode::CREATE, "/far", ("ip", "10.0.0.0/8"), PERSISTENT));
    client.ok(create_with(opcode::CREATE, "/near", ("ip", "127.0.0.0/8"), PERSISTENT));
    assert_eq!(["/far", "/near"].map(|path| client.call(get(path)).error()), [-102, 0]);
    assert_eq!(client.call(create_with(opcode::CREATE, "/b", ("world", "bob"), PERSISTENT)).error(), -114);
}

#[test]
fn a_request_above_the_frame_limit_closes_the_connection_and_changes_nothing() {
    let (cluster, mut observer) = start("");
    let megabyte = vec![0; 1 << 20];
    let part = create("/large-", &megabyte[..1_000_000], 2);
    for operation in [create("/large", &megabyte, PERSISTENT), Operation::Multi(vec![part.clone(); 100])] {
        let mut client = Client::connect(cluster[0].zk_addr());
        client.send(operation);
        client.flush_in_background();
        expect_end(&mut client.stream);
    }
    assert_eq!(observer.ok(children("/")).names(), ["zookeeper"]);
    observer.ok(part);
    cluster[0].wait_for_log("max_frame_bytes is 1048575");
}

#[test]
fn containers_and_ttl_nodes_are_removed() {
    let (_cluster, mut client) = start("container_ms = 1");
    client.ok(create_with(opcode::CREATE_CONTAINER, "/unused", ANYONE, 4));
    client.ok(create_with(opcode::CREATE_CONTAINER, "/used", ANYONE, 4));
    client.ok(create("/used/child", b"", PERSISTENT));
    client.ok(delete("/used/child"));
    for (path, ttl_ms) in [("/brief", 1), ("/lasting", 3_600_000)] {
        let acl = acl(31, "world", "anyone");
        client.ok(Operation::Create { opcode: opcode::CREATE_TTL, path, data: None, acl, mode: 5, ttl_ms });
    }
    wait_until("the removals", || client.ok(children("/")).names() == ["lasting", "unused", "zookeeper"]);
}
