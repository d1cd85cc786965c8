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
    let with = |is_tagged: &bool| if *is_tagged { "with the tag" } else { "without the tag" };
    let (instance, what) = match action {
        Action::Register { instance, is_tagged, seen } => (
            instance,
            format!("is registered {}, by an owner that has seen index {}", with(is_tagged), seen.0),
        ),
        Action::Deregister { instance, registration: None } => (instance, "is removed".to_owned()),
        Action::Deregister { instance, registration: Some(registration) } => {
            (instance, format!("is removed, if registration {} is current", registration.0))
        }
        Action::Report { instance, registration, number, is_passing } => {
            let result = if *is_passing { "passes" } else { "fails" };
            let (number, registration) = (number.0, registration.0);
            (instance, format!("{result} check {number} of registration {registration}"))
        }
        Action::Maintain { instance, is_on: true } => (instance, "is taken out of service".to_owned()),
        Action::Maintain { instance, is_on: false } => (instance, "is put back into service".to_owned()),
    };
    let outcome = match after.reply {
        Some(Reply::Unknown) => ": no such instance or registration",
        Some(Reply::Stale) => ": refused as stale",
        Some(Reply::Registered | Reply::Done) | None => "",
    };
    let (kind, label) = (kind(action).to_string(), format!("{what}{outcome}"));
    Diagram { actor: Some(format!("i{instance}")), kind, label, ..Diagram::default() }
}
