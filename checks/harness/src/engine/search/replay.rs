//! Replays the runs of a report once the model's reductions and caches are off, so that it shows real runs.

use crate::engine::liveness::UNRECORDED;
use crate::engine::report::{Ended, Finding};
use crate::engine::subject::Subject;
use crate::steps;
use crate::user_code::guard::quietly;
use crate::verdict::{Limit, Run, Verdict};
use quorate_spec::{Claim, Shape, Truth};
use stateright::Model;

/// The verdict of a liveness claim whose search does not preserve cycles.
pub(super) fn unrecorded<M: Model>() -> Verdict<M> {
    Verdict::Bounded { limit: Limit::Other(UNRECORDED.to_owned()), frontier: 0 }
}

/// Replays every reported run with the model's state-space reduction disabled, so that the report shows real
/// runs. Returns an error message for each run that then fails to replay or loses its finding; either means
/// that the reduction is unsound.
pub(super) fn without_reduction<M: Model>(
    model: &M,
    subject: impl Subject<M>,
    findings: &mut [Finding<M>],
    ended: &mut Ended<M>,
) -> Vec<String>
where
    M::State: Clone,
    M::Action: Clone,
{
    let mut failures = Vec::new();
    for finding in findings {
        let claim = finding.claim;
        if claim.liveness().is_some() {
            // A reduction may hide cycles, so the graph's verdict does not count.
            finding.verdict = unrecorded();
        }

        let (Verdict::Violated(run) | Verdict::Reached(run)) = &mut finding.verdict else { continue };
        let mut replayed = replay(model, run);
        if let (Shape::AtEnd(_), Some(replayed)) = (claim.shape(), &mut replayed) {
            continue_to_end(model, subject, replayed);
        }
        match replayed {
            Some(replayed) if shows(model, &claim, &replayed) => *run = replayed,
            _ => failures.push(format!("{}: its run is not possible without the reduction", claim.id())),
        }
    }

    if let Ended::Panicked { run, .. } = ended {
        match replay(model, run) {
            Some(replayed) => *run = replayed,
            None => failures.push("the run to the panic is not possible without the reduction".to_owned()),
        }
    }
    failures
}

/// A step that only sends dead messages changes nothing in a reduced search, so its runs may end sooner than real ones.
/// Appends those steps to `run`, unless they do not lead to an end.
fn continue_to_end<M: Model<Action: Clone>>(model: &M, subject: impl Subject<M>, run: &mut Run<M>) {
    const MAX_STEPS: usize = 1_000;

    let next_step = |state: &M::State| {
        let mut actions = steps::offers(model, state);
        actions.retain(|action| !subject.is_fault(model, action));
        actions.into_iter().find_map(|action| {
            let next = model.next_state(state, action.clone())?;
            (!subject.is_stutter(model, state, &next)).then_some((action, next))
        })
    };

    let length = run.len();
    for _ in 0..MAX_STEPS {
        let Some(step) = next_step(run.last()) else { return };
        run.steps.push(step);
    }
    run.steps.truncate(length);
}

/// Replays every reported run with all copies of its messages. A finding that this does not confirm becomes bounded.
/// Returns whether all are confirmed.
pub(super) fn without_merging<M: Model<State: Clone, Action: Clone>>(
    model: &M,
    is_finding: &impl Fn(&Claim<M>, &Run<M>) -> bool,
    findings: &mut [Finding<M>],
    ended: &mut Ended<M>,
) -> bool {
    const LIMIT: &str = "a run with merged messages that could not be confirmed";

    let mut is_confirmed = true;
    for Finding { claim, verdict, .. } in findings {
        let (Verdict::Violated(run) | Verdict::Reached(run)) = verdict else { continue };
        if let Ok(Some(real)) = quietly(|| replay(model, run).filter(|real| is_finding(claim, real))) {
            *run = real;
        } else {
            *verdict = Verdict::Bounded { limit: Limit::Other(LIMIT.to_owned()), frontier: 0 };
            is_confirmed = false;
        }
    }

    if let Ended::Panicked { run, during, .. } = ended {
        // `during` is the action that panicked. It may panic again or succeed, but must not be disabled.
        let can_continue = |real: &Run<M>| match during.clone() {
            Some(action) => quietly(|| model.next_state(real.last(), action).is_some()) != Ok(false),
            None => true,
        };
        if let Ok(Some(real)) = quietly(|| replay(model, run))
            && can_continue(&real)
        {
            *run = real;
        } else {
            *ended = Ended::Bounded { limit: Limit::Other(LIMIT.to_owned()), frontier: 0 };
            is_confirmed = false;
        }
    }
    is_confirmed
}

/// Replays every reported run now that the model's caches are empty. An interned node may differ from the real one in
/// a field that `Eq` omits, and a trace shows that field.
pub(super) fn without_interning<M: Model<State: Clone, Action: Clone>>(
    model: &M,
    findings: &mut [Finding<M>],
) {
    for finding in findings {
        if let Verdict::Violated(run) | Verdict::Reached(run) = &mut finding.verdict
            && let Ok(Some(real)) = quietly(|| replay(model, run))
        {
            *run = real;
        }
    }
}

/// Takes the actions of `run` again; `None` if one of them is not possible.
fn replay<M: Model>(model: &M, run: &Run<M>) -> Option<Run<M>>
where
    M::State: Clone,
    M::Action: Clone,
{
    let mut replayed = Run { init: run.init.clone(), steps: Vec::with_capacity(run.len()) };
    for action in run.actions() {
        let next = model.next_state(replayed.last(), action.clone())?;
        replayed.steps.push((action.clone(), next));
    }
    Some(replayed)
}

/// Whether the last state or step of `run` violates `claim` or, for a `sometimes` claim, satisfies it.
pub(crate) fn shows<M: Model>(model: &M, claim: &Claim<M>, run: &Run<M>) -> bool
where
    M::State: Clone,
{
    match claim.shape() {
        Shape::Always(_) => claim.at_state(model, run.last()) == Truth::Broken,
        // For this shape the run is a witness, not a counterexample.
        Shape::Sometimes(_) => claim.at_state(model, run.last()) == Truth::Holds,
        Shape::AtEnd(_) => claim.at_end(model, run.last()) == Truth::Broken,
        Shape::AlwaysStep(_) => {
            let Some((action, after)) = run.steps.last() else { return false };
            let before = run.states().nth(run.len() - 1);
            before.is_some_and(|before| claim.over_step(model, before, action, after) == Truth::Broken)
        }
    }
}
