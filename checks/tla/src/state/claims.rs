//! The claims that a configuration makes: its invariants, and the safety of its properties.
//!
//! Each must hold of every candidate, because the specification can reach each of them. The closures are never freed,
//! so they get the program from the state.

use super::candidates::State;
use crate::error::or_stop;
use crate::eval::Explanation;
use crate::expr::Ref;
use crate::program::Program;
use crate::value::Value;
use quorate::prelude::{Claims, Model};

pub(crate) fn add_claims<M: Model<State = State>>(program: &Program, claims: &mut Claims<M>) {
    for (index, invariant) in program.invariants.iter().enumerate() {
        claims.named(&invariant.name, "an invariant of the specification").always(move |_, state| {
            let invariant = &state.program.invariants[index];
            judge(&invariant.name, &invariant.expr, state)
        });
    }

    for (index, property) in program.properties.iter().enumerate() {
        let mut id = property.name.clone();
        if property.step.is_some() {
            claims
                .named(&id, "each step satisfies this property of the specification")
                .every_step(move |step| judge_breach(index, true, step.after));
            id += "-states";
        }
        if property.initial.is_some() || property.always.is_some() {
            claims.named(id, "the states satisfy this property of the specification").always(
                move |_, state| {
                    judge_breach(index, false, state)?;
                    let property = &state.program.properties[index];
                    property.always.as_ref().map_or(Ok(()), |always| judge(&property.name, always, state))
                },
            );
        }
    }
}

/// Whether an invariant or a conjunct `[]P` is false in a state.
pub(crate) fn is_violated_in(program: &Program, state: &[Value]) -> bool {
    let invariants = program.invariants.iter().map(|invariant| (&invariant.name, &invariant.expr));
    let properties =
        program.properties.iter().filter_map(|property| Some((&property.name, property.always.as_ref()?)));
    invariants.chain(properties).any(|(name, expr)| !or_stop(program.holds(name, expr, state, None)))
}

fn judge(name: &str, predicate: &Ref, state: &State) -> Result<(), String> {
    let program = &state.program;
    match state.candidates().iter().find(|values| !or_stop(program.holds(name, predicate, values, None))) {
        Some(values) => Err(format!("{name} is false: {}", reason(program, predicate, values, None))),
        None => Ok(()),
    }
}

/// Judges the step to `state`, or else `state` as a first state.
fn judge_breach(index: usize, is_step: bool, state: &State) -> Result<(), String> {
    let program = &state.program;
    let property = &program.properties[index];
    let name = &property.name;

    for breach in state.breaches().iter().filter(|breach| breach.property == index) {
        match (&breach.before, &property.step, &property.initial) {
            (Some(before), Some(step), _) if is_step => {
                return Err(format!(
                    "{name} is false of this step: {}",
                    reason(program, step, before, Some(&breach.after))
                ));
            }
            (None, _, Some(initial)) if !is_step => {
                return Err(format!(
                    "{name} is false of the first state: {}",
                    reason(program, initial, &breach.after, None)
                ));
            }
            _ => {}
        }
    }
    Ok(())
}

fn reason(program: &Program, formula: &Ref, state: &[Value], next: Option<&[Value]>) -> Explanation {
    let mut explanation = Explanation::default();
    program.explain(formula, state, next, &mut explanation);
    explanation
}
