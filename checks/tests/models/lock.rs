//! Complete searches of the lock models.

use crate::expected::{all_agree, all_caught};
use quorate::verdict::Verdict;
use quorate_model::lock::{clock, native, recipe, tree};
use quorate_spec::{Claims, Shape, Spec};

#[test]
fn every_claim_holds_in_every_scope_and_stateright_finds_as_many_states() {
    all_agree(recipe::scopes::all());
    all_agree(clock::scopes::all());
    all_agree(native::scopes::all());
    all_agree(tree::scopes::all());
}

#[test]
fn every_planted_variant_is_caught_by_its_property_in_the_known_number_of_steps() {
    all_caught(recipe::planted::all().into_iter().map(|planted| (planted.property, planted.scope)));
    all_caught(clock::planted::all().into_iter().map(|planted| (planted.property, planted.scope)));
    all_caught(native::planted::all().into_iter().map(|planted| (planted.property, planted.scope)));
    all_caught(tree::planted::all().into_iter().map(|planted| (planted.property, planted.scope)));
}

#[test]
fn a_lock_taken_unseen_needs_a_third_client_to_show() {
    let planted = recipe::planted::all().into_iter().find(|planted| planted.id == "L01").expect("listed");
    let model = recipe::Recipe { clients: 2, ..planted.scope.model };
    let report = quorate::engine::search(&model, &quorate::engine::Options::default());
    let finding = report.finding(planted.property).expect("claimed");
    assert!(matches!(finding.verdict, Verdict::Complete { .. }), "{:?}", finding.verdict.word());
}

#[test]
fn every_claim_that_must_hold_has_a_variant_that_breaks_it() {
    let broken: Vec<&str> = recipe::planted::all().iter().map(|planted| planted.property).collect();
    let mut claims = Claims::default();
    recipe::scopes::deep().model.claims(&mut claims);
    // Two who wait for one node need a client that does not look, and no known defect is of that kind.
    let unbroken = claims.as_slice().iter().filter(|claim| {
        !matches!(claim.shape(), Shape::Sometimes(_))
            && !broken.contains(&claim.id())
            && claim.id() != "LK-S14"
    });
    assert_eq!(unbroken.map(|claim| claim.id()).collect::<Vec<_>>(), [""; 0]);
    let broken: Vec<&str> = native::planted::all().iter().map(|planted| planted.property).collect();
    let mut claims = Claims::default();
    native::Native::new(1).claims(&mut claims);
    let holds = claims.as_slice().iter().filter(|claim| !matches!(claim.shape(), Shape::Sometimes(_)));
    assert_eq!(
        holds.filter(|claim| !broken.contains(&claim.id())).map(|claim| claim.id()).collect::<Vec<_>>(),
        [""; 0]
    );
    let broken: Vec<&str> = tree::planted::all().iter().map(|planted| planted.property).collect();
    let mut claims = Claims::default();
    tree::Tree::new(1).claims(&mut claims);
    assert!(claims.as_slice().iter().all(|claim| broken.contains(&claim.id())));
}
