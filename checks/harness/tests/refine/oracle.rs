//! The oracle accepts exactly the runs that its model allows.

use super::by_action::{RISING, Rising, reach};
use quorate::oracle::{Call, OracleRun, Witness};
use quorate::prelude::*;
use quorate::proptest::collection::vec;
use quorate::proptest::test_runner::{Config, TestRunner};
use quorate::simulate::Random;
use quorate::trace::Trace;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

/// The message with which a run fails. Nothing calls `finish`, so dropping the run must judge it.
fn failure(model: Rising, act: impl FnOnce(&OracleRun<Rising>)) -> Option<String> {
    let panic =
        catch_unwind(AssertUnwindSafe(|| act(&Oracle::new(model).sharing_caveats().start()))).err()?;
    Some(*panic.downcast::<String>().unwrap())
}

fn read(sum: u32) -> Witness<Rising> {
    Witness::stutter().returning(sum, |sum: &u32| *sum)
}

#[test]
fn a_refused_action_and_a_broken_claim_fail_at_once() {
    for (stride, reason) in [(1, "does not offer it"), (100, "the step breaks small")] {
        let message = failure(Rising { stride, ..RISING }, |run| {
            run.take(reach(1));
            run.take(reach(101));
            unreachable!("the run goes on with stride {stride}");
        });
        let message = message.unwrap();
        assert!(message.starts_with("the model refuses `Odd(101)`") && message.contains(reason), "{message}");
    }
}

#[test]
fn a_mapping_that_names_no_action_fails_but_one_empty_run_does_not() {
    let reply = |run: &OracleRun<Rising>| run.call("client").replied(NodeId(0), RequestId(0), 1);
    assert!(failure(Rising { is_mapped: false, ..RISING }, reply).unwrap().contains("no run took an action"));

    let oracle = Oracle::new(RISING);
    oracle.start().finish();
    reply(&oracle.start());
}

#[test]
#[should_panic(expected = "create the oracle outside the repeated body")]
fn an_oracle_for_one_empty_case_says_where_to_create_it() {
    Oracle::new(RISING).start().finish();
}

#[test]
fn a_call_without_an_outcome_fails() {
    assert!(
        failure(RISING, |run| drop(run.call("client"))).unwrap().contains("a call of client has no outcome")
    );
}

#[test]
fn under_proptest_the_trace_is_that_of_the_shrunk_case() {
    let oracle = Oracle::new(Rising { stride: 6, ..RISING });
    let mut runner = TestRunner::new(Config { failure_persistence: None, ..Config::default() });
    let failed = runner.run(&vec(1..10_u32, 0..10), |steps| {
        let run = oracle.start();
        let mut sum = 0;
        for step in steps {
            sum += step;
            run.take(reach(sum));
        }
        Ok(())
    });

    let message = failed.unwrap_err().to_string();
    assert!(oracle.acknowledge().unwrap().starts_with("the model refuses `Odd(7)`"));
    let (stem, _) = message.split_once("open:   ").unwrap().1.split_once(".html").unwrap();
    let trace = Trace::load(Path::new(&format!("{stem}.itf.json"))).unwrap();
    let labels = Vec::from_iter(trace.harness.unwrap().steps.into_iter().skip(1).map(|step| step.label));
    assert_eq!(labels, ["the code: Odd(7)"]);
}

/// The message with which dropping the oracle fails, after `act` has swallowed its own panic.
fn after_swallowing(act: impl FnOnce(&Oracle<Rising>)) -> Option<String> {
    let oracle = Oracle::new(RISING);
    oracle.start().take(reach(1));
    let _ = catch_unwind(AssertUnwindSafe(|| act(&oracle)));
    Some(*catch_unwind(AssertUnwindSafe(|| drop(oracle))).err()?.downcast::<String>().unwrap())
}

#[test]
fn a_failure_that_nobody_has_received_fails_the_drop_of_the_oracle() {
    type Act = fn(&Oracle<Rising>);
    let acts: [(Act, &str); 5] = [
        (|oracle| oracle.start().take(reach(2)), "the model refuses"),
        (|oracle| std::mem::forget(oracle.start().call("client")), "a call of client has no outcome"),
        (
            |oracle| {
                let run = oracle.start();
                run.call("client").returned(reach(2));
                panic!("the task fails for another reason");
            },
            "the model refuses",
        ),
        (
            |oracle| {
                let read = Witness::stutter().returning(0, |_: &u32| panic!("a faulty reader"));
                oracle.start().call("client").returned_as([read]);
            },
            "the model or its mapping panics: a faulty reader",
        ),
        (
            |oracle| {
                std::mem::forget(oracle.clone());
                oracle.start().take(reach(2));
            },
            "the model refuses",
        ),
    ];
    for (act, reason) in acts {
        let message = after_swallowing(act).expect(reason);
        assert!(message.starts_with("a run has failed, but") && message.contains(reason), "{message}");
    }
}

