//! The reasons why a step of the code does not refine the model.

use super::state::State;
use quorate_spec::words::named;

/// How the code's state `found` differs from the model's state `expected`.
pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    let holder = |state: &State| named("session", state.holder().map(|holder| holder.session));
    if holder(expected) != holder(found) {
        let delay = if expected.is_resting { " during the lock-delay of its last holder" } else { "" };
        return Some(format!(
            "the key should be held by {}{delay}, but the code gives it to {}",
            holder(expected),
            holder(found)
        ));
    }

    if expected.index() != found.index() {
        return Some(format!(
            "the index of the key should be {}, but is {}",
            expected.index().0,
            found.index().0
        ));
    }
    None
}
