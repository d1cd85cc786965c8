//! Decides whether a single run is a counterexample to a liveness claim.
//!
//! A run stands for an infinite one if its last state occurred before: the steps in between repeat forever. It also
//! stands for the run that stays in its last state. So a lasso needs no data besides its steps. A temporal formula may also
//! be refuted by a finite run.
//!
//! * A liveness claim demands its *goal* of the runs in which its *premise* has held.
//! * A step's *label* holds what fairness depends on, such as the kind and the owner of its action.
//! * A *constraint* is one fairness assumption for one owner. A loop *neglects* it by never fulfilling it,
//!   although all of its states (weak) or some (strong) enable it.
//! * A step's *effect* lists the constraints that it *serves* (they include its action) or postpones.
//! * A step is *withheld* if only a bound of the model disables it.
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).

use super::constraints::Constraints;
use super::word;
use crate::engine::subject::step_label::Label;
use crate::engine::subject::{BySpec, Subject};
use crate::steps::{self, Attempt, Same};
use crate::verdict::Run;
use hashbrown::HashSet;
use quorate_spec::temporal::{Atoms, Conjunct, Temporal};
use quorate_spec::{Claim, Liveness, Shape, Spec, Truth};
use stateright::Model;

/// A run: its initial state, and each action with the state after it.
pub(crate) type Steps<'r, M> = (&'r <M as Model>::State, &'r [(<M as Model>::Action, <M as Model>::State)]);

/// How a run violates a liveness claim.
#[derive(Clone, Copy)]
pub(crate) struct Refutation {
    /// The number of steps that it needs. A lasso needs all.
    pub(crate) length: usize,
    /// The index of the state in which the loop begins, which is the last state if the run stops there. `None` if it does
    /// not matter how the run goes on.
    pub(crate) loop_start: Option<usize>,
    /// The part of a temporal formula that is false.
    pub(crate) conjunct: Option<&'static Conjunct>,
}

/// How `run` violates the liveness claim `claim`, if it does. `fingerprint` identifies states.
pub(crate) fn refutation<M>(
    model: &M,
    claim: &Claim<M>,
    run: Steps<'_, M>,
    fingerprint: &dyn Fn(&M::State) -> u128,
) -> Option<Refutation>
where
    M: Spec<Action: Clone>,
{
    refutation_by(model, BySpec, claim, run, fingerprint)
}

