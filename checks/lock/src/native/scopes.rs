//! The requests that the search sends to the native locks.

use super::{Sequences, property};
use quorate::replicated::Applied;
use quorate_core::lock::{Caller, Command, Demand, Entry, LockRequest, Service, SessionId};
use quorate_spec::Kind;

/// The maximum number of requests in one run of the complete search.
pub const MAX_REQUESTS: u64 = 6;
/// The number of clients, each with a session.
pub const CLIENTS: u64 = 3;
/// The name of the lock that all clients request.
pub const NAME: &str = "lock";
/// The capacity of the lock that all clients request.
const CAPACITY: u32 = 2;

/// Every sequence of up to `longest` requests from three clients to a lock with capacity 2.
pub fn requests(longest: u64) -> Sequences {
    let open = Entry::Tree(Command::Open { timeout_ms: 1, password: [0; 16] });
    Sequences {
        begin: vec![open; CLIENTS as usize],
        offer,
        longest,
        kinds: ["Acquire", "Release", "Cancel", "Close", "Expire", "Elapsed"].map(Kind).to_vec(),
        kind,
        claims: property::claims,
        apply: None,
    }
}

fn kind(entry: &Entry) -> Kind {
    Kind(match entry {
        Entry::Lock { request: LockRequest::Acquire(_), .. } => "Acquire",
        Entry::Lock { request: LockRequest::Release(_), .. } => "Release",
        Entry::Lock { request: LockRequest::Cancel, .. } => "Cancel",
        Entry::Elapsed { .. } => "Elapsed",
        Entry::Tree(Command::Expire { .. }) => "Expire",
        Entry::Tree(_) => "Close",
        Entry::Guarded { .. } => "Guarded",
    })
}

fn offer(applied: &Applied<Service>) -> Vec<Entry> {
    let name = || NAME.to_owned();
    // Sessions expire with timestamp 0. Every wait timeout and every lock-delay ends at timestamp 1.
    let mut entries: Vec<Entry> = [0, 1].map(|at_ms| Entry::Elapsed { name: name(), at_ms }).into();
    for session in (1..=CLIENTS).map(SessionId) {
        let caller = || Caller { session, connection: 0, identities: Vec::new() };
        let acquire = |share, until_ms, delay_ms| {
            LockRequest::Acquire(Demand { share, capacity: CAPACITY, until_ms, delay_ms, asked_ms: 0 })
        };
        let mut asks = vec![
            acquire(1, None, 1),
            acquire(CAPACITY, Some(1), 0),
            acquire(1, Some(0), 0),
            LockRequest::Cancel,
        ];
        let lock = applied.machine.locks.get(NAME);
        asks.extend(
            lock.into_iter().flat_map(|lock| &lock.holders).map(|hold| LockRequest::Release(hold.token)),
        );
        entries.extend(asks.into_iter().map(|request| Entry::Lock {
            caller: caller(),
            name: name(),
            request,
        }));
        entries.push(Entry::Tree(Command::Close { session }));
        let tree = &applied.machine.tree;
        let expire = |touches| Command::Expire { session, term: tree.term(), touches, at_ms: 0 };
        entries.extend(tree.session(session).map(|open| Entry::Tree(expire(open.touches))));
    }
    entries
}
