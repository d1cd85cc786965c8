//! The defaults beside plain least connections, in drawn scenarios.
//!
//! By default, a fixed selection of small scenarios runs. `QUORATE_SCENARIOS` gives a number of fresh ones of any size,
//! and `QUORATE_SEED` the seed of the first.

use quorate_traffic::{
    Scenario,
    finder::{Verdict, check, shorten},
};
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};

/// The share of the scenarios that may violate a property within the published classes. Chance may add three more.
const MAX_SHARE: f64 = 0.02;

fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|value| value.parse().expect("expected an integer"))
}

fn seeds(is_wanted: fn(&Scenario) -> bool, divisor: usize) -> Vec<u64> {
    let count = variable("QUORATE_SCENARIOS");
    let first =
        variable("QUORATE_SEED").or(count.map(|_| RandomState::new().hash_one(()) >> 32)).unwrap_or(0);
    println!("QUORATE_SEED={first}");

    let is_selected = |seed: &u64| {
        let scenario = Scenario::draw(*seed);
        is_wanted(&scenario) && (count.is_some() || (500.0..1_500.0).contains(&scenario.size()))
    };
    (first..).filter(is_selected).take(count.unwrap_or(36) as usize / divisor).collect()
}

/// Panics at a violation that no class excuses.
fn judge(seed: u64) -> Verdict {
    let scenario = Scenario::draw(seed);
    let verdict = check(&scenario, seed);
    let Some(violation) = verdict.violation else { return verdict };
    let Some(class) = violation.excuse(&scenario) else {
        let short = shorten(scenario, |scenario| check(scenario, seed).violation.is_some());
        panic!(
            "QUORATE_SEED={seed} QUORATE_SCENARIOS=1: {violation}. This simpler one fails too: {short:#?}"
        );
    };

    println!("seed {seed}, {class}: {violation}");
    verdict
}

#[test]
fn the_defaults_fail_no_more_than_least_connections_and_recover_as_fast() {
    let seeds = seeds(|_| true, 1);
    let mut classes = BTreeMap::<_, Vec<_>>::new();
    for &seed in &seeds {
        classes.entry(Scenario::draw(seed).class().unwrap_or("no class")).or_default().push(judge(seed));
    }

    let mut total = 0;
    for (class, verdicts) in classes {
        let count = verdicts.len();
        let violations = verdicts.iter().filter(|verdict| verdict.violation.is_some()).count();
        let mean =
            |side: usize| verdicts.iter().map(|it| it.failed_percent[side]).sum::<f64>() / count as f64;
        println!("{class}: {violations} of {count}; {:.1} % fail, against {:.1} %", mean(0), mean(1));

        assert!(count < 100 || mean(0) <= mean(1), "the class as a whole does worse than the reference");
        total += violations;
    }
    assert!(total as f64 <= 3.0 + MAX_SHARE * seeds.len() as f64, "{total} violations");
}

#[test]
fn every_variant_of_the_recoveries_passes() {
    for seed in seeds(Scenario::is_recovery, 10) {
        assert!(judge(seed).violation.is_none());
    }
}
