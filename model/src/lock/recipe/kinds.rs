//! The names of the actions.
//!
//! A search fails if it never takes a listed kind. `kinds!` would list all of them, but a configuration of this model
//! can take only some.

use super::Recipe;
use super::action::Action;
use quorate_spec::Kind;

/// The kinds of action that can occur in this configuration.
pub(super) fn possible(model: &Recipe) -> Vec<Kind> {
    let mut kinds = vec!["Create", "List", "Notify", "Write", "Release"];
    if model.expiries > 0 {
        kinds.extend(["Expire", "Learn"]);
    }
    if model.losses > 0 {
        kinds.push("Lose");
    }
    if model.losses > 0 || model.failovers > 0 {
        kinds.push("Retry");
    }
    if model.moves > 0 {
        kinds.push("Move");
    }
    if model.servers > 1 {
        kinds.push("Apply");
    }
    if model.failovers > 0 {
        kinds.push("Failover");
    }
    kinds.into_iter().map(Kind).collect()
}

/// The name by which reports and diagrams group this action.
pub(super) fn of(action: &Action) -> Kind {
    Kind(match action {
        Action::Create(_) => "Create",
        Action::Lose(_) => "Lose",
        Action::Retry(_) => "Retry",
        Action::List(_) => "List",
        Action::Notify(_) => "Notify",
        Action::Write(_) => "Write",
        Action::Release(_) => "Release",
        Action::Expire(_) => "Expire",
        Action::Learn(_) => "Learn",
        Action::Move(..) => "Move",
        Action::Apply(_) => "Apply",
        Action::Failover => "Failover",
    })
}
