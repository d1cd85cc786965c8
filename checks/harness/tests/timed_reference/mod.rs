//! Compares timed runs with a plain simulator, on drawn machines, claims and plans.
//!
//! `QUORATE_SEED` repeats a run, and `PROPTEST_CASES` sets the number of cases. The cases have no barriers,
//! client connections or lost disks.

mod case;
mod simulator;
mod subject;

use case::Case;
use std::hash::{BuildHasher, RandomState};

const DEFAULT_CASES: u64 = 300;

/// Times are in milliseconds.
#[derive(PartialEq, Debug, Default)]
struct Outcome {
    violation: Option<(&'static str, u64)>,
    /// By deadline.
    waits: [Waits; 2],
}

#[derive(PartialEq, Debug, Default)]
struct Waits {
    started: u64,
    open: u64,
    longest: u64,
}

fn setting(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name} expects an integer, got {text:?}")))
}

#[test]
fn timed_runs_agree_with_a_simulator_of_single_milliseconds() {
    let first = setting("QUORATE_SEED").unwrap_or_else(|| RandomState::new().hash_one(()));
    let cases = setting("PROPTEST_CASES").unwrap_or(DEFAULT_CASES);
    println!("QUORATE_SEED={first}");

    let mut violations = 0;
    for seed in (0..cases).map(|offset| first.wrapping_add(offset)) {
        let case = Case::draw(seed);
        let expected = simulator::run(&case);
        assert_eq!(
            subject::run(&case),
            expected,
            "the harness (left) differs at QUORATE_SEED={seed}: {case:?}"
        );
        violations += u64::from(expected.violation.is_some());
    }

    println!("{violations} of {cases} runs are violations");
    if cases >= DEFAULT_CASES {
        assert!(
            (cases / 5..=cases * 4 / 5).contains(&violations),
            "each verdict must have a fifth of the runs"
        );
    }
}