/// Like [`refutation`], for a model whose fairness comes from `subject`.
pub(super) fn refutation_by<M: Model<Action: Clone>, S: Subject<M>>(
    model: &M,
    subject: S,
    claim: &Claim<M>,
    (init, steps): Steps<'_, M>,
    fingerprint: &dyn Fn(&M::State) -> u128,
) -> Option<Refutation> {
    let form = claim.liveness()?;
    // A liveness claim stores its goal in the shape of an invariant.
    let Shape::Always(goal) = claim.shape() else { return None };

    let state_at = |index: usize| steps[..index.min(steps.len())].last().map_or(init, |(_, state)| state);
    let atoms = |from: usize, to: usize| match form {
        Liveness::Formula(_) => subject.atoms(model, state_at(from), state_at(to)),
        _ => Atoms::default(),
    };

    let last = fingerprint(state_at(steps.len()));
    let mut visits = Vec::new();
    let mut may_repeat = false;
    for index in 0..=steps.len() {
        let state = state_at(index);
        let mut visit = Visit {
            fingerprint: fingerprint(state),
            is_goal: goal.holds(model, state),
            is_premise: claim.premise_at(model, state),
            atoms: atoms(index, index + 1),
            ..Visit::default()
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
    finite_refutation(form, &visits, &|index| atoms(index, index))
        .or_else(|| last_fair_loop(form, &visits, Constraints::new(subject.fairness(model), &[])))
}

/// The shortest beginning of `visits` that makes a temporal formula false. `stutter` gives the atoms of a stutter in the
/// state with an index.
fn finite_refutation(
    form: Liveness,
    visits: &[Visit],
    stutter: &dyn Fn(usize) -> Atoms,
) -> Option<Refutation> {
    let Liveness::Formula(conjuncts) = form else { return None };
    let steps = Vec::from_iter(visits.iter().map(|visit| &visit.atoms));

    let refutation = |conjunct: &'static Conjunct| {
        let index = word::refuted_at(&conjunct.formula, &steps)?;
        // The step from that state is needed only if its action matters.
        let without_step =
            word::refuted_at(&conjunct.formula, &[&steps[..index], &[&stutter(index)]].concat());
        let length = index + usize::from(without_step.is_none());
        Some(Refutation { length, loop_start: None, conjunct: Some(conjunct) })
    };
    conjuncts.iter().filter_map(refutation).min_by_key(|refutation| refutation.length)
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

    let mut visits = Vec::new();
    for (index, state) in run.states().enumerate() {
        let is_goal = goal.holds(model, state);
        let is_premise = claim.premise_at(model, state);
        let next = run.steps.get(index).map_or(end, |(_, next)| next);
        let atoms = if claim.is_formula() { model.hooks().atoms(state, next) } else { Atoms::default() };
        // A run that stays in one state needs no fingerprints.
        visits.push(Visit { is_goal, is_premise, atoms, ..Visit::default() });
    }
    visits[run.len()].enabled = enabled_at(model, end, is_same);
    truth_of_stopping(form, &visits, Constraints::new(model.fairness(), &[]))
}

/// Whether `state` is an end at which it is fair to stay for ever, whatever run has led there.
pub(crate) fn may_stop<M: Spec<Action: Clone>>(model: &M, state: &M::State, is_same: Same<M::State>) -> bool {
    if !steps::is_end_by(model, state, is_same) {
        return false;
    }
    let mut constraints = Constraints::new(model.fairness(), &[]);
    let visit = Visit { enabled: enabled_at(model, state, is_same), ..Visit::default() };
    constraints.formulas().next().is_none() && is_fair(&[visit], 0, &mut constraints)
}

/// The steps that would change `end`, including those that a bound withholds.
fn enabled_at<M: Spec<Action: Clone>>(model: &M, end: &M::State, is_same: Same<M::State>) -> Vec<Label> {
    let mut enabled = BySpec.withheld(model, end);
    for action in steps::offers(model, end) {
        let label = BySpec.label(model, end, &action);
        if model.next_state(end, action).is_some_and(|next| !steps::is_self_loop(model, end, &next, is_same))
        {
            enabled.push(label);
        }
    }
    enabled
}

/// The truth of a claim of this form for the run that stays in the last of `visits`.
fn truth_of_stopping(form: Liveness, visits: &[Visit], mut constraints: Constraints) -> Truth {
    let last = visits.len() - 1;
    if !is_fair(visits, last, &mut constraints) {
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
#[derive(Default)]
struct Visit {
    fingerprint: u128,
    is_goal: bool,
    is_premise: bool,
    enabled: Vec<Label>,
    taken: Option<Label>,
    /// Those of the step that is taken, or of a stutter in the last state.
    atoms: Atoms,
}

/// The shortest loop at the end of `visits` that is fair and violates a claim of this form.
fn last_fair_loop(form: Liveness, visits: &[Visit], mut constraints: Constraints) -> Option<Refutation> {
    let last = visits.last()?.fingerprint;
    let mut starts = (0..visits.len()).rev().filter(|start| visits[*start].fingerprint == last);
    let start =
        starts.find(|start| violates(form, visits, *start) && is_fair(visits, *start, &mut constraints))?;
    let conjunct = false_conjunct(form, visits, start);
    Some(Refutation { length: visits.len() - 1, loop_start: Some(start), conjunct })
}

/// The first part of a temporal formula that is false of the run that repeats `visits[start..]` forever.
fn false_conjunct(form: Liveness, visits: &[Visit], start: usize) -> Option<&'static Conjunct> {
    let Liveness::Formula(conjuncts) = form else { return None };
    conjuncts.iter().find(|conjunct| !satisfies(&conjunct.formula, visits, start))
}

fn satisfies(formula: &Temporal, visits: &[Visit], start: usize) -> bool {
    // The last visit repeats the first of the loop. Its stutter is the loop of a run that stops.
    let steps = &visits[..(visits.len() - 1).max(start + 1)];
    word::holds(formula, &Vec::from_iter(steps.iter().map(|visit| &visit.atoms)), start)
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
        Liveness::Formula(_) => false_conjunct(form, visits, start).is_some(),
        _ => unreachable!("the harness knows every form of liveness"),
    }
}

/// Whether the run that repeats `visits[start..]` forever is fair: it satisfies the assumed formulas, and fulfils each
/// weak constraint that all states of the loop enable, and each strong one that any of them enables.
fn is_fair(visits: &[Visit], start: usize, constraints: &mut Constraints) -> bool {
    if !constraints.formulas().all(|formula| satisfies(formula, visits, start)) {
        return false;
    }

    let visits = &visits[start..];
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
