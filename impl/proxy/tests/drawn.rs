//! The defaults beside plain least connections, in drawn scenarios.
//!
//! By default, a fixed selection of small scenarios runs. `QUORATE_SCENARIOS` gives a number of fresh ones of any size,
//! and `QUORATE_SEED` the seed of the first.

use quorate_traffic::{
    Scenario,
    finder::{check, shorten},
};
use std::hash::{BuildHasher, RandomState};

/// Above this load on the hosts without a fault, the manual allows violations in this share of the scenarios.
const OVERLOAD: f64 = 0.9;
const MAX_VIOLATING_SHARE: f64 = 0.05;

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
            (first.unwrap_or(0)..).filter(is_small).take(24).collect()
        }
    }
}

#[test]
fn the_defaults_fail_no_more_than_least_connections_and_recover_as_fast() {
    let seeds = seeds();
    println!("QUORATE_SEED={}", seeds[0]);
    let (overloaded, others): (Vec<_>, Vec<_>) =
        seeds.into_iter().partition(|seed| Scenario::draw(*seed).peak_load() > OVERLOAD);

    let [among_others, among_overloaded] = [&others, &overloaded]
        .map(|seeds| Vec::from_iter(seeds.iter().copied().filter(|seed| violates(*seed))));
    println!("{} of {} scenarios with overload violate a property", among_overloaded.len(), overloaded.len());
    println!("{} of {} others do", among_others.len(), others.len());

    let allowed = (MAX_VIOLATING_SHARE * overloaded.len() as f64) as usize;
    if let Some(&seed) = among_others.first().or(among_overloaded.get(allowed)) {
        let short = shorten(Scenario::draw(seed), |scenario| check(scenario, seed).is_err());
        panic!("QUORATE_SEED={seed} QUORATE_SCENARIOS=1: {} in {short:#?}", check(&short, seed).unwrap_err());
    }
}

fn violates(seed: u64) -> bool {
    let scenario = Scenario::draw(seed);
    check(&scenario, seed)
        .inspect_err(|violation| println!("seed {seed}: {violation} in {scenario:.2?}"))
        .is_err()
}
