//! The claims on keys and sessions, in addition to those of the specification.

use super::Sequences;
use quorate::replicated::Applied;
use quorate_core::balance::keys::Keys;
use quorate_spec::Claims;

/// Adds the claim that the key-value store is internally consistent.
#[inline]
pub(super) fn claims(claims: &mut Claims<Sequences>) {
    claims.always(
        "holders-agree",
        "the state is consistent: each key's holder matches the keys listed for each session",
        |_, applied| applied.machine.consistent(),
    );
}

/// Checks the internal invariants of the keys. Panics with the location of any inconsistency.
#[inline]
pub fn consistent(_: &Sequences, applied: &Applied<Keys>) -> bool {
    applied.machine.check_invariants();
    true
}
