//! Sequence diagrams of the steps.

use super::Queries;
use super::action::Action;
use super::state::{Call, Index, LISTS, State};
use quorate_spec::{
    Actor, Diagram, Spec,
    words::{list, named, plural},
};

/// The diagram's lanes: the replicas and the watchers.
pub(super) fn actors(model: &Queries) -> Vec<Actor> {
    let lane = |role: &str, number: u8| Actor {
        id: format!("{role}{number}"),
        name: format!("{role} {number}"),
        role: role.to_owned(),
    };
    let replicas = (0..model.replicas).map(|number| lane("replica", number));
    replicas.chain((0..model.watchers).map(|number| lane("watcher", number))).collect()
}

/// The diagram of one step.
pub(super) fn picture(model: &Queries, before: &State, action: &Action, after: &State) -> Diagram {
    let now = |watcher: u8| after.watchers[usize::from(watcher)];
    let label = match *action {
        Action::Append { changes } => {
            let lists = named("list", (0..LISTS).filter(|list| changes[*list]));
            format!("the log gets {}, which changes {lists}", entry(before.log.len() as u8))
        }
        Action::Apply { replica } => {
            format!("applies {}", entry(before.replicas[usize::from(replica)].applied))
        }
        Action::Install { replica, length } => {
            let indices = after.replicas[usize::from(replica)].indices.iter().take(model.lists.into());
            let indices =
                list(indices.enumerate().map(|(list, index)| format!("list {list} has index {}", index.0)));
            format!("installs the snapshot after {}, in which {indices}", plural(length, "entry"))
        }
        Action::Ask { replica, .. } => format!("queries replica {replica}"),
        Action::Look { watcher } => match (before.watchers[usize::from(watcher)].call, now(watcher).call) {
            (Call::Asking(replica) | Call::Waiting(replica), Call::Answered(index)) => {
                format!("is sent the result with index {} by replica {replica}", index.0)
            }
            _ => "has to wait for a change".to_owned(),
        },
        Action::Hear { watcher } => format!("receives the result with index {}", now(watcher).known.0),
        Action::Leave { .. } => "abandons its query".to_owned(),
    };

    let actor = match action {
        Action::Append { .. } => None,
        Action::Apply { replica } | Action::Install { replica, .. } => Some(format!("replica{replica}")),
        Action::Ask { watcher, .. }
        | Action::Look { watcher }
        | Action::Hear { watcher }
        | Action::Leave { watcher } => Some(format!("watcher{watcher}")),
    };
    Diagram { actor, kind: model.kind(action).to_string(), label, ..Diagram::default() }
}

fn entry(position: u8) -> String {
    format!("entry {position} (index {})", Index::of(position).0)
}
