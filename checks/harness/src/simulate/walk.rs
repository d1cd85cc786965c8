//! One random run, under the eyes of the judge.

use super::Random;
use super::chooser::Chooser;
use crate::judge::{Ending, Judge};
use crate::verdict::Run;
use quorate_spec::{Claim, Spec};
use std::hash::Hash;

/// A run asks whether to stop once in this many steps.
const STOP_INTERVAL: usize = 256;

/// What selects the steps of a run.
#[derive(Clone, Copy)]
pub(crate) enum Choices<'a> {
    /// The chooser's own random numbers, for up to this many steps.
    Seeded(usize),
    /// One number for each step, which seeds the chooser.
    Weighted(&'a [u16]),
    /// One number for each step, which is an index among all successors. That takes longer, and uses up the budgets of
    /// faults at once.
    Even(&'a [u16]),
}

/// Continues `run` from its initial state. It has no ending if `must_stop` has ended it.
///
/// # Errors
/// The claim that the run violates at its end.
pub(crate) fn walk<M: Spec<State: Hash, Action: Clone>>(
    run: &mut Run<M>,
    chooser: &mut Chooser<'_, M>,
    choices: Choices<'_>,
    judge: &mut Judge<'_, M>,
    must_stop: &dyn Fn() -> bool,
) -> Result<Option<Ending>, Box<Claim<M>>> {
    let steps = match choices {
        Choices::Seeded(steps) => steps,
        Choices::Weighted(list) | Choices::Even(list) => list.len(),
    };

    judge.state(run.last())?;
    for index in 0..steps {
        if index > 0 && index.is_multiple_of(STOP_INTERVAL) && must_stop() {
            return Ok(None);
        }

        let step = match choices {
            Choices::Seeded(_) => chooser.next(run.last(), judge),
            Choices::Weighted(list) => {
                chooser.random = Random::new(list[index].into());
                chooser.next(run.last(), judge)
            }
            Choices::Even(list) => chooser.nth(run.last(), list[index]),
        };
        let Some(step) = step else {
            return Ok(Some(if judge.end(run)? { Ending::AtRest } else { Ending::Cornered }));
        };

        // No run has to take a fault, so this one could have ended here.
        if chooser.model.is_fault(&step.0) {
            judge.end(run)?;
        }
        run.steps.push(step);
        judge.last_step(run)?;
    }
    Ok(Some(if judge.end(run)? { Ending::AtRest } else { Ending::Unfinished }))
}
