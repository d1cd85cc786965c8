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
pub(super) fn picture(model: &Check, before: &State, action: &Action, after: &State) -> Diagram {
    let kind = model.kind(action).to_string();
    let now = after.status.map_or("unregistered", status_name);
    let (actor, label) = match action {
        Action::Register { incarnation, status } => {
            let status = status_name(*status);
            let again = if *incarnation <= before.incarnation { " again" } else { "" };
            (
                "registry",
                format!(
                    "announces registration {incarnation}{again}, as {status}; the check's status is {now}"
                ),
            )
        }
        Action::Remove { incarnation } => ("registry", format!("has ended registration {incarnation}")),
        Action::Restart => ("check", "restarts".to_owned()),
        Action::Probe => ("check", format!("sends probe {}", after.sent)),
        Action::Count { probe, result } => {
            let result = status_name(*result);
            let what = match probe {
                Some(_) if model.reports => "a TTL deadline expires".to_owned(),
                Some(probe) => format!("records the {result} result of probe {probe}"),
                None => format!("records a {result} report, which sets a new TTL deadline"),
            };
            let held = if model.is_held(after) { ", and flap damping holds it" } else { "" };
            ("check", format!("{what}; the status is {now}{held}"))
        }
        Action::Calm => ("check", "resets the flap count".to_owned()),
        Action::Reap => ("check", "requests the removal of the instance".to_owned()),
    };

    let sends = match action {
        Action::Probe => vec![DiagramMessage {
            key: format!("check {}", after.sent),
            kind: "Probe".to_owned(),
            label: format!("probe {}", after.sent),
            from: "check".to_owned(),
            to: "instance".to_owned(),
        }],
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
