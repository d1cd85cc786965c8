//! The defaults beside plain least connections, in drawn scenarios.
//!
//! By default, a fixed selection of small scenarios runs. `QUORATE_SCENARIOS` gives a number of fresh ones of any size,
//! and `QUORATE_SEED` the seed of the first.

use quorate_traffic::{
    Scenario,
    finder::{Violation, check, shorten},
};
use std::hash::{BuildHasher, RandomState};

/// The manual publishes four classes of violations, and these are the limits of their shares. In the first, the load
/// on the hosts without a fault exceeds `OVERLOAD`. The others are rare.
const OVERLOAD: f64 = 0.9;
const MAX_OVERLOADED_SHARE: f64 = 0.025;
const MAX_RARE_SHARE: f64 = 0.01;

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
    let is_overloaded = |seed: &u64| Scenario::draw(*seed).peak_load() > OVERLOAD;
    let mut overloaded = 0.0;
    let mut rare = 0.0;

    for &seed in &seeds {
        let scenario = Scenario::draw(seed);
        let Err(violation) = check(&scenario, seed) else { continue };
        println!("seed {seed}: {violation}, at a peak load of {:.2}", scenario.peak_load());
        match violation {
            _ if is_overloaded(&seed) => overloaded += 1.0,
            Violation::Recovery([failed, _], [usual, _]) if failed <= usual + 1.0 => rare += 1.0,
            Violation::Failures(ours, theirs) if scenario.balancers > 1 && ours <= theirs + 2.0 => {
                rare += 1.0
            }
            Violation::Failures(..) if scenario.has_heavy_hung_host() => rare += 1.0,
            _ => fail(seed),
        }

        let count = seeds.len() as f64;
        if overloaded > MAX_OVERLOADED_SHARE * count || rare > MAX_RARE_SHARE * count {
            fail(seed);
        }
    }
    let with_overload = seeds.into_iter().filter(is_overloaded).count();
    println!("{overloaded} of {with_overload} scenarios with overload violate a property, and {rare} others");
}

fn fail(seed: u64) -> ! {
    let short = shorten(Scenario::draw(seed), |scenario| check(scenario, seed).is_err());
    panic!("QUORATE_SEED={seed} QUORATE_SCENARIOS=1: {} in {short:#?}", check(&short, seed).unwrap_err());
}
