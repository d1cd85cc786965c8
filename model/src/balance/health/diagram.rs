//! Sequence diagrams of the steps.

use super::Check;
use super::action::Action;
use super::state::{State, Status};
use quorate_spec::{Actor, Diagram, DiagramMessage, Spec};

/// The diagram's lanes: the registry, the check and the instance.
pub(super) fn actors() -> Vec<Actor> {
    let lane = |name: &str| Actor { id: name.to_owned(), name: name.to_owned(), role: name.to_owned() };
    ["registry", "check", "instance"].map(lane).to_vec()
}

/// The diagram of one step.
pub(super) fn picture(model: &Check, action: &Action, after: &State) -> Diagram {
    let kind = model.kind(action).to_string();
    let now = after.status.map_or("unregistered", status_name);
    let (actor, label) = match action {
        Action::Register { incarnation, status } => (
            "registry",
            format!("has registration {incarnation} as {}; the status is {now}", status_name(*status)),
        ),
        Action::Remove { incarnation } => ("registry", format!("has ended registration {incarnation}")),
        Action::Restart => ("check", "restarts".to_owned()),
        Action::Probe => ("check", format!("sends probe {}", after.sent)),
        Action::Count { result, .. } => {
            ("check", format!("records a {} result; the status is {now}", status_name(*result)))
        }
        Action::Calm => ("check", "resets the flap count".to_owned()),
        Action::Reap => ("check", "requests the removal of the instance".to_owned()),
    };
    let probe = |probe: u8, from: &str, to: &str| DiagramMessage {
        key: format!("{from} {probe}"),
        kind: "Probe".to_owned(),
        label: format!("probe {probe}"),
        from: from.to_owned(),
        to: to.to_owned(),
    };
    let sends = match action {
        Action::Probe => vec![probe(after.sent, "check", "instance")],
        _ => Vec::new(),
    };
    Diagram { actor: Some(actor.to_owned()), kind, label, sends, ..Diagram::default() }
}

pub(super) fn status_name(status: Status) -> &'static str {
    match status {
        Status::Passing => "passing",
        Status::Warning => "warning",
        Status::Critical => "critical",
    }
}
