//! Trace validation, with the model of a mutex.

mod caveats;
mod command;
mod drawn;
mod garbled;
mod input;
mod logs;
mod mapped;
mod misnamed;
mod orders;
mod values;
mod verdicts;

use quorate::prelude::*;
use quorate::validate::{InputError, LogVerdict, Unexplained, Validation, Validator};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Three clients share a mutex. Client 2 must never hold it.
#[derive(Clone, Default)]
struct Mutex {
    /// Counts the calls of `next_state`.
    steps: Arc<AtomicU64>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct State {
    holder: Option<u8>,
    ticks: u64,
}

#[derive(Clone, Copy, PartialEq, Debug)]
enum Action {
    Lock { client: u8 },
    Unlock { client: u8 },
    Tick,
}

impl Model for Mutex {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend((0..3).map(|client| Action::Lock { client }));
        actions.extend(state.holder.map(|client| Action::Unlock { client }));
        actions.push(Action::Tick);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.steps.fetch_add(1, Relaxed);
        match action {
            Action::Lock { .. } if state.holder.is_some() => None,
            Action::Lock { client } => Some(State { holder: Some(client), ..*state }),
            Action::Unlock { .. } => Some(State { holder: None, ..*state }),
            Action::Tick => Some(State { ticks: state.ticks + 1, ..*state }),
        }
    }
}

impl Spec for Mutex {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Lock"), Kind("Unlock"), Kind("Tick")]
    }

    fn kind(&self, action: &Action) -> Kind {
        match action {
            Action::Lock { .. } => Kind("Lock"),
            Action::Unlock { .. } => Kind("Unlock"),
            Action::Tick => Kind("Tick"),
        }
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("barred", "client 2 never holds", |_, state| state.holder != Some(2));
        claims.always_step("brief", "no tick while held", |_, before, action, _| {
            *action != Action::Tick || before.holder.is_none()
        });
        claims
            .always("early", "the clock does not overflow", |_, state| state.ticks < u64::MAX)
            .when(|_, state| state.ticks > 0);
        claims.sometimes("held", "the mutex is held", |_, state| state.holder.is_some());
    }

    fn refusal(&self, state: &State, _: &Action) -> Option<String> {
        Some(format!("client {} holds the mutex", state.holder?))
    }
}

const LOCK_0: &str = r#"{"action": "Lock", "client": 0}"#;
const LOCK_1: &str = r#"{"action": "Lock", "client": 1}"#;
const UNLOCK_0: &str = r#"{"action": "Unlock", "client": 0}"#;
const UNLOCK_1: &str = r#"{"action": "Unlock", "client": 1}"#;
const LOCK_ANY: &str = r#"{"action": "Lock"}"#;

fn mutex() -> Validator {
    Validator::new(Mutex::default())
}

/// Writes the lines of each process to the files `p0`, `p1` and so on.
fn write(folder: &Path, processes: &[&[&str]]) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for (index, lines) in processes.iter().enumerate() {
        let file = folder.join(format!("p{index}"));
        std::fs::write(&file, lines.join("\n")).unwrap();
        files.push(file);
    }
    files
}

fn try_validate(validator: &Validator, processes: &[&[&str]]) -> Result<Validation, InputError> {
    let folder = tempfile::tempdir().unwrap();
    validator.validate(write(folder.path(), processes))
}

#[track_caller]
fn accepted(validator: &Validator, processes: &[&[&str]]) -> Validation {
    let validation = try_validate(validator, processes).unwrap();
    assert_eq!(validation.verdict, LogVerdict::Accepted, "{validation}");
    validation
}

#[track_caller]
fn rejected(validator: &Validator, processes: &[&[&str]]) -> Unexplained {
    let validation = try_validate(validator, processes).unwrap();
    let LogVerdict::Rejected(unexplained) = validation.verdict else { panic!("{validation}") };
    unexplained
}

/// Expects an undecided verdict, whose report names each of the `causes`.
#[track_caller]
fn assert_undecided(validator: &Validator, processes: &[&[&str]], causes: &[&str]) {
    let validation = try_validate(validator, processes).unwrap();
    assert_eq!(validation.verdict, LogVerdict::Unknown, "{validation}");
    for cause in causes {
        assert!(validation.to_string().contains(cause), "expected {cause:?} in\n{validation}");
    }
}

#[track_caller]
fn assert_named(validation: &Validation, caveat: &str) {
    assert!(
        validation.caveats.iter().any(|line| line.contains(caveat)),
        "expected {caveat:?} in\n{validation}"
    );
}
