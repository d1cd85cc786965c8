//! Complete searches of the load-balancing models.

use crate::models::expected::{all_agree, pinned};
use quorate::stateright::{Checker, Model, Property};
use quorate::test::tier;
use quorate_model::balance::{catalog, choose, dispatch, health, overload, queries, requests, schedule};
use quorate_spec::{Claims, Shape, Spec};

#[test]
fn stateright_agrees_in_every_scope() {
    all_agree("balance/choose", tier().select(choose::scopes::tiered()));
    all_agree("balance/round-robin", schedule::scopes::all());
    all_agree("balance/health", health::scopes::all());
    all_agree("balance/requests", requests::scopes::all());
    all_agree("balance/watchers", queries::scopes::all());
    all_agree("balance/catalog", tier().select(catalog::scopes::tiered()));
    all_agree("balance/overload", tier().select(overload::scopes::tiered()));
}

/// A model with one property that always holds, so that stateright visits all its states.
struct Counted<M>(M);

impl<M: Model> Model for Counted<M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        self.0.init_states()
    }

    fn actions(&self, state: &M::State, actions: &mut Vec<M::Action>) {
        self.0.actions(state, actions);
    }

    fn next_state(&self, state: &M::State, action: M::Action) -> Option<M::State> {
        self.0.next_state(state, action)
    }

    fn within_boundary(&self, state: &M::State) -> bool {
        self.0.within_boundary(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("visited", |_, _| true)]
    }
}

/// All claims of this model are about steps, which stateright cannot evaluate.
#[test]
fn stateright_counts_the_same_states_of_dispatch() {
    for scope in tier().select(dispatch::scopes::tiered()) {
        let theirs = Counted(scope.model).checker().spawn_bfs().join();
        assert_eq!(theirs.unique_state_count() as u64, pinned("balance/dispatch", scope.name).states);
    }
}

#[test]
fn every_claim_that_must_hold_is_violated_by_some_planted_defect() {
    let broken: Vec<&str> = choose::planted::all().iter().map(|planted| planted.property).collect();
    assert_eq!(unbroken(&choose::scopes::together(), &broken), [""; 0]);
    let broken: Vec<&str> = schedule::planted::all().iter().map(|planted| planted.property).collect();
    assert_eq!(unbroken(&schedule::Schedule::new(2, 1), &broken), [""; 0]);
    let broken: Vec<&str> = health::planted::all().iter().map(|planted| planted.property).collect();
    assert_eq!(unbroken(&health::Check::probing(), &broken), [""; 0]);
    let broken: Vec<&str> = requests::planted::all().iter().map(|planted| planted.property).collect();
    assert_eq!(unbroken(&requests::Requests::new(3, 2), &broken), [""; 0]);
    let broken: Vec<&str> = queries::planted::all().iter().map(|planted| planted.property).collect();
    assert_eq!(unbroken(&queries::Queries::new(1, 1), &broken), [""; 0]);
    let broken: Vec<&str> = catalog::planted::all().iter().map(|(property, _)| *property).collect();
    assert_eq!(unbroken(&catalog::Catalog::new(1, true, None), &broken), [""; 0]);
    let broken: Vec<&str> = dispatch::planted::all().iter().map(|(property, _)| *property).collect();
    for (_, scope) in dispatch::scopes::tiered() {
        assert_eq!(unbroken(&scope.model, &broken), [""; 0]);
    }
    let broken: Vec<&str> = overload::planted::all().iter().map(|(property, _)| *property).collect();
    for (_, scope) in overload::scopes::tiered() {
        assert_eq!(unbroken(&scope.model, &broken), [""; 0]);
    }
}

/// The ids of the claims of `model` that must hold, except those listed in `broken`.
fn unbroken<M: Spec>(model: &M, broken: &[&str]) -> Vec<&'static str> {
    let mut claims = Claims::default();
    model.claims(&mut claims);
    let must_hold = claims.as_slice().iter().filter(|claim| !matches!(claim.shape(), Shape::Sometimes(_)));
    must_hold.map(|claim| claim.id()).filter(|id| !broken.contains(id)).collect()
}
