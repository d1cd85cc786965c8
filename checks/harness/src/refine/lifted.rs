//! Lifts claims to a refinement check. The specification's state and liveness claims are evaluated on the abstraction of
//! every concrete state, and its `at_end` claims on that of every concrete end.
//! The concrete model's own claims are evaluated unchanged.
//!
//! The claims are not known at compile time, so one function evaluates all claims of a shape; it gets the index of the
//! claim.
//!
//! A claim's *shape* says where it must hold: in every state, in some state, at the ends of runs, or over every step. Its
//! *trigger* says where it applies. The *image* of a state is its abstraction, with the cached values of the claims.

use super::{Mapping, Refinement};
use crate::user_code::stated;
use quorate_spec::temporal::Atoms;
use quorate_spec::{
    Bound, Claim, Claims, Fairness, OfState, OfStep, Reason, Shape, Spec, Trigger, Violation,
};
use stateright::Model;

type State<R> = <<R as Mapping>::Concrete as Model>::State;
type Action<R> = <<R as Mapping>::Concrete as Model>::Action;

/// The result of a claim: `Ok` if it holds, otherwise `Err` with an optional reason.
type Evaluation = Result<(), Option<Reason>>;

fn without_reason(holds: bool) -> Evaluation {
    if holds { Ok(()) } else { Err(None) }
}

/// A reason of the specification, without its paths: they lead into the abstract state, and a trace has the concrete one.
fn without_paths(reason: Option<Reason>) -> Evaluation {
    Err(reason.map(|reason| Reason { reads: Vec::new(), ..reason }))
}

/// Evaluates an invariant of the specification on the abstraction of `state`.
fn lifted_invariant<R: Mapping>(refinement: &Refinement<R>, state: &State<R>, index: usize) -> Evaluation {
    let image = refinement.image(state);
    if !image.broken.contains(index) {
        return Ok(());
    }

    let Shape::Always(predicate) = refinement.abstract_claims()[index].shape() else { return Err(None) };
    without_paths(predicate.why(refinement.mapping().specification(), &image.state))
}

/// Evaluates a `sometimes` claim of the specification on the abstraction of `state`.
fn is_reached<R: Mapping>(refinement: &Refinement<R>, state: &State<R>, index: usize) -> Evaluation {
    without_reason(!refinement.image(state).broken.contains(index))
}

fn is_triggered<R: Mapping>(refinement: &Refinement<R>, state: &State<R>, index: usize) -> Evaluation {
    without_reason(refinement.image(state).triggered.contains(index))
}

/// Evaluates an `at_end` claim of the specification on the abstraction of `state`.
fn lifted_end<R: Mapping>(refinement: &Refinement<R>, state: &State<R>, index: usize) -> Evaluation {
    let claim = refinement.abstract_claims()[index];
    let model = refinement.mapping().specification();
    let image = refinement.image(state);
    let Shape::AtEnd(predicate) = claim.shape() else { return Ok(()) };
    if predicate.holds(model, &image.state) {
        Ok(())
    } else {
        without_paths(predicate.why(model, &image.state))
    }
}

fn is_end_triggered<R: Mapping>(refinement: &Refinement<R>, state: &State<R>, index: usize) -> Evaluation {
    let claim = refinement.abstract_claims()[index];
    let image = refinement.image(state);
    without_reason(claim.triggered_at(refinement.mapping().specification(), &image.state))
}

/// Evaluates the atoms of the temporal formulas on a step: those of the specification on the step's abstraction.
pub(super) fn atoms<R: Mapping>(refinement: &Refinement<R>, before: &State<R>, after: &State<R>) -> Atoms {
    if !refinement.concrete_claims().iter().any(Claim::is_formula) {
        let model = refinement.mapping().specification();
        return model.hooks().atoms(&refinement.image(before).state, &refinement.image(after).state);
    }

    // Each model numbers its own atoms.
    let has_both = refinement.abstract_claims().iter().any(Claim::is_formula);
    assert!(!has_both, "only one of the two models of a refinement may have temporal formulas");
    refinement.concrete().hooks().atoms(before, after)
}

/// Evaluates the concrete model's state claim with this index. A step claim holds in every state.
fn concrete_holds<R: Mapping>(refinement: &Refinement<R>, state: &State<R>, index: usize) -> Evaluation {
    let claim = refinement.concrete_claims()[index];
    let (Shape::Always(predicate) | Shape::AtEnd(predicate) | Shape::Sometimes(predicate)) = claim.shape()
    else {
        return Ok(());
    };
    if predicate.holds(refinement.concrete(), state) {
        Ok(())
    } else {
        Err(predicate.why(refinement.concrete(), state))
    }
}

fn concrete_triggered<R: Mapping>(refinement: &Refinement<R>, state: &State<R>, index: usize) -> Evaluation {
    without_reason(refinement.concrete_claims()[index].premise_at(refinement.concrete(), state))
}

/// Evaluates the concrete model's step claim with this index. A state claim holds over every step.
fn concrete_step_holds<R: Mapping>(
    refinement: &Refinement<R>,
    before: &State<R>,
    action: &Action<R>,
    after: &State<R>,
    index: usize,
) -> Evaluation {
    let Shape::AlwaysStep(predicate) = refinement.concrete_claims()[index].shape() else { return Ok(()) };
    if predicate.holds(refinement.concrete(), before, action, after) {
        return Ok(());
    }
    Err(predicate.why(refinement.concrete(), before, action, after))
}

/// Whether the step triggers the concrete model's claim with this index.
fn concrete_step_triggered<R: Mapping>(
    refinement: &Refinement<R>,
    before: &State<R>,
    action: &Action<R>,
    after: &State<R>,
    index: usize,
) -> Evaluation {
    without_reason(refinement.concrete_claims()[index].triggered_by(
        refinement.concrete(),
        before,
        action,
        after,
    ))
}

