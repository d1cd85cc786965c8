//! The names of the actions.
//!
//! A search fails if it never takes a listed kind. `kinds!` would list all of them, but a configuration of this model
//! can take only some.

use super::action::Action;
use super::{Choose, Policy};
use quorate_spec::Kind;

/// The kinds of action that can occur in this configuration.
pub(super) fn possible(model: &Choose) -> Vec<Kind> {
    let mut kinds = vec!["Look", "Decide", "Count", "Finish", "Fail", "Abandon", "Cancel"];
    if model.policy != Policy::Random {
        kinds.push("Read");
    }
    if model.changes > 0 {
        kinds.extend(["Health", "Drain"]);
    }
    if model.ticks > 0 {
        kinds.push("Tick");
    }
    if model.publishes() {
        kinds.push("Announce");
    }
    kinds.into_iter().map(Kind).collect()
}

/// The name by which reports and diagrams group this action.
pub(super) fn of(action: &Action) -> Kind {
    Kind(match action {
        Action::Look { .. } => "Look",
        Action::Read { .. } => "Read",
        Action::Decide { .. } => "Decide",
        Action::Count { .. } => "Count",
        Action::Finish { .. } => "Finish",
        Action::Fail { .. } => "Fail",
        Action::Abandon { .. } => "Abandon",
        Action::Cancel { .. } => "Cancel",
        Action::Health { .. } => "Health",
        Action::Drain { .. } => "Drain",
        Action::Tick => "Tick",
        Action::Announce => "Announce",
    })
}
