//! Lifts claims to a refinement check. The specification's state and liveness claims are evaluated on the abstraction of
//! every concrete state, and its `at_end` claims on that of every concrete end.
//! The concrete model's own claims are evaluated unchanged.
//!
//! The claims are not known at compile time, so one function evaluates all claims of a shape; it gets the index of the
//! claim.

use super::{Mapping, Refinement};
use crate::stated;
use quorate_spec::{Claim, Claims, OfState, OfStep, Reason, Shape, Trigger, Violation};
use stateright::Model;

type State<R> = <<R as Mapping>::Concrete as Model>::State;
type Action<R> = <<R as Mapping>::Concrete as Model>::Action;

/// The result of a claim: `Ok` if it holds, otherwise `Err` with an optional reason.
type Says = Result<(), Option<Reason>>;

fn or_silent(holds: bool) -> Says {
    if holds { Ok(()) } else { Err(None) }
}

fn lifted<R: Mapping>(m: &Refinement<R>, state: &State<R>, at: usize) -> Says {
    let image = m.image(state);
    if !image.broken.contains(at) {
        return Ok(());
    }
    let Shape::Always(says) = m.abstract_claims()[at].shape() else { return Err(None) };
    Err(says.why(m.mapping().specification(), &image.state))
}

fn is_reached<R: Mapping>(m: &Refinement<R>, state: &State<R>, at: usize) -> Says {
    or_silent(!m.image(state).broken.contains(at))
}

fn is_triggered<R: Mapping>(m: &Refinement<R>, state: &State<R>, at: usize) -> Says {
    or_silent(m.image(state).triggered.contains(at))
}

fn lifted_end<R: Mapping>(m: &Refinement<R>, state: &State<R>, at: usize) -> Says {
    let claim = m.abstract_claims()[at];
    let model = m.mapping().specification();
    let image = m.image(state);
    let Shape::AtEnd(says) = claim.shape() else { return Ok(()) };
    if says.holds(model, &image.state) { Ok(()) } else { Err(says.why(model, &image.state)) }
}

fn is_end_triggered<R: Mapping>(m: &Refinement<R>, state: &State<R>, at: usize) -> Says {
    or_silent(m.abstract_claims()[at].triggered_at(m.mapping().specification(), &m.image(state).state))
}

fn own<R: Mapping>(m: &Refinement<R>, state: &State<R>, at: usize) -> Says {
    let claim = m.concrete_claims()[at];
    let (Shape::Always(says) | Shape::AtEnd(says) | Shape::Sometimes(says)) = claim.shape() else {
        return Ok(());
    };
    if says.holds(m.concrete(), state) { Ok(()) } else { Err(says.why(m.concrete(), state)) }
}

fn own_triggered<R: Mapping>(m: &Refinement<R>, state: &State<R>, at: usize) -> Says {
    or_silent(m.concrete_claims()[at].premise_at(m.concrete(), state))
}

fn own_step<R: Mapping>(
    m: &Refinement<R>,
    before: &State<R>,
    action: &Action<R>,
    after: &State<R>,
    at: usize,
) -> Says {
    let Shape::AlwaysStep(says) = m.concrete_claims()[at].shape() else { return Ok(()) };
    if says.holds(m.concrete(), before, action, after) {
        return Ok(());
    }
    Err(says.why(m.concrete(), before, action, after))
}

fn own_step_triggered<R: Mapping>(
    m: &Refinement<R>,
    before: &State<R>,
    action: &Action<R>,
    after: &State<R>,
    at: usize,
) -> Says {
    or_silent(m.concrete_claims()[at].triggered_by(m.concrete(), before, action, after))
}

fn lifted_reason<R: Mapping>(run: &Violation<Refinement<R>>, at: usize) -> Option<String> {
    let m = run.model;
    let images: Vec<_> = run.states().into_iter().map(|state| m.abstraction(state)).collect();
    let states: Vec<_> = images.iter().collect();
    let reason = m.abstract_claims()[at].reason(&run.in_model(m.mapping().specification(), &states, None))?;
    Some(m.mapping().translate(reason.text))
}

