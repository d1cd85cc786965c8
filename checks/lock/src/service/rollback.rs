//! LK-S19 for transactions that delete nodes before they are refused. Source: ZooKeeper's programmer's guide, *multi*.

use super::{
    Applied, Sequences, Step, consistent,
    entries::{SESSIONS, caller, create, delete, kind, open, set, write},
    kinds,
};
use quorate_core::lock::{Command, Entry, Lifetime, Operation, Operations, Output, ServiceOutput};
use quorate_machine::Replicated;
use quorate_spec::{Claims, Violation};

/// The nodes of the initial state, one of each kind.
const NODES: [(&str, Lifetime); 4] = [
    ("/c", Lifetime::Container),
    ("/c/e", Lifetime::Ephemeral),
    ("/p", Lifetime::Persistent),
    ("/t", Lifetime::Ttl(730)),
];

/// Transactions of two operations delete, replace and write nodes of every kind. Each may end with a check that fails.
pub fn rollback() -> Sequences {
    let mut begin = vec![open(), open()];
    begin.extend(NODES.map(|(path, lifetime)| write(caller(SESSIONS[0]), create(path, lifetime))));
    Sequences { begin, offer, longest: 2, kinds: kinds(&["Write"]), kind, claims, apply: None }
}

/// A transaction of the second session, which owns no node at first.
fn transaction(operations: Vec<Operation>) -> Entry {
    Entry::Tree(Command::Write {
        caller: caller(SESSIONS[1]),
        at_ms: 5_678,
        operations: Operations::Many(operations),
    })
}

fn offer(_: &Applied) -> Vec<Entry> {
    let mut operations: Vec<Operation> = NODES.map(|(path, _)| delete(path)).into();
    operations.extend([
        create("/c/e", Lifetime::Ephemeral),
        create("/t", Lifetime::Persistent),
        set("/c", 1),
    ]);
    let failing = Operation::Check { path: "/absent".to_owned(), expected: None };
    let mut entries = Vec::new();
    for first in &operations {
        for second in &operations {
            entries.push(transaction(vec![first.clone(), second.clone()]));
            entries.push(transaction(vec![first.clone(), second.clone(), failing.clone()]));
        }
    }
    entries
}

fn claims(claims: &mut Claims<Sequences>) {
    claims
        .every_step(
            "LK-S19",
            "atomic writes: a transaction that is refused after a delete leaves the same state as an empty \
             one",
            |step| {
                let mut expected = step.before.machine.clone();
                expected.apply(step.before.index, &transaction(Vec::new()));
                expected == step.after.machine
            },
        )
        .because(why_not_rolled_back)
        .on(rolls_back_a_delete);
    consistent(claims);
}

fn rolls_back_a_delete(step: &Step) -> bool {
    let (
        Entry::Tree(Command::Write { operations: Operations::Many(operations), .. }),
        Some(ServiceOutput::Tree(Output::RefusedAt { at, .. })),
    ) = (step.event, &step.after.output)
    else {
        return false;
    };
    operations.iter().take(*at as usize).any(|operation| matches!(operation, Operation::Delete { .. }))
}

fn why_not_rolled_back(run: &Violation<Sequences>) -> Option<String> {
    let (before, after) = (run.step()?.before, run.last);
    let (old, new) = (&before.machine.tree, &after.machine.tree);
    let changed = NODES.iter().map(|it| it.0).chain(["/"]).find(|path| old.node(path) != new.node(path));
    Some(format!(
        "the transaction is refused, but it has changed {}",
        changed.unwrap_or("the tree's counts or indices")
    ))
}
