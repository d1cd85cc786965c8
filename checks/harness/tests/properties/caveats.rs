//! What a green result leaves open is shown by `cargo test`, which hides the ordinary output of a passing test.

use crate::properties::graph::{Graph, LINE, Stated};
use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::refine::Mapping;
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, LossyNetwork, Network, Out, model_timeout};
use std::borrow::Cow;
use std::process::Command;

/// Runs a test of this module under libtest's capture, and returns what reaches standard error.
fn shown_by(test: &str) -> String {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", &format!("properties::caveats::{test}")]).env_remove("RUST_TEST_NOCAPTURE");
    let output = command.output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains(" 1 passed"), "{output:?}");
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn random_runs_that_loop_pass_with_a_false_eventually() {
    let never = Graph { edges: &[(0, 1), (1, 0)], probe: Some(Stated::Eventually), number: 9 };
    quorate::test::check(Sampling::new("p", "m", never, Form::debug()).seeds(0..2));
}

#[test]
fn a_liveness_claim_that_random_runs_skip_is_shown() {
    let shown = shown_by("random_runs_that_loop_pass_with_a_false_eventually");
    assert!(shown.contains("not evaluated: probe (except where a run ends: a loop needs an"), "{shown}");
    assert!(shown.contains("random_runs_that_loop_pass_with_a_false_eventually"), "{shown}");
}

/// A search reaches the broken claim only after another one.
const BROKEN: Graph = Graph { probe: Some(Stated::State), number: 1, ..LINE };

fn stopping_search() -> Search<Graph> {
    Search::new("p", "m", BROKEN, Form::debug()).stop(Stop::FirstViolation)
}

#[test]
fn the_failure_of_a_test_begins_with_its_claim() {
    let of_check = std::panic::catch_unwind(|| quorate::test::check(stopping_search())).unwrap_err();
    let of_model = std::panic::catch_unwind(|| quorate::test::complete(BROKEN)).unwrap_err();
    for panic in [of_check, of_model] {
        let message = panic.downcast::<String>().unwrap();
        assert!(message.lines().next().unwrap().contains("probe (the probe) is violated"), "{message}");
    }
}

#[test]
fn the_report_of_a_violation_begins_with_its_claim() {
    let summary = search(&BROKEN, &Options::single()).summary();
    assert!(summary.starts_with("probe is violated in 1 step · every state searched"), "{summary}");

    let mut registry = Registry::new("p", "");
    registry.add(stopping_search());
    let folder = tempfile::tempdir().unwrap();
    let mut output = Vec::new();
    quorate::cli::run(
        &registry,
        ["p", "check", "--traces", folder.path().to_str().unwrap()],
        &mut output,
        false,
    );
    let output = String::from_utf8(output).unwrap();
    let first = output.lines().find(|line| line.starts_with(['✓', '✗', '!'])).unwrap();
    assert!(first.contains("probe") && first.contains("is violated"), "{output}");
}

#[test]
fn an_expectation_counts_although_only_other_claims_are_listed() {
    let search =
        Search::new("p", "m", Graph { probe: Some(Stated::Reachable), number: 9, ..LINE }, Form::debug());
    let search = search.only(&["base"]).reached("probe", None);
    assert!(std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| quorate::test::check(search))).is_err());
}

/// The graph `0→1→2` with fair steps, and with these claims.
struct Fair(fn(&mut Claims<Fair>));

impl Model for Fair {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, state: &u8, actions: &mut Vec<u8>) {
        LINE.actions(state, actions);
    }

    fn next_state(&self, _: &u8, to: u8) -> Option<u8> {
        Some(to)
    }
}

impl Spec for Fair {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("go")]
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("go")
    }

    fn fairness(&self) -> Vec<Fairness> {
        vec![Fairness::weak("go")]
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        self.0(claims);
    }
}

impl Mapping for Fair {
    type Concrete = Graph;
    type Abstract = Fair;

    fn specification(&self) -> &Fair {
        self
    }

    fn abstraction(&self, _: &Graph, state: &u8) -> u8 {
        *state
    }

    fn view(&self, _: &Graph, state: &u8) -> u128 {
        u128::from(*state)
    }

    fn witness(&self, _: &Graph, _: &u8, to: &u8, _: &u8, walk: &mut Walk<'_, Fair>) {
        walk.take(*to);
    }

    fn same(&self, wanted: &u8, named: &u8) -> bool {
        wanted == named
    }
}

