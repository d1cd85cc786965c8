//! Sequence diagrams of the steps.

use super::action::Action;
use super::state::{Entry, Server};
use super::{Sessions, kind};
use quorate_spec::{Actor, Diagram};

/// The diagram's lanes: the log and the servers.
pub(super) fn actors(model: &Sessions) -> Vec<Actor> {
    let log = Actor { id: "log".to_owned(), name: "log".to_owned(), role: "log".to_owned() };
    let servers = (0..model.servers).map(|number| Actor::new(format!("s{number}"), "server", number));
    [log].into_iter().chain(servers).collect()
}

/// The diagram of one step.
pub(super) fn picture(action: &Action) -> Diagram {
    let (actor, label) = match *action {
        Action::Order(entry) => ("log".to_owned(), ordered(entry)),
        Action::Apply(server) => (lane(server), "applies the next entry".to_owned()),
        Action::Tick(server) => (lane(server), "its clock ticks".to_owned()),
        Action::Hear(server) => (lane(server), "receives a heartbeat".to_owned()),
        Action::Propose(server) => (lane(server), "proposes to expire the session".to_owned()),
    };
    Diagram { actor: Some(actor), kind: kind(action).to_string(), label, ..Diagram::default() }
}

/// The label of the step that appends `entry` to the log.
fn ordered(entry: Entry) -> String {
    match entry {
        Entry::Open => "the session begins".to_owned(),
        Entry::Write => "the session writes".to_owned(),
        Entry::Lead(server) => format!("server {} becomes leader", server.0),
        Entry::Expire { term, .. } => format!("appends the expiry that was proposed in term {term}"),
    }
}

fn lane(server: Server) -> String {
    format!("s{}", server.0)
}
