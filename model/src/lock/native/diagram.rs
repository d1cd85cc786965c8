//! How a request looks.

use super::action::Action;
use super::state::{Client, Reply, State};
use super::{Native, kind};
use quorate_spec::{Actor, Diagram};

/// The lanes: the clients and the lock.
pub(super) fn actors(model: &Native) -> Vec<Actor> {
    let clients = (0..model.clients).map(|number| Actor::new(format!("c{number}"), "client", number));
    let lock = Actor { id: "lock".to_owned(), name: "lock".to_owned(), role: "lock".to_owned() };
    clients.chain([lock]).collect()
}

/// How `action` looks.
pub(super) fn picture(action: &Action, after: &State) -> Diagram {
    let (actor, what) = match action {
        Action::Acquire { client, share, .. } => (lane(*client), format!("asks for {share}")),
        Action::Release { client, token } => (lane(*client), format!("releases with token {}", token.0)),
        Action::Cancel { client } => (lane(*client), "gives up".to_owned()),
        Action::Close { client } => (lane(*client), "ends its session".to_owned()),
        Action::Expire { client } => ("lock".to_owned(), format!("{}'s session expires", lane(*client))),
        Action::Elapsed { is_over: true } => {
            ("lock".to_owned(), "time is over for waits and delays".to_owned())
        }
        Action::Elapsed { is_over: false } => ("lock".to_owned(), "some time has passed".to_owned()),
    };
    let told = match after.reply {
        Some(Reply::Holds(token)) => format!(": has the lock, with token {}", token.0),
        Some(Reply::Waits) => ": waits".to_owned(),
        Some(Reply::Unfit) => ": has asked for another share".to_owned(),
        Some(Reply::Expired) => ": its session has ended".to_owned(),
        Some(Reply::Free | Reply::Nothing) | None => String::new(),
    };
    let (kind, label) = (kind(action).to_string(), format!("{what}{told}"));
    Diagram { actor: Some(actor), kind, label, ..Diagram::default() }
}

fn lane(client: Client) -> String {
    format!("c{}", client.0)
}
