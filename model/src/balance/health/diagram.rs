//! How a step looks.

use super::Check;
use super::action::Action;
use super::state::{State, Status};
use quorate_spec::{Actor, Diagram, DiagramMessage, Spec};

/// The lanes: the registry, the check and the instance.
pub(super) fn actors() -> Vec<Actor> {
    let lane = |name: &str| Actor { id: name.to_owned(), name: name.to_owned(), role: name.to_owned() };
    ["registry", "check", "instance"].map(lane).to_vec()
}

/// How `action` looks.
pub(super) fn picture(model: &Check, action: &Action, after: &State) -> Diagram {
    let kind = model.kind(action).to_string();
    let now = after.status.map_or("is not registered", word);
    let (actor, label) = match action {
        Action::Register { incarnation, status } => {
            ("registry", format!("has registration {incarnation}, {}: the instance {now}", word(*status)))
        }
        Action::Remove { incarnation } => ("registry", format!("has ended registration {incarnation}")),
        Action::Restart => ("check", "restarts".to_owned()),
        Action::Probe => ("check", format!("sends probe {}", after.sent)),
        Action::Count { result, .. } => {
            ("check", format!("counts that the instance {}: it {now}", word(*result)))
        }
        Action::Calm => ("check", "forgets earlier falls".to_owned()),
        Action::Reap => ("check", "asks for the removal of the instance".to_owned()),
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

fn word(status: Status) -> &'static str {
    match status {
        Status::Passing => "is passing",
        Status::Warning => "is in warning",
        Status::Critical => "is critical",
    }
}
