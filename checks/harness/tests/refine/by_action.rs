//! One mapping of actions serves every kind of check, and fails each of them if it is wrong or empty.

use quorate::check::{Check, Context};
use quorate::judge::{Judgement, Outcome};
use quorate::prelude::*;
use quorate::proptest::collection::vec;
use quorate::refine::{Followed, Shadow};
use quorate::trace::Trace;

/// Replies with the sum of all requests, and wraps around at `modulus`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
pub(super) struct Adder {
    sum: u32,
    modulus: u32,
}

impl Machine for Adder {
    type Config = u32;
    type Request = u32;
    type Response = u32;
    type Write = ();
    type Durable = ();
    type Message = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(modulus: &u32, _: NodeId, (): &()) -> Self {
        Adder { sum: 0, modulus: *modulus }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if let Input::Request { id, request } = input {
            self.sum = (self.sum + request) % self.modulus;
            effects.reply(id, self.sum);
        }
    }
}

/// The sum rises by at most `stride` at a time.
#[derive(Clone, Copy)]
pub(super) struct Rising {
    pub(super) stride: u32,
    pub(super) is_mapped: bool,
}

pub(super) const RISING: Rising = Rising { stride: 1, is_mapped: true };

#[derive(Clone, PartialEq, Debug)]
pub(super) enum Action {
    Odd(u32),
    Even { sum: u32 },
}

pub(super) fn reach(sum: u32) -> Action {
    if sum.is_multiple_of(2) { Action::Even { sum } } else { Action::Odd(sum) }
}

impl Model for Rising {
    type State = u32;
    type Action = Action;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, sum: &u32, actions: &mut Vec<Action>) {
        actions.extend((sum + 1..=sum + self.stride).map(reach));
    }

    fn next_state(&self, last: &u32, (Action::Odd(sum) | Action::Even { sum }): Action) -> Option<u32> {
        assert!(sum > *last && sum - last <= self.stride, "this model relies on `actions` as its guard");
        Some(sum)
    }
}

impl Spec for Rising {
    kinds!(Odd, Even);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("small", "the sum stays below 100", |_, sum| *sum < 100);
    }
}

impl Describes<Adder> for Rising {
    fn action(&self, _: NodeId, seen: &Observation<Adder>) -> Option<Action> {
        let Observation::Replied { response, .. } = seen else { return None };
        self.is_mapped.then(|| reach(*response))
    }

    fn agrees(&self, _: NodeId, node: &Adder, sum: &u32) -> bool {
        node.sum >= *sum
    }
}

fn world(modulus: u32, requests: Vec<u32>, model: Rising) -> Followed<Adder, Rising> {
    World::of::<Adder>(1).config(modulus).requests(requests).following(model)
}

fn run(check: impl Into<Check>) -> Outcome {
    check.into().run(&Context { traces: None, threads: 1, ..Context::default() }, "adder")
}

fn failed(outcome: &Outcome) -> Vec<&str> {
    let unmet = outcome.results.iter().filter(|result| result.judgement != Judgement::Met);
    unmet.map(|result| result.property.as_str()).collect()
}

/// Whether each kind of check passes.
fn verdicts(modulus: u32, model: Rising) -> [bool; 6] {
    let fixed = move || world(modulus, vec![1; 4], model);
    let drawn = move |count| world(modulus, vec![1; count], model);
    let outcomes = [
        run(Search::new("sums", "adder", fixed(), Form::debug())),
        run(Search::new("sums", "adder", fixed(), Form::debug()).deviations(1)),
        run(Sampling::new("sums", "adder", fixed(), Form::debug())),
        run(LockstepTest::new("sums", "adder", fixed()).steps(4)),
        run(ProptestCheck::new("sums", "adder", fixed(), Form::debug())),
        run(ProptestCheck::drawn("sums", "adder", 0..6_usize, drawn, Form::debug())),
    ];
    outcomes.map(|outcome| failed(&outcome).is_empty())
}

#[test]
fn every_kind_of_check_passes_correct_code_and_fails_defective_code() {
    assert_eq!(verdicts(100, RISING), [true; 6]);
    assert_eq!(verdicts(3, RISING), [false; 6]);
}

#[test]
fn a_mapping_that_names_no_action_fails_every_kind_of_check() {
    assert_eq!(verdicts(100, Rising { is_mapped: false, ..RISING }), [false; 6]);
}

#[test]
fn the_parameters_of_the_model_decide() {
    let search = |stride| {
        run(Search::new("sums", "adder", world(100, vec![1, 3], Rising { stride, ..RISING }), Form::debug()))
    };
    assert!(failed(&search(3)).is_empty());
    assert_eq!(failed(&search(2)), ["refines"]);
}

#[test]
fn agrees_notices_memory_that_no_reply_has_shown() {
    let scope = World::of::<Adder>(1).ghost::<Shadow<Rising>>().config(100).requests([1]).crashes(1);
    let outcome = run(Search::new("sums", "adder", scope.following(RISING), Form::debug()));
    assert!(failed(&outcome).contains(&"agrees") && !failed(&outcome).contains(&"refines"), "{outcome:?}");
}

#[test]
fn actions_count_over_all_drawn_cases() {
    let one_request = |request| world(100, vec![request], Rising { stride: 2, ..RISING });
    let check = |requests| run(ProptestCheck::drawn("sums", "adder", requests, one_request, Form::debug()));

    assert!(failed(&check(1..3_u32)).is_empty());
    let Judgement::Unmet(reason) = &check(1..2).results[0].judgement else { panic!("expected a failure") };
    assert_eq!(reason, "the code never performs Even");
}

#[test]
fn a_drawn_failure_has_the_shrunk_case_its_trace_and_the_given_seed() {
    let build = |requests| world(100, requests, Rising { stride: 6, ..RISING });
    let check =
        Check::from(ProptestCheck::drawn("sums", "adder", vec(1..10_u32, 1..10), build, Form::debug()));
    assert!(check.is_sampled());

    let folder = tempfile::tempdir().unwrap();
    let context =
        Context { traces: Some(folder.path().to_owned()), seeds: Some(41..42), ..Context::default() };
    let mut outcome = check.run(&context, "adder");
    assert_eq!(outcome.case, ["the shrunk case is [7]"]);
    let result = outcome.results.remove(0);
    assert_eq!(result.bounds["seed"], 41);
    assert_eq!(Trace::load(&result.trace.unwrap()).unwrap().harness.unwrap().steps.len(), 2);
}
