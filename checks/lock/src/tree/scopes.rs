//! The writes that the checks send to the data tree: a small set for exhaustive searches, and a large one for
//! random runs.

use super::{Sequences, property};
use quorate::{refine::Waiver, replicated::Applied};
use quorate_core::lock::{Caller, Command, Create, Grant, Lifetime, Operation, Operations, SessionId, Tree};
use quorate_machine::NodeId;
use quorate_spec::Kind;

/// The maximum number of writes in one run of the complete search.
pub const MAX_WRITES: u64 = 6;

/// Every sequence of up to `longest` writes by two sessions. Each write is one of 14 kinds.
pub fn writes(longest: u64) -> Sequences {
    Sequences {
        begin: begin(),
        offer: some_writes,
        longest,
        kinds: ["Close", "Write", "Reap", "Lead", "Expire"].map(Kind).to_vec(),
        kind,
        claims: property::claims,
        apply: None,
    }
}

/// Sequences of every kind of write in the specification, on a tree of several levels. Used for random runs.
pub fn at_random(longest: u64) -> Sequences {
    let kinds = ["Open", "Close", "Write", "Reap", "Lead", "Expire"].map(Kind).to_vec();
    Sequences { offer: all_writes, kinds, ..writes(longest) }
}

/// The model's actions that the exhaustive searches need not cover. The list is empty.
pub fn unused() -> &'static [Waiver] {
    &[]
}

/// The initial commands: two sessions are opened, and a leader begins its term.
fn begin() -> Vec<Command> {
    let open = Command::Open { timeout_ms: 1, password: [0; 16] };
    vec![open.clone(), open, Command::Lead { term: 1, leader: NodeId(0) }]
}

pub(crate) fn kind(command: &Command) -> Kind {
    Kind(match command {
        Command::Open { .. } => "Open",
        Command::Attach { .. } => "Attach",
        Command::Close { .. } => "Close",
        Command::Write { .. } => "Write",
        Command::Reap { .. } => "Reap",
        Command::Lead { .. } => "Lead",
        Command::Expire { .. } => "Expire",
        Command::Limit(_) => "Limit",
    })
}

fn write(session: SessionId, operations: Operations) -> Command {
    let caller = Caller { session, connection: 0, identities: Vec::new() };
    Command::Write { caller, at_ms: 0, operations }
}

fn create(path: &str, lifetime: Lifetime, sequential: bool) -> Operation {
    let path = path.to_owned();
    Operation::Create(Create { path, data: Vec::new().into(), acl: Grant::open(), lifetime, sequential })
}

fn some_writes(applied: &Applied<Tree>) -> Vec<Command> {
    let tree = &applied.machine;
    let [one, two] = [SessionId(1), SessionId(2)];
    let alone = |session, operation| write(session, Operations::One(operation));
    let below = || create("/l/n-", Lifetime::Ephemeral, true);
    let path = || "/l".to_owned();
    let both = vec![
        create("/l/x", Lifetime::Persistent, false),
        create("/l/y", Lifetime::Persistent, false),
        Operation::Check { path: path(), expected: Some(1) },
    ];
    let mut writes = vec![
        alone(one, create("/l", Lifetime::Persistent, false)),
        alone(two, create("/l", Lifetime::Container, false)),
        alone(one, below()),
        alone(two, below()),
        alone(two, Operation::Delete { path: "/l/n-0000000000".to_owned(), expected: None }),
        alone(one, Operation::Delete { path: path(), expected: Some(0) }),
        alone(two, Operation::Set { path: path(), data: Vec::new().into(), expected: Some(0) }),
        write(two, Operations::Many(both)),
        Command::Close { session: one },
        Command::Reap { path: path(), at_ms: 0 },
        Command::Lead { term: tree.term() + 1, leader: NodeId(0) },
    ];
    writes.extend(expiries(tree, one));
    writes
}

/// Up to three expiry commands for `session`: a valid one, one from the previous term, and one proposed
/// before the session's last write.
fn expiries(tree: &Tree, session: SessionId) -> Vec<Command> {
    let Some(touches) = tree.session(session).map(|session| session.touches) else { return Vec::new() };
    let term = tree.term();
    let known = [(term, Some(touches)), (term - 1, Some(touches)), (term, touches.checked_sub(1))];
    let expire = |(term, touches): (u64, Option<u64>)| {
        touches.map(|touches| Command::Expire { session, term, touches, at_ms: 0 })
    };
    known.into_iter().filter_map(expire).collect()
}

/// Every operation on every existing node, including the creation of children.
fn all_writes(applied: &Applied<Tree>) -> Vec<Command> {
    let tree = &applied.machine;
    let mut writes = vec![
        Command::Open { timeout_ms: 1, password: [0; 16] },
        Command::Lead { term: tree.term() + 1, leader: NodeId(0) },
        Command::Lead { term: tree.term(), leader: NodeId(0) },
    ];
    // Also write from session 9, which may have ended or never existed.
    let sessions: Vec<SessionId> = tree.sessions().map(|(id, _)| id).take(3).chain([SessionId(9)]).collect();
    writes.extend(sessions.iter().map(|session| Command::Close { session: *session }));
    writes.extend(sessions.iter().flat_map(|session| expiries(tree, *session)));
    for (at, (path, node)) in tree.nodes().enumerate() {
        let session = sessions[at % sessions.len()];
        let path = path.as_str();
        let below = if path == "/" { "/".to_owned() } else { format!("{path}/") };
        let expected = (at % 2 == 0).then_some(node.version - (at % 3) as i32);
        let operations = [
            create(&format!("{below}a"), Lifetime::Persistent, false),
            create(&format!("{below}b"), Lifetime::Ephemeral, false),
            create(&format!("{below}c"), Lifetime::Container, false),
            create(&format!("{below}n-"), Lifetime::Ephemeral, true),
            Operation::Set { path: path.to_owned(), data: Vec::new().into(), expected },
            Operation::Check { path: path.to_owned(), expected },
            Operation::Delete { path: path.to_owned(), expected },
        ];
        // The root is never deleted.
        let operations = &operations[..operations.len() - usize::from(path == "/")];
        writes.extend(operations.iter().map(|one| write(session, Operations::One(one.clone()))));
        writes.push(write(session, Operations::Many(operations[1..].to_vec())));
        writes.push(Command::Reap { path: path.to_owned(), at_ms: 0 });
    }
    writes
}
