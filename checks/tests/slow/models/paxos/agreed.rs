//! Searches of the `agreed` model: the abstract replicated log that services rely on.

use super::all_agree;
use quorate_model::paxos::agreed::{planted, scopes};
use quorate_spec::{Claims, Shape, Spec};

#[test]
fn stateright_agrees_in_every_scope() {
    all_agree("paxos/agreed", scopes::all());
}

#[test]
fn every_claim_that_must_hold_is_violated_by_some_planted_defect() {
    for scope in scopes::all() {
        let mut claims = Claims::default();
        scope.model.claims(&mut claims);
        for claim in claims.as_slice() {
            let is_broken = planted::all().iter().any(|planted| planted.property == claim.id());
            assert!(is_broken || matches!(claim.shape(), Shape::Sometimes(_)), "{}", claim.id());
        }
    }
}
