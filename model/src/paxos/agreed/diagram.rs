//! Sequence diagrams of the steps, with lanes for the clients, the log and the servers.

use super::Agreed;
use super::action::Action;
use super::kind;
use super::state::{Client, CommandId, Index, Server};
use quorate_spec::{Actor, Diagram, words::plural};

/// The diagram's lanes: the clients, the log, the servers.
pub(super) fn actors(model: &Agreed) -> Vec<Actor> {
    let clients = (0..model.clients).map(|number| Actor::new(format!("c{number}"), "client", number));
    let log = Actor { id: "log".to_owned(), name: "log".to_owned(), role: "log".to_owned() };
    let servers = (0..model.servers).map(|number| Actor::new(format!("s{number}"), "server", number));
    clients.chain([log]).chain(servers).collect()
}

/// The diagram of one step. Only a defect shortens the log.
pub(super) fn picture(action: &Action, is_shortened: bool) -> Diagram {
    let (actor, label) = match *action {
        Action::Ask { stamp } => (client_lane(stamp.client), format!("submits {}", name(stamp))),
        Action::Order { stamp } => ("log".to_owned(), format!("{} is appended to the log", name(stamp))),
        Action::Evict { client } => ("log".to_owned(), format!("client {} is evicted", client.0)),
        Action::Apply { server } => (server_lane(server), "applies the next entry".to_owned()),
        Action::Install { server, upto } => {
            (server_lane(server), format!("installs the snapshot {}", after(upto)))
        }
        Action::Restart { server, upto } => {
            (server_lane(server), format!("crashes and restarts from the state {}", after(upto)))
        }
        Action::Answer { stamp, server } => (server_lane(server), format!("answers {}", name(stamp))),
        Action::Lose { stamp } => (client_lane(stamp.client), format!("gets no reply to {}", name(stamp))),
        Action::Refuse { stamp, server } => (server_lane(server), format!("refuses {}", name(stamp))),
        Action::AskRead { read } => ("log".to_owned(), format!("read {} begins", read.0)),
        Action::ReadIndex { read, index } => {
            ("log".to_owned(), format!("read {} must see the state {}", read.0, after(index)))
        }
        Action::Read { read, server } => (server_lane(server), format!("answers read {}", read.0)),
    };

    let label = if is_shortened { format!("{label}, and the log drops its last entry") } else { label };
    let fault = match action {
        Action::Restart { .. } => Some("restart".to_owned()),
        Action::Lose { .. } => Some("loss".to_owned()),
        _ => None,
    };
    Diagram { actor: Some(actor), kind: kind(action).to_string(), label, fault, ..Diagram::default() }
}

fn name(id: CommandId) -> String {
    format!("command {} of client {}", id.sequence, id.client.0)
}

fn after(index: Index) -> String {
    format!("after {}", plural(index.0, "entry"))
}

fn client_lane(client: Client) -> String {
    format!("c{}", client.0)
}

fn server_lane(server: Server) -> String {
    format!("s{}", server.0)
}
