//! The names of the actions.
//!
//! A search fails if it never takes a listed kind. `kinds!` would list all of them, but a configuration of this model
//! can take only some.

use super::Log;
use super::action::Action;
use quorate_spec::Kind;

/// The kinds of action that can occur in this configuration.
pub(super) fn possible(model: &Log) -> Vec<Kind> {
    let mut kinds = ["Prepare", "Promise", "Propose", "Accept"].to_vec();
    if !model.submitted_at_start {
        kinds.push("Submit");
    }
    if model.learners > 0 {
        kinds.push("Learn");
    }
    if model.disks {
        kinds.extend(["Sync", "Tell"]);
    }
    if model.restarts > 0 {
        kinds.push("Restart");
    }
    if model.executes() {
        kinds.extend(["Decide", "Execute"]);
    }
    if model.executes() && model.commands > 0 {
        kinds.push("Answer");
    }
    if model.snapshots {
        kinds.extend(["Capture", "Install", "Compact"]);
    }
    if model.reads > 0 {
        kinds.extend(["ReadIndex", "Confirm", "Read"]);
    }
    kinds.into_iter().map(Kind).collect()
}

/// The name by which reports and diagrams group this action.
pub(super) fn of(action: &Action) -> Kind {
    Kind(match action {
        Action::Submit { .. } => "Submit",
        Action::Prepare { .. } => "Prepare",
        Action::Promise { .. } => "Promise",
        Action::Propose { .. } => "Propose",
        Action::Accept { .. } => "Accept",
        Action::Learn { .. } => "Learn",
        Action::Sync { .. } => "Sync",
        Action::Tell { .. } => "Tell",
        Action::Restart { .. } => "Restart",
        Action::Decide { .. } => "Decide",
        Action::Execute { .. } => "Execute",
        Action::Answer { .. } => "Answer",
        Action::Capture { .. } => "Capture",
        Action::Install { .. } => "Install",
        Action::Compact { .. } => "Compact",
        Action::ReadIndex { .. } => "ReadIndex",
        Action::Confirm { .. } => "Confirm",
        Action::Read { .. } => "Read",
    })
}
