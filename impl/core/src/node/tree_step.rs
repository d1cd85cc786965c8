//! Classifies what each entry does to the tree, so that a server's execution can be recorded as a trace. This
//! module is not a stable interface.

use super::client::Body;
use super::entry::{Command, Entry, EntryKind};
use super::operation::Operation;
use super::state::{Applied, State};
use crate::lock::{self, Change, SessionId};
use crate::paxos::Value;

/// What an executed entry did to the tree.
#[derive(Debug)]
#[non_exhaustive]
pub enum TreeStep<'a> {
    /// The entry opened a session.
    Open,
    /// The entry removed this session, either because of a close request, or because the session had ended
    /// earlier and its last ephemeral znodes are now removed.
    Close(SessionId),
    /// The entry removed this session, because the session expired.
    Expire(SessionId),
    /// The entry began a leader's term.
    Lead,
    /// The entry removed the container znode at this path.
    Reap(&'a str),
    /// The entry is a write: its session, its operations and its result.
    Write(SessionId, &'a [Operation], Body),
    /// The entry is any other command that produced a reply for a client.
    Answer,
    /// Any other entry.
    Other,
}

/// Executes the value of the next slot. Returns the entry's classification, and its changes to znodes.
pub fn execute<'a>(state: &mut State, value: &'a Value<Entry>) -> (TreeStep<'a>, Vec<Change>) {
    let mut command = None;
    let mut container = None;
    match value {
        Value::Command(Entry(EntryKind::Client { proposal, .. })) => command = Some(&*proposal.command),
        Value::Command(Entry(EntryKind::Reap { path, .. })) => {
            let is_container = state.tree.node(path).is_some_and(|node| node.kind == lock::Kind::Container);
            container = is_container.then_some(path.as_str());
        }
        _ => {}
    }

    let mut changes = Vec::new();
    let step = match (state.execute(value, &mut changes), command) {
        (Applied::Attached { session, .. }, _) if session.0 == state.zxid().0 => TreeStep::Open,
        (Applied::Ended { session, is_gone: true, has_expired: true }, _) => TreeStep::Expire(session),
        (Applied::Ended { session, is_gone: true, .. }, _) => TreeStep::Close(session),
        (Applied::Led(_), _) => TreeStep::Lead,
        (Applied::Answered(body), Some(Command::Write { caller, operation })) => {
            TreeStep::Write(caller.session, std::slice::from_ref(operation), body)
        }
        (Applied::Answered(body), Some(Command::Multi { caller, operations })) => {
            TreeStep::Write(caller.session, operations, body)
        }
        (Applied::Answered(_), _) => TreeStep::Answer,
        _ if changes.is_empty() => TreeStep::Other,
        _ => container.map_or(TreeStep::Other, TreeStep::Reap),
    };
    (step, changes.into_iter().map(|(change, _)| change).collect())
}

/// The underlying tree operation.
pub fn on_tree(operation: &Operation) -> &lock::Operation {
    operation.on_tree()
}

/// The paths of the znodes that exist before the first entry, besides the root.
pub fn initial_paths() -> &'static [&'static str] {
    &super::operation::RESERVED
}
