//! Sequence diagrams of the steps. A label names the effect of its step, so that a run can be read without its states.

mod publisher;
mod request;

use super::action::Action;
use super::state::{Host, State};
use super::{Choose, kinds};
use quorate_spec::{Actor, Diagram};

/// The id of the publisher's lane.
const PUBLISHER: &str = "p";

/// The diagram's lanes: the publisher and the requests.
pub(super) fn actors(model: &Choose) -> Vec<Actor> {
    let publisher =
        Actor { id: PUBLISHER.to_owned(), name: "publisher".to_owned(), role: "publisher".to_owned() };
    let requests = (0..model.requests).map(|number| Actor::new(format!("r{number}"), "request", number));
    [publisher].into_iter().chain(requests).collect()
}

/// The diagram of the step that `action` takes from `before` to `after`.
pub(super) fn picture(model: &Choose, before: &State, action: &Action, after: &State) -> Diagram {
    let step = Step { model, before, after };
    let (actor, label) = match *action {
        Action::Look { request, is_behind, ref hosts } => {
            (lane(request), step.look(request, is_behind, hosts))
        }
        Action::Read { request } => (lane(request), step.read(request)),
        Action::Decide { request } => (lane(request), step.decide(request)),
        Action::Count { request } => (lane(request), step.count(request)),
        Action::Finish { request } => (lane(request), step.end(request, "is answered")),
        Action::Fail { request } => (lane(request), step.end(request, "fails")),
        Action::Abandon { request } => (lane(request), step.end(request, "is abandoned by its client")),
        Action::Cancel { request } => (lane(request), step.end(request, "is cancelled")),
        Action::Health { host } => (PUBLISHER.to_owned(), step.health(host)),
        Action::Drain { host } => (PUBLISHER.to_owned(), step.drain(host)),
        Action::Tick => (PUBLISHER.to_owned(), step.tick()),
        Action::Announce => (PUBLISHER.to_owned(), "announces the snapshot".to_owned()),
    };
    Diagram { actor: Some(actor), kind: kinds::of(action).to_string(), label, ..Diagram::default() }
}

/// A step. The submodules give it a method for the label of each action.
struct Step<'a> {
    model: &'a Choose,
    before: &'a State,
    after: &'a State,
}

fn name(host: &Host) -> String {
    format!("h{}", host.0)
}

fn lane(request: u8) -> String {
    format!("r{request}")
}
