//! The claims on the registry, in addition to those of the specification.

use super::Sequences;
use quorate::replicated::Applied;
use quorate_core::balance::registry::Registry;
use quorate_spec::Claims;

/// Adds the claim that the registry is internally consistent.
#[inline]
pub(super) fn claims(claims: &mut Claims<Sequences>) {
    claims.always(
        "lists-agree",
        "the state is consistent: each list matches the instances that belong in it",
        |_, applied| applied.machine.consistent(),
    );
}

/// Checks the internal invariants of the registry. Panics with the location of any inconsistency.
#[inline]
pub fn consistent(_: &Sequences, applied: &Applied<Registry>) -> bool {
    applied.machine.check_invariants();
    true
}
