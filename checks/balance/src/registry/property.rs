//! The claims on the registry, beside those of the specification.

use super::Sequences;
use quorate::replicated::Applied;
use quorate_core::balance::registry::Registry;
use quorate_spec::Claims;

/// Adds the claims.
pub(super) fn claims(claims: &mut Claims<Sequences>) {
    claims.always(
        "lists-agree",
        "the parts of the state agree: the lists with the instances in them",
        consistent,
    );
}

/// The parts of the state do not contradict each other. Its check panics with the place where they do.
pub fn consistent(_: &Sequences, applied: &Applied<Registry>) -> bool {
    applied.machine.check_invariants();
    true
}
