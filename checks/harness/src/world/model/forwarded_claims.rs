//! Evaluates claims on a changed view of a step: with its event unwrapped, or without its ghost.
//!
//! The claims are not known at compile time, so each function here serves all of them, and gets the index of one.

use crate::world::{Checkable, Event, Ghost, Scope, World};
use quorate_spec::{Claim, Claims, OfState, OfStep, Reason, Shape, Trigger, Violation};
use std::borrow::Cow;

/// `Ok` if a predicate holds, otherwise `Err` with an optional reason.
type Evaluation = Result<(), Option<Reason>>;

/// Where the claims come from, and which ghost they read.
pub(super) trait Source<M: Checkable, G: Ghost<M>> {
    type Ghost: Ghost<M>;

    /// Calls `call` with a claim, and the model that it expects.
    fn with_claim<T>(
        scope: &Scope<M, G>,
        index: usize,
        call: impl FnOnce(&Scope<M, Self::Ghost>, Claim<Scope<M, Self::Ghost>>) -> T,
    ) -> T;

    fn world(world: &World<M, G>) -> Cow<'_, World<M, Self::Ghost>>;
}

/// The scope's own claims.
struct Own;

impl<M: Checkable, G: Ghost<M>> Source<M, G> for Own {
    type Ghost = G;

    fn with_claim<T>(
        scope: &Scope<M, G>,
        index: usize,
        call: impl FnOnce(&Scope<M, G>, Claim<Scope<M, G>>) -> T,
    ) -> T {
        call(scope, scope.own_claims()[index])
    }

    fn world(world: &World<M, G>) -> Cow<'_, World<M, G>> {
        Cow::Borrowed(world)
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Adds the scope's claims to `claims`. A step claim sees the same events with choices and disk faults as without.
    pub(crate) fn list_claims(&self, claims: &mut Claims<Self>) {
        if self.is_extended() {
            return forward::<M, G, Own>(self.own_claims(), claims);
        }
        for add in &self.readers.claims {
            add(claims);
        }
    }
}

/// Adds to `claims` one for each of `listed`, which are those of the source `S`.
pub(super) fn forward<M: Checkable, G: Ghost<M>, S: Source<M, G>>(
    listed: &[Claim<Scope<M, S::Ghost>>],
    claims: &mut Claims<Scope<M, G>>,
) {
    for (index, claim) in listed.iter().enumerate() {
        let predicate = OfState::at(index, holds::<M, G, S>);
        let shape = match claim.shape() {
            Shape::Always(_) => Shape::Always(predicate),
            Shape::Sometimes(_) => Shape::Sometimes(predicate),
            Shape::AtEnd(_) => Shape::AtEnd(predicate),
            Shape::AlwaysStep(_) => Shape::AlwaysStep(OfStep::at(index, holds_over::<M, G, S>)),
        };
        // A step trigger that holds of a first start makes that start a step, so no claim may gain one here.
        let trigger = if claim.has_step_trigger() {
            Trigger::Step(OfStep::at(index, is_triggered_by::<M, G, S>))
        } else {
            Trigger::State(OfState::at(index, is_triggered::<M, G, S>))
        };

        claims.add(claim.id(), claim.text(), shape).triggered(trigger).stated_at(claim.place());
        claims.with_liveness(claim.liveness());
        if claim.gives_reason() {
            claims.because_at(index, reason::<M, G, S>);
        }
    }
}

fn holds<M: Checkable, G: Ghost<M>, S: Source<M, G>>(
    scope: &Scope<M, G>,
    world: &World<M, G>,
    index: usize,
) -> Evaluation {
    let world = S::world(world);
    S::with_claim(scope, index, |model, claim| match claim.shape() {
        Shape::Always(predicate) | Shape::AtEnd(predicate) | Shape::Sometimes(predicate)
            if !predicate.holds(model, &world) =>
        {
            Err(predicate.why(model, &world))
        }
        _ => Ok(()),
    })
}

fn is_triggered<M: Checkable, G: Ghost<M>, S: Source<M, G>>(
    scope: &Scope<M, G>,
    world: &World<M, G>,
    index: usize,
) -> Evaluation {
    let is_premise = S::with_claim(scope, index, |model, claim| claim.premise_at(model, &S::world(world)));
    if is_premise { Ok(()) } else { Err(None) }
}

fn holds_over<M: Checkable, G: Ghost<M>, S: Source<M, G>>(
    scope: &Scope<M, G>,
    before: &World<M, G>,
    event: &Event<M>,
    after: &World<M, G>,
    index: usize,
) -> Evaluation {
    let (before, event) = scope.unwrapped(before, event);
    let before = S::world(&before);
    let after = S::world(after);

    S::with_claim(scope, index, |model, claim| match claim.shape() {
        Shape::AlwaysStep(predicate) if !predicate.holds(model, &before, &event, &after) => {
            Err(predicate.why(model, &before, &event, &after))
        }
        _ => Ok(()),
    })
}

fn is_triggered_by<M: Checkable, G: Ghost<M>, S: Source<M, G>>(
    scope: &Scope<M, G>,
    before: &World<M, G>,
    event: &Event<M>,
    after: &World<M, G>,
    index: usize,
) -> Evaluation {
    let (before, event) = scope.unwrapped(before, event);
    let is_triggered = S::with_claim(scope, index, |model, claim| {
        claim.triggered_by(model, &S::world(&before), &event, &S::world(after))
    });
    if is_triggered { Ok(()) } else { Err(None) }
}

fn reason<M: Checkable, G: Ghost<M>, S: Source<M, G>>(
    run: &Violation<Scope<M, G>>,
    index: usize,
) -> Option<String> {
    let step = run.step().map(|step| run.model.unwrapped(step.before, step.event));
    let mut states = run.states();
    if let (Some((before, _)), [.., last_but_one, _]) = (&step, &mut states[..]) {
        *last_but_one = before;
    }

    let worlds: Vec<_> = states.into_iter().map(S::world).collect();
    let worlds: Vec<_> = worlds.iter().map(|world| &**world).collect();
    let event = step.as_ref().map(|(_, event)| &**event);
    S::with_claim(run.model, index, |model, claim| {
        Some(claim.reason(&run.in_model(model, &worlds, event))?.text)
    })
}
