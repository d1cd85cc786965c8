//! Sequence diagrams of the writes, with lanes for the sessions, the leader and the tree.

use super::action::{Action, Operation};
use super::state::{Reply, Session, State};
use super::{OPENED, kind};
use quorate_spec::{Actor, Diagram};

/// The diagram's lanes: the sessions, the leader, the tree.
pub(super) fn actors() -> Vec<Actor> {
    let sessions = (1..=OPENED).map(|number| Actor::new(format!("c{number}"), "client", number));
    let actor = |id: &str| Actor { id: id.to_owned(), name: id.to_owned(), role: id.to_owned() };
    sessions.chain([actor("leader"), actor("tree")]).collect()
}

/// The diagram of one step.
pub(super) fn picture(action: &Action, after: &State) -> Diagram {
    let (actor, label) = match action {
        Action::Open => ("tree".to_owned(), "opens a session".to_owned()),
        Action::Close { session } => (lane(*session), "ends its session".to_owned()),
        Action::Write { session, operations } => {
            (lane(*session), operations.iter().map(operation).collect::<Vec<_>>().join(", "))
        }
        Action::Reap { path } => ("leader".to_owned(), format!("removes {path} if it is empty")),
        Action::Lead { term } => ("leader".to_owned(), format!("begins term {term}")),
        Action::Expire { session, .. } => {
            ("leader".to_owned(), format!("expires the session of client {}", session.client()))
        }
    };

    let refusal = match after.reply {
        Some(Reply::Refused(_, why)) => format!(": {why:?}"),
        Some(Reply::Void) => ": too late".to_owned(),
        _ => String::new(),
    };
    let kind = kind(action).to_string();
    let label = format!("{label}{refusal}");
    Diagram { actor: Some(actor), kind, label, ..Diagram::default() }
}

/// One operation in words. An ellipsis stands for the number of a sequential node.
fn operation(operation: &Operation) -> String {
    match operation {
        Operation::Create { path, sequential: true, .. } => format!("creates {path}…"),
        Operation::Create { path, .. } => format!("creates {path}"),
        Operation::Delete { path, .. } => format!("deletes {path}"),
        Operation::Set { path, .. } => format!("writes {path}"),
        Operation::Check { path, .. } => format!("checks {path}"),
    }
}

fn lane(session: Session) -> String {
    format!("c{}", session.client())
}
