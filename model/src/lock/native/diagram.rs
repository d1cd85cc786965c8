//! Sequence diagrams of the requests.

use super::action::Action;
use super::state::{Client, Reply, State};
use super::{Native, kind};
use quorate_spec::{Actor, Diagram};

/// The diagram's lanes: the clients and the lock.
pub(super) fn actors(model: &Native) -> Vec<Actor> {
    let clients = (0..model.clients).map(|number| Actor::new(format!("c{number}"), "client", number));
    let lock = Actor { id: "lock".to_owned(), name: "lock".to_owned(), role: "lock".to_owned() };
    clients.chain([lock]).collect()
}

/// The diagram of one step.
pub(super) fn picture(action: &Action, after: &State) -> Diagram {
    let (actor, what) = match action {
        Action::Acquire { client, share, .. } => (lane(*client), format!("requests a share of {share}")),
        Action::Release { client, token } => (lane(*client), format!("releases with token {}", token.0)),
        Action::Cancel { client } => (lane(*client), "cancels its wait".to_owned()),
        Action::Close { client } => (lane(*client), "ends its session".to_owned()),
        Action::Expire { client } => {
            ("lock".to_owned(), format!("the session of client {} expires", client.0))
        }
        Action::Elapsed { is_over: true } => (
            "lock".to_owned(),
            "all lock-delays end, and the clients with a time limit leave the queue".to_owned(),
        ),
        Action::Elapsed { is_over: false } => ("lock".to_owned(), "some time has passed".to_owned()),
    };

    let outcome = match after.reply {
        Some(Reply::Holds(token)) => format!(": holds the lock, with token {}", token.0),
        Some(Reply::Waits) => match after.queue.iter().find(|wait| lane(wait.client) == actor) {
            Some(wait) if wait.is_limited => ": waits, with a time limit".to_owned(),
            _ => ": waits".to_owned(),
        },
        Some(Reply::Unfit) => ": refused, it has already requested a different share".to_owned(),
        Some(Reply::Expired) => ": its session has ended".to_owned(),
        Some(Reply::Free | Reply::Nothing) | None => String::new(),
    };
    let kind = kind(action).to_string();
    let label = format!("{what}{outcome}");
    Diagram { actor: Some(actor), kind, label, ..Diagram::default() }
}

fn lane(client: Client) -> String {
    format!("c{}", client.0)
}
