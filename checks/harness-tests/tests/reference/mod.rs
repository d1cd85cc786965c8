//! Compares searches of drawn machines and scopes with a reference simulator, and tests laws that relate searches.
//!
//! Each run draws a fresh seed. `QUORATE_SEED` repeats one, and `QUORATE_TIER=full` draws 20,000 machines.

mod case;
mod expected;
mod simulator;
mod subject;

use case::{Case, Flag, Net, Pace, cases};
use expected::{Expected, expected};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestCaseResult, TestError, TestRunner};
use quorate::engine::{Limits, Options, Report, search};
use quorate::prelude::Tier;
use quorate::simulate::{Plan, random_runs};
use quorate::verdict::{Run, Verdict};
use std::cell::RefCell;
use std::hash::{BuildHasher, RandomState};
use subject::{Subject, subject, translated, view};

const SAFETY: [&str; 2] = ["state", "step"];

fn searched(model: &Subject, depth: Option<u32>) -> Report<Subject> {
    search(model, &Options { limits: Limits { depth, ..Limits::default() }, ..Options::single() })
}

fn word(report: &Report<Subject>, id: &str) -> &'static str {
    report.finding(id).unwrap().verdict.word()
}

fn length(report: &Report<Subject>, id: &str) -> Option<usize> {
    report.finding(id)?.verdict.run().map(Run::len)
}

/// Whether the search has given up on a claim, because it could not confirm a run with merged messages.
fn is_unconfirmed(report: &Report<Subject>, id: &str) -> bool {
    matches!(&report.finding(id).unwrap().verdict, Verdict::Bounded { limit, .. } if limit.contains("merged"))
}

fn is_simulated(case: &Case, expected: &Expected, run: &Run<Subject>) -> bool {
    let mut states =
        Vec::from_iter(expected.initial.iter().filter(|state| state.view() == view(&run.init)).cloned());
    for (event, world) in &run.steps {
        let steps = states.iter().flat_map(|state| state.steps(case));
        let matching = steps.filter(|step| (step.event, step.crash) == translated(event));
        states = matching.map(|step| step.next).filter(|next| next.view() == view(world)).collect();
    }
    !states.is_empty()
}

/// Returns the verdict of the invariant.
fn agrees(case: &Case, expected: &Expected) -> Result<&'static str, TestCaseError> {
    let model = subject(case);
    let may_merge = case.has_endless_timers() && case.net != Net::Monotone;
    // The runs that merging adds may be endless, even if the real ones are not.
    let depth = expected.depth.or(may_merge.then_some(expected.levels + 2));
    let report = searched(&model, depth);

    let visited = model.scope().config.visited.lock().unwrap().clone();
    prop_assert_eq!(expected.views.difference(&visited).next(), None, "the search misses a state");
    if !may_merge {
        prop_assert_eq!(visited.difference(&expected.views).next(), None, "the search invents a state");
    }
    prop_assert!(depth.is_some() || report.ended.is_complete(), "{}", report.summary());

    for finding in &report.findings {
        let id = finding.claim.id();
        prop_assert_ne!(finding.verdict.word(), "unsound", "{}", report.summary());
        if let Some(run) = finding.verdict.run() {
            prop_assert!(is_simulated(case, expected, run), "the counterexample of {} is no run", id);
        }

        let shortest = expected.shortest.get(id).copied();
        match id {
            _ if may_merge && is_unconfirmed(&report, id) => {}
            "live" => prop_assert!(!expected.shortest.contains_key("end") || word(&report, id) != "complete"),
            // Where only the bound ends a run, a merged message may overtake the one that the bound excludes.
            "end" if may_merge && case.net == Net::Fifo && case.has(Flag::Bound) => {}
            // A step that only sends a dead message is a stutter, so a reduced search may end sooner.
            "end" if case.net == Net::Monotone && !case.has(Flag::Unreduced) => {
                if shortest.is_some() || expected.depth.is_none() {
                    prop_assert_eq!(length(&report, id).is_some(), shortest.is_some(), "the verdict of end");
                }
            }
            _ => prop_assert_eq!(length(&report, id), shortest, "the shortest counterexample of {}", id),
        }
    }
    Ok(word(&report, "state"))
}

fn a_larger_scope_keeps_violations(case: &Case, expected: &Expected, budget: u8) -> TestCaseResult {
    let mut larger = case.clone();
    let budgets = &mut larger.budgets;
    match budget {
        // One more foretold crash makes a disk slow, which lengthens runs.
        0 if !case.has(Flag::Foretold) => budgets.crashes += 1,
        1 if case.net == Net::Lossy => budgets.drops += 1,
        2 if case.net != Net::Monotone => budgets.duplicates += 1,
        3 if case.net != Net::Monotone => budgets.partitions += 1,
        4 => budgets.links += 1,
        5 => budgets.requests += 1,
        6 => larger.paces = [Pace::Retry; 2],
        7 => larger.flags.push(Flag::BetweenOutputs),
        _ => budgets.timers = budgets.timers.map(|times| times + 1),
    }
    keeps_violations(&larger, expected)
}

