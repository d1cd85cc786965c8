//! The claims on the locks, in addition to those of the specification.

use super::Sequences;
use quorate::replicated::Applied;
use quorate_core::lock::Service;
use quorate_spec::Claims;

/// Adds the claim that the lock table is internally consistent.
pub(super) fn claims(claims: &mut Claims<Sequences>) {
    claims.always(
        "consistent",
        "the state is consistent: each lock's holders and waiters match the locks listed for each session",
        |_, applied| applied.machine.locks.consistent(),
    );
}

/// Checks the internal invariants of the lock table. Panics with the location of any inconsistency.
pub fn consistent(_: &Sequences, applied: &Applied<Service>) -> bool {
    applied.machine.locks.check_invariants();
    true
}
