//! Tests that each known defect of load balancers is planted twice: in a model, and as a patch (mutant) of
//! the production code.

use quorate::check::Check;
use quorate::judge::Expect;
use quorate::registry::Registry;
use serde_json::Value;

/// The defects from the literature.
const KNOWN: &str = "B01 B03 B05 B07 B09 B11 B13 B15 B17 B19 B21 B23 B25 C01 C03 C05";

/// The variant that no production code can have, because no waiting query depends on another to wake it.
const WITHOUT_MUTANT: &str = "C03";

#[test]
fn every_known_defect_has_a_model_variant_and_a_mutant_that_violate_the_listed_property() {
    let mut models = Registry::new("quorate", "the models");
    quorate_model_checks::balance::register(&mut models);
    let mutants: Vec<Value> = serde_json::from_str(include_str!("../../../mutants.json"))
        .expect("expected mutants.json to be a list");
    let lines = include_str!("../../../mutants/known-balancer-defects.md").lines();
    let rows =
        lines.skip_while(|line| !line.starts_with("| id |")).skip(2).take_while(|line| !line.is_empty());
    let mut ids = Vec::new();
    for row in rows {
        let cells: Vec<&str> = row.split('|').map(|cell| cell.trim().trim_matches('`')).collect();
        let [_, id, _, variant, in_model, patch, in_source, _] = cells[..] else { panic!("{row}") };
        let named = models.checks().iter().filter(|check| check.identity().scope == variant);
        let mut claims = named.flat_map(Check::properties);
        let is_broken =
            claims.any(|claim| claim.id == in_model && matches!(claim.expect, Expect::Violated { .. }));
        assert!(is_broken, "{id}: no variant {variant} breaks {in_model}");
        let is_detected =
            mutants.iter().any(|mutant| mutant["id"] == patch && mutant["property"] == in_source);
        assert!(is_detected || variant == WITHOUT_MUTANT, "{id}: no mutant {patch} breaks {in_source}");
        ids.push(id);
    }
    ids.dedup();
    assert_eq!(ids.join(" "), KNOWN);
}
