//! A level with both a violation and a panic gives the same report on any number of threads.

use super::toy::Toy;
use quorate::engine::{Ended, Options, Stop, search};

/// The level of the numbers from 2¹³ on is large enough for several threads.
const FIRST: u32 = 1 << 13;
const LAST: u32 = 2 * FIRST - 1;

/// A binary tree, in which the claim fails at one number and the steps from another panic.
fn tree<const VIOLATING: u32, const PANICKING: u32>() -> Toy<u32> {
    let next = |number: &u32, bit: u8| {
        assert_ne!(*number, PANICKING);
        Some(2 * number + u32::from(bit))
    };
    Toy { always: |_, number| *number != VIOLATING, ..Toy::new(|| vec![1], |_| vec![0, 1], next) }
}

/// The last state of the counterexample, and that of the run to the panic.
fn findings(model: &Toy<u32>, threads: usize) -> [Option<u32>; 2] {
    let report = search(model, &Options { threads, stop: Stop::FirstViolation, ..Options::default() });
    let panic = if let Ended::Panicked { run, .. } = &report.ended { Some(run) } else { None };
    [report.findings[0].verdict.run(), panic].map(|run| run.map(|run| *run.last()))
}

#[test]
fn the_earlier_of_a_violation_and_a_panic_is_reported() {
    // The threads begin in different parts of the level, so some meet the later finding first.
    const EARLY: u32 = FIRST + 1_000;
    const LATER: u32 = FIRST + 1_100;
    let cases = [
        (tree::<EARLY, LATER>(), [Some(EARLY), None]),
        (tree::<LATER, EARLY>(), [None, Some(EARLY)]),
        (tree::<{ LAST - 1 }, LAST>(), [Some(LAST - 1), None]),
        (tree::<LAST, { LAST - 1 }>(), [None, Some(LAST - 1)]),
    ];

    for (model, expected) in cases {
        for threads in [1, 2, 3, 8, 8, 8] {
            assert_eq!(findings(&model, threads), expected, "{threads} threads");
        }
    }
}
