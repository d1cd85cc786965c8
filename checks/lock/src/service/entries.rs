//! The log entries that several scopes offer.

use super::{Applied, Step};
use quorate_core::lock::{
    Caller, Command, Create, Demand, Entry, Error, Grant, Lifetime, LockRequest, Operation, Operations,
    Output, ServiceOutput, SessionId,
};
use quorate_spec::Kind;

/// The sessions that the first two entries of every scope open.
pub(super) const SESSIONS: [SessionId; 2] = [SessionId(1), SessionId(2)];

/// A request for a mutex, without a deadline or a lock-delay.
pub(super) const MUTEX: Demand = Demand { share: 1, capacity: 1, until_ms: None, delay_ms: 0, asked_ms: 0 };

pub(super) fn kind(entry: &Entry) -> Kind {
    Kind(match entry {
        Entry::Lock { request: LockRequest::Acquire(_), .. } => "Acquire",
        Entry::Lock { request: LockRequest::Release(_), .. } => "Release",
        Entry::Lock { request: LockRequest::Cancel, .. } => "Cancel",
        Entry::Guarded { .. } => "Guarded",
        Entry::Elapsed { .. } => "Elapsed",
        Entry::Tree(command) => crate::tree::scopes::kind(command).0,
    })
}

pub(super) fn open() -> Entry {
    Entry::Tree(Command::Open { timeout_ms: 4_500, password: [7; 16] })
}

pub(super) fn caller(session: SessionId) -> Caller {
    Caller { session, connection: 0, identities: Vec::new() }
}

pub(super) fn acquire(session: SessionId, name: &str, demand: Demand) -> Entry {
    Entry::Lock { caller: caller(session), name: name.to_owned(), request: LockRequest::Acquire(demand) }
}

/// The release of a lock, if the session holds it.
pub(super) fn release(applied: &Applied, session: SessionId, name: &str) -> Option<Entry> {
    let request = LockRequest::Release(applied.machine.locks.holds(session, name)?);
    Some(Entry::Lock { caller: caller(session), name: name.to_owned(), request })
}

/// The expiry of a session by the current leader, if the session is open.
pub(super) fn expire(applied: &Applied, session: SessionId, at_ms: u64) -> Option<Entry> {
    let tree = &applied.machine.tree;
    let touches = tree.session(session)?.touches;
    Some(Entry::Tree(Command::Expire { session, term: tree.term(), touches, at_ms }))
}

pub(super) fn write(caller: Caller, operation: Operation) -> Entry {
    Entry::Tree(Command::Write { caller, at_ms: 1_234, operations: Operations::One(operation) })
}

pub(super) fn create(path: &str, lifetime: Lifetime) -> Operation {
    let (path, data) = (path.to_owned(), Vec::new().into());
    Operation::Create(Create { path, data, acl: Grant::open(), lifetime, sequential: false })
}

pub(super) fn delete(path: &str) -> Operation {
    Operation::Delete { path: path.to_owned(), expected: None }
}

/// Replaces the data of a node with `length` bytes.
pub(super) fn set(path: &str, length: usize) -> Operation {
    Operation::Set { path: path.to_owned(), data: vec![1; length].into(), expected: None }
}

/// The error with which the tree refused the step's entry, if it did.
pub(super) fn refusal(step: &Step) -> Option<Error> {
    match step.after.output {
        Some(ServiceOutput::Tree(Output::Refused(error))) => Some(error),
        _ => None,
    }
}

/// Whether the step left every node as it was.
pub(super) fn keeps_nodes(step: &Step) -> bool {
    step.before.machine.tree.nodes().eq(step.after.machine.tree.nodes())
}

/// What became of the step's entry, as the end of a sentence.
pub(super) fn outcome(step: &Step) -> String {
    let effect = if keeps_nodes(step) { "changes no node" } else { "changes a node" };
    refusal(step).map_or(effect.to_owned(), |error| format!("is refused ({error}) and {effect}"))
}
