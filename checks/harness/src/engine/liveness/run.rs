//! Decides whether a single run is a counterexample to a liveness claim.
//!
//! A run stands for an infinite one if its last state occurred before: the steps in between repeat forever. It also
//! stands for the run that stays in its last state. So a lasso needs no data besides its steps.
//!
//! * A liveness claim demands its *goal* of the runs in which its *premise* has held.
//! * A step's *label* holds what fairness depends on, such as the kind and the owner of its action.
//! * A *constraint* is one fairness assumption for one owner. A loop *neglects* it by never fulfilling it,
//!   although all of its states (weak) or some (strong) enable it.
//! * A step's *effect* lists the constraints that it *serves* (they include its action) or postpones.
//! * A step is *withheld* if only a bound of the model disables it.
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).

use super::constraints::Constraints;
use crate::engine::subject::step_label::Label;
use crate::engine::subject::{BySpec, Subject};
use crate::steps::{self, Attempt, Same};
use crate::verdict::Run;
use hashbrown::HashSet;
use quorate_spec::{Claim, Liveness, Shape, Spec, Truth};
use stateright::Model;

/// A run: its initial state, and each action with the state after it.
pub(crate) type Steps<'r, M> = (&'r <M as Model>::State, &'r [(<M as Model>::Action, <M as Model>::State)]);

/// If `run` is a fair lasso that violates the liveness claim `claim`, the index of the state in which its loop begins.
/// That is the last state if the run stops there. `fingerprint` identifies states.
pub(crate) fn loop_of<M>(
    model: &M,
    claim: &Claim<M>,
    run: Steps<'_, M>,
    fingerprint: &dyn Fn(&M::State) -> u128,
) -> Option<usize>
where
    M: Spec<Action: Clone>,
{
    loop_by(model, BySpec, claim, run, fingerprint)
}

/// Like [`loop_of`], for a model whose fairness comes from `subject`.
pub(super) fn loop_by<M: Model<Action: Clone>, S: Subject<M>>(
    model: &M,
    subject: S,
    claim: &Claim<M>,
    (init, steps): Steps<'_, M>,
    fingerprint: &dyn Fn(&M::State) -> u128,
) -> Option<usize> {
    let form = claim.liveness()?;
    // A liveness claim stores its goal in the shape of an invariant.
    let Shape::Always(goal) = claim.shape() else { return None };

    let last = fingerprint(steps.last().map_or(init, |(_, state)| state));
    let mut visits = Vec::new();
    let mut may_repeat = false;
    for index in 0..=steps.len() {
        let state = steps[..index].last().map_or(init, |(_, state)| state);
        let mut visit = Visit {
            fingerprint: fingerprint(state),
            is_goal: goal.holds(model, state),
            is_premise: claim.premise_at(model, state),
            enabled: Vec::new(),
            taken: None,
        };

        // The loop cannot begin before the first occurrence of the last state.
        if visit.fingerprint == last {
            may_repeat = true;
        }
        if may_repeat {
            visit.enabled = subject.withheld(model, state);
            for action in steps::offers(model, state) {
                let label = subject.label(model, state, &action);
                // A stutter does not count as enabled. A step that only the boundary prevents does.
                match steps::attempt(model, state, action) {
                    Attempt::To(next) if fingerprint(&next) == visit.fingerprint => {}
                    Attempt::To(_) | Attempt::Outside(_) => visit.enabled.push(label),
                    Attempt::Ignored => {}
                }
            }
            visit.taken = steps.get(index).map(|(action, _)| subject.label(model, state, action));
        }
        visits.push(visit);
    }

    // The empty list skips the test that the assumptions name only declared kinds.
    last_fair_loop(form, &visits, Constraints::new(subject.fairness(model), &[]))
}

/// Whether [`truth_at_end`] can say anything about `claim`.
pub(crate) fn is_about_ends<M: Model>(claim: &Claim<M>) -> bool {
    claim.liveness().is_some() || matches!(claim.shape(), Shape::AtEnd(_))
}

