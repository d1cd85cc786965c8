//! The changes of ZooKeeper 3.9 to the client protocol.

use super::cases::start;
use quorate_server_fixtures::client::*;
use quorate_wire::zookeeper::{Operation, Response, opcode};

#[test]
fn create2_within_a_multi_is_answered_with_a_stat() {
    let (_cluster, mut client) = start("");

    let answer = client.ok(Operation::Multi(vec![create("/a", b"data", PERSISTENT)]));

    let created = Response::Created("/a", client.ok(exists("/a")).stat());
    assert_eq!(answer.response(), Response::Multi(vec![Ok((opcode::CREATE2, created))]));
}

#[test]
fn an_event_has_the_zxid_of_its_write_unless_it_was_missed() {
    let (cluster, mut writer) = start("");
    let mut watcher = Client::connect(cluster[0].zk_addr());
    watcher.ok(Operation::AddWatch { path: "/", mode: 1 });

    // Pipelined writes execute in one step of the node.
    writer.send(create("/a", b"", PERSISTENT));
    writer.send(set("/a", b"new"));
    writer.send(delete("/a"));
    for _ in 0..3 {
        let write = writer.receive().unwrap();
        let event = watcher.receive_any().unwrap();
        assert_eq!((event.header.xid, event.header.zxid), (EVENT_XID, write.header.zxid));
    }

    watcher.send(Operation::SetWatches {
        seen: 0,
        data: vec!["/a"],
        exist: vec![],
        children: vec![],
        persistent: None,
    });
    let missed = watcher.receive_any().unwrap();
    assert_eq!((missed.header.xid, missed.header.zxid), (EVENT_XID, -1));
}
