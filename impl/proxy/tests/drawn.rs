//! The defaults beside plain least connections, in drawn scenarios.
//!
//! By default, a fixed selection of small scenarios runs. `QUORATE_SCENARIOS` gives a number of fresh ones of any size,
//! and `QUORATE_SEED` the seed of the first.

use quorate_traffic::{
    Scenario,
    finder::{check, shorten},
};
use std::hash::{BuildHasher, RandomState};

/// The share of the scenarios that may violate a property within the published classes. Chance may add three more.
const MAX_SHARE: f64 = 0.02;

fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|value| value.parse().expect("expected an integer"))
}

fn seeds() -> Vec<u64> {
    let first = variable("QUORATE_SEED");
    match variable("QUORATE_SCENARIOS") {
        Some(count) => {
            (first.unwrap_or_else(|| RandomState::new().hash_one(()) >> 32)..).take(count as usize).collect()
        }
        None => {
            let is_small = |seed: &u64| (500.0..1_500.0).contains(&Scenario::draw(*seed).size());
            (first.unwrap_or(0)..).filter(is_small).take(36).collect()
        }
    }
}

#[test]
fn the_defaults_fail_no_more_than_least_connections_and_recover_as_fast() {
    let seeds = seeds();
    println!("QUORATE_SEED={}", seeds[0]);
    let mut violations = Vec::new();

    for &seed in &seeds {
        let scenario = Scenario::draw(seed);
        let Err(violation) = check(&scenario, seed) else { continue };
        let class = violation.class(&scenario);
        println!("seed {seed}, {}: {violation}", class.unwrap_or("in no class"));
        violations.push((seed, class));
    }

    if let Some(&(seed, _)) = violations.iter().find(|(_, class)| class.is_none()) {
        let short = shorten(Scenario::draw(seed), |scenario| check(scenario, seed).is_err());
        panic!("QUORATE_SEED={seed} QUORATE_SCENARIOS=1: {} in {short:#?}", check(&short, seed).unwrap_err());
    }
    assert!(
        violations.len() as f64 <= 3.0 + MAX_SHARE * seeds.len() as f64,
        "{} violations",
        violations.len()
    );
}
