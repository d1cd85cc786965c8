//! Sequence diagrams of the requests.

use super::action::Action;
use super::state::{Reply, State};
use super::{Registry, kind};
use quorate_spec::{Actor, Diagram};

/// The diagram's lanes: the instances and the registry.
pub(super) fn actors(model: &Registry) -> Vec<Actor> {
    let instances = (0..model.instances).map(|number| Actor::new(format!("i{number}"), "instance", number));
    let registry =
        Actor { id: "registry".to_owned(), name: "registry".to_owned(), role: "registry".to_owned() };
    instances.chain([registry]).collect()
}

/// The diagram of one step.
pub(super) fn picture(action: &Action, after: &State) -> Diagram {
    let tag_label = |is_tagged: &bool| if *is_tagged { "with the tag" } else { "without the tag" };
    let (instance, what) = match action {
        Action::Register { instance, is_tagged, seen } => {
            (instance, format!("asks to be registered {}, as of index {}", tag_label(is_tagged), seen.0))
        }
        Action::Deregister { instance, registration: None } => (instance, "is removed".to_owned()),
        Action::Deregister { instance, registration: Some(registration) } => {
            (instance, format!("is removed, if registration {} is current", registration.0))
        }
        Action::Report { instance, registration, number, is_passing } => {
            let result = if *is_passing { "passing" } else { "failing" };
            let number = number.0;
            let registration = registration.0;
            (instance, format!("reports its check {number} as {result}, for registration {registration}"))
        }
        Action::Maintain { instance, is_on: true } => (instance, "is taken out of service".to_owned()),
        Action::Maintain { instance, is_on: false } => (instance, "is put back into service".to_owned()),
    };

    let position = usize::from(*instance);
    let now = after.now.0;
    let outcome = match (after.reply, after.records[position]) {
        (Some(Reply::Unknown), None) if after.removed[position] == after.now => {
            format!(": it is not registered yet, but the removal is recorded at index {now}")
        }
        (Some(Reply::Unknown), _) => ": no such instance or registration".to_owned(),
        (Some(Reply::Stale), _) => ": refused as stale".to_owned(),
        (_, Some(record)) => {
            let health = if record.is_passing { "passing" } else { "not passing" };
            format!("; at index {now} it has registration {}, and is {health}", record.registration.0)
        }
        (_, None) => format!("; at index {now} it is not registered"),
    };
    let kind = kind(action).to_string();
    let label = format!("{what}{outcome}");
    Diagram { actor: Some(format!("i{instance}")), kind, label, ..Diagram::default() }
}
