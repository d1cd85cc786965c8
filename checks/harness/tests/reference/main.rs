//! Compares searches of drawn machines and scopes with a reference simulator, and tests laws that relate searches.
//!
//! Each run draws a fresh seed. `QUORATE_SEED` repeats one, and `QUORATE_TIER=full` draws 20,000 machines.

mod case;
mod checkers;
mod covering;
mod delays;
mod deviations;
mod expected;
mod fairness;
mod filters;
mod findings;
mod laws;
mod learned;
mod network;
mod rare;
mod reduction;
mod settling;
mod simulator;
mod subject;

use case::{Case, Flag, Net, Pace, View, cases};
use expected::{Expected, expected};
use findings::{Counterexample, Findings, Method, UNCONFIRMED};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestCaseResult, TestError, TestRunner};
use quorate::prelude::Tier;
use simulator::Event;
use std::cell::RefCell;
use std::collections::HashSet;
use std::hash::{BuildHasher, RandomState};

const SAFETY: [&str; 2] = ["state", "step"];

/// The manual leaves open whether a lost suffix is one step, or one for each message. So a search must reach every
/// state no later than the `slow` count, and no sooner than the `quick` one. In most cases they are the same.
#[derive(Clone, Copy)]
struct Reference<'r> {
    slow: &'r Expected,
    quick: &'r Expected,
}

impl Reference<'_> {
    /// Whether a search of `depth` levels may find a shortest counterexample of this length.
    fn allows(self, id: &str, length: Option<usize>, depth: u32) -> bool {
        let [min, max] = [self.quick, self.slow].map(|count| {
            count.shortest.get(id).copied().filter(|steps| *steps <= depth as usize).unwrap_or(usize::MAX)
        });
        (min..=max).contains(&length.unwrap_or(usize::MAX))
    }
}

fn with(case: &Case, flag: Flag) -> Case {
    let mut case = case.clone();
    case.flags.push(flag);
    case
}

fn searched(case: &Case, depth: u32) -> Findings {
    Findings::of(case, Method::Search { depth: Some(depth), is_symmetric: false })
}

fn is_simulated(case: &Case, expected: &Expected, run: &Counterexample) -> bool {
    let case = &with(case, Flag::QuickLosses);
    let mut states = expected.initial.clone();
    states.retain(|state| state.view() == run.init);

    for (label, view) in &run.steps {
        let steps = states.iter().flat_map(|state| state.steps(case));
        let matching = steps.filter(|step| (step.event, step.crash) == *label && !step.is_withheld);
        let next: Vec<_> = matching.map(|step| step.next).collect();

        // The simulator may have lost this message already, with the rest of a suffix.
        if !(case.may_lose_suffix() && matches!(label, (Event::Drop(_), _))) {
            states.clear();
        }
        states.extend(next);
        states.retain(|state| state.view() == *view);
    }
    !states.is_empty()
}

/// A view in `some` that `all` lacks, even with its interchangeable nodes swapped.
fn missing<'v>(case: &Case, some: &'v HashSet<View>, all: &'v HashSet<View>) -> Option<&'v View> {
    some.difference(all).find(|(nodes, notice)| {
        let mut swapped = nodes.clone();
        swapped[case.last_nodes()].reverse();
        !all.contains(&(swapped, *notice))
    })
}

/// Returns the verdict of the invariant.
fn agrees(case: &Case, reference: Reference) -> Result<&'static str, TestCaseError> {
    let expected = reference.slow;
    let may_merge = case.has_endless_timers() && case.net != Net::Monotone;
    // The runs that merging adds may be endless, even if the real ones are not.
    let depth = expected.depth.or(may_merge.then_some(expected.levels + 2));
    let found = Findings::of(case, Method::Search { depth, is_symmetric: case.has(Flag::Symmetric) });

    prop_assert_eq!(
        missing(case, &expected.started_views, &found.visited),
        None,
        "the search misses a state"
    );
    if !may_merge {
        // The test of a symmetry also takes steps from the last level.
        let beyond = depth
            .filter(|_| case.has(Flag::Symmetric))
            .map(|depth| expected::expected(&with(case, Flag::QuickLosses), Some(depth + 1)));
        let real = &beyond.as_ref().unwrap_or(reference.quick).views;
        prop_assert_eq!(missing(case, &found.visited, real), None, "the search invents a state");
    }
    prop_assert!(depth.is_some() || found.is_complete, "{}", found.summary);

    for (&id, &verdict) in &found.verdicts {
        prop_assert_ne!(verdict, "unsound", "{}", found.summary);
        if let Some(run) = found.runs.get(id) {
            prop_assert!(
                is_simulated(case, expected, run),
                "the counterexample of {} is no run: {:?}",
                id,
                run
            );
        }

        let shortest = expected.shortest.get(id);
        let length = found.length(id);
        match id {
            _ if may_merge && verdict == UNCONFIRMED => {}
            "live" => agrees_on_liveness(case, expected, &found, id, |notice| notice.is_some())?,
            "again" => agrees_on_liveness(case, expected, &found, id, |notice| notice == Some(0))?,
            // Where only the bound ends a run, a merged message may overtake the one that the bound excludes.
            "end" if may_merge && case.net == Net::Fifo && case.has(Flag::Bound) => {}
            // A step that only sends a dead message is a stutter, so a reduced search may end sooner.
            "end" if case.net == Net::Monotone && !case.has(Flag::Unreduced) => {
                if shortest.is_some() || expected.depth.is_none() {
                    prop_assert_eq!(length.is_some(), shortest.is_some(), "the verdict of end");
                }
            }
            _ => prop_assert!(
                reference.allows(id, length, u32::MAX),
                "{}: {:?} steps, not {:?}",
                id,
                length,
                shortest
            ),
        }
    }
    Ok(found.verdicts["state"])
}

