//! Searches every short sequence of writes to the data tree, which must refine the model of the tree.

use quorate_checks_lock::{
    refine::tree::{Refining, refining},
    tree::{Sequences, scopes},
};
use quorate_mutants as search;
use std::process::ExitCode;

fn main() -> ExitCode {
    search::main(&[
        ("writes", || checked("of 14 kinds", scopes::writes(4))),
        ("all-writes", || checked("with every operation on every node", scopes::at_random(2))),
    ])
}

fn checked(kinds: &str, sequences: Sequences) -> (String, Refining) {
    let bounds = format!("{} writes {kinds}, 2 sessions", sequences.longest);
    (bounds, refining(sequences, scopes::unused()))
}
