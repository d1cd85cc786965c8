//! Sequence diagrams of the requests.

use super::action::Action;
use super::state::{Index, Refusal, Reply, State};
use super::{Keys, kind};
use quorate_spec::{Actor, Diagram};

/// The diagram's lanes: the sessions, and the key.
pub(super) fn actors(model: &Keys) -> Vec<Actor> {
    let sessions = (0..model.sessions).map(|number| Actor::new(format!("s{number}"), "session", number));
    let key = Actor { id: "key".to_owned(), name: "key".to_owned(), role: "key".to_owned() };
    sessions.chain([key]).collect()
}

/// The diagram of one step.
pub(super) fn picture(before: &State, action: &Action, after: &State) -> Diagram {
    let label = match after.reply {
        Some(Reply::Refused(why)) => format!("{}: {}", refused(action), refusal(why)),
        Some(Reply::Done(_)) | None => done(before, action, after),
    };
    let actor = match action {
        Action::Set { .. } | Action::Delete { .. } => "key".to_owned(),
        Action::Acquire { session, .. } | Action::Release { session } | Action::End { session } => {
            format!("s{session}")
        }
    };
    Diagram { actor: Some(actor), kind: kind(action).to_string(), label, ..Diagram::default() }
}

/// The label of a request that succeeds.
fn done(before: &State, action: &Action, after: &State) -> String {
    let index = after.index().0;
    let now = after.now.0;
    match *action {
        Action::Set { value, .. } => format!("is set to {value}, and has index {index}"),
        Action::Delete { .. } => format!("is deleted, and has index {index}"),
        Action::Acquire { is_late, .. } => {
            let delay = if is_late && before.is_resting { " after the lock-delay" } else { "" };
            let token = after.holder().map_or(0, |holder| holder.token.0);
            format!("acquires the key{delay} at index {now}, with token {token}")
        }
        Action::Release { .. } => "releases the key".to_owned(),
        Action::End { .. } if before.holder() == after.holder() => "ends".to_owned(),
        Action::End { .. } if after.is_resting => "ends and loses the key; a lock-delay starts".to_owned(),
        Action::End { .. } => "ends and loses the key".to_owned(),
    }
}

/// The label of a request that is refused.
fn refused(action: &Action) -> String {
    let condition = |seen: &Option<Index>| match seen {
        None => String::new(),
        Some(Index(0)) => " as a new key".to_owned(),
        Some(seen) => format!(" at index {}", seen.0),
    };

    match action {
        Action::Set { value, seen } => format!("is not set to {value}{}", condition(seen)),
        Action::Delete { seen } => format!("is not deleted{}", condition(seen)),
        Action::Acquire { .. } => "fails to acquire the key".to_owned(),
        Action::Release { .. } => "fails to release the key".to_owned(),
        Action::End { .. } => "fails to end".to_owned(),
    }
}

/// The reason for a refusal, in words.
fn refusal(why: Refusal) -> &'static str {
    match why {
        Refusal::Ended => "the session has ended",
        Refusal::Unknown => "the key does not exist",
        Refusal::Changed => "the key has changed",
        Refusal::Taken => "another session holds it",
        Refusal::Delayed => "the lock-delay is not over",
        Refusal::NotHeld => "the session does not hold it",
    }
}
