//! A model whose invariants are checked as one liveness claim, to measure what liveness adds to a search.

use quorate_spec::{Claim, Claims, Kind, Spec, Truth};
use stateright::Model;

/// The model, with the claim that its invariants hold from some point on. For this form, the components of the whole
/// graph are computed.
pub(crate) struct Settling<M: Spec> {
    model: M,
    claims: Claims<M>,
    /// The goal does not hold in these states. If no run had to wait for it, the claim would be vacuous.
    initial: Vec<M::State>,
}

impl<M: Spec<State: PartialEq>> Settling<M> {
    pub(crate) fn new(model: M) -> Self {
        let mut claims = Claims::default();
        model.claims(&mut claims);
        Settling { initial: model.init_states(), model, claims }
    }

    fn holds(&self, state: &M::State) -> bool {
        let holds = |claim: &Claim<M>| claim.at_state(&self.model, state) != Truth::Broken;
        !self.initial.contains(state) && self.claims.as_slice().iter().all(holds)
    }
}

impl<M: Spec> Model for Settling<M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        self.model.init_states()
    }

    fn actions(&self, state: &M::State, actions: &mut Vec<M::Action>) {
        self.model.actions(state, actions);
    }

    fn next_state(&self, state: &M::State, action: M::Action) -> Option<M::State> {
        self.model.next_state(state, action)
    }

    fn within_boundary(&self, state: &M::State) -> bool {
        self.model.within_boundary(state)
    }
}

impl<M: Spec<State: PartialEq>> Spec for Settling<M> {
    fn kinds(&self) -> Vec<Kind> {
        self.model.kinds()
    }

    fn kind(&self, action: &M::Action) -> Kind {
        self.model.kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.eventually_always("settles", "the invariants hold in the end", Settling::holds);
    }
}
