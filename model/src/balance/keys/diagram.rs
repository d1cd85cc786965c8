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
pub(super) fn picture(action: &Action, after: &State) -> Diagram {
    let only = |seen: &Option<Index>| match seen {
        None => String::new(),
        Some(Index(0)) => ", if it does not exist".to_owned(),
        Some(seen) => format!(", if its index is {}", seen.0),
    };
    let (session, what) = match action {
        Action::Set { value, seen } => (None, format!("is set to {value}{}", only(seen))),
        Action::Delete { seen } => (None, format!("is deleted{}", only(seen))),
        Action::Acquire { session, is_late: false } => (Some(session), "tries to acquire the key".to_owned()),
        Action::Acquire { session, .. } => {
            (Some(session), "tries to acquire the key, after any lock-delay".to_owned())
        }
        Action::Release { session } => (Some(session), "releases the key".to_owned()),
        Action::End { session } => (Some(session), "ends".to_owned()),
    };
    let outcome = match after.reply {
        Some(Reply::Refused(why)) => match why {
            Refusal::Ended => ": the session has ended",
            Refusal::Unknown => ": the key does not exist",
            Refusal::Changed => ": the key has changed",
            Refusal::Taken => ": another session holds it",
            Refusal::Delayed => ": the lock-delay is not over",
            Refusal::NotHeld => ": the session does not hold it",
        },
        Some(Reply::Done(_)) | None => "",
    };
    let actor = session.map_or_else(|| "key".to_owned(), |session| format!("s{session}"));
    Diagram {
        actor: Some(actor),
        kind: kind(action).to_string(),
        label: format!("{what}{outcome}"),
        ..Diagram::default()
    }
}
