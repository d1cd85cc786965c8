//! Claims with computed ids, whose predicates may capture variables.
//!
//! # Ids
//!
//! Each claim of a scope or a model needs an id of its own, or the check panics with "two claims have the id …". A
//! scope may share an id with the model that it follows. If the model's claim is an `always` or a `sometimes`, both are
//! evaluated, and the result shows the scope's as `id#2`. If it is an `at_end` or a liveness claim, the scope's
//! replaces it, and the result says so. A stateright property whose name is taken also gets a number, unless it repeats
//! a claim of the same form.

use crate::claim::{Claims, Liveness, Shape, Trigger};
use crate::closure::{Closure, ClosureAnswer};
use crate::predicate::{OfState, OfStep};
use crate::step::Step;
use crate::violation::{Explainer, Violation};
use stateright::Model;
use std::panic::Location;

impl<M: Model> Claims<M> {
    /// Begins a claim whose id and text may be computed, and whose functions may be closures.
    ///
    /// ```
    /// use quorate_spec::Claims;
    /// use stateright::Model;
    ///
    /// fn all_are_served<M: Model<State = Vec<bool>>>(clients: usize, claims: &mut Claims<M>) {
    ///     for client in 0..clients {
    ///         claims
    ///             .named(format!("served-{client}"), format!("client {client} is served"))
    ///             .eventually(move |_, is_served| is_served[client]);
    ///     }
    /// }
    /// ```
    ///
    /// A [`Claim`](crate::Claim) is `Copy`, so the texts and the closures are never freed. A check lists its claims many
    /// times: capture small values, and read large ones from the model or share them in an `Arc`.
    #[track_caller]
    pub fn named(&mut self, id: impl Into<String>, text: impl Into<String>) -> NamedClaim<'_, M> {
        NamedClaim { claims: self, id: id.into(), text: text.into(), place: Location::caller() }
    }
}

/// A claim that still needs its predicate. See [`Claims::named`].
///
/// Each method adds the claim, and panics if its id is blank or already in use.
#[must_use = "the claim is added only by a method such as `always`"]
pub struct NamedClaim<'c, M: Model> {
    claims: &'c mut Claims<M>,
    id: String,
    text: String,
    place: &'static Location<'static>,
}

impl<'c, M: Model> NamedClaim<'c, M> {
    /// See [`Claims::always`].
    pub fn always<T: ClosureAnswer>(
        self,
        holds: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> AddedClaim<'c, M> {
        self.add(Shape::Always(OfState::closure(holds)), None)
    }

    /// See [`Claims::every_step`].
    pub fn every_step<T: ClosureAnswer>(
        self,
        holds: impl Fn(&Step<M>) -> T + Send + Sync + 'static,
    ) -> AddedClaim<'c, M> {
        self.add(Shape::AlwaysStep(OfStep::closure(holds)), None)
    }

    /// See [`Claims::at_end`].
    pub fn at_end<T: ClosureAnswer>(
        self,
        holds: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> AddedClaim<'c, M> {
        self.add(Shape::AtEnd(OfState::closure(holds)), None)
    }

    /// See [`Claims::sometimes`].
    pub fn sometimes<T: ClosureAnswer>(
        self,
        holds: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> AddedClaim<'c, M> {
        self.add(Shape::Sometimes(OfState::closure(holds)), None)
    }

    /// See [`Claims::eventually`].
    pub fn eventually<T: ClosureAnswer>(
        self,
        goal: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> AddedClaim<'c, M> {
        self.add(Shape::Always(OfState::closure(goal)), Some(Liveness::Eventually))
    }

    /// See [`Claims::always_eventually`].
    pub fn always_eventually<T: ClosureAnswer>(
        self,
        goal: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> AddedClaim<'c, M> {
        self.add(Shape::Always(OfState::closure(goal)), Some(Liveness::AlwaysEventually))
    }

    /// See [`Claims::eventually_always`].
    pub fn eventually_always<T: ClosureAnswer>(
        self,
        goal: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> AddedClaim<'c, M> {
        self.add(Shape::Always(OfState::closure(goal)), Some(Liveness::EventuallyAlways))
    }

    /// See [`Claims::leads_to`].
    pub fn leads_to<T: ClosureAnswer>(
        self,
        premise: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
        goal: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> AddedClaim<'c, M> {
        self.eventually(goal).when(premise)
    }

    fn add(self, shape: Shape<M>, form: Option<Liveness>) -> AddedClaim<'c, M> {
        let NamedClaim { claims, id, text, place } = self;
        claims.add(id.leak(), text.leak(), shape).with_liveness(form).stated_at(place);
        AddedClaim { claims }
    }
}

/// A claim that a [`NamedClaim`] has added. It may still get a trigger and a reason.
pub struct AddedClaim<'c, M: Model> {
    claims: &'c mut Claims<M>,
}

impl<M: Model> AddedClaim<'_, M> {
    /// See [`Claims::when`].
    ///
    /// # Panics
    /// If the claim has a trigger already.
    pub fn when(self, trigger: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static) -> Self {
        self.claims.triggered(Trigger::State(OfState::closure(trigger)));
        self
    }

    /// See [`Claims::on`].
    ///
    /// # Panics
    /// If the claim has a trigger already, or is not a step claim.
    pub fn on(self, trigger: impl Fn(&Step<M>) -> bool + Send + Sync + 'static) -> Self {
        self.claims.triggered(Trigger::Step(OfStep::closure(trigger)));
        self
    }

    /// See [`Claims::because`].
    pub fn because<F>(self, reason: F) -> Self
    where
        F: Fn(&Violation<M>) -> Option<String> + Send + Sync + 'static,
    {
        let explainer =
            Explainer::<M>::Closure(Closure::leak(reason, true), |closure, run| closure.typed::<F>()(run));
        self.claims.last("reason").explainer = Some(explainer);
        self
    }
}