fn keeps_violations(changed: &Case, expected: &Expected) -> TestCaseResult {
    let Some(depth) = SAFETY.iter().filter_map(|id| expected.shortest.get(id)).max() else { return Ok(()) };
    let report = searched(&subject(changed), Some(*depth as u32));
    for id in SAFETY.into_iter().filter(|id| expected.shortest.contains_key(id)) {
        prop_assert!(word(&report, id) == "violated" || is_unconfirmed(&report, id), "{} is lost", id);
    }
    Ok(())
}

fn an_unrelated_part_changes_nothing(case: &Case, expected: &Expected, part: Flag) -> TestCaseResult {
    let mut extended = case.clone();
    extended.flags.push(part);
    // Setting a timer is an output, and so one more point at which a crash can fall.
    let adds_crash_points = case.has(Flag::BetweenOutputs);
    if part == Flag::Heartbeat && (case.paces.contains(&Pace::Idle) || adds_crash_points) {
        return Ok(());
    }

    let depth = expected.depth.unwrap_or(u32::MAX).min(5);
    let report = searched(&subject(&extended), Some(depth));
    for id in SAFETY.into_iter().filter(|id| !is_unconfirmed(&report, id)) {
        let shortest = expected.shortest.get(id).copied().filter(|steps| *steps <= depth as usize);
        prop_assert_eq!(length(&report, id), shortest, "{:?} changes {}", part, id);
    }
    Ok(())
}

fn random_runs_find_nothing_new(case: &Case, expected: &Expected) -> TestCaseResult {
    let model = subject(case).forgetting();
    let steps = expected.depth.map_or(12, |depth| depth as usize);
    let sample = random_runs(&model, &Plan { seeds: 0..4, steps });

    for (claim, _, run) in sample.broken() {
        prop_assert!(is_simulated(case, expected, run), "a random run is no run of the simulator");
        prop_assert!(
            expected.depth.is_some() || expected.shortest.contains_key(claim.id()),
            "{}",
            claim.id()
        );
    }
    prop_assert!(model.scope().config.visited.lock().unwrap().is_subset(&expected.views));
    Ok(())
}

/// Tests this many machines, and returns the verdict of the invariant for each.
fn verdicts(seed: u64, machines: u32) -> Vec<&'static str> {
    let config = Config {
        cases: machines,
        rng_seed: RngSeed::Fixed(seed),
        failure_persistence: None,
        ..Config::default()
    };
    let mut runner = TestRunner::new(config);
    let verdicts = RefCell::new(Vec::new());
    let result = runner.run(&(cases(), 0..14_u8), |(case, law)| {
        let expected = expected(&case);
        verdicts.borrow_mut().push(agrees(&case, &expected)?);
        match law {
            0..9 => a_larger_scope_keeps_violations(&case, &expected, law),
            9 => an_unrelated_part_changes_nothing(&case, &expected, Flag::Bystander),
            10 => an_unrelated_part_changes_nothing(&case, &expected, Flag::Heartbeat),
            _ => random_runs_find_nothing_new(&case, &expected),
        }
    });
    if let Err(TestError::Fail(reason, input)) = &result {
        panic!("{reason}\n{input:?}\n{runner}");
    }
    result.unwrap();
    verdicts.into_inner()
}

#[test]
fn drawn_machines_agree_with_the_reference_and_obey_the_laws() {
    let seed: u64 = match std::env::var("QUORATE_SEED") {
        Ok(seed) => seed.parse().expect("expected QUORATE_SEED to be a number"),
        Err(_) => RandomState::new().hash_one(0),
    };
    println!("QUORATE_SEED={seed}");

    let batches: &[u32] = if quorate::test::tier() == Tier::Quick { &[600] } else { &[2_500; 8] };
    let verdicts: Vec<_> = std::thread::scope(|scope| {
        let spawn = |(batch, &machines)| scope.spawn(move || verdicts(seed.wrapping_add(batch), machines));
        let threads: Vec<_> = (0..).zip(batches).map(spawn).collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    let machines = verdicts.len();

    for wanted in ["complete", "violated"] {
        let count = verdicts.iter().filter(|verdict| **verdict == wanted).count();
        println!("{wanted}: {count} of {machines} machines");
        assert!(count * 5 >= machines, "fewer than a fifth of the searches are {wanted}");
    }
}
