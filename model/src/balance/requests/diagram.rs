//! Sequence diagrams of the steps.

use super::action::Action;
use super::state::{Client, Fate, Host, State};
use super::{Requests, kind};
use quorate_spec::{Actor, Diagram, DiagramMessage};

/// The diagram's lanes: the requests and the hosts.
pub(super) fn actors(model: &Requests) -> Vec<Actor> {
    let requests = (0..model.requests).map(|number| Actor::new(format!("r{number}"), "request", number));
    let hosts = (0..model.hosts).map(|number| Actor::new(format!("h{number}"), "host", number));
    requests.chain(hosts).collect()
}

/// The diagram of one step.
pub(super) fn picture(action: &Action, after: &State) -> Diagram {
    let (request, label) = match action {
        Action::Begin { request, is_safe } => {
            let how = if *is_safe { "may be executed twice" } else { "must not be executed twice" };
            (*request, format!("arrives, and {how}"))
        }
        Action::Try { request, host } => {
            let again = if after.requests[usize::from(*request)].tries.len() > 1 { " again" } else { "" };
            (*request, format!("is sent{again}, to {}", name(*host)))
        }
        Action::End { request, fate } => (*request, fate_label(*fate).to_owned()),
        Action::Reply { request } => {
            let is_served = after.requests[usize::from(*request)].client == Client::Served;
            let label = if is_served { "is answered" } else { "returns an error to its client" };
            (*request, label.to_owned())
        }
        Action::Expire { request } => (*request, "exceeds its deadline and fails".to_owned()),
        Action::Leave { request } => (*request, "is abandoned by its client".to_owned()),
    };

    let lane = format!("r{request}");
    let sends = match action {
        Action::Try { host, .. } => vec![DiagramMessage {
            key: format!("{lane} {}", name(*host)),
            kind: "Try".to_owned(),
            label: format!("request {request}"),
            from: lane.clone(),
            to: name(*host),
        }],
        _ => Vec::new(),
    };
    Diagram { actor: Some(lane), kind: kind(action).to_string(), label, sends, ..Diagram::default() }
}

fn name(host: Host) -> String {
    format!("h{}", host.0)
}

/// The outcome of an attempt, in words.
fn fate_label(fate: Fate) -> &'static str {
    match fate {
        Fate::Running => "is in flight",
        Fate::Answered => "gets a response from its host",
        Fate::Unreached => "does not reach its host",
        Fate::Broken => "fails at its host",
        Fate::Late => "times out at its host",
        Fate::Abandoned => "is cancelled",
    }
}
