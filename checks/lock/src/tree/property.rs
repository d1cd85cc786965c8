//! The claims on the tree, beside those of the specification.

use super::Sequences;
use quorate::replicated::Applied;
use quorate_core::lock::Tree;
use quorate_spec::Claims;

/// Adds the claims.
pub(super) fn claims(claims: &mut Claims<Sequences>) {
    claims.always(
        "consistent",
        "the parts of the state agree: counts, indices and lists with the nodes",
        consistent,
    );
}

/// The parts of the state do not contradict each other. Its check panics with the place where they do.
pub fn consistent(_: &Sequences, applied: &Applied<Tree>) -> bool {
    applied.machine.check_invariants();
    true
}
