//! A session with several locks and ephemeral nodes. Its end must free all of them.

use super::{
    Applied, Sequences, Step, consistent,
    entries::{MUTEX, SESSIONS, acquire, caller, create, expire, kind, open, release, write},
    kinds,
};
use quorate_core::lock::{Command, Entry, Kind, Lifetime, SessionId};
use quorate_spec::words::plural;
use quorate_spec::{Claims, Violation};

const NAMES: [&str; 2] = ["a", "b"];

/// Two sessions hold or await two locks, create two ephemeral nodes, and close or expire.
pub fn two_locks() -> Sequences {
    let kinds = kinds(&["Acquire", "Release", "Write", "Close", "Expire"]);
    Sequences { begin: vec![open(), open()], offer, longest: 5, kinds, kind, claims, apply: None }
}

fn offer(applied: &Applied) -> Vec<Entry> {
    let mut entries = Vec::new();
    for (session, _) in applied.machine.tree.sessions() {
        entries.push(Entry::Tree(Command::Close { session }));
        entries.extend(expire(applied, session, 0));
        for name in NAMES {
            entries.push(release(applied, session, name).unwrap_or_else(|| acquire(session, name, MUTEX)));
        }
    }
    let mut paths = ["/x", "/y"].into_iter().filter(|path| applied.machine.tree.node(path).is_none());
    entries.extend(paths.next().map(|path| write(caller(SESSIONS[0]), create(path, Lifetime::Ephemeral))));
    entries
}

fn claims(claims: &mut Claims<Sequences>) {
    claims
        .every_step("LK-S6-locks", "a session that ends gives up all its locks and all its waits", |step| {
            ended(step).is_none_or(|session| locks_of(step.after, session) == 0)
        })
        .because(why_left)
        .on(|step| ended(step).is_some_and(|session| locks_of(step.before, session) > 1))
        .every_step("LK-S6-nodes", "a session that ends loses all its ephemeral nodes", |step| {
            ended(step).is_none_or(|session| nodes_of(step.after, session) == 0)
        })
        .because(why_left)
        .on(|step| ended(step).is_some_and(|session| nodes_of(step.before, session) > 1))
        .every_step("LK-S8-names", "a request to one lock leaves every other lock unchanged", |step| {
            let (before, after) = (&step.before.machine.locks, &step.after.machine.locks);
            other_name(step).is_none_or(|name| before.get(name) == after.get(name))
        })
        .because(why_changed)
        .on(|step| other_name(step).is_some_and(|name| step.before.machine.locks.get(name).is_some()));
    consistent(claims);
}

/// The session that the step ends, if any.
fn ended(step: &Step) -> Option<SessionId> {
    match step.event {
        Entry::Tree(Command::Close { session } | Command::Expire { session, .. }) => Some(*session),
        _ => None,
    }
}

/// For a request to one of the two locks, the name of the other.
fn other_name(step: &Step) -> Option<&'static str> {
    let Entry::Lock { name, .. } = step.event else { return None };
    NAMES.into_iter().find(|other| other != name)
}

/// The number of locks that the session holds or waits for.
fn locks_of(applied: &Applied, session: SessionId) -> usize {
    let locks = applied.machine.locks.iter().filter(|(_, lock)| {
        lock.holders.iter().any(|hold| hold.session == session)
            || lock.queue.iter().any(|wait| wait.session == session)
    });
    locks.count()
}

fn nodes_of(applied: &Applied, session: SessionId) -> usize {
    applied.machine.tree.nodes().filter(|(_, node)| node.kind == Kind::Ephemeral(session)).count()
}

fn why_left(run: &Violation<Sequences>) -> Option<String> {
    let step = &run.step()?;
    let session = ended(step)?;
    Some(format!(
        "session {} has ended, but still uses {} and owns {}",
        session.0,
        plural(locks_of(step.after, session), "lock"),
        plural(nodes_of(step.after, session), "node")
    ))
}

fn why_changed(run: &Violation<Sequences>) -> Option<String> {
    let step = &run.step()?;
    let Entry::Lock { name, .. } = step.event else { return None };
    Some(format!("a request to lock {name} changes lock {}", other_name(step)?))
}
