//! Reads events of any shape, which a function of the user turns into formulas.

use super::model::{Logged, Move};
use crate::error::or_stop;
use crate::program::Program;
use crate::stack::on_large_stack;
use crate::state::State;
use quorate::prelude::Kind;
use quorate::validate::{Discrepancy, EventReader, Fields, Gaps, Validator};
use serde::de::DeserializeOwned;
use std::sync::Arc;

type Translation<E> = dyn Fn(E, &State) -> Vec<Arc<str>> + Send + Sync;

struct Translated<E>(Box<Translation<E>>);

/// The steps that the first formulas of an event have taken.
type Way = Vec<Move>;

pub(crate) fn validator_with<E: DeserializeOwned + 'static>(
    program: &Arc<Program>,
    translate: Box<Translation<E>>,
) -> Validator {
    let model = Logged::new(program);
    let name = model.name().to_owned();
    Validator::with_reader(&name, model, Translated(translate))
}

impl<E: DeserializeOwned> Translated<E> {
    fn formulas(&self, state: &State, line: &Fields) -> Vec<Arc<str>> {
        self.0(E::deserialize(line).expect("expected the validator to examine each event first"), state)
    }
}

fn end_of<'s>(way: &'s Way, start: &'s State) -> &'s State {
    way.last().map_or(start, |step| &step.after)
}

/// Extends each way by each step of a formula.
fn extended(model: &Logged, start: &State, ways: &[Way], text: &str) -> Vec<Way> {
    let program = &model.program;
    let formula = or_stop(program.formula(text));
    let kind = on_large_stack(|| program.kind_of(&formula));

    let mut longer: Vec<Way> = Vec::new();
    for way in ways {
        let before = end_of(way, start).values();
        for values in or_stop(program.follow(text, &formula, before)) {
            let after = if program.takes_step(&formula) {
                model.reach(Some(before), values)
            } else {
                State::of_candidates(program, vec![values], Vec::new())
            };
            let step = Move { kind, label: text.to_owned(), action: None, arguments: Vec::new(), after };
            longer.push(way.iter().cloned().chain([step]).collect());
        }
    }
    longer
}

impl<E: DeserializeOwned> EventReader<Logged> for Translated<E> {
    fn reads_every_line(&self) -> bool {
        true
    }

    fn examine(&self, _: &Logged, line: &Fields) -> Result<bool, String> {
        E::deserialize(line).map(|_| true).map_err(|error| error.to_string())
    }

    fn explanations(&self, model: &Logged, state: &State, line: &Fields) -> Vec<Way> {
        self.formulas(state, line)
            .iter()
            .fold(vec![Way::new()], |ways, text| extended(model, state, &ways, text))
    }

    fn kinds_named(&self, model: &Logged, name: &str) -> Option<Vec<Kind>> {
        model.kinds_named(name)
    }

    fn actions_of(&self, model: &Logged, state: &State, kind: Kind) -> Vec<Move> {
        model.moves(state, &model.focus(kind, Vec::new()))
    }

    fn mismatch(&self, model: &Logged, state: &State, line: &Fields) -> Discrepancy {
        let mut mismatch = Discrepancy::default();
        let mut ways = vec![Way::new()];
        for (index, text) in self.formulas(state, line).iter().enumerate() {
            let longer = extended(model, state, &ways, text);
            if longer.is_empty() {
                let ends = Vec::from_iter(ways.iter().map(|way| end_of(way, state).values().clone()));
                let refusal = model.program.why_not(&or_stop(model.program.formula(text)), &ends);
                // An earlier formula that fits counts for more than any number of conjuncts.
                mismatch.progress = (index << 20) + refusal.explanation.progress();
                mismatch.nearest = Some(text.to_string());
                mismatch.reason = refusal.to_string();
                mismatch.place = refusal.explanation.place().map(str::to_owned);
                break;
            }
            ways = longer;
        }
        mismatch
    }

    fn gaps(&self, _: &Logged, _: &Fields, _: &[Move]) -> Gaps {
        Gaps::default()
    }

    fn caveats(&self, model: &Logged) -> Vec<String> {
        model.caveats()
    }

    fn doubts(&self, model: &Logged) -> Vec<String> {
        model.program.undecided_beside_code()
    }
}
