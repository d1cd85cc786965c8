//! Sequence diagrams of the steps.

mod label;

use super::action::Action;
use super::state::{Client, Server, State};
use super::{Recipe, kinds};
use label::Step;
use quorate_spec::{Actor, Diagram};

/// The diagram's lanes: the clients, the servers, the guarded resource.
pub(super) fn actors(model: &Recipe) -> Vec<Actor> {
    let clients = (0..model.clients).map(|number| Actor::new(format!("c{number}"), "client", number));
    let servers = (0..model.servers).map(|number| Actor::new(format!("s{number}"), "server", number));
    let resource = Actor { id: "data".to_owned(), name: "data".to_owned(), role: "resource".to_owned() };
    clients.chain(servers).chain([resource]).collect()
}

/// The diagram of the step that `action` takes from `before` to `after`.
pub(super) fn picture(model: &Recipe, before: &State, action: &Action, after: &State) -> Diagram {
    let step = Step { model, before, after };
    let (actor, label) = match *action {
        Action::Create(client) => (lane(client), step.create(client)),
        Action::Lose(client) => (lane(client), "gets no reply to its create".to_owned()),
        Action::Retry(client) => (lane(client), step.retry(client)),
        Action::List(client) => (lane(client), step.list(client)),
        Action::Notify(client) => (lane(client), step.notify(client)),
        Action::Write(client) => (lane(client), step.write()),
        Action::Release(client) => (lane(client), step.release(client)),
        Action::Expire(client) => (server_lane(after.leader), step.expire(client)),
        Action::Learn(client) => (lane(client), "learns that its session has ended".to_owned()),
        Action::Move(client, server) => (lane(client), step.relocate(client, server)),
        Action::Apply(server) => (server_lane(server), step.apply(server)),
        Action::Failover => {
            (server_lane(after.leader), "becomes leader, because the old leader failed".to_owned())
        }
    };

    let fault = match action {
        Action::Lose(_) => Some("loss".to_owned()),
        Action::Failover => Some("crash".to_owned()),
        Action::Expire(_) => Some("expiry".to_owned()),
        _ => None,
    };
    Diagram { actor: Some(actor), kind: kinds::of(action).to_string(), label, fault, ..Diagram::default() }
}

pub(super) fn lane(client: Client) -> String {
    format!("c{}", client.0)
}

fn server_lane(server: Server) -> String {
    format!("s{}", server.0)
}
