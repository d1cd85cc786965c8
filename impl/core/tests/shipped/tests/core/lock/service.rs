//! Edge cases of the lock service's state machine.

use quorate_core::lock::{
    Caller, Chunk, Command, Create, Demand, Entry, Error, Grant, Lifetime, Limits, LockReply, LockRequest,
    Operation, Operations, Output, Service, ServiceOutput, SessionId, Tree, Zxid,
};
use quorate_machine::{NodeId, Replicated};

/// A service with two sessions, 1 and 2.
struct Log(Service, u64);

impl Log {
    fn new() -> Self {
        let mut log = Log(Service::default(), 0);
        let open = || Entry::Tree(Command::Open { timeout_ms: 1, password: [0; 16] });
        log.apply(open());
        log.apply(open());
        log
    }

    fn apply(&mut self, entry: Entry) -> ServiceOutput {
        self.1 += 1;
        let output = self.0.apply_noting(self.1 - 1, &entry, &mut Vec::new());
        self.0.tree.check_invariants();
        self.0.locks.check_invariants();
        output
    }

    fn ask(&mut self, session: u64, request: LockRequest) -> ServiceOutput {
        self.apply(Entry::Lock { caller: caller(session), name: "printer".to_owned(), request })
    }

    fn write(&mut self, operation: Operation) -> Output {
        let operations = Operations::One(operation);
        match self.apply(Entry::Tree(Command::Write { caller: caller(1), at_ms: 0, operations })) {
            ServiceOutput::Tree(output) => output,
            other => panic!("{other:?}"),
        }
    }
}

fn caller(session: u64) -> Caller {
    Caller { session: SessionId(session), connection: 0, identities: Vec::new() }
}

fn acquire(until_ms: Option<u64>) -> LockRequest {
    LockRequest::Acquire(Demand { share: 1, capacity: 1, until_ms, delay_ms: 0, asked_ms: 0 })
}

fn create(path: &str, lifetime: Lifetime) -> Operation {
    let (data, acl) = (Vec::new().into(), Grant::open());
    Operation::Create(Create { path: path.to_owned(), data, acl, lifetime, sequential: false })
}

#[test]
fn a_lock_can_be_released_although_its_name_exceeds_a_lowered_length_limit() {
    let mut log = Log::new();
    let ServiceOutput::Lock(LockReply::Holds(token)) = log.ask(1, acquire(None)) else {
        panic!("expected to get the free lock")
    };
    log.apply(Entry::Tree(Command::Limit(Limits { path_bytes: 3, ..Limits::default() })));
    assert_eq!(log.ask(1, LockRequest::Release(token)), ServiceOutput::Lock(LockReply::Free));
    assert_eq!(log.ask(1, acquire(None)), ServiceOutput::Lock(LockReply::Unfit));
}

#[test]
fn a_repeated_acquire_reports_the_sessions_status_despite_lowered_limits() {
    let mut log = Log::new();
    let held = log.ask(1, acquire(None));
    log.ask(2, acquire(None));
    log.apply(Entry::Tree(Command::Limit(Limits { path_bytes: 3, ..Limits::default() })));
    assert_eq!(log.ask(1, acquire(None)), held);
    assert_eq!(log.ask(2, acquire(None)), ServiceOutput::Lock(LockReply::Waits));
}

#[test]
fn waiters_that_time_out_together_all_leave_the_queue() {
    let mut log = Log::new();
    log.apply(Entry::Tree(Command::Open { timeout_ms: 1, password: [0; 16] }));
    log.ask(1, acquire(None));
    log.ask(3, acquire(Some(5)));
    log.ask(2, acquire(Some(5)));
    log.apply(Entry::Elapsed { name: "printer".to_owned(), at_ms: 5 });
    assert_eq!(log.0.locks.get("printer").map(|lock| lock.queue.len()), Some(0));
}

