//! ZooKeeper's promises, sentence by sentence, on the production tree. The sentences are those of Hunt et al., *ZooKeeper:
//! Wait-free coordination for Internet-scale systems* (ATC'10), and of ZooKeeper's programmer's guide, as far as they concern
//! nodes, sessions and access lists.
//!
//! # Statements without a test here
//!
//! * ATC'10 2.1: Watches are one-time triggers.
//!   Watches belong to the servers, and not to the tree.
//! * ATC'10 2.3: All requests of a client are executed in the order in which they were sent.
//!   The order of a client's requests is kept by its server.
//! * ATC'10 2.3: All writes are linearizable.
//!   The log provides this: see the checks of Paxos.
//! * Guide, data model: The token zookeeper is reserved.
//!   A server creates these nodes; the tree treats them like all others.

use quorate_core::lock::{
    Acl, Answer, Caller, Change, Command, Create, Error, Grant, Holder, Lifetime, Operation, Operations,
    Outcome, Output, Permissions, Query, ReadRequest, SessionId, Tree,
};
use quorate_machine::{NodeId, Replicated};

/// A tree with one session.
struct Log {
    tree: Tree,
    index: u64,
    changes: Vec<Change>,
}

impl Log {
    fn new() -> Self {
        let mut log = Log { tree: Tree::default(), index: 0, changes: Vec::new() };
        log.open();
        log
    }

    fn apply(&mut self, command: Command) -> Output {
        self.index += 1;
        self.changes.clear();
        let output = self.tree.apply_noting(self.index - 1, &command, &mut self.changes);
        self.tree.check_invariants();
        output
    }

    fn open(&mut self) -> SessionId {
        match self.apply(Command::Open { timeout_ms: 1, password: [7; 16] }) {
            Output::Opened(session) => session,
            other => panic!("{other:?}"),
        }
    }

    fn write_as(&mut self, identities: &[&str], operation: Operation) -> Output {
        let identities = identities.iter().map(|id| (*id).to_owned()).collect();
        let caller = Caller { session: SessionId(1), connection: 0, identities };
        self.apply(Command::Write { caller, at_ms: 0, operations: Operations::One(operation) })
    }

    fn write(&mut self, operation: Operation) -> Output {
        self.write_as(&[], operation)
    }

    fn create(&mut self, path: &str, lifetime: Lifetime) -> Output {
        self.write(create(path, lifetime, false, Grant::open()))
    }

    fn ask(&self, query: Query) -> Answer {
        self.tree.query(&ReadRequest { query, identities: Vec::new() })
    }
}

fn create(path: &str, lifetime: Lifetime, sequential: bool, acl: Acl) -> Operation {
    Operation::Create(Create { path: path.to_owned(), data: vec![1, 2].into(), acl, lifetime, sequential })
}

fn delete(path: &str, expected: Option<i32>) -> Operation {
    Operation::Delete { path: path.to_owned(), expected }
}

fn set(path: &str, expected: Option<i32>) -> Operation {
    Operation::Set { path: path.to_owned(), data: vec![3].into(), expected }
}

fn refused(error: Error) -> Output {
    Output::Refused(error)
}

/// ATC'10 2.1: Clients manipulate regular znodes by creating and deleting them explicitly.
#[test]
fn a_node_stays_until_it_is_deleted() {
    let mut log = Log::new();
    log.create("/a", Lifetime::Persistent);
    log.apply(Command::Close { session: SessionId(1) });
    assert!(log.tree.node("/a").is_some());
    log.open();
    let caller = Caller { session: SessionId(4), connection: 0, identities: Vec::new() };
    let operations = Operations::One(delete("/a", None));
    assert_eq!(log.apply(Command::Write { caller, at_ms: 0, operations }), Output::One(Outcome::Deleted));
    assert!(log.tree.node("/a").is_none());
}

/// ATC'10 2.1: Clients create ephemeral znodes, and they either delete them explicitly, or let the system
/// remove them when the session that creates them terminates.
#[test]
fn an_ephemeral_node_is_deleted_explicitly_or_with_its_session() {
    let mut log = Log::new();
    log.create("/a", Lifetime::Ephemeral);
    log.create("/b", Lifetime::Ephemeral);
    assert_eq!(log.write(delete("/a", None)), Output::One(Outcome::Deleted));
    assert_eq!(log.apply(Command::Close { session: SessionId(1) }), Output::Done);
    assert!(log.tree.node("/b").is_none());
    assert_eq!(log.changes, [Change::Deleted("/b".to_owned()), Change::Children("/".to_owned())]);
}

