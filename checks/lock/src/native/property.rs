//! The claims on the locks, beside those of the specification.

use super::Sequences;
use quorate::replicated::Applied;
use quorate_core::lock::Service;
use quorate_spec::Claims;

/// Adds the claims.
pub(super) fn claims(claims: &mut Claims<Sequences>) {
    claims.always(
        "consistent",
        "the parts of the state agree: the lists of the locks with those of their users",
        consistent,
    );
}

/// The parts of the state do not contradict each other. Its check panics with the place where they do.
pub fn consistent(_: &Sequences, applied: &Applied<Service>) -> bool {
    applied.machine.locks.check_invariants();
    true
}
