//! The reasons why a step of the code does not refine the model.

use super::state::State;
use quorate_spec::words::named;

/// How the code's state `found` differs from the model's state `expected`.
pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    let holders = |state: &State| {
        named(
            "client",
            state.holders.iter().map(|hold| format!("{} (token {})", hold.client.0, hold.token.0)),
        )
    };
    let queue = |state: &State| named("client", state.queue.iter().map(|wait| wait.client.0));

    if holders(expected) != holders(found) {
        return Some(format!(
            "after this step the lock should be held by {}, but in the code it is held by {}",
            holders(expected),
            holders(found)
        ));
    }

    if queue(expected) != queue(found) {
        return Some(format!("the queue should have {}, but has {}", queue(expected), queue(found)));
    }

    (expected.delayed != found.delayed).then(|| {
        format!("lock-delays should block a share of {}, but block {}", expected.delayed, found.delayed)
    })
}