/// ATC'10 2.1: The sequence value of a new znode is never smaller than that of any other sequential znode
/// ever created under the same parent.
#[test]
fn a_sequence_number_is_never_reused() {
    let mut log = Log::new();
    let mut next = || match log.write(create("/n-", Lifetime::Ephemeral, true, Grant::open())) {
        Output::One(Outcome::Created { path, .. }) => {
            log.write(delete(&path, None));
            path
        }
        other => panic!("{other:?}"),
    };
    assert_eq!([next(), next()], ["/n-0000000000", "/n-0000000001"]);
}

/// ATC'10 2.1: All znodes, except for ephemeral znodes, can have children.
#[test]
fn an_ephemeral_node_has_no_children() {
    let mut log = Log::new();
    log.create("/a", Lifetime::Ephemeral);
    assert_eq!(log.create("/a/b", Lifetime::Persistent), refused(Error::NoChildrenForEphemerals));
}

/// ATC'10 2.1: Sessions enable a client to move transparently from one server to another.
#[test]
fn a_session_moves_to_a_connection_that_has_its_password() {
    let mut log = Log::new();
    let attach = |password| Command::Attach { session: SessionId(1), password };
    assert_eq!(log.apply(attach([8; 16])), refused(Error::AuthFailed));
    assert_eq!(log.apply(attach([7; 16])), Output::Attached { connection: 1, timeout_ms: 1 });
    // The previous connection can no longer write.
    assert_eq!(log.create("/a", Lifetime::Persistent), refused(Error::SessionMoved));
}

/// ATC'10 2.2: create stores the data and returns the name of the new znode.
#[test]
fn create_returns_the_name_and_stores_the_data() {
    let mut log = Log::new();
    let Output::One(Outcome::Created { path, stat }) = log.create("/a", Lifetime::Persistent) else {
        panic!("expected the node to be created")
    };
    assert_eq!(path, "/a");
    assert_eq!(log.ask(Query::Data("/a".to_owned())), Answer::Data(vec![1, 2].into(), stat));
}

/// ATC'10 2.2: delete deletes the znode if it is at the expected version.
#[test]
fn an_update_needs_the_expected_version() {
    let mut log = Log::new();
    log.create("/a", Lifetime::Persistent);
    assert_eq!(log.write(set("/a", Some(1))), refused(Error::BadVersion));
    assert!(matches!(log.write(set("/a", Some(0))), Output::One(Outcome::Set(stat)) if stat.version == 1));
    assert_eq!(log.write(delete("/a", Some(0))), refused(Error::BadVersion));
    assert_eq!(log.write(delete("/a", None)), Output::One(Outcome::Deleted));
}

/// ATC'10 2.2: getChildren returns the set of names of the children.
#[test]
fn children_are_listed_by_name() {
    let mut log = Log::new();
    for path in ["/a", "/a/c", "/a/b", "/a/b/x", "/ab"] {
        log.create(path, Lifetime::Persistent);
    }
    let Answer::Children(names, stat) = log.ask(Query::Children("/a".to_owned())) else {
        panic!("expected a list of children")
    };
    assert_eq!((names, stat.children), (vec!["b".to_owned(), "c".to_owned()], 2));
}

/// Guide, data model: Paths are absolute; names hold no control characters and are neither . nor ..
#[test]
fn a_path_that_is_not_valid_is_refused() {
    let mut log = Log::new();
    for path in
        ["", "a", "/a//b", "/.", "/..", "/a\0", "/\u{1f}", "/\u{7f}", "/\u{f8ff}", "/\u{1f600}", "/b/"]
    {
        let output = log.create(path, Lifetime::Persistent);
        assert!(
            matches!(output, Output::Refused(Error::BadArguments | Error::NoNode)),
            "{path:?}: {output:?}"
        );
    }
    assert!(matches!(log.create("/a.b", Lifetime::Persistent), Output::One(_)));
}

/// Guide, containers: When the last child of a container is deleted, the container becomes a candidate to be
/// deleted by the server.
#[test]
fn a_container_is_reaped_after_its_last_child_is_deleted() {
    let mut log = Log::new();
    let reap = || Command::Reap { path: "/c".to_owned(), at_ms: 0 };
    log.create("/c", Lifetime::Container);
    assert_eq!(log.apply(reap()), Output::Void, "a container that never had a child must stay");
    log.create("/c/x", Lifetime::Persistent);
    assert_eq!(log.apply(reap()), Output::Void);
    log.write(delete("/c/x", None));
    assert_eq!(log.tree.due(0).map(|path| path.as_str()).collect::<Vec<_>>(), ["/c"]);
    assert_eq!(log.apply(reap()), Output::Done);
}

