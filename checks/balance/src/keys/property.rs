//! The claims on keys and sessions, beside those of the specification.

use super::Sequences;
use quorate::replicated::Applied;
use quorate_core::balance::keys::Keys;
use quorate_spec::Claims;

/// Adds the claims.
pub(super) fn claims(claims: &mut Claims<Sequences>) {
    claims.always(
        "holders-agree",
        "the parts of the state agree: each key with the session that has it",
        consistent,
    );
}

/// The parts of the state do not contradict each other. Its check panics with the place where they do.
pub fn consistent(_: &Sequences, applied: &Applied<Keys>) -> bool {
    applied.machine.check_invariants();
    true
}
