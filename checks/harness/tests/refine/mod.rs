//! Tests that a refinement check reports specification actions that the code never performs: in tests,
//! searches, random runs and lockstep.

mod by_action;
mod consulted;
mod drawn;
mod finished;
mod lamport;
mod many;
mod obligations;
mod oracle;
mod premises;
mod regressions;
mod starts;
mod store;

use quorate::check::{Check, Context, LockstepTest, ProptestCheck, Sampling, Search};
use quorate::engine::{Limits, Options, Stop, search};
use quorate::judge::{Expect, Judgement};
use quorate::lockstep::Reach;
use quorate::refine::{Mapping, Refinement, Waiver, Walk};
use quorate::trace::Form;
use quorate_spec::{Claims, Kind, Spec};
use stateright::Model;

/// The specification of a lock.
#[derive(Clone, Debug)]
struct Lock;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, serde::Serialize)]
enum Step {
    Grant(u8),
    Release,
}

impl Model for Lock {
    type State = Option<u8>;
    type Action = Step;

    fn init_states(&self) -> Vec<Option<u8>> {
        vec![None]
    }

    fn actions(&self, owner: &Option<u8>, actions: &mut Vec<Step>) {
        match owner {
            None => actions.extend([Step::Grant(1), Step::Grant(2)]),
            Some(_) => actions.push(Step::Release),
        }
    }

    fn next_state(&self, owner: &Option<u8>, step: Step) -> Option<Option<u8>> {
        match (owner, step) {
            (None, Step::Grant(client)) => Some(Some(client)),
            (Some(_), Step::Release) => Some(None),
            _ => None,
        }
    }
}

