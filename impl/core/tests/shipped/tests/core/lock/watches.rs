//! Tests of which changes fire a watch, and of how missed changes are reconstructed.

use quorate_core::lock::{
    Caller, Change, Command, Create, Grant, Lifetime, Operation, Operations, SessionId, Tree, Zxid,
    watches::{Interest, Watches, missed},
};
use quorate_machine::{Connection, NodeId, Replicated};

const CLIENT: Connection = Connection { client: NodeId(7), number: 0 };
const OTHER: Connection = Connection { client: NodeId(8), number: 0 };

fn path(text: &str) -> String {
    text.to_owned()
}

#[test]
fn a_deletion_notifies_a_client_with_two_watches_once() {
    let mut watches = Watches::default();
    watches.arm(CLIENT, "/a", Interest::Data);
    watches.arm(CLIENT, "/a", Interest::Children);
    assert_eq!(watches.fire(&Change::Deleted(path("/a"))), [CLIENT]);
    assert!(watches.is_empty());
    watches.check_invariants();
}

#[test]
fn a_recursive_watch_fires_at_every_depth_and_persists() {
    let mut watches = Watches::default();
    watches.arm(CLIENT, "/", Interest::Below);
    watches.arm(OTHER, "/a", Interest::Below);
    for _ in 0..2 {
        assert_eq!(watches.fire(&Change::Created(path("/a/b/c"))), [CLIENT, OTHER]);
        assert_eq!(watches.fire(&Change::Data(path("/a"))), [CLIENT, OTHER]);
        assert_eq!(watches.fire(&Change::Data(path("/b"))), [CLIENT]);
        assert_eq!(watches.fire(&Change::Children(path("/a"))), []);
    }
    assert!(watches.disarm(OTHER, "/a", Interest::Below));
    assert!(!watches.disarm(OTHER, "/a", Interest::Below));
    watches.forget(CLIENT);
    assert_eq!((watches.len(), watches.fire(&Change::Data(path("/a")))), (0, Vec::new()));
}

/// A watched node is deleted and created again while the client is away. Restoring the watch (ZooKeeper's
/// `setWatches`) must report a change.
#[test]
fn a_restored_watch_fires_if_its_node_was_deleted_and_recreated() {
    let mut tree = Tree::default();
    let mut index = 0;
    let mut apply = |tree: &mut Tree, command: Command| {
        tree.apply(index, &command);
        index += 1;
    };
    apply(&mut tree, Command::Open { timeout_ms: 1, password: [0; 16] });
    let write = |operation| {
        let caller = Caller { session: SessionId(1), connection: 0, identities: Vec::new() };
        Command::Write { caller, at_ms: 0, operations: Operations::One(operation) }
    };
    let create = || {
        let (data, acl) = (Vec::new().into(), Grant::open());
        let lifetime = Lifetime::Persistent;
        write(Operation::Create(Create { path: path("/a"), data, acl, lifetime, sequential: false }))
    };
    apply(&mut tree, create());
    let seen = Zxid(2);
    let missing = |tree: &Tree, interest| missed(tree, "/a", interest, seen);
    assert_eq!(
        [Interest::Data, Interest::Children].map(|interest| missing(&tree, interest)),
        [Vec::new(), Vec::new()]
    );

    apply(&mut tree, write(Operation::Delete { path: path("/a"), expected: None }));
    assert_eq!(missing(&tree, Interest::Data), vec![Change::Deleted(path("/a"))]);
    assert_eq!(missing(&tree, Interest::Birth), Vec::new());

    apply(&mut tree, create());
    assert_eq!(missing(&tree, Interest::Data), vec![Change::Data(path("/a"))]);
    assert_eq!(missing(&tree, Interest::Birth), vec![Change::Created(path("/a"))]);
    assert_eq!(missing(&tree, Interest::Children), vec![Change::Children(path("/a"))]);
}

/// A watch is restored after a snapshot install or a move to another server. It must fire only once the node exists.
#[test]
fn a_persistent_watch_on_a_missing_node_fires_on_its_creation() {
    let mut tree = Tree::default();
    tree.apply(0, &Command::Open { timeout_ms: 1, password: [0; 16] });
    let create = |path: &str| {
        let (data, acl, path) = (Vec::new().into(), Grant::open(), path.to_owned());
        let create = Create { path, data, acl, lifetime: Lifetime::Persistent, sequential: false };
        let caller = Caller { session: SessionId(1), connection: 0, identities: Vec::new() };
        Command::Write { caller, at_ms: 0, operations: Operations::One(Operation::Create(create)) }
    };
    assert_eq!(missed(&tree, "/leader", Interest::Lasting, Zxid(1)), []);
    tree.apply(1, &create("/leader"));
    assert_eq!(missed(&tree, "/leader", Interest::Lasting, Zxid(1)), [Change::Created(path("/leader"))]);
    assert_eq!(missed(&tree, "/leader", Interest::Lasting, Zxid(2)), []);
    // The root's children changed after zxid 1, so `/other` may have been created and deleted since then.
    assert_eq!(missed(&tree, "/other", Interest::Lasting, Zxid(1)), [Change::Deleted(path("/other"))]);
}
