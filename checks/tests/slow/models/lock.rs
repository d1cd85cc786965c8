//! Complete searches of the lock models.

use crate::models::expected::all_agree;
use quorate::verdict::Verdict;
use quorate_model::lock::{clock, native, recipe, tree};
use quorate_spec::{Claims, Shape, Spec};

#[test]
fn stateright_agrees_in_every_scope() {
    all_agree("lock/recipe", recipe::scopes::all());
    all_agree("lock/clock", clock::scopes::all());
    all_agree("lock/native", native::scopes::all());
    all_agree("lock/tree", tree::scopes::all());
}

#[test]
fn the_recipe_defect_of_not_relisting_children_is_harmless_with_only_two_clients() {
    let planted = recipe::planted::all()
        .into_iter()
        .find(|planted| planted.id == "L01")
        .expect("L01 must be a planted defect");
    let model = recipe::Recipe { clients: 2, ..planted.scope.model };
    let report = quorate::engine::search(&model, &quorate::engine::Options::default());
    let finding = report.finding(planted.property).expect("the model must claim the defect's property");
    assert!(matches!(finding.verdict, Verdict::Complete { .. }), "{:?}", finding.verdict.word());
}

#[test]
fn every_claim_that_must_hold_is_violated_by_some_planted_defect() {
    let broken: Vec<&str> = recipe::planted::all().iter().map(|planted| planted.property).collect();
    let mut claims = Claims::default();
    recipe::scopes::deep().model.claims(&mut claims);
    // LK-S14 is exempt: no planted defect makes two clients watch the same node.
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