fn own_reason<R: Mapping>(run: &Violation<Refinement<R>>, at: usize) -> Option<String> {
    let m = run.model;
    let states = run.states();
    let action = run.step().map(|step| step.event);
    Some(m.concrete_claims()[at].reason(&run.in_model(m.concrete(), &states, action))?.text)
}

/// Whether a claim demands progress, which code may lack within the bounds of a scope.
fn is_about_progress<M: Model>(claim: &Claim<M>) -> bool {
    matches!(claim.shape(), Shape::AtEnd(_)) || claim.liveness().is_some()
}

/// The reason why the specification's progress claim `id` is not evaluated; `None` if it is evaluated.
fn exclusion<R: Mapping>(m: &Refinement<R>, id: &str) -> Option<&'static str> {
    let excluded = m.mapping().unevaluated().into_iter().find(|(other, _)| *other == id);
    let is_restated = m.concrete_claims().iter().any(|own| own.id() == id);
    excluded.map(|(_, why)| why).or(is_restated.then_some("the code's claim with this id replaces it"))
}

/// One line for each property of the specification or of the concrete model that the refinement does not evaluate.
pub(super) fn gaps<R: Mapping>(m: &Refinement<R>) -> Vec<String> {
    let mut lines = Vec::new();
    for claim in m.abstract_claims().iter().filter(|claim| is_about_progress(claim)) {
        let why = exclusion(m, claim.id());
        lines.extend(why.map(|why| format!("not evaluated: {} of the specification ({why})", claim.id())));
    }
    lines.extend(stated::replaced(m.mapping().specification()));
    lines.extend(stated::replaced(m.concrete()));
    lines
}

/// Adds the claims of the specification and of the concrete model to those of the refinement.
pub(super) fn claims<R: Mapping>(m: &Refinement<R>, claims: &mut Claims<Refinement<R>>) {
    for (at, claim) in m.abstract_claims().iter().enumerate() {
        let in_state = OfState::at(at, is_triggered);
        let (shape, trigger) = match claim.shape() {
            _ if is_about_progress(claim) && exclusion(m, claim.id()).is_some() => continue,
            Shape::Always(_) => (Shape::Always(OfState::at(at, lifted)), in_state),
            Shape::Sometimes(_) => (Shape::Sometimes(OfState::at(at, is_reached)), in_state),
            Shape::AtEnd(_) => (Shape::AtEnd(OfState::at(at, lifted_end)), OfState::at(at, is_end_triggered)),
            // Step claims are checked while the specification's actions are taken.
            Shape::AlwaysStep(_) => continue,
        };

        let id = stated::free_id(claims, claim.id());
        claims.add(id, claim.text(), shape).triggered(Trigger::State(trigger)).stated_at(claim.place());
        claims.with_liveness(claim.liveness());
        if claim.gives_reason() {
            claims.because_at(at, lifted_reason);
        }
    }
    own_claims(m, claims);
}

/// Adds the concrete model's own claims.
fn own_claims<R: Mapping>(m: &Refinement<R>, claims: &mut Claims<Refinement<R>>) {
    for (at, claim) in m.concrete_claims().iter().enumerate() {
        let state = OfState::at(at, own::<R>);
        let at_state = Trigger::State(OfState::at(at, own_triggered));
        let (shape, trigger) = match claim.shape() {
            Shape::Always(_) => (Shape::Always(state), at_state),
            Shape::Sometimes(_) => (Shape::Sometimes(state), at_state),
            Shape::AtEnd(_) => (Shape::AtEnd(state), at_state),
            Shape::AlwaysStep(_) => (
                Shape::AlwaysStep(OfStep::at(at, own_step)),
                Trigger::Step(OfStep::at(at, own_step_triggered)),
            ),
        };

        let id = stated::free_id(claims, claim.id());
        claims.add(id, claim.text(), shape).triggered(trigger).stated_at(claim.place());
        claims.with_liveness(claim.liveness());
        if claim.gives_reason() {
            claims.because_at(at, own_reason);
        }
    }
}