#[test]
fn a_recurring_goal_for_which_no_run_waits_is_vacuous() {
    let model = Fair(|claims| {
        claims.always_eventually("a", "always true", |_, _| true);
        claims.eventually_always("b", "always true", |_, _| true);
        claims.always_eventually("c", "true from the premise on", |_, x| *x > 0).when(|_, x| *x == 1);
        claims.always_eventually("d", "false on the way", |_, x| *x != 1);
    });
    let report = search(&model, &Options::single());
    let words: Vec<_> = report.findings.iter().map(|finding| finding.verdict.word()).collect();
    assert_eq!(words, ["vacuous", "vacuous", "vacuous", "complete"]);
    assert!(report.failures()[0].contains("no run waits"), "{:?}", report.failures());
}

#[test]
fn code_that_stops_early_refines_a_fair_model() {
    quorate::test::complete(Refinement::new(Graph { edges: &[(0, 1)], ..LINE }, Fair(|_| {})));
}

#[test]
fn the_fairness_that_a_refinement_skips_is_shown() {
    let shown = shown_by("code_that_stops_early_refines_a_fair_model");
    assert!(shown.contains("not evaluated: the specification's weak fairness of go"), "{shown}");
}

#[test]
fn four_oracles_leave_a_claim_open() {
    for is_sharing in [true, true, false, false] {
        let oracle = Oracle::new(Fair(|claims| {
            claims.always_eventually("returns", "it returns to 0", |_, x| *x == 0);
        }));
        let oracle = if is_sharing { oracle.sharing_caveats() } else { oracle };
        let run = oracle.start();
        run.take(1);
        run.finish();
    }
}

#[test]
fn only_oracles_that_share_their_caveats_show_each_once() {
    let shown = shown_by("four_oracles_leave_a_claim_open");
    assert_eq!(shown.matches("tests of Fair: not evaluated: returns (").count(), 1, "{shown}");
    assert_eq!(shown.matches("leave_a_claim_open: not evaluated: returns (").count(), 2, "{shown}");
}

/// The client sends one request. The server ignores requests until its timer has fired.
#[derive(Clone, PartialEq)]
enum Peer {
    Client,
    Server,
}

impl Actor for Peer {
    type Msg = ();
    /// Whether the client has its reply, or the server is warm.
    type State = bool;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        match self {
            Peer::Client => out.send(Id::from(1), ()),
            Peer::Server => out.set_timer((), model_timeout()),
        }
        false
    }

    fn on_timeout(&self, _: Id, is_warm: &mut Cow<bool>, (): &(), _: &mut Out<Self>) {
        *is_warm.to_mut() = true;
    }

    fn on_msg(&self, _: Id, state: &mut Cow<bool>, from: Id, (): (), out: &mut Out<Self>) {
        match self {
            Peer::Client => *state.to_mut() = true,
            Peer::Server if **state => out.send(from, ()),
            Peer::Server => {}
        }
    }
}

fn warming_up(network: Network<()>, lossy: LossyNetwork) -> Adapter<ActorModel<Peer>> {
    let model = ActorModel::new((), ())
        .actors([Peer::Client, Peer::Server])
        .init_network(network)
        .lossy_network(lossy)
        .property(Expectation::Eventually, "answered", |_, state| *state.actor_states[0]);
    Adapter::actors(model).fair()
}

#[test]
fn an_ignored_request_is_answered_under_a_named_assumption() {
    for network in [Network::new_unordered_nonduplicating([]), Network::new_unordered_duplicating([])] {
        let result = warming_up(network, LossyNetwork::No).assert_properties().results[0].to_json();
        assert!(result.contains("stays in flight"), "{result}");
    }
}

#[test]
fn the_assumption_about_ignored_messages_is_shown() {
    let shown = shown_by("an_ignored_request_is_answered_under_a_named_assumption");
    assert!(shown.contains("a message that its receiver ignores stays in flight"), "{shown}");
}

#[test]
fn a_lossy_or_ordered_network_loses_the_ignored_request() {
    for adapter in [
        warming_up(Network::new_unordered_nonduplicating([]), LossyNetwork::Yes),
        warming_up(Network::new_ordered([]), LossyNetwork::No),
    ] {
        quorate::test::check(adapter.search().violated("answered", None));
    }
}

#[test]
fn a_result_without_a_caveat_shows_nothing() {
    assert_eq!(shown_by("a_lossy_or_ordered_network_loses_the_ignored_request"), "");
}
