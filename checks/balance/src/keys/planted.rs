//! Known defects, planted around keys and sessions.

use quorate::replicated::ApplyFn;
use quorate_core::balance::keys::{Command, Keys, Output, Refused};
use quorate_machine::Replicated;

/// A defect, and how soon the specification must refuse it.
pub struct Planted {
    /// Its id, the same as in the models.
    pub id: &'static str,
    /// The fault in one sentence.
    pub says: &'static str,
    /// The steps of the shortest run that shows it.
    pub steps: u32,
    /// The wrong way to apply a command.
    pub apply: ApplyFn<Keys>,
}

/// Every planted defect.
pub fn all() -> Vec<Planted> {
    vec![
        Planted { id: "stolen", says: "a session takes a key that another one has", steps: 2, apply: steal },
        Planted {
            id: "undelayed",
            says: "a key is free at once when a session ends",
            steps: 3,
            apply: end_early,
        },
    ]
}

/// The holder is made to release the key first.
fn steal(keys: &mut Keys, index: u64, command: &Command) -> Output {
    let output = keys.apply(index, command);
    let (Command::Acquire { key, value, .. }, Output::Refused(Refused::Taken(session))) = (command, output)
    else {
        return output;
    };
    keys.apply(index, &Command::Release { key: key.clone(), value: value.clone(), session });
    keys.apply(index, command)
}

/// The end of a session is dated back, so that the lock-delay is over.
fn end_early(keys: &mut Keys, index: u64, command: &Command) -> Output {
    match command {
        Command::End { session, .. } => keys.apply(index, &Command::End { session: *session, at_ms: 0 }),
        _ => keys.apply(index, command),
    }
}