fn agrees_on_liveness(
    case: &Case,
    expected: &Expected,
    found: &Findings,
    id: &str,
    goal: fn(Option<u8>) -> bool,
) -> TestCaseResult {
    let verdict = found.verdicts[id];
    if fairness::has_lasso(case, expected, goal) {
        prop_assert_eq!(verdict, "violated", "the search misses a lasso of {}", id);
        return Ok(());
    }

    let may_be_ahead = case.may_lose_suffix() || case.has_endless_timers();
    if expected.depth.is_none() || !may_be_ahead {
        prop_assert_ne!(verdict, "violated", "the lasso of {} is unfair: {:?}", id, found.runs.get(id));
    }

    // A fair step that the scope withholds from a waiting run leaves the claim open, and nothing else does.
    let withholds = |steps: &[simulator::Step]| steps.iter().any(|step| step.is_withheld);
    if fairness::is_cut_short(case, expected, goal) {
        prop_assert_ne!(verdict, "complete", "a bound stops a run that waits for {}", id);
    } else if expected.depth.is_none()
        && found.is_complete
        && !expected.graph.iter().any(|(_, steps)| withholds(steps))
    {
        prop_assert_ne!(verdict, "bounded", "{}", found.summary);
    }
    Ok(())
}

fn a_larger_scope_keeps_violations(case: &Case, expected: &Expected, budget: u8) -> TestCaseResult {
    let mut larger = case.clone();
    let budgets = &mut larger.budgets;
    match budget {
        // One more foretold crash makes a disk slow, which lengthens runs.
        0 if !case.has(Flag::Foretold) => budgets.crashes += 1,
        1 if case.net != Net::Monotone => budgets.drops += 1,
        2 if case.net != Net::Monotone => budgets.duplicates += 1,
        3 if case.may_partition() => budgets.partitions += 1,
        4 => budgets.links += 1,
        5 => budgets.requests += 1,
        // A retry may use up the bound of the default disk.
        6 if !case.has_bounded_disk() => larger.paces = [Pace::Retry; 2],
        7 => larger.flags.push(Flag::BetweenOutputs),
        // The first starts of a plain world would become steps.
        8 if case.is_extended() => budgets.truncations += 1,
        9 if case.is_extended() => budgets.reverts += 1,
        _ => budgets.timers = budgets.timers.map(|times| times + 1),
    }
    keeps_violations(&larger, expected)
}

fn keeps_violations(changed: &Case, expected: &Expected) -> TestCaseResult {
    let Some(depth) = SAFETY.iter().filter_map(|id| expected.shortest.get(id)).max() else { return Ok(()) };
    let found = searched(changed, *depth as u32);
    for id in SAFETY.into_iter().filter(|id| expected.shortest.contains_key(id)) {
        prop_assert!(matches!(found.verdicts[id], "violated" | UNCONFIRMED), "{} is lost", id);
    }
    Ok(())
}