/// Guide, TTL nodes: If the znode is not modified within the TTL and has no children it becomes a candidate
/// to be deleted.
#[test]
fn a_ttl_node_is_reaped_when_its_ttl_has_passed() {
    let mut log = Log::new();
    log.create("/t", Lifetime::Ttl(10));
    assert_eq!(log.tree.due(9).count(), 0);
    assert_eq!(log.apply(Command::Reap { path: "/t".to_owned(), at_ms: 9 }), Output::Void);
    assert_eq!(log.apply(Command::Reap { path: "/t".to_owned(), at_ms: 10 }), Output::Done);
}

/// Guide, sessions: When a session expires the cluster deletes all ephemeral nodes owned by that session.
#[test]
fn expiry_deletes_the_sessions_ephemeral_nodes() {
    let mut log = Log::new();
    log.create("/a", Lifetime::Ephemeral);
    log.apply(Command::Lead { term: 1, leader: NodeId(0) });
    assert_eq!(
        log.apply(Command::Expire { session: SessionId(1), term: 1, touches: 1, at_ms: 0 }),
        Output::Done
    );
    assert!(log.tree.node("/a").is_none());
    assert_eq!(log.create("/a", Lifetime::Persistent), refused(Error::SessionExpired));
}

/// Guide, sessions: Expiry is managed by the cluster: a session that the cluster still hears from does not
/// expire.
#[test]
fn an_outdated_session_expiry_command_has_no_effect() {
    let mut log = Log::new();
    log.apply(Command::Lead { term: 1, leader: NodeId(0) });
    log.create("/a", Lifetime::Ephemeral);
    assert_eq!(
        log.apply(Command::Expire { session: SessionId(1), term: 1, touches: 0, at_ms: 0 }),
        Output::Void
    );
    log.apply(Command::Lead { term: 2, leader: NodeId(0) });
    assert_eq!(
        log.apply(Command::Expire { session: SessionId(1), term: 1, touches: 1, at_ms: 0 }),
        Output::Void
    );
    assert!(log.tree.node("/a").is_some());
}

/// Guide, access control: An ACL pertains only to a specific znode. It does not apply to children.
#[test]
fn access_lists_are_not_inherited() {
    let mut log = Log::new();
    let read = vec![Grant { to: Holder::Anyone, permissions: Permissions::READ | Permissions::CREATE }];
    log.write(create("/a", Lifetime::Persistent, false, read.into()));
    log.create("/a/b", Lifetime::Persistent);
    assert_eq!(log.write(set("/a", None)), refused(Error::NoAuth));
    assert!(matches!(log.write(set("/a/b", None)), Output::One(_)));
    assert_eq!(
        log.write(delete("/a/b", None)),
        refused(Error::NoAuth),
        "a delete needs permission on the parent"
    );
}

/// Guide, access control: The auth scheme represents any authenticated user.
#[test]
fn the_auth_scheme_grants_access_to_the_callers_identities() {
    let mut log = Log::new();
    let own = || Acl::from(vec![Grant { to: Holder::Caller, permissions: Permissions::ALL }]);
    assert_eq!(log.write(create("/a", Lifetime::Persistent, false, own())), refused(Error::InvalidAcl));
    log.write_as(&["me:digest"], create("/a", Lifetime::Persistent, false, own()));
    assert_eq!(log.write(set("/a", None)), refused(Error::NoAuth));
    assert!(matches!(log.write_as(&["me:digest"], set("/a", None)), Output::One(_)));
}

/// Guide, multi: Either all of the operations succeed or none of them.
#[test]
fn a_multi_is_atomic() {
    let mut log = Log::new();
    let caller = Caller { session: SessionId(1), connection: 0, identities: Vec::new() };
    let open = |path: &str| create(path, Lifetime::Persistent, false, Grant::open());
    let mut both = |second| {
        let operations = Operations::Many(vec![open("/a"), second]);
        log.apply(Command::Write { caller: caller.clone(), at_ms: 0, operations })
    };
    assert_eq!(both(delete("/b", None)), Output::RefusedAt { at: 1, error: Error::NoNode });
    assert!(matches!(both(open("/a/b")), Output::Many(outcomes) if outcomes.len() == 2));
}
