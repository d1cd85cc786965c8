//! The claims on the tree, in addition to those of the specification.

use super::Sequences;
use quorate::replicated::Applied;
use quorate_core::lock::Tree;
use quorate_spec::Claims;

/// Adds the claim that the data tree is internally consistent.
pub(super) fn claims(claims: &mut Claims<Sequences>) {
    claims.always(
        "consistent",
        "the state is consistent: counts, indices and lists match the nodes",
        |_, applied| applied.machine.consistent(),
    );
}

/// Checks the internal invariants of the tree. Panics with the location of any inconsistency.
pub fn consistent(_: &Sequences, applied: &Applied<Tree>) -> bool {
    applied.machine.check_invariants();
    true
}
