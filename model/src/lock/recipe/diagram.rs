//! Sequence diagrams of the steps.

use super::action::Action;
use super::state::{Client, Phase, Server, State};
use super::{Recipe, kinds};
use quorate_spec::{Actor, Diagram};

/// The diagram's lanes: the clients, the servers, the guarded resource.
pub(super) fn actors(model: &Recipe) -> Vec<Actor> {
    let clients = (0..model.clients).map(|number| Actor::new(format!("c{number}"), "client", number));
    let servers = (0..model.servers).map(|number| Actor::new(format!("s{number}"), "server", number));
    let resource = Actor { id: "data".to_owned(), name: "data".to_owned(), role: "resource".to_owned() };
    clients.chain(servers).chain([resource]).collect()
}

/// The diagram of one step.
pub(super) fn picture(model: &Recipe, action: &Action, after: &State) -> Diagram {
    let (actor, label) = match *action {
        Action::Create(client) => (lane(client), "joins the queue".to_owned()),
        Action::Lose(client) => (lane(client), "gets no reply".to_owned()),
        Action::Retry(client) => (lane(client), "reconnects and looks for its node".to_owned()),
        Action::List(client) => (lane(client), list_label(model, client, after)),
        Action::Notify(client) => {
            (lane(client), "is notified that its predecessor's node was deleted".to_owned())
        }
        Action::Write(client) => (lane(client), "writes to the guarded resource".to_owned()),
        Action::Release(client) => (lane(client), "releases the lock".to_owned()),
        Action::Expire(client) => {
            (server_lane(after.leader), format!("ends the session of client {}", client.0))
        }
        Action::Learn(client) => (lane(client), "learns that its session has ended".to_owned()),
        Action::Move(client, server) => (lane(client), format!("connects to server {}", server.0)),
        Action::Apply(server) => (server_lane(server), "applies the next entry".to_owned()),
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

/// The label of a `List` step: what the client concludes from the queue.
fn list_label(model: &Recipe, client: Client, after: &State) -> String {
    let what = match after.clients[usize::from(client.0)].phase {
        Phase::Holding(node) => format!("holds the lock, with token {}", model.token(node).0),
        Phase::Waiting { before, .. } => format!("waits for node {}", before.0),
        _ => "finds that its session has ended".to_owned(),
    };
    format!("lists the queue and {what}")
}

pub(super) fn lane(client: Client) -> String {
    format!("c{}", client.0)
}

fn server_lane(server: Server) -> String {
    format!("s{}", server.0)
}
