//! The reasons why a step of the code does not refine the model.

use super::state::{Reply, State};
use quorate_spec::words::list;

/// How the code's state `found` differs from the model's state `expected`.
pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    let rule = match expected.reply {
        Some(Reply::Void) => {
            "the leader decided on this request before the last write or leader change, so it must have no effect"
        }
        Some(Reply::Refused(..)) => "this write is refused, so it must have no effect",
        _ => "this request takes effect",
    };

    if let Some(what) = only_in(expected, found) {
        return Some(format!("{rule}, but the code has lost {what}"));
    }
    Some(format!("{rule}, but the code leaves {} behind", only_in(found, expected)?))
}

/// The sessions and nodes that `one` has and `other` lacks, in words; `None` if there are none.
fn only_in(one: &State, other: &State) -> Option<String> {
    let mut extra = Vec::new();
    for session in one.sessions.keys() {
        if !other.sessions.contains_key(session) {
            extra.push(format!("the session of client {}", session.client()));
        }
    }
    for path in one.nodes.keys() {
        if !other.nodes.contains_key(path) {
            extra.push(format!("node {path}"));
        }
    }

    if extra.is_empty() { None } else { Some(list(extra)) }
}
