//! The size threshold of the paged maps. Replicas must agree on page boundaries, so the page size is no setting, and this scope
//! begins with full pages instead.

use super::{
    Applied, Sequences, consistent,
    entries::{MUTEX, SESSIONS, acquire, caller, create, delete, kind, open, release, write},
    kinds,
};
use quorate_core::lock::{Command, Entry, Lifetime, Service};
use quorate_machine::Replicated;
use quorate_spec::words::plural;
use quorate_spec::{Claims, Violation};

/// The number of entries in a full page.
const PAGE: usize = 256;

/// The sessions, the nodes and the locks each fill one page. Entries add to its front or its end, and remove from it.
pub(super) fn pages() -> Sequences {
    let mut begin = vec![open(); PAGE];
    begin.extend((0..PAGE).map(|number| acquire(SESSIONS[0], &format!("m{number:03}"), MUTEX)));
    begin.extend((1..PAGE).map(|number| node(&format!("/m{number:03}"))));
    let kinds = kinds(&["Open", "Close", "Acquire", "Release", "Write"]);
    Sequences { begin, offer, longest: 2, kinds, kind, claims, apply: None }
}

fn node(path: &str) -> Entry {
    write(caller(SESSIONS[0]), create(path, Lifetime::Ephemeral))
}

fn offer(applied: &Applied) -> Vec<Entry> {
    let session = SESSIONS[0];
    let mut entries = vec![open(), Entry::Tree(Command::Close { session }), node("/a"), node("/z")];
    entries.push(write(caller(session), delete("/z")));
    entries.extend(
        ["a", "z"]
            .map(|name| release(applied, session, name).unwrap_or_else(|| acquire(session, name, MUTEX))),
    );
    entries
}

fn claims(claims: &mut Claims<Sequences>) {
    claims
        .every_step(
            "LK-S6-pages",
            "a session that ends loses its locks and its nodes in every page",
            |step| {
                step.after.machine.locks.iter().next().is_none() && step.after.machine.tree.node_count() == 1
            },
        )
        .because(why_left)
        // A snapshot has a head, and a chunk for each page of the three maps.
        .on(|step| {
            matches!(step.event, Entry::Tree(Command::Close { .. }))
                && Service::chunks(&step.before.machine) > 4
        });
    consistent(claims);
}

fn why_left(run: &Violation<Sequences>) -> Option<String> {
    let state = run.last;
    let Service { tree, locks } = &state.machine;
    Some(format!(
        "the session has ended, but leaves {} and {}",
        plural(locks.iter().count(), "lock"),
        plural(tree.node_count().saturating_sub(1), "node")
    ))
}
