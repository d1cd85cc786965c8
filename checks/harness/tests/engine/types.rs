//! Tests that every checking method covers the whole model, and that the monomorphized and the type-erased
//! engine give the same results.

use crate::engine::toy::Toy;
use crate::properties::graph::violated;
use quorate::check::ProptestCheck;
use quorate::engine::{Induction, Options, Report, Symmetry, inductive, search, search_symmetric};
use quorate::trace::Form;
use quorate::verdict::Verdict;

/// Everything in a report that does not depend on time.
fn outcome(report: &Report<Toy<u32>>) -> String {
    let findings = report.findings.iter().map(|finding| {
        let run = match &finding.verdict {
            Verdict::Violated(run) | Verdict::Reached(run) => Some((run.init, run.steps.clone())),
            _ => None,
        };
        (finding.claim.id(), finding.verdict.word(), run, finding.triggers)
    });
    let findings: Vec<_> = findings.collect();
    let counts = (report.unique_states, report.transitions, report.outside, &report.levels);
    format!("{findings:?} {counts:?} {:?} {} {:?}", report.coverage, report.sample.of, report.failures())
}

#[test]
fn typed_and_erased_engines_give_the_same_report() {
    let double = |n: &u32, by: u8| Some(n * 2 + u32::from(by));
    let toy = || Toy {
        within: |n| *n < 40_000,
        ..Toy::new(|| vec![1, 3], |n| if *n > 30_000 { vec![] } else { vec![0, 1, 5] }, double)
    };
    let toys = [
        toy(),
        Toy { always: |_, n| *n != 8_191, ..toy() },
        Toy { step: Some(|_, before, by, after| *by != 5 || after - before != 1_000), ..toy() },
        Toy { end: Some(|_, n| n % 977 != 0), ..toy() },
    ];
    let identity = Symmetry { canonical: |_: &Toy<u32>, n: &u32| *n, images: |_, n| vec![*n] };
    for (at, toy) in toys.iter().enumerate() {
        for threads in [1, 2] {
            let options = Options { threads, ..Options::default() };
            // A symmetric search is monomorphized for its model.
            let typed = search_symmetric(toy, &identity, &options);
            assert_eq!(outcome(&search(toy, &options)), outcome(&typed), "toy {at}");
        }
    }
    assert!(search(&toys[0], &Options::single()).unique_states > 10_000);
    let is_broken =
        |toy: &&Toy<u32>| search(*toy, &Options::single()).findings.iter().any(|one| !one.verdict.is_green());
    assert_eq!(toys.iter().filter(is_broken).count(), 3, "all but the first toy have a violation");
}

/// The model counts from 0 to 5. An enumeration that stops at 2 is not closed under its steps.
#[test]
fn induction_requires_every_successor_to_be_enumerated() {
    let count = || Toy::new(|| vec![0_u32], |n| if *n < 5 { vec![0] } else { vec![] }, |n, _| Some(n + 1));
    let result = |max| inductive(&count(), |_, n| *n != 7, |_, _| true, 0..max, 1);
    assert!(matches!(result(6), Induction::Inductive { .. }), "{:?}", result(6));
    assert!(matches!(result(3), Induction::NotClosed(3)), "{:?}", result(3));
}

#[test]
fn proptest_runs_start_from_every_initial_state() {
    let toy = Toy { always: |_, n| *n < 5, ..Toy::new(|| vec![0_u32, 9], |_| vec![0], |n, _| Some(n / 2)) };
    let check = ProptestCheck::new("p", "m", toy, Form::debug()).cases(50).steps(10);
    assert_eq!(violated(check), ["state"], "the initial state 9 violates the claim");
}
