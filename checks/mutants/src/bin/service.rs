//! Searches every short sequence of entries of the lock service, for features that the models leave out.

use quorate_checks_lock::{native::Sequences, service};
use quorate_mutants as search;
use std::process::ExitCode;

fn main() -> ExitCode {
    search::main(&[
        ("guarded-writes", || checked(service::fencing())),
        ("two-locks", || checked(service::two_locks())),
        ("lock-delay", || checked(service::delay())),
    ])
}

fn checked(sequences: Sequences) -> (String, Sequences) {
    (format!("{} entries, 2 sessions", sequences.longest), sequences)
}
