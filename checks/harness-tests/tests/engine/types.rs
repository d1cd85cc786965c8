//! Every way to check a model sees all of it. The engine that is compiled for its types, and the one that is compiled once, find the
//! same.

use crate::toy::Toy;
use quorate::engine::{Induction, Options, Report, inductive, search, search_typed};
use quorate::lockstep::{Choices, choice_driven};
use quorate::verdict::Verdict;

/// Everything in a report that does not depend on time.
fn told(report: &Report<Toy<u32>>) -> String {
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
fn both_engines_find_the_same() {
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
    for (at, toy) in toys.iter().enumerate() {
        for threads in [1, 2] {
            let options = Options { threads, ..Options::default() };
            assert_eq!(told(&search(toy, &options)), told(&search_typed(toy, &options)), "toy {at}");
        }
    }
    assert!(search(&toys[0], &Options::single()).unique_states > 10_000);
    let is_broken =
        |toy: &&Toy<u32>| search(*toy, &Options::single()).findings.iter().any(|one| !one.verdict.is_green());
    assert_eq!(toys.iter().filter(is_broken).count(), 3, "the others have a violation each");
}

/// 0 to 5, of which an enumeration may forget the end.
#[test]
fn an_invariant_is_tried_in_every_state_to_which_a_step_leads() {
    let count = || Toy::new(|| vec![0_u32], |n| if *n < 5 { vec![0] } else { vec![] }, |n, _| Some(n + 1));
    let result = |most| inductive(&count(), |_, n| *n != 7, |_, _| true, 0..most, 1);
    assert!(matches!(result(6), Induction::Inductive { .. }), "{:?}", result(6));
    assert!(matches!(result(3), Induction::NotClosed(3)), "{:?}", result(3));
}

#[test]
fn choices_begin_in_every_initial_state() {
    let toy = Toy { always: |_, n| *n < 5, ..Toy::new(|| vec![0_u32, 9], |_| vec![0], |n, _| Some(n / 2)) };
    let found = choice_driven(&toy, Choices { cases: 50, longest: 10, seed: 1 });
    assert!(found.is_err_and(|text| text.starts_with("state")), "9 is one of them");
}