#[test]
fn the_drop_of_an_oracle_fails_for_nothing_else() {
    let acknowledged = after_swallowing(|oracle| {
        let _ = catch_unwind(AssertUnwindSafe(|| oracle.start().take(reach(2))));
        assert!(oracle.acknowledge().is_some() && oracle.acknowledge().is_none());
    });
    assert_eq!(acknowledged, None);

    let unrelated = after_swallowing(|oracle| {
        let run = oracle.start();
        run.call("client").returned(reach(1));
        panic!("the test plays a crash");
    });
    assert_eq!(unrelated, None);

    // A worker with its own clone may be within a call.
    let oracle = Oracle::new(RISING);
    let workers = oracle.clone();
    let call = workers.start().call("worker");
    drop(oracle);
    call.returned(reach(1));
}

#[test]
fn a_later_failure_is_not_covered_by_an_acknowledgement() {
    let message = after_swallowing(|oracle| {
        let _ = catch_unwind(AssertUnwindSafe(|| oracle.start().take(reach(2))));
        oracle.acknowledge();
        oracle.start().take(reach(3));
    });
    assert!(message.unwrap().contains("the model refuses `Odd(3)`"));
}

/// A call of the reference: it raises the sum to `sum`, or reads that value.
#[derive(Clone, Copy, Debug)]
struct Drawn {
    caller: usize,
    is_relaxed: bool,
    is_write: bool,
    sum: u32,
    start: usize,
    /// `None` if the call is abandoned.
    end: Option<usize>,
}

/// Tries every order of the calls, by the rules in the documentation of `OracleRun`.
fn is_allowed(sum: u32, left: &[Drawn], join: usize) -> bool {
    let precedes = |one: &Drawn, other: &Drawn| {
        let Some(end) = one.end.filter(|end| *end < other.start) else { return false };
        one.caller == other.caller
            || !(one.is_relaxed || other.is_relaxed)
            || (end < join && join <= other.start)
    };
    let can_be_next = |(index, call): (usize, &Drawn)| {
        let rest = [&left[..index], &left[index + 1..]].concat();
        call.sum == sum + u32::from(call.is_write)
            && !rest.iter().any(|other| precedes(other, call))
            && is_allowed(call.sum, &rest, join)
    };
    left.iter().all(|call| call.end.is_none()) || left.iter().enumerate().any(can_be_next)
}

/// Lets three callers begin and end calls at random. Returns the calls.
fn draw(run: &OracleRun<Rising>, random: &mut Random, join: usize) -> Vec<Drawn> {
    const STEPS: usize = 8;
    let mut open: [Option<(Call<Rising>, Drawn)>; 3] = [None, None, None];
    let mut calls = Vec::new();
    let mut newest = 1;

    for time in 0..STEPS + open.len() {
        if time == join {
            run.joined();
        }
        let caller = if time < STEPS { random.below(open.len()) } else { time - STEPS };
        if let Some((call, mut drawn)) = open[caller].take() {
            let witness = if drawn.is_write { Witness::new(reach(drawn.sum)) } else { read(drawn.sum) };
            if random.below(6) == 0 {
                call.abandoned([witness]);
            } else {
                call.returned_as([witness]);
                drawn.end = Some(time);
            }
            calls.push(drawn);
        } else if time < STEPS {
            let [is_relaxed, is_write] = [(); 2].map(|()| random.below(2) == 0);
            newest += u32::from(is_write);
            let sum = if is_write { newest } else { 1 + random.below(newest as usize) as u32 };
            let call = if is_relaxed { run.relaxed_call(caller) } else { run.call(caller) };
            open[caller] = Some((call, Drawn { caller, is_relaxed, is_write, sum, start: time, end: None }));
        }
    }
    calls
}

#[test]
fn drawn_calls_are_judged_as_by_trying_every_order() {
    let fresh = || std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    let seed = std::env::var("QUORATE_SEED").map_or_else(|_| fresh(), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={seed}");
    let mut random = Random::new(seed);
    quorate::oracle::stay_on_thread();

    let mut refused = 0;
    for _ in 0..2_000 {
        let join = random.below(12);
        let mut calls = Vec::new();
        let message = failure(RISING, |run| {
            run.take(reach(1));
            run.joined();
            calls = draw(run, &mut random, join);
        });

        assert_eq!(message.is_none(), is_allowed(1, &calls, join), "{message:?}, join {join}: {calls:#?}");
        assert!(
            message.as_ref().is_none_or(|message| message.starts_with("the model refuses")),
            "{message:?}"
        );
        refused += usize::from(message.is_some());
    }
    assert!((200..1_800).contains(&refused), "{refused} runs are refused");
}