/// The specification's reason for the abstraction of `run`, in the terms of the code.
fn lifted_reason<R: Mapping>(run: &Violation<Refinement<R>>, index: usize) -> Option<String> {
    let refinement = run.model;
    let images: Vec<_> = run.states().into_iter().map(|state| refinement.abstraction(state)).collect();
    let states: Vec<_> = images.iter().collect();
    let abstract_run = run.in_model(refinement.mapping().specification(), &states, None);

    let reason = refinement.abstract_claims()[index].reason(&abstract_run)?;
    Some(refinement.mapping().translate(reason.text))
}

/// The explanation that the concrete model's claim with this index gives for the violation `run`.
fn concrete_reason<R: Mapping>(run: &Violation<Refinement<R>>, index: usize) -> Option<String> {
    let refinement = run.model;
    let states = run.states();
    let action = run.step().map(|step| step.event);
    let concrete_run = run.in_model(refinement.concrete(), &states, action);

    let reason = refinement.concrete_claims()[index].reason(&concrete_run)?;
    Some(reason.text)
}

/// Whether a claim demands progress, which code may lack within the bounds of a scope.
fn is_about_progress<M: Model>(claim: &Claim<M>) -> bool {
    matches!(claim.shape(), Shape::AtEnd(_)) || claim.liveness().is_some()
}

/// The reason why the specification's progress claim `id` is not evaluated; `None` if it is evaluated.
fn exclusion<R: Mapping>(refinement: &Refinement<R>, id: &str) -> Option<&'static str> {
    let excluded = refinement.mapping().unevaluated().into_iter().find(|(other, _)| *other == id);
    if let Some((_, why)) = excluded {
        return Some(why);
    }

    let is_restated = refinement.concrete_claims().iter().any(|claim| claim.id() == id);
    is_restated.then_some("the code's claim with this id replaces it")
}

impl<R: Mapping> Refinement<R> {
    /// The properties of the specification or of the concrete model that are not evaluated.
    pub(super) fn unevaluated(&self) -> Vec<Bound> {
        let mut bounds = Vec::new();
        for claim in self.abstract_claims().iter().filter(|claim| is_about_progress(claim)) {
            bounds.extend(
                exclusion(self, claim.id()).and_then(|why| {
                    Bound::unevaluated([format!("{} of the specification", claim.id())], why)
                }),
            );
        }

        let mut conditions = self.mapping().specification().fairness();
        conditions.retain(|fairness| *fairness != Fairness::none());
        let why = "the code may stop short of these steps, unless a liveness claim needs them";
        bounds.extend(Bound::unevaluated(
            conditions.iter().map(|fairness| format!("the specification's {fairness}")),
            why,
        ));

        // A stateright property is not evaluated either if a claim of the same name replaces it.
        bounds.extend(stated::replaced(self.mapping().specification()));
        bounds.extend(stated::replaced(self.concrete()));
        bounds
    }
}

/// Adds the claims of the specification and of the concrete model to those of the refinement.
pub(super) fn claims<R: Mapping>(refinement: &Refinement<R>, claims: &mut Claims<Refinement<R>>) {
    for (index, claim) in refinement.abstract_claims().iter().enumerate() {
        if is_about_progress(claim) && exclusion(refinement, claim.id()).is_some() {
            continue;
        }

        let state_trigger = OfState::at(index, is_triggered);
        let (shape, trigger) = match claim.shape() {
            Shape::Always(_) => (Shape::Always(OfState::at(index, lifted_invariant)), state_trigger),
            Shape::Sometimes(_) => (Shape::Sometimes(OfState::at(index, is_reached)), state_trigger),
            Shape::AtEnd(_) => {
                (Shape::AtEnd(OfState::at(index, lifted_end)), OfState::at(index, is_end_triggered))
            }
            // Step claims are checked while the specification's actions are taken.
            Shape::AlwaysStep(_) => continue,
        };

        // Both models may use the same id, so one that is taken gets a number.
        let id = stated::free_id(claims, claim.id());
        claims.add(id, claim.text(), shape).triggered(Trigger::State(trigger)).stated_at(claim.place());
        claims.with_liveness(claim.liveness());
        if claim.gives_reason() {
            claims.because_at(index, lifted_reason);
        }
    }
    add_concrete_claims(refinement, claims);
}

/// Adds the concrete model's own claims.
fn add_concrete_claims<R: Mapping>(refinement: &Refinement<R>, claims: &mut Claims<Refinement<R>>) {
    for (index, claim) in refinement.concrete_claims().iter().enumerate() {
        let state = OfState::at(index, concrete_holds::<R>);
        let state_trigger = Trigger::State(OfState::at(index, concrete_triggered));
        let (shape, trigger) = match claim.shape() {
            Shape::Always(_) => (Shape::Always(state), state_trigger),
            Shape::Sometimes(_) => (Shape::Sometimes(state), state_trigger),
            Shape::AtEnd(_) => (Shape::AtEnd(state), state_trigger),
            Shape::AlwaysStep(_) => (
                Shape::AlwaysStep(OfStep::at(index, concrete_step_holds)),
                Trigger::Step(OfStep::at(index, concrete_step_triggered)),
            ),
        };

        // Both models may use the same id, so one that is taken gets a number.
        let id = stated::free_id(claims, claim.id());
        claims.add(id, claim.text(), shape).triggered(trigger).stated_at(claim.place());
        claims.with_liveness(claim.liveness());
        if claim.gives_reason() {
            claims.because_at(index, concrete_reason);
        }
    }
}
