//! A session that moves between connections. A late write of an earlier one could create a second lock node (LK-S7).

use super::entries::{SESSIONS, caller, keeps_nodes, kind, open, outcome, refusal, set, write};
use super::{Applied, Sequences, Step};
use quorate_core::lock::{Caller, Command, Entry, Error};
use quorate_spec::Claims;

/// Three entries let a session move twice, and then get a write of each of its connections.
pub(super) fn moved() -> Sequences {
    let kinds = vec![kind(&attach()), kind(&write_on(0))];
    Sequences { begin: vec![open()], offer, longest: 3, kinds, kind, claims, apply: None }
}

fn attach() -> Entry {
    Entry::Tree(Command::Attach { session: SESSIONS[0], password: [7; 16] })
}

fn write_on(connection: u32) -> Entry {
    write(Caller { connection, ..caller(SESSIONS[0]) }, set("/", 1))
}

fn newest_connection(applied: &Applied) -> u32 {
    applied.machine.tree.session(SESSIONS[0]).map_or(0, |session| session.connection)
}

fn offer(applied: &Applied) -> Vec<Entry> {
    (0..=newest_connection(applied)).map(write_on).chain([attach()]).collect()
}

fn claims(claims: &mut Claims<Sequences>) {
    claims
        .every_step("moved", "only a session's newest connection can write", only_newest_writes)
        .on(|step| newest_connection(step.before) > 0);
}

fn only_newest_writes(step: &Step) -> Result<(), String> {
    let Entry::Tree(Command::Write { caller, .. }) = step.event else { return Ok(()) };
    let newest = newest_connection(step.before);
    let is_late = caller.connection < newest;

    if refusal(step) == is_late.then_some(Error::SessionMoved) && keeps_nodes(step) == is_late {
        return Ok(());
    }
    Err(format!("connection {newest} is the newest, but a write of {} {}", caller.connection, outcome(step)))
}