fn an_unrelated_part_changes_nothing(case: &Case, reference: Reference, part: Flag) -> TestCaseResult {
    // The other clocks must wait for that of a bystander, which lengthens runs.
    if part == Flag::Bystander && case.has(Flag::Drift) {
        return Ok(());
    }
    // Setting a timer is an output, and so one more point at which a crash can fall.
    let adds_crash_points = case.has(Flag::BetweenOutputs);
    // With a retry timer, the default disk counts repeated messages on any network.
    let repeats_messages = case.has_bounded_disk();
    if part == Flag::Heartbeat && (case.paces.contains(&Pace::Idle) || adds_crash_points || repeats_messages)
    {
        return Ok(());
    }

    let depth = reference.slow.depth.unwrap_or(u32::MAX).min(5);
    let found = searched(&with(case, part), depth);
    for id in SAFETY.into_iter().filter(|id| found.verdicts[id] != UNCONFIRMED) {
        prop_assert!(reference.allows(id, found.length(id), depth), "{:?} changes {}", part, id);
    }
    Ok(())
}

fn random_runs_find_nothing_new(case: &Case, expected: &Expected) -> TestCaseResult {
    let steps = expected.depth.map_or(12, |depth| depth as usize);
    let found = Findings::of(case, Method::RandomRuns { steps });

    for (id, run) in &found.runs {
        prop_assert!(is_simulated(case, expected, run), "a random run is no run of the simulator");
        // A run that ends short of a liveness claim stays in its last state, and so is a lasso.
        let is_violated = match *id {
            "live" => fairness::has_lasso(case, expected, |notice| notice.is_some()),
            "again" => fairness::has_lasso(case, expected, |notice| notice == Some(0)),
            _ => expected.shortest.contains_key(id),
        };
        prop_assert!(expected.depth.is_some() || is_violated, "{}", id);
    }
    prop_assert!(found.visited.is_subset(&expected.views));
    Ok(())
}

/// Tests `quick` drawn inputs, or 20,000 in the full tier. Returns the result of each.
fn draw<S: Strategy, T: Send>(
    quick: u32,
    inputs: fn() -> S,
    test: fn(S::Value) -> Result<T, TestCaseError>,
) -> Vec<T> {
    draw_up_to([quick, 20_000], inputs, test)
}

fn draw_up_to<S: Strategy, T: Send>(
    [quick, full]: [u32; 2],
    inputs: fn() -> S,
    test: fn(S::Value) -> Result<T, TestCaseError>,
) -> Vec<T> {
    let seed: u64 = match std::env::var("QUORATE_SEED") {
        Ok(seed) => seed.parse().expect("expected QUORATE_SEED to be a number"),
        Err(_) => RandomState::new().hash_one(0),
    };
    println!("QUORATE_SEED={seed}");

    let run = |batch: u64, cases: u32| {
        let rng_seed = RngSeed::Fixed(seed.wrapping_add(batch));
        let config = Config {
            cases,
            rng_seed,
            max_global_rejects: 10 * cases,
            failure_persistence: None,
            ..Config::default()
        };
        let mut runner = TestRunner::new(config);
        let results = RefCell::new(Vec::new());
        let outcome =
            runner.run(&inputs(), |input| test(input).map(|result| results.borrow_mut().push(result)));
        if let Err(TestError::Fail(reason, input)) = &outcome {
            panic!("{reason}\n{input:?}\n{runner}");
        }
        outcome.unwrap();
        results.into_inner()
    };

    let batches: &[u32] = if quorate::test::tier() == Tier::Quick { &[quick] } else { &[full / 8; 8] };
    std::thread::scope(|scope| {
        let threads: Vec<_> =
            (0..).zip(batches).map(|(batch, &cases)| scope.spawn(move || run(batch, cases))).collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    })
}

#[test]
fn drawn_machines_agree_with_the_reference_and_obey_the_laws() {
    let inputs = || (cases(), 0..16_u8);
    let verdicts = draw(600, inputs, |(case, law)| {
        let slow = &expected(&case, None);
        let quick =
            case.may_lose_suffix().then(|| expected(&with(&case, Flag::QuickLosses), Some(slow.levels)));
        let reference = Reference { slow, quick: quick.as_ref().unwrap_or(slow) };

        let verdict = agrees(&case, reference)?;
        deviations::agrees(&case, law % 3)?;
        match law {
            0..11 => a_larger_scope_keeps_violations(&case, slow, law),
            11 => an_unrelated_part_changes_nothing(&case, reference, Flag::Bystander),
            12 => an_unrelated_part_changes_nothing(&case, reference, Flag::Heartbeat),
            _ => random_runs_find_nothing_new(&case, reference.quick),
        }?;
        Ok(verdict)
    });
    let machines = verdicts.len();

    for wanted in ["complete", "violated"] {
        let count = verdicts.iter().filter(|verdict| **verdict == wanted).count();
        println!("{wanted}: {count} of {machines} machines");
        assert!(count * 5 >= machines, "fewer than a fifth of the searches are {wanted}");
    }
}