/// Evaluates an `at_end` or a liveness claim on a run whose last state is an end.
///
/// A liveness claim is judged on the run that stays there forever. It is silent if that run is unfair, because only a
/// bound disables a fair step, and also if the run has never waited for the goal.
pub(crate) fn truth_at_end<M: Spec<Action: Clone>>(
    model: &M,
    claim: &Claim<M>,
    run: &Run<M>,
    is_same: Same<M::State>,
) -> Truth {
    let end = run.last();
    let (Some(form), Shape::Always(goal)) = (claim.liveness(), claim.shape()) else {
        return claim.at_end(model, end);
    };

    let mut enabled = BySpec.withheld(model, end);
    for action in steps::offers(model, end) {
        let label = BySpec.label(model, end, &action);
        if model.next_state(end, action).is_some_and(|next| !steps::is_self_loop(model, end, &next, is_same))
        {
            enabled.push(label);
        }
    }

    let mut visits = Vec::new();
    for state in run.states() {
        let is_goal = goal.holds(model, state);
        let is_premise = claim.premise_at(model, state);
        // A run that stays in one state needs no fingerprints.
        visits.push(Visit { fingerprint: 0, is_goal, is_premise, enabled: Vec::new(), taken: None });
    }
    visits[run.len()].enabled = enabled;
    truth_of_stopping(form, &visits, Constraints::new(model.fairness(), &[]))
}

/// The truth of a claim of this form for the run that stays in the last of `visits`.
fn truth_of_stopping(form: Liveness, visits: &[Visit], mut constraints: Constraints) -> Truth {
    let last = visits.len() - 1;
    if !is_fair(&visits[last..], &mut constraints) {
        return Truth::Silent;
    }
    if violates(form, visits, last) {
        return Truth::Broken;
    }

    let has_waited = match form {
        Liveness::Eventually => !visits[0].is_goal,
        Liveness::LeadsTo => visits.iter().any(|visit| visit.is_premise && !visit.is_goal),
        _ => visits.iter().skip_while(|visit| !visit.is_premise).any(|visit| !visit.is_goal),
    };
    if has_waited { Truth::Holds } else { Truth::Silent }
}

/// One state of a run. Its steps are listed only if it can be part of the loop.
struct Visit {
    fingerprint: u128,
    is_goal: bool,
    is_premise: bool,
    enabled: Vec<Label>,
    taken: Option<Label>,
}

/// The start of the shortest loop at the end of `visits` that is fair and violates a claim of this form.
fn last_fair_loop(form: Liveness, visits: &[Visit], mut constraints: Constraints) -> Option<usize> {
    let last = visits.last()?.fingerprint;
    let mut starts = (0..visits.len()).rev().filter(|start| visits[*start].fingerprint == last);
    starts.find(|start| violates(form, visits, *start) && is_fair(&visits[*start..], &mut constraints))
}

/// Whether the run that repeats `visits[start..]` forever violates a claim of this form.
fn violates(form: Liveness, visits: &[Visit], start: usize) -> bool {
    let never_from = |index: usize| visits[index..].iter().all(|visit| !visit.is_goal);
    let last_premise = visits.iter().rposition(|visit| visit.is_premise);
    match form {
        Liveness::Eventually => visits[0].is_premise && never_from(0),
        // The loop repeats, so all of it comes after a premise that lies inside it.
        Liveness::LeadsTo => last_premise.is_some_and(|index| never_from(index.min(start))),
        Liveness::AlwaysEventually => last_premise.is_some() && never_from(start),
        Liveness::EventuallyAlways => {
            last_premise.is_some() && visits[start..].iter().any(|visit| !visit.is_goal)
        }
        _ => unreachable!("the harness knows every form of liveness"),
    }
}

/// Whether a run that repeats `visits` forever is fair: it fulfils each weak constraint that all of
/// its states enable, and each strong one that any of them enables.
fn is_fair(visits: &[Visit], constraints: &mut Constraints) -> bool {
    let mut fulfilled = HashSet::new();
    for pair in visits.windows(2) {
        let effect = pair[0].taken.as_ref().map(|label| constraints.effect(label)).unwrap_or_default();
        fulfilled.extend(effect.fulfils(pair[0].fingerprint != pair[1].fingerprint));
    }

    let mut enabled_in = |visit: &Visit| -> HashSet<u32> {
        visit.enabled.iter().flat_map(|label| constraints.effect(label).serves).collect()
    };
    let enabled: Vec<HashSet<u32>> = visits.iter().map(&mut enabled_in).collect();

    let is_due = |constraint: &u32| {
        constraints.is_strong[*constraint as usize] || enabled.iter().all(|set| set.contains(constraint))
    };
    enabled.iter().flatten().all(|constraint| fulfilled.contains(constraint) || !is_due(constraint))
}
