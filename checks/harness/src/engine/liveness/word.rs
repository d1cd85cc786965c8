//! The truth of a temporal formula on one run, which is given as the atoms of its steps.
//!
//! This follows the definitions of the operators, and shares nothing with the automaton whose findings it confirms.

use quorate_spec::temporal::{Atoms, Temporal};

/// Whether `formula` is true of the run that repeats `steps[start..]` forever. That loop must not be empty.
pub(super) fn holds(formula: &Temporal, steps: &[&Atoms], start: usize) -> bool {
    truths(formula, steps, start)[0]
}

/// The truth of `formula` from each step on.
fn truths(formula: &Temporal, steps: &[&Atoms], start: usize) -> Vec<bool> {
    match formula {
        Temporal::Atom(atom) => steps.iter().map(|step| step.contains(*atom)).collect(),
        Temporal::Not(inner) => truths(inner, steps, start).into_iter().map(|truth| !truth).collect(),
        Temporal::Fair(action) => truths(&action.definition(), steps, start),
        Temporal::And(parts) | Temporal::Or(parts) => {
            let decisive = matches!(formula, Temporal::Or(_));
            let mut all = vec![!decisive; steps.len()];
            for part in parts {
                for (truth, own) in all.iter_mut().zip(truths(part, steps, start)) {
                    if own == decisive {
                        *truth = decisive;
                    }
                }
            }
            all
        }
        Temporal::Always(inner) | Temporal::Eventually(inner) => {
            let decisive = matches!(formula, Temporal::Eventually(_));
            // A step of the loop comes after every step. Any other comes only after the earlier ones.
            let decided = match truths(inner, steps, start).iter().rposition(|truth| *truth == decisive) {
                Some(last) if last >= start => steps.len(),
                Some(last) => last + 1,
                None => 0,
            };
            (0..steps.len()).map(|index| (index < decided) == decisive).collect()
        }
    }
}

/// The index of the first of `steps` after which `formula` is false, however the run goes on.
pub(super) fn refuted_at(formula: &Temporal, steps: &[&Atoms]) -> Option<usize> {
    Some(settled(formula, false, steps)[0]).filter(|index| *index != NEVER)
}

const NEVER: usize = usize::MAX;

/// From each step on: the index of the step that shows `formula` to have the value `truth`, or [`NEVER`].
fn settled(formula: &Temporal, truth: bool, steps: &[&Atoms]) -> Vec<usize> {
    match (formula, truth) {
        (Temporal::Atom(atom), _) => {
            let at =
                |(index, step): (usize, &&Atoms)| if step.contains(*atom) == truth { index } else { NEVER };
            steps.iter().enumerate().map(at).collect()
        }
        (Temporal::Not(inner), _) => settled(inner, !truth, steps),
        (Temporal::And(parts) | Temporal::Or(parts), _) => {
            let needs_all = matches!(formula, Temporal::And(_)) == truth;
            let mut all = Vec::from_iter((0..steps.len()).map(|index| if needs_all { index } else { NEVER }));
            for part in parts {
                for (index, own) in all.iter_mut().zip(settled(part, truth, steps)) {
                    *index = if needs_all { own.max(*index) } else { own.min(*index) };
                }
            }
            all
        }
        (Temporal::Eventually(inner), true) | (Temporal::Always(inner), false) => {
            let mut all = settled(inner, truth, steps);
            for index in (1..all.len()).rev() {
                all[index - 1] = all[index - 1].min(all[index]);
            }
            all
        }
        (Temporal::Always(_) | Temporal::Eventually(_) | Temporal::Fair(_), _) => vec![NEVER; steps.len()],
    }
}