#[test]
fn a_lock_delay_lasts_its_full_time_and_survives_a_snapshot() {
    let mut log = Log::new();
    log.apply(Entry::Tree(Command::Lead { term: 1, leader: NodeId(0) }));
    log.ask(
        1,
        LockRequest::Acquire(Demand { share: 1, capacity: 1, until_ms: None, delay_ms: 10, asked_ms: 0 }),
    );
    log.apply(Entry::Tree(Command::Expire { session: SessionId(1), term: 1, touches: 1, at_ms: 5 }));
    assert_eq!(log.0.locks.due(14).count(), 0);

    let parts: Vec<_> = (0..Service::chunks(&log.0)).map(|at| Service::chunk(&log.0, at)).collect();
    log.0 =
        Service::restore(&parts).expect("a snapshot with an unheld lock under a lock-delay should be valid");
    assert_eq!(log.ask(2, acquire(None)), ServiceOutput::Lock(LockReply::Waits));
    assert_eq!(log.0.locks.due(15).collect::<Vec<_>>(), ["printer"]);
    log.apply(Entry::Elapsed { name: "printer".to_owned(), at_ms: 14 });
    assert_eq!(log.0.locks.holds(SessionId(2), "printer"), None);
    log.apply(Entry::Elapsed { name: "printer".to_owned(), at_ms: 15 });
    assert_eq!(log.0.locks.holds(SessionId(2), "printer"), Some(Zxid(log.1)));
}

#[test]
fn a_refused_guarded_write_counts_as_a_heartbeat() {
    let mut log = Log::new();
    log.apply(Entry::Tree(Command::Lead { term: 1, leader: NodeId(0) }));
    let operations = Operations::Many(Vec::new());
    let guarded = Entry::Guarded {
        caller: caller(1),
        name: "printer".to_owned(),
        token: Zxid(1),
        at_ms: 0,
        operations,
    };
    assert_eq!(log.apply(guarded), ServiceOutput::NotHeld);
    let expire = Command::Expire { session: SessionId(1), term: 1, touches: 0, at_ms: 0 };
    assert_eq!(log.apply(Entry::Tree(expire)), ServiceOutput::Tree(Output::Void));
}

#[test]
fn a_path_without_a_leading_slash_is_rejected() {
    let mut log = Log::new();
    log.write(create("/a", Lifetime::Persistent));
    let set = Operation::Set { path: "a".to_owned(), data: vec![1].into(), expected: None };
    assert_eq!(log.write(set), Output::Refused(Error::BadArguments));
}

#[test]
fn an_inconsistent_snapshot_is_refused() {
    let mut log = Log::new();
    log.write(create("/e", Lifetime::Ephemeral));
    let tree = &log.0.tree;
    let chunks: Vec<Chunk> = (0..Tree::chunks(tree)).map(|at| Tree::chunk(tree, at)).collect();
    assert_eq!(Tree::restore(&chunks).as_ref(), Some(tree));
    // Corrupt the snapshot, so that the ephemeral node is counted for a session that does not own it.
    let text = serde_json::to_string(&chunks).expect("expected the value to serialise");
    let counts = |count: u8| format!("\"ephemerals\":{count},");
    let text = text.replace(&counts(1), "#").replace(&counts(0), &counts(1)).replace("#", &counts(0));
    let wrong: Vec<Chunk> = serde_json::from_str(&text).expect("expected the edited chunks to parse");
    assert_ne!(wrong, chunks);
    assert_eq!(Tree::restore(&wrong), None);
    assert_eq!(Tree::restore(&chunks[1..]), None);
}

/// The lock-delay starts on one leader's clock, and is checked on another leader's clock that is two seconds behind.
#[test]
fn a_slightly_slow_clock_does_not_end_a_lock_delay() {
    let mut log = Log::new();
    let held =
        LockRequest::Acquire(Demand { share: 1, capacity: 1, until_ms: None, delay_ms: 60_000, asked_ms: 0 });
    assert!(matches!(log.ask(1, held), ServiceOutput::Lock(LockReply::Holds(_))));
    log.ask(2, acquire(None));
    log.apply(Entry::Tree(Command::Lead { term: 1, leader: NodeId(0) }));
    let touches = log.0.tree.session(SessionId(1)).expect("expected an open session").touches;
    let expire = Command::Expire { session: SessionId(1), term: 1, touches, at_ms: 100_000 };
    log.apply(Entry::Tree(expire));
    assert_eq!(log.0.locks.due(98_000).count(), 0);
    log.apply(Entry::Elapsed { name: "printer".to_owned(), at_ms: 98_000 });
    assert_eq!(log.0.locks.holds(SessionId(2), "printer"), None);
    log.apply(Entry::Elapsed { name: "printer".to_owned(), at_ms: 160_000 });
    assert!(log.0.locks.holds(SessionId(2), "printer").is_some());
}
