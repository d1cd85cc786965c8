//! Draws a model and a run, logs the run, and then damages one event. The validator must agree with a reference on both logs.
//!
//! Each run draws a fresh seed. `QUORATE_SEED` repeats one, and `QUORATE_TIER=full` draws 20,000 logs.

mod damaged;
mod model;
mod reference;
mod styles;

use super::{LogVerdict, Validator, try_validate};
use crate::damage::{inputs, seed};
use model::{ACTIONS, Event, KINDS, PHASES, State, Table};
use proptest::collection::vec;
use proptest::option::weighted;
use proptest::prelude::{Strategy, any, prop_assert, prop_assert_eq};
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed, TestCaseError, TestRunner};
use serde_json::json;
use std::cell::Cell;
use styles::{Style, style};

const MAX_EVENTS: usize = 8;

/// The choices for one step of a run.
#[derive(Clone, Debug)]
struct Step {
    action: Index,
    file: Index,
    cause: Option<Index>,
    is_partial: bool,
    shows_state: bool,
}

#[derive(Clone, Copy, Debug)]
enum Damage {
    Kind,
    Field,
    Phase,
    Waiting,
}

const DAMAGES: [Damage; 4] = [Damage::Kind, Damage::Field, Damage::Phase, Damage::Waiting];

#[derive(Clone, Debug)]
struct Case {
    table: Table,
    files: usize,
    unlogged: Option<&'static str>,
    steps: Vec<Step>,
    styles: Vec<Style>,
    has_numeric_ids: bool,
}

fn case() -> impl Strategy<Value = Case> {
    let table = vec(vec(weighted(0.7, 0..PHASES), usize::from(PHASES)), ACTIONS.len()).prop_map(Table);
    let step = (
        any::<[Index; 2]>(),
        weighted(0.6, any::<Index>()),
        proptest::bool::weighted(0.2),
        proptest::bool::weighted(0.6),
    )
        .prop_map(|([action, file], cause, is_partial, shows_state)| Step {
            action,
            file,
            cause,
            is_partial,
            shows_state,
        });

    (
        table,
        1..=4_usize,
        weighted(0.3, select(&KINDS[..])),
        vec(step, 1..=MAX_EVENTS),
        vec(style(), MAX_EVENTS),
        any::<bool>(),
    )
        .prop_map(|(table, files, unlogged, steps, styles, has_numeric_ids)| Case {
            table,
            files,
            unlogged,
            steps,
            styles,
            has_numeric_ids,
        })
}

impl Case {
    /// The events of the run, and the state after each.
    fn run(&self) -> (Vec<Event>, Vec<State>) {
        let mut state = State::default();
        let mut run = Vec::new();
        for (index, step) in self.steps.iter().enumerate() {
            let allowed = self.table.safe_steps(&state);
            let mut action = None;
            if !allowed.is_empty() {
                let (taken, next) = step.action.get(&allowed).clone();
                action = Some(taken).filter(|taken| Some(taken.parts().0) != self.unlogged);
                state = next;
            }

            let event = Event {
                file: step.file.index(self.files),
                action,
                is_partial: step.is_partial,
                // A log needs at least one action or state.
                state: (step.shows_state || (index == 0 && action.is_none())).then(|| state.clone()),
                cause: step.cause.filter(|_| index > 0).map(|cause| cause.index(index)),
            };
            run.push((event, state.clone()));
        }
        run.into_iter().unzip()
    }

    /// The text of each event.
    fn texts(&self, events: &[Event]) -> Vec<String> {
        let id = |index| if self.has_numeric_ids { json!(index) } else { json!(format!("m{index}")) };
        let mut texts = Vec::new();
        for (index, event) in events.iter().enumerate() {
            let is_received = events.iter().any(|other| other.cause == Some(index));
            texts.push(self.styles[index].write(event, id(index), is_received, event.cause.map(id)));
        }
        texts
    }

    /// The contents of each file that has an event.
    fn files(&self, events: &[Event], texts: &[String]) -> Vec<String> {
        let mut files = vec![String::new(); self.files];
        for (event, text) in events.iter().zip(texts) {
            files[event.file] += text;
        }
        files.retain(|file| !file.is_empty());
        files
    }

    /// Whether the log is accepted. It is an error if the validator and the reference disagree.
    fn is_accepted(&self, events: &[Event]) -> Result<bool, TestCaseError> {
        let texts = self.files(events, &self.texts(events));
        let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
        let validator = Validator::new(self.table.clone()).unlogged(self.unlogged);
        let validation = try_validate(&validator, &Vec::from_iter(texts.chunks(1)))?;

        let expected = reference::accepts(&self.table, events, self.unlogged);
        prop_assert!(validation.verdict != LogVerdict::Unknown, "\n{}{}", texts.join("---\n"), validation);
        prop_assert_eq!(
            validation.verdict == LogVerdict::Accepted,
            expected,
            "\n{}{}",
            texts.join("---\n"),
            validation
        );
        Ok(expected)
    }
}

fn damage(event: &mut Event, mut state: State, damage: Damage, choice: Index) {
    let kind = event.action.map(|action| action.parts().0);
    let others = ACTIONS.into_iter().filter(|other| Some(*other) != event.action);
    let (alike, unlike): (Vec<_>, Vec<_>) = others.partition(|other| Some(other.parts().0) == kind);

    match damage {
        Damage::Field if !alike.is_empty() => event.action = Some(*choice.get(&alike)),
        Damage::Field | Damage::Kind => event.action = Some(*choice.get(&unlike)),
        Damage::Phase => event.state = Some(State { phase: (state.phase + 1) % PHASES, ..state }),
        Damage::Waiting => {
            state.waiting = if state.waiting.is_empty() { [1].into() } else { [].into() };
            event.state = Some(state);
        }
    }
}

#[test]
fn drawn_logs_get_the_verdict_of_the_reference() {
    let seed = seed();
    let logs = inputs(800);
    let config = Config {
        cases: logs / 2,
        rng_seed: RngSeed::Fixed(seed),
        failure_persistence: None,
        ..Config::default()
    };
    let damages = select(&DAMAGES[..]);
    let rejected = Cell::new(0);

    let result = TestRunner::new(config).run(
        &(case(), damages, any::<[Index; 2]>()),
        |(case, kind, [event, choice])| {
            let (mut events, states) = case.run();
            prop_assert!(case.is_accepted(&events)?, "a run of the model is rejected");

            damage(event.get_mut(&mut events), event.get(&states).clone(), kind, choice);
            if !case.is_accepted(&events)? {
                rejected.set(rejected.get() + 1);
            }
            Ok(())
        },
    );
    if let Err(error) = result {
        panic!("{error}");
    }

    // The undamaged half is accepted.
    println!("{} of {logs} logs are rejected", rejected.get());
    assert!(rejected.get() * 5 >= logs, "fewer than a fifth of the logs are rejected");
}
