//! The reasons why a step of the code does not refine the model.

use super::state::State;
use quorate_spec::words::named;

pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    let [due, holder] = [expected, found].map(|state| named("session", state.holder().map(|it| it.session)));
    if due != holder {
        let delay = if expected.is_resting { " during the lock-delay of its last holder" } else { "" };
        return Some(format!("the key should be held by {due}{delay}, but the code gives it to {holder}"));
    }
    let due = expected.index().0;
    let index = found.index().0;
    (due != index).then(|| format!("the index of the key should be {due}, but is {index}"))
}
