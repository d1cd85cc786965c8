//! Sequence diagrams of the steps.

use super::{Action, State};
use quorate_spec::{Actor, Diagram, Kind};

const AGENT: &str = "agent";
const SERVERS: &str = "servers";

/// The diagram's lanes: the host's agent, and all servers.
pub(super) fn actors() -> Vec<Actor> {
    [AGENT, SERVERS].map(|lane| Actor { id: lane.into(), name: lane.into(), role: lane.into() }).to_vec()
}

/// The diagram of one step.
pub(super) fn picture(before: &State, action: Action, after: &State, kind: Kind) -> Diagram {
    let result = |passes| if passes { "passing" } else { "failing" };
    let (actor, mut label) = match action {
        Action::Tick if !before.is_running => (SERVERS, "a tick passes without a heartbeat".to_owned()),
        Action::Tick if before.down == Some(before.target) => {
            (AGENT, format!("calls server {}, which is down", before.target))
        }
        Action::Tick => (AGENT, format!("sends a heartbeat to server {}", before.target)),
        Action::Report(passes) => (AGENT, format!("gets a {} result", result(passes))),
        Action::Order(inventory) => {
            let stamp = if inventory.is_current { "the current" } else { "an old" };
            (SERVERS, format!("a {} result arrives under {stamp} stamp", result(inventory.passes)))
        }
        Action::Fail(server, false) => (SERVERS, format!("server {server} fails")),
        Action::Fail(server, true) => {
            (SERVERS, format!("server {server} fails, and a new leader restarts the timer"))
        }
        Action::Stop => (AGENT, "dies".to_owned()),
        Action::Start => (AGENT, "starts from its disk".to_owned()),
    };

    if after.in_flight.len() > before.in_flight.len() {
        label += "; an inventory is sent";
    }
    if before.is_visible() != after.is_visible() {
        label += if after.is_visible() { "; the instance passes" } else { "; the instance is hidden" };
    }
    Diagram { actor: Some(actor.to_owned()), kind: kind.to_string(), label, ..Diagram::default() }
}
