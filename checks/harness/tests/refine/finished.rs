//! What is judged when a run is over: the `at_end` claims of the model, and whether the mapping has had its inputs.

use super::by_action::Adder;
use quorate::oracle::{OracleRun, Witness};
use quorate::prelude::*;
use quorate::validate::{LogVerdict, Validator};
use quorate::wrapper::Receiving;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Two digits are written, and must be 1 and then 2.
struct Digits;

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Write { digit: u32 },
}

impl Model for Digits {
    type State = u32;
    type Action = Action;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, number: &u32, actions: &mut Vec<Action>) {
        if *number < 10 {
            actions.extend([1, 2].map(write));
        }
    }

    fn next_state(&self, number: &u32, Action::Write { digit }: Action) -> Option<u32> {
        Some(number * 10 + digit)
    }
}

impl Spec for Digits {
    kinds!(Write);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.at_end("twelve", "the number is 12", |_, number| *number == 12);
    }
}

impl Describes<Adder> for Digits {
    fn action(&self, _: NodeId, seen: &Observation<Adder>) -> Option<Action> {
        let Observation::Replied { response, .. } = seen else { return None };
        Some(write(*response))
    }

    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        vec![("twelve", "an adder may stop at any number")]
    }
}

fn write(digit: u32) -> Action {
    Action::Write { digit }
}

/// The message with which a finished run fails, or else the caveats of its oracle.
fn judged(oracle: Oracle<Digits>, act: impl FnOnce(&OracleRun<Digits>)) -> Result<String, String> {
    let test = move || {
        let run = oracle.start();
        act(&run);
        run.finish();
        oracle.caveats().join("\n")
    };
    catch_unwind(AssertUnwindSafe(test)).map_err(|panic| *panic.downcast().unwrap())
}

fn writing(digits: &[u32]) -> impl FnOnce(&OracleRun<Digits>) {
    move |run| digits.iter().for_each(|digit| run.take(write(*digit)))
}

fn waiving() -> Oracle<Digits> {
    Oracle::new(Digits).waive("twelve", "the test stops early")
}

#[test]
fn a_run_that_satisfies_the_claim_passes_without_a_caveat() {
    assert_eq!(judged(Oracle::new(Digits), writing(&[1, 2])), Ok(String::new()));
}

#[test]
fn a_false_claim_at_an_end_of_the_model_is_violated_even_if_it_is_waived() {
    for oracle in [|| Oracle::new(Digits), waiving] {
        let message = judged(oracle(), writing(&[2, 1])).unwrap_err();
        assert!(
            message.starts_with("the run is finished at an end of the model, and breaks twelve"),
            "{message}"
        );
    }
}

#[test]
fn a_false_claim_before_an_end_is_undecided_unless_it_is_waived() {
    let message = judged(Oracle::new(Digits), writing(&[1])).unwrap_err();
    assert!(message.starts_with("undecided: ") && message.contains(r#"waive("twelve""#), "{message}");

    assert_eq!(judged(waiving(), writing(&[1])).unwrap(), "waived: twelve (the test stops early)");
}

#[test]
#[should_panic(expected = "expected to waive one of twelve, inputs, writes, goals, steps, got eleven")]
fn an_unknown_name_cannot_be_waived() {
    let oracle = Oracle::new(Digits);
    writing(&[1, 2])(&oracle.start());
    let _ = oracle.waive("eleven", "a mistake");
}

#[test]
fn a_mapping_excludes_a_claim_that_does_not_apply_to_its_code() {
    let reply = |run: &OracleRun<Digits>| run.call("client").replied::<Adder>(NodeId(0), RequestId(0), 2);
    assert!(judged(Oracle::new(Digits), reply).unwrap().contains("not evaluated: twelve"));
}

#[test]
fn any_allowed_order_of_overlapping_calls_may_satisfy_the_claim() {
    for digits in [[1, 2], [2, 1]] {
        let overlap = |run: &OracleRun<Digits>| {
            let calls = digits.map(|digit| (run.call(digit), digit));
            calls.into_iter().for_each(|(call, digit)| call.returned(write(digit)));
        };
        assert_eq!(judged(Oracle::new(Digits), overlap), Ok(String::new()), "{digits:?}");
    }

    let abandon = |run: &OracleRun<Digits>| {
        run.take(write(1));
        run.call("late").abandoned([Witness::new(write(2))]);
    };
    assert_eq!(judged(Oracle::new(Digits), abandon), Ok(String::new()));
}

#[test]
fn a_run_that_outlives_its_oracle_is_finished_when_it_is_dropped() {
    let test = |digits: &[u32]| {
        let run = Oracle::new(Digits).start();
        writing(digits)(&run);
    };
    test(&[1, 2]);
    assert!(catch_unwind(|| test(&[2, 2])).is_err());
}

/// The same model, whose mapping reads the digits from the inputs.
impl Describes<Receiving<Adder>> for Digits {
    fn map_input(&self, _: NodeId, input: &Input<Receiving<Adder>>, walk: &mut Walk<'_, Self>) {
        if let Input::Request { request, .. } = input {
            walk.take(write(*request));
        }
    }
}

#[test]
fn an_oracle_that_sees_no_input_of_its_mapping_is_undecided_unless_that_is_waived() {
    let without_inputs = |run: &OracleRun<Digits>| {
        writing(&[1, 2])(run);
        run.observe(NodeId(0), &Observation::<Receiving<Adder>>::Crashed);
    };
    let message = judged(Oracle::new(Digits), without_inputs).unwrap_err();
    assert!(message.contains("undecided: the mapping reads inputs"), "{message}");
    judged(Oracle::new(Digits).waive("inputs", "the test sees none"), without_inputs).unwrap();

    let with_inputs = |run: &OracleRun<Digits>| {
        for request in [1, 2] {
            run.input(
                NodeId(0),
                &Input::<Receiving<Adder>>::Request { id: RequestId(request.into()), request },
            );
        }
    };
    judged(Oracle::new(Digits), with_inputs).unwrap();
}

#[test]
fn a_log_may_stop_early_but_not_reach_an_end_that_breaks_the_claim() {
    let verdict = |digits: &[u32]| {
        let lines = digits.iter().map(|digit| format!("{{\"action\": \"Write\", \"digit\": {digit}}}\n"));
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, String::from_iter(lines)).unwrap();
        Validator::new(Digits).validate([&file]).unwrap().verdict
    };
    assert_eq!([verdict(&[1, 2]), verdict(&[2])], [LogVerdict::Accepted, LogVerdict::Accepted]);

    let LogVerdict::Rejected(unexplained) = verdict(&[2, 1]) else { panic!("expected a rejection") };
    assert!(unexplained.reason.contains("an end that breaks twelve"), "{unexplained:?}");
}
