//! A paused lock holder writes late, and its write is refused.
//!
//! Two clients share a lock that guards a database row. The first is paused for longer than its session
//! timeout, so the second gets the lock. No lock service can stop the first from believing that it still
//! holds the lock. But the database can reject its write, by remembering the highest fencing token that it
//! has seen.
//!
//! `cargo run -p quorate-core --example fencing`

use quorate_core::lock::{
    Caller, Command, Create, Grant, Lifetime, Operation, Operations, Outcome, Output, SessionId, Tree, Zxid,
};
use quorate_machine::{NodeId, Replicated};

/// A database row. It rejects a write whose fencing token is below the highest token that it has seen.
#[derive(Default)]
struct Row {
    value: &'static str,
    token: Option<Zxid>,
}

impl Row {
    /// Stores `value`, unless a write with a higher token came first.
    fn write(&mut self, token: Zxid, value: &'static str) -> Result<(), String> {
        if self.token.is_some_and(|greatest| token < greatest) {
            return Err(format!(
                "{value:?} has token {}, but the row has already seen {:?}",
                token.0, self.token
            ));
        }

        self.token = Some(token);
        self.value = value;
        Ok(())
    }
}

/// A local stand-in for the replicated log of a real cluster.
#[derive(Default)]
struct Log {
    tree: Tree,
    length: u64,
}

impl Log {
    fn append(&mut self, command: Command) -> Output {
        let index = self.length;
        self.length += 1;
        self.tree.apply(index, &command)
    }

    fn open(&mut self) -> SessionId {
        match self.append(Command::Open { timeout_ms: 10_000, password: [0; 16] }) {
            Output::Opened(session) => session,
            other => panic!("{other:?}"),
        }
    }

    /// Puts the session into the lock's queue, and returns its fencing token.
    fn join(&mut self, session: SessionId) -> Zxid {
        let node = Create {
            path: "/lock-".to_owned(),
            data: Vec::new().into(),
            acl: Grant::open(),
            lifetime: Lifetime::Ephemeral,
            sequential: true,
        };

        let caller = Caller { session, connection: 0, identities: Vec::new() };
        let operations = Operations::One(Operation::Create(node));
        match self.append(Command::Write { caller, at_ms: 0, operations }) {
            Output::One(Outcome::Created { stat, .. }) => stat.created,
            other => panic!("{other:?}"),
        }
    }

    /// The token of the first client in the queue.
    fn holder(&self) -> Option<Zxid> {
        self.tree.children("/").map(|(_, node)| node.created).next()
    }
}

fn main() {
    let mut log = Log::default();
    let mut row = Row::default();
    let first = log.open();
    let second = log.open();

    let early = log.join(first);
    let late = log.join(second);
    assert_eq!(log.holder(), Some(early));
    println!("the first client has the lock, with token {}, and is paused", early.0);

    // An expiry names the leader's term, and the number of entries that the session has sent: here, its one create.
    log.append(Command::Lead { term: 1, leader: NodeId(0) });
    log.append(Command::Expire { session: first, term: 1, touches: 1, at_ms: 0 });
    assert_eq!(log.holder(), Some(late));
    println!("its session ends, and the second client has the lock, with token {}", late.0);

    row.write(late, "from the second").expect("expected the second client to hold the lock");
    let refusal =
        row.write(early, "from the first").expect_err("expected the first client's token to be stale");
    println!("the first wakes up and writes: refused, because {refusal}");
    assert_eq!(row.value, "from the second");
}

#[test]
fn the_example_runs() {
    main();
}
