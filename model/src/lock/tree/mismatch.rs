//! The reasons why a step of the code does not refine the model.

use super::state::{Reply, State};
use quorate_spec::words::list;

pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    let only_in = |one: &State, other: &State| {
        let sessions = one
            .sessions
            .keys()
            .filter(|it| !other.sessions.contains_key(it))
            .map(|it| format!("the session of client {}", it.0.0));

        let nodes = one
            .nodes
            .keys()
            .filter(|path| !other.nodes.contains_key(*path))
            .map(|path| format!("node {path}"));
        Some(Vec::from_iter(sessions.chain(nodes))).filter(|all| !all.is_empty()).map(list)
    };

    let rule = match expected.reply {
        Some(Reply::Void) => {
            "the leader decided on this request before the last write or leader change, so it must have no effect"
        }
        Some(Reply::Refused(..)) => "this write is refused, so it must have no effect",
        _ => "this request takes effect",
    };
    let missing = only_in(expected, found).map(|what| format!("{rule}, but the code has lost {what}"));
    missing.or_else(|| Some(format!("{rule}, but the code leaves {} behind", only_in(found, expected)?)))
}
