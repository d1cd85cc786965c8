//! Known defects, injected by wrapping the function that applies key and session commands.

use quorate::replicated::ApplyFn;
use quorate_core::balance::keys::{Command, Keys, Output, Refused};
use quorate_machine::Replicated;

/// A planted defect, and the length of the counterexample that the refinement check must find.
pub struct Planted {
    /// The defect's id, the same as in the models.
    pub id: &'static str,
    /// A short description of the defect.
    pub says: &'static str,
    /// The length of the shortest counterexample.
    pub steps: u32,
    /// The defective function that applies a command.
    pub apply: ApplyFn<Keys>,
}

/// Every planted defect.
#[inline]
pub fn all() -> Vec<Planted> {
    vec![
        Planted { id: "stolen", says: "a session acquires a key that another holds", steps: 2, apply: steal },
        Planted {
            id: "undelayed",
            says: "a key is free without its lock-delay when a session ends",
            steps: 3,
            apply: end_early,
        },
    ]
}

/// Lets a session acquire a held key, by releasing the key for its holder first.
#[inline]
fn steal(keys: &mut Keys, index: u64, command: &Command) -> Output {
    let output = keys.apply(index, command);
    let (Command::Acquire { key, value, .. }, Output::Refused(Refused::Taken(session))) = (command, output)
    else {
        return output;
    };
    keys.apply(index, &Command::Release { key: key.clone(), value: value.clone(), session });
    keys.apply(index, command)
}

/// Backdates the end of a session, so that its lock-delay has already passed.
#[inline]
fn end_early(keys: &mut Keys, index: u64, command: &Command) -> Output {
    match command {
        Command::End { session, .. } => keys.apply(index, &Command::End { session: *session, at_ms: 0 }),
        _ => keys.apply(index, command),
    }
}