impl Spec for Lock {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Grant"), Kind("Release")]
    }

    fn kind(&self, step: &Step) -> Kind {
        Kind(match step {
            Step::Grant(_) => "Grant",
            Step::Release => "Release",
        })
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

/// A server that should implement the lock. It counts events. Depending on its flags it never releases, or grants a
/// lock that is taken.
#[derive(Clone, Debug)]
struct Server {
    releases: bool,
    steals: bool,
}

impl Model for Server {
    type State = (Option<u8>, u8);
    type Action = Step;

    fn init_states(&self) -> Vec<(Option<u8>, u8)> {
        vec![(None, 0)]
    }

    fn actions(&self, (owner, _): &(Option<u8>, u8), actions: &mut Vec<Step>) {
        if owner.is_none() || self.steals {
            actions.extend([Step::Grant(1), Step::Grant(2)]);
        }
        if owner.is_some() && self.releases {
            actions.push(Step::Release);
        }
    }

    fn next_state(&self, (_, events): &(Option<u8>, u8), step: Step) -> Option<(Option<u8>, u8)> {
        let owner = match step {
            Step::Grant(client) => Some(client),
            Step::Release => None,
        };
        (*events < 4).then_some((owner, events + 1))
    }
}

impl Spec for Server {
    fn kinds(&self) -> Vec<Kind> {
        if self.releases { Lock.kinds() } else { vec![Kind("Grant")] }
    }

    fn kind(&self, step: &Step) -> Kind {
        Lock.kind(step)
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

#[derive(Clone, Debug)]
struct AsLock {
    waived: bool,
}

impl Mapping for AsLock {
    type Concrete = Server;
    type Abstract = Lock;

    fn specification(&self) -> &Lock {
        &Lock
    }

    fn abstraction(&self, _: &Server, (owner, _): &(Option<u8>, u8)) -> Option<u8> {
        *owner
    }

    fn view(&self, _: &Server, (owner, _): &(Option<u8>, u8)) -> u128 {
        owner.map_or(0, |client| 1 + u128::from(client))
    }

    fn witness(
        &self,
        _: &Server,
        _: &(Option<u8>, u8),
        step: &Step,
        _: &(Option<u8>, u8),
        walk: &mut Walk<'_, Lock>,
    ) {
        walk.take(*step);
    }

    fn same(&self, wanted: &Step, named: &Step) -> bool {
        wanted == named
    }

    fn waived(&self) -> Vec<Waiver> {
        let waiver = Waiver { kind: Kind("Release"), reason: "clients of this scope keep what they have" };
        if self.waived { vec![waiver] } else { Vec::new() }
    }
}

fn server(releases: bool, steals: bool, waived: bool) -> Refinement<AsLock> {
    Refinement::new(Server { releases, steals }, AsLock { waived })
}

fn whole() -> Refinement<AsLock> {
    server(true, false, false)
}

/// A server whose steps all refine the lock specification, but which never releases the lock.
fn idle() -> Refinement<AsLock> {
    server(false, false, false)
}

const MISSED: &str = "the code never performs Release";

fn failures(model: &Refinement<AsLock>, options: &Options) -> Vec<String> {
    search(model, options).failures()
}

#[test]
fn code_that_performs_or_waives_every_action_passes() {
    quorate::test::complete(whole());
    quorate::test::complete(server(false, false, true));
}

#[test]
#[should_panic(expected = "the code never performs Release")]
fn a_test_fails_if_the_code_never_performs_an_action() {
    quorate::test::complete(idle());
}

#[test]
fn a_check_fails_if_the_code_never_performs_an_action() {
    let run = |model| {
        let check = Check::from(Search::new("lock", "server", model, Form::debug()));
        check.run(&Context { traces: None, ..Context::default() }, "lock-server")
    };
    let outcome = run(idle());
    let unmet: Vec<_> = outcome.results.iter().filter(|result| result.judgement != Judgement::Met).collect();
    assert_eq!(unmet.len(), 1);
    assert_eq!(unmet[0].judgement, Judgement::Unmet(MISSED.to_owned()));
    assert!(outcome.lines().iter().any(|line| line.contains("1 of 2 actions hit, Release NEVER HIT")));
    let outcome = run(server(false, false, true));
    assert!(outcome.results.iter().all(|result| result.judgement == Judgement::Met));
    let waived =
        "1 of 2 actions hit, Release waived (clients of this scope keep what they have), image 3 states";
    assert!(outcome.lines().iter().any(|line| line.contains(waived)), "{:?}", outcome.lines());
}

#[test]
fn unperformed_actions_are_not_reported_if_the_search_hit_a_limit_or_found_a_violation() {
    assert_eq!(failures(&idle(), &Options::single()), [MISSED]);
    let depth = Options { limits: Limits { depth: Some(1), ..Limits::default() }, ..Options::single() };
    let cut = failures(&idle(), &depth);
    assert!(!cut.is_empty() && !cut.contains(&MISSED.to_owned()), "{cut:?}");
    for stop in [Stop::FirstViolation, Stop::Exhausted] {
        let stolen = failures(&server(false, true, false), &Options { stop, ..Options::single() });
        assert!(stolen.len() == 1 && stolen[0].starts_with("refines is violated"), "{stop:?}: {stolen:?}");
    }
}

#[test]
fn action_coverage_counts_are_reset_for_each_search() {
    let model = whole();
    assert_eq!(failures(&model, &Options::single()), [""; 0]);
    let first = model.adequacy();
    assert_eq!(failures(&model, &Options::single()), [""; 0]);
    assert_eq!(model.adequacy(), first);
    assert_eq!(first.image, 3);
}

fn sampled(model: Refinement<AsLock>, expect: Expect) -> (Judgement, Vec<String>) {
    let sampling =
        Sampling::new("lock", "server", model, Form::debug()).exercised(&[]).seeds(0..20).steps(10);
    let check = Check::from(if expect == Expect::Holds { sampling } else { sampling.violated("refines") });
    let outcome = check.run(&Context { traces: None, ..Context::default() }, "lock-random");
    (outcome.results[0].judgement.clone(), outcome.lines())
}

#[test]
fn random_runs_fail_if_the_code_never_performs_an_action() {
    let (judgement, lines) = sampled(whole(), Expect::Holds);
    assert_eq!(judgement, Judgement::Met);
    assert!(lines.iter().any(|line| line.starts_with("performed: Grant ")), "{lines:?}");
    assert!(matches!(sampled(idle(), Expect::Holds).0, Judgement::Unmet(_)));
    assert_eq!(sampled(server(false, false, true), Expect::Holds).0, Judgement::Met);
    let broken = Expect::Violated { steps: None };
    assert_eq!(
        sampled(server(false, true, false), broken).0,
        Judgement::Met,
        "a refutation needs no coverage"
    );
}

/// The reasons why a check is not met.
fn unmet(check: impl Into<Check>) -> String {
    let outcome = check.into().run(&Context { traces: None, ..Context::default() }, "toy");
    let unmet = outcome.results.iter().filter(|result| result.judgement != Judgement::Met);
    Vec::from_iter(unmet.map(|result| format!("{:?} {:?}", result.judgement, result.sentence))).concat()
}

#[test]
fn proptest_runs_fail_if_the_code_never_performs_an_action() {
    let run =
        |model| unmet(ProptestCheck::new("toy", "lock", model, Form::debug()).cases(20).steps(8).seed(1));
    assert_eq!(run(whole()), "");
    let failure = run(idle());
    assert!(failure.contains(MISSED), "{failure}");
    assert_eq!(run(server(false, false, true)), "");
}

#[test]
fn lockstep_fails_if_the_code_can_never_perform_a_kind_of_model_action() {
    let reach = Reach { events: 2, states: 100 };
    let follow = |model| unmet(LockstepTest::new("toy", "lock", model).seeds(0..5).steps(4).reach(reach));
    assert_eq!(follow(whole()), "");
    let failure = follow(idle());
    assert!(failure.contains("the code never follows Release"), "{failure}");
    assert_eq!(follow(server(false, false, true)), "");
}

#[test]
fn lockstep_shows_the_events_that_lead_to_a_disagreement() {
    let lockstep = LockstepTest::new("toy", "lock", server(true, true, false));
    let failure = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| quorate::test::check(lockstep)));
    let message = failure.unwrap_err().downcast::<String>().unwrap();

    let lines = Vec::from_iter(message.lines().map(str::trim));
    let count = |start: &str| lines.iter().filter(|line| line.starts_with(start)).count();
    assert_eq!(["1  ", "2  ", "3  "].map(count), [1, 1, 0], "{message}");
    assert!(count("specification: Grant") > 0 && message.contains("does not allow Grant("), "{message}");
}

#[test]
#[should_panic(expected = "this action was allowed until step 1, in which")]
fn a_refused_action_is_reported_with_the_step_that_disabled_it() {
    quorate::test::complete(server(true, true, false));
}

/// A refinement mapping that maps each grant to three specification actions: grant, release, and grant again.
struct Twice;

impl Mapping for Twice {
    type Concrete = Server;
    type Abstract = Lock;

    fn specification(&self) -> &Lock {
        &Lock
    }

    fn abstraction(&self, _: &Server, (owner, _): &(Option<u8>, u8)) -> Option<u8> {
        *owner
    }

    fn view(&self, server: &Server, state: &(Option<u8>, u8)) -> u128 {
        AsLock { waived: false }.view(server, state)
    }

    fn witness(
        &self,
        _: &Server,
        _: &(Option<u8>, u8),
        step: &Step,
        _: &(Option<u8>, u8),
        walk: &mut Walk<'_, Lock>,
    ) {
        for step in [*step, Step::Release, *step] {
            walk.take(step);
        }
    }

    fn same(&self, wanted: &Step, named: &Step) -> bool {
        wanted == named
    }
}

#[test]
#[should_panic(expected = "the code performs Release only after another action in the same step")]
fn lockstep_says_why_it_cannot_follow_the_second_action_of_a_step() {
    let refinement = Refinement::new(Server { releases: false, steals: false }, Twice);
    quorate::test::check(LockstepTest::new("lock", "twice", refinement));
}
